// The headers that describe a message to its receiver. Every value is percent-encoded, so user text cannot break one.
#pragma once

#include "actors/webhooks/request.hpp"

namespace burrow::webhooks {

/// Of the values that `send_attributes` adds, not counting `webhook-omitted`.
inline constexpr std::size_t attribute_headers_bytes_max = 4096;

void add_message_headers(header_list& headers, const destination& to, const queue::message& message,
                         std::string_view stored_body);

} // namespace burrow::webhooks
