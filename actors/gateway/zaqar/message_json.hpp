// Messages as the Zaqar API shows them, and the ids of messages and claims (proto/api/zaqar.md section 4).
#pragma once

#include "cluster/queue/message.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace burrow::zaqar {

/// A message's name is percent-encoded, because clients cut ids out of URLs and join them with commas.
[[nodiscard]] std::string id_of(const queue::message& m);
/// The reverse: what the queue calls the message. Nothing if no message can have this id.
[[nodiscard]] std::optional<std::string> stored_id(std::string_view id);

[[nodiscard]] std::string claim_text(claim_id claim);
[[nodiscard]] std::optional<claim_id> parse_claim(std::string_view text);

/// Whole seconds; 0 if `to` is earlier.
[[nodiscard]] std::int64_t seconds_between(instant from, instant to);

/// The path of a message, with its claim if it is claimed.
[[nodiscard]] std::string href_of(std::string_view queue_path, const queue::message& m);

/// The messages as JSON objects with commas between them. An empty `queue_path` means that they were popped, and
/// therefore have no href.
[[nodiscard]] std::string message_objects(std::string_view queue_path, std::span<const queue::message> messages,
                                          std::span<const shared_bytes> bodies, instant now);

} // namespace burrow::zaqar
