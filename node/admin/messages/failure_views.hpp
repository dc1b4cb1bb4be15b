// Failed jobs in groups by their error: dead letters, and jobs that wait to retry. These views block their caller.
#pragma once

#include "node/admin/messages/message_match.hpp"
#include "node/admin/messages/message_scan.hpp"
#include "node/admin/survey/survey.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

struct dead_letter_choice {
  std::string account, queue; ///< where they are stored; empty = anywhere
  message_criteria criteria{};
  bool with_ids = false; ///< up to limits::redrive_ids_max of each group
  message_access access{};
};

/// Covers the queues that a rule names, the default targets, and those whose oldest message is a dead letter. Of one
/// that exceeds its share, it examines the newest messages.
[[nodiscard]] nlohmann::ordered_json dead_letter_view(const message_scanner& scanner, const survey& all,
                                                      const dead_letter_choice& choice);

/// Also groups the released jobs by their reason. Error: not_leader, if a shard did not respond.
[[nodiscard]] result<nlohmann::ordered_json> retry_error_view(const message_scanner& scanner, const queue_ref& name,
                                                              const message_access& access);

} // namespace burrow
