// Deletes or retries the messages that a user has chosen, in whichever partition they are.
#pragma once

#include "node/admin/messages/message_scan.hpp"
#include "node/admin/messages/previewed_ids.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace burrow {

struct chosen_messages {
  queue_ref queue{};
  std::set<std::string> ids{}; ///< stamped, if the request has stamps
  /// A message that was sent or replaced later was not in the user's preview, and stays.
  std::optional<instant> newest{};
  bool dry_run = false;
  // Only for a retry, and at most one of them.
  std::string worker{};  ///< frees the jobs that it holds. A stamp does not identify a claim, so this is checked again
  bool runs_now = false; ///< ends any delay but a wait for parts, and tells the worker not to wait either
};

struct deleted_messages {
  std::size_t count = 0;
  std::size_t copies_remain = 0; ///< those whose delayed copies are still delivered
  previewed_ids preview{};       ///< only of a dry run
};

struct retried_jobs {
  std::size_t count = 0;
  std::size_t last_attempts = 0; ///< among `count`: claims whose end makes their job a dead letter
  std::size_t refused = 0;       ///< because the queue has require_receipt
};

/// Reads the schema MessageDeletion. `account` applies if the body names none. Returns nothing if it is invalid.
[[nodiscard]] std::optional<chosen_messages> parse_chosen_messages(const nlohmann::ordered_json& body,
                                                                   const std::string& account);

/// Returns how many were deleted, or would be. After an error some may be gone, and the request is safe to repeat.
/// Blocks its caller. Errors: not_leader, if a shard did not respond.
[[nodiscard]] result<deleted_messages> delete_chosen_messages(const message_scanner& scanner,
                                                              const chosen_messages& request);

/// Makes those visible that are in back-off, unless the request has `worker` or `runs_now`. A dry run counts them.
/// Otherwise it is like a deletion.
[[nodiscard]] result<retried_jobs> retry_chosen_jobs(const message_scanner& scanner, const chosen_messages& request);

} // namespace burrow
