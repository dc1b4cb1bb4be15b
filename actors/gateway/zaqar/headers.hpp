// The headers that every request but discovery needs, and the names of queues (proto/api/zaqar.md section 1).
#pragma once

#include "actors/gateway/zaqar/response.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow::zaqar {

[[nodiscard]] bool has_header(const http_request& head, std::string_view lower);
/// Checks Content-Type and Accept.
[[nodiscard]] std::optional<refusal> check_media_types(const http_request& head);
/// Client-ID as a lower-case UUID with dashes, so that two spellings are one client.
[[nodiscard]] checked<std::string> client_of(const http_request& head);
/// The account: that of the credential, or else X-Project-ID.
[[nodiscard]] checked<std::string> project_of(const http_request& head);
[[nodiscard]] bool is_queue_name(std::string_view name);

} // namespace burrow::zaqar
