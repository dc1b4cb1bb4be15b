// Behavior that the gateway adds to an operation, because the queue machine does not offer it in one step. Any dialect
// may ask for it. These options stay on the node that received the request.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace burrow {

/// Fields of a dead-letter rule, as bits. rule_behavior is those that only the API which created the rule sets.
enum rule_member : std::uint8_t { rule_queue = 1, rule_max_claims = 2, rule_expired = 4, rule_behavior = 8 };

struct operation_options {
  /// list_queues, list_tenants and their deletions: start from the beginning if the item in `after` does not exist.
  bool after_is_marker = false;
  /// take: only messages with all of these metadata. The dispatcher lists them before it takes them.
  std::vector<std::pair<std::string, std::string>> match_meta;
  /// configure: the fields of the dead-letter rule (rule_member) that keep their stored values. If the queue has no
  /// rule, the outcome is errc::invalid_settings.
  std::uint8_t rule_kept = 0;
  /// With `rule_kept`: the key's queue patterns. A rule whose target is outside them counts as absent.
  std::vector<std::string> patterns;
  /// A change fails if its target has one of these versions (messages) or revisions (queues, settings). The dispatcher
  /// reads the target first. One read is enough, because an old version never returns.
  std::vector<std::uint64_t> unless;
  /// A change fails if its target exists.
  bool unless_there = false;
  /// get_settings: settings that are up to one second old are acceptable (recent_settings.hpp).
  bool allow_cached_settings = false;
  /// insert, remove: pipelined requests may be merged into one operation (merged_operation.hpp). The dialect must then
  /// plan no further operation, and its step must not read the operation's items or bodies.
  bool mergeable = false;
};

} // namespace burrow
