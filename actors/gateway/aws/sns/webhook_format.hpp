// The format of SNS for a request to a URL: its headers, and its envelope with a signature (proto/api/sns.md section
// 8).
#pragma once

#include "actors/webhooks/request.hpp"

namespace burrow::webhooks {

/// A format_factory.
[[nodiscard]] std::shared_ptr<const message_format> create_sns_format(const queue::subscription_view& view,
                                                                      const policy& rules, const sns_signer* signer);

} // namespace burrow::webhooks
