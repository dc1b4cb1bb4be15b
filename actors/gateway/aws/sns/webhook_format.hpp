// The format of SNS for a request to a URL: its headers, and its envelope with a signature (proto/api/sns.md section
// 8).
#pragma once

#include "actors/webhooks/request.hpp"

namespace burrow::webhooks {

[[nodiscard]] inline bool is_sns_url(const queue::subscription_options& options) {
  return options.format == queue::delivery_format::sns && !options.url.empty();
}

[[nodiscard]] sns_target sns_target_of(const queue::subscription_view& view, const policy& rules,
                                       std::optional<sns_signer> signer);

/// An upper bound of the memory for the message's envelope; 0 if it gets none.
[[nodiscard]] std::size_t envelope_bytes(const queue::message& message);

/// Sets the body, and adds the headers of SNS but not the content type. Errors: too_large, unavailable.
[[nodiscard]] result<void> add_sns_message(outbound_request& request, const sns_target& target,
                                           const queue::message& message, std::string_view stored_body);

} // namespace burrow::webhooks
