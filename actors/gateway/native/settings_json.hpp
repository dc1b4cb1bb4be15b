// ~settings as JSON (native.md section 11): a change read from a request, and the values in force written, if wanted
// with where each comes from. The settings are the rows of cluster/queue/types/settings_table.hpp.
#pragma once

#include "actors/gateway/api/dialect.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/command.hpp"

#include <string>
#include <string_view>
#include <variant>

namespace burrow {
namespace queue {
struct setting_row;
}

struct settings_read {
  queue::settings_change change;   ///< its dead-letter rule is not placed yet, and lacks its fallback
  std::uint8_t rule_kept = 0;      ///< rule_member: what a PATCH does not say of the rule
  std::string_view dialect_data{}; ///< that field's JSON text, within the request; empty if it is absent
};
/// Reads PUT and PATCH alike, but for a dead-letter rule, which only a PATCH may give in part. Errors: invalid_json,
/// invalid_settings with the JSON pointers at fault.
[[nodiscard]] std::variant<settings_read, problem> read_settings(std::string_view text, bool patch);

/// What `errors` of a problem says when the labels were too many together.
[[nodiscard]] problem too_many_labels();
/// The problem of a setting that conflicts with others, or with the state of its queue.
[[nodiscard]] problem conflicting_setting(std::string_view pointer, std::string_view why);
/// Why a queue with this name and these settings cannot have several partitions; empty if it can.
[[nodiscard]] std::string conflict_with_partitions(std::string_view name, const queue::settings& next);
/// The problem when these members of a rule (rule_member) were left out, and the queue has none to take them from.
[[nodiscard]] problem incomplete_rule(std::uint8_t members);

/// All members in force: the queue's own, else the server's, else as shipped. `with_sources`: each as
/// {"value", "from"}, followed by `dialect_data` unless that is empty.
[[nodiscard]] std::string settings_json(const queue::settings& own, const queue::defaults& server, bool with_sources,
                                        std::string_view dialect_data = {},
                                        std::uint16_t version = queue::version_supported);

/// The value of a setting that neither the queue nor the server sets.
void write_default_setting(json_writer& json, const queue::setting_row& row);

/// Stands for the server's defaults in ETags of settings.
[[nodiscard]] std::string settings_tag(const queue::defaults& server, std::uint16_t version);

} // namespace burrow
