// One row per queue setting. Validation, the stored and logged formats, the JSON of ~settings, OpenAPI, the dashboard's
// form and the manual's table all come from these rows. README.md says how to add one.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/version.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

namespace burrow::queue {

enum class setting_type : std::uint8_t {
  // Scalars: one number in queue_rules.
  count,
  seconds,
  bytes,
  boolean,
  choice,
  // These have code of their own in each format.
  flags, ///< an object whose fields are the boolean rows named `NAME.FIELD`
  dead_letter,
  zone,
  labels,
};

/// Both ends are allowed.
struct setting_range {
  std::uint64_t low = 0, high = 0;
};
/// The largest number that the JSON of a request can have.
inline constexpr std::uint64_t setting_unlimited = 999'999'999'999'999'999;

/// The sections of the dashboard's form, in their order.
enum class setting_group : std::uint8_t { common, workers, messages, limits, advanced };
inline constexpr std::array<std::string_view, 5> setting_group_titles{"Common", "Workers", "Messages", "Limits",
                                                                      "Advanced"};
struct setting_form {
  std::string_view title{};
  setting_group group = setting_group::advanced;
};

template <class T>
using rule_field = std::optional<T> queue_rules::*;

struct setting_row {
  std::optional<setting> number{}; ///< absent if nothing is stored under this row
  std::string_view name;
  setting_type type = setting_type::count;
  std::variant<std::monostate, rule_field<bool>, rule_field<std::uint8_t>, rule_field<std::uint32_t>,
               rule_field<std::uint64_t>, rule_field<overflow_rule>, rule_field<durability_level>,
               rule_field<group_mode>>
      field{};                               ///< where a scalar is stored
  setting_range range{};                     ///< of a number
  std::array<std::string_view, 3> choices{}; ///< of a choice, indexed by the stored value
  std::uint64_t default_value = 0;           ///< of a scalar in the native API
  std::string_view zero_means{};             ///< if 0 is a special value
  std::string_view unset_means{};            ///< if the default is computed; JSON then shows null
  std::uint16_t version = version_first;     ///< the first machine version that can apply it
  std::string_view description;
  setting_form form{};

  [[nodiscard]] constexpr bool is_scalar() const { return field.index() != 0; }
  /// Whether the plain JSON omits it while it is unset. The ETags then stay the same in an upgrade, and a client can
  /// write what it has read to a node of the previous release.
  [[nodiscard]] constexpr bool is_optional() const { return version >= version_0_6; }
  /// Whether it is a field of a row of type `flags`.
  [[nodiscard]] constexpr bool is_nested() const { return name.find('.') != std::string_view::npos; }
  /// The name of its field in `parent`; empty if it does not belong to `parent`.
  [[nodiscard]] constexpr std::string_view name_in(const setting_row& parent) const {
    const auto dot = name.find('.');
    return is_nested() && name.substr(0, dot) == parent.name ? name.substr(dot + 1) : std::string_view{};
  }
  /// The values that can be stored.
  [[nodiscard]] constexpr setting_range values() const {
    if (type == setting_type::boolean) return {0, 1};
    if (type != setting_type::choice) return range;
    std::uint64_t last = 0;
    while (last + 1 < choices.size() && !choices[last + 1].empty()) ++last;
    return {0, last};
  }
};

/// In the order of the JSON output.
// clang-format off
inline constexpr std::array setting_rows = {
    setting_row{.number = setting::default_ttl, .name = "default_ttl", .type = setting_type::seconds,
                .field = &queue_rules::default_ttl_s, .range = {0, limits::ttl_s_max},
                .zero_means = "never expires",
                .description = "Time until a message expires, if the insert gives no ttl.",
                .form = {"Keep messages for", setting_group::common}},
    setting_row{.number = setting::default_hide, .name = "default_hide", .type = setting_type::seconds,
                .field = &queue_rules::default_hide_s, .range = {0, limits::hide_s_max}, .zero_means = "no delay",
                .description = "Delay until a new message is visible, if the insert gives no hide.",
                .form = {"Delay new messages by", setting_group::messages}},
    setting_row{.number = setting::max_ttl, .name = "max_ttl", .type = setting_type::seconds,
                .field = &queue_rules::max_ttl_s, .range = {0, limits::ttl_s_max}, .zero_means = "no limit",
                .description = "Maximum ttl that a request can give a message.",
                .form = {"Longest ttl", setting_group::limits}},
    setting_row{.number = setting::max_body, .name = "max_body", .type = setting_type::bytes,
                .field = &queue_rules::max_body, .range = {1, limits::body_bytes_max},
                .default_value = limits::body_default_max,
                .description = "Maximum size of a message body.",
                .form = {"Largest body", setting_group::limits}},
    setting_row{.number = setting::max_messages, .name = "max_messages", .type = setting_type::count,
                .field = &queue_rules::max_messages, .range = {0, setting_unlimited}, .zero_means = "no limit",
                .description = "Maximum number of messages in the queue.",
                .form = {"Message limit", setting_group::limits}},
    setting_row{.number = setting::max_bytes, .name = "max_bytes", .type = setting_type::bytes,
                .field = &queue_rules::max_bytes, .range = {0, setting_unlimited}, .zero_means = "no limit",
                .description = "Maximum total size of the messages in the queue.",
                .form = {"Size limit", setting_group::limits}},
    setting_row{.number = setting::max_claimed, .name = "max_claimed", .type = setting_type::count,
                .field = &queue_rules::max_claimed, .range = {0, setting_unlimited},
                .default_value = limits::claimed_default_max, .zero_means = "no limit",
                .description = "Maximum number of messages that are claimed at the same time.",
                .form = {"Claim limit", setting_group::workers}},
    setting_row{.number = setting::overflow, .name = "overflow", .type = setting_type::choice,
                .field = &queue_rules::overflow, .choices = {"reject", "drop_oldest"},
                .description = "What an insert into a full queue does: reject fails with 429, and drop_oldest deletes "
                               "the oldest messages.",
                .form = {"When the queue is full", setting_group::limits}},
    setting_row{.number = setting::durability, .name = "durability", .type = setting_type::choice,
                .field = &queue_rules::durability, .choices = {"memory", "local", "quorum"}, .default_value = 2,
                .description = "Minimum durability of a change. Burrow provides quorum at every level.",
                .form = {"Durability", setting_group::advanced}},
    setting_row{.number = setting::order, .name = "order", .type = setting_type::choice,
                .field = &queue_rules::lifo, .choices = {"fifo", "lifo"},
                .description = "Default order of takes: fifo is oldest first, and lifo is newest first.",
                .form = {"Order", setting_group::messages}},
    setting_row{.number = setting::priorities, .name = "priorities", .type = setting_type::count,
                .field = &queue_rules::priorities, .range = {1, limits::priorities_max}, .default_value = 1,
                .unset_means = "10, or 1 with groups or partitions",
                .description = "Number of priority levels. Messages with a higher priority are taken first.",
                .form = {"Priority levels", setting_group::messages}},
    setting_row{.number = setting::partitions, .name = "partitions", .type = setting_type::count,
                .field = &queue_rules::partitions, .range = {1, limits::partitions_max}, .default_value = 1,
                .version = version_partitions,
                .description = "Number of shards that share the queue's messages. It can only be raised. With more "
                               "than 1, order holds only within a group.",
                .form = {"Partitions", setting_group::advanced}},
    setting_row{.number = setting::require_receipt, .name = "require_receipt", .type = setting_type::boolean,
                .field = &queue_rules::require_receipt,
                .description = "Require the receipt of a claim to acknowledge or extend it.",
                .form = {"Require receipts", setting_group::workers}},
    setting_row{.number = setting::dead_letter, .name = "dead_letter", .type = setting_type::dead_letter,
                .description = "The queue that receives a message after max_claims claims and, optionally, when it "
                               "expires.",
                .form = {"Dead-letter queue", setting_group::common}},
    setting_row{.number = setting::retry_delay, .name = "retry_delay", .type = setting_type::seconds,
                .field = &queue_rules::retry_delay_s, .range = {0, 86'400},
                .zero_means = "1 s after a failure, none after an expired claim", .version = version_jobs,
                .description = "Delay after a failed or expired first attempt. It doubles with each further attempt.",
                .form = {"First retry after", setting_group::common}},
    setting_row{.number = setting::retry_delay_max, .name = "retry_delay_max", .type = setting_type::seconds,
                .field = &queue_rules::retry_delay_max_s, .range = {1, limits::hide_s_max},
                .default_value = retry_delay_max_default_s, .version = version_jobs,
                .description = "Longest back-off, before up to 20 % of jitter is added.",
                .form = {"Longest retry delay", setting_group::workers}},
    setting_row{.number = setting::rate, .name = "rate", .type = setting_type::count,
                .field = &queue_rules::rate, .range = {0, 1'000'000}, .zero_means = "no limit",
                .version = version_jobs,
                .description = "Maximum number of messages that all workers together take per rate_period.",
                .form = {"Rate limit", setting_group::workers}},
    setting_row{.number = setting::rate_period, .name = "rate_period", .type = setting_type::seconds,
                .field = &queue_rules::rate_period_s, .range = {1, 86'400}, .default_value = 1,
                .version = version_jobs, .description = "The period that rate refers to.",
                .form = {"Rate period", setting_group::workers}},
    setting_row{.number = setting::rate_burst, .name = "rate_burst", .type = setting_type::count,
                .field = &queue_rules::rate_burst, .range = {1, 1'000'000}, .default_value = 1,
                .unset_means = "the messages of a tenth of a second", .version = version_jobs,
                .description = "Number of messages that can be taken at once after a pause, if the queue has a rate.",
                .form = {"Burst", setting_group::workers}},
    setting_row{.number = setting::expected_wait, .name = "expected_wait", .type = setting_type::seconds,
                .field = &queue_rules::expected_wait_s, .range = {1, limits::ttl_s_max}, .default_value = 1,
                .unset_means = "workers run all the time", .version = version_0_6,
                .description = "How long a message may wait for a worker before the verdict and the alerts report it.",
                .form = {"Messages may wait for", setting_group::workers}},
    setting_row{.number = setting::keep_finished, .name = "keep_finished", .type = setting_type::seconds,
                .field = &queue_rules::keep_finished_s, .range = {0, 1'209'600}, .zero_means = "off",
                .version = version_0_6,
                .description = "How long the state and result of a job are kept after it has ended.",
                .form = {"Keep finished jobs for", setting_group::workers}},
    setting_row{.number = setting::keep_finished_bytes, .name = "keep_finished_bytes", .type = setting_type::bytes,
                .field = &queue_rules::keep_finished_bytes, .range = {0, setting_unlimited},
                .default_value = keep_finished_bytes_default, .zero_means = "no limit", .version = version_0_6,
                .description = "Maximum size of the kept states and results. Beyond it, the oldest are removed.",
                .form = {"Size limit of finished jobs", setting_group::limits}},
    setting_row{.number = setting::dedupe_window, .name = "dedupe_window", .type = setting_type::seconds,
                .field = &queue_rules::dedupe_window_s, .range = {0, limits::dedupe_window_s_max},
                .default_value = limits::dedupe_window_default_s,
                .description = "How long idempotency keys are kept to detect retries.",
                .form = {"Deduplication window", setting_group::messages}},
    setting_row{.number = setting::groups, .name = "groups", .type = setting_type::choice,
                .field = &queue_rules::groups, .choices = {"none", "fair", "fifo"}, .version = version_groups,
                .description = "How takes treat message groups: none ignores them, fair serves them in turn, and fifo "
                               "keeps each group in order.",
                .form = {"Message groups", setting_group::common}},
    setting_row{.number = setting::max_group_claimed, .name = "max_group_claimed", .type = setting_type::count,
                .field = &queue_rules::max_group_claimed, .range = {0, 999'999'999}, .zero_means = "no limit",
                .version = version_groups,
                .description = "Maximum number of claimed messages per group.",
                .form = {"Claim limit per group", setting_group::workers}},
    setting_row{.number = setting::group_rate, .name = "group_rate", .type = setting_type::count,
                .field = &queue_rules::group_rate, .range = {0, 1'000'000}, .zero_means = "no limit",
                .version = version_0_6,
                .description = "Maximum number of messages of one group that are taken per group_rate_period.",
                .form = {"Rate limit per group", setting_group::workers}},
    setting_row{.number = setting::group_rate_period, .name = "group_rate_period", .type = setting_type::seconds,
                .field = &queue_rules::group_rate_period_s, .range = {1, 86'400}, .default_value = 1,
                .version = version_0_6, .description = "The period that group_rate refers to.",
                .form = {"Rate period per group", setting_group::workers}},
    setting_row{.number = setting::group_rate_burst, .name = "group_rate_burst", .type = setting_type::count,
                .field = &queue_rules::group_rate_burst, .range = {1, 1'000'000}, .default_value = 1,
                .unset_means = "the messages of a tenth of a second", .version = version_0_7,
                .description = "Number of messages of one group that can be taken at once after a pause, if the queue "
                               "has a group_rate.",
                .form = {"Burst per group", setting_group::workers}},
    setting_row{.number = setting::release_holds_group, .name = "release_holds_group", .type = setting_type::boolean,
                .field = &queue_rules::release_holds_group, .version = version_0_6,
                .description = "A job that is released with a delay holds back its group for that time.",
                .form = {"A release holds its group", setting_group::workers}},
    setting_row{.number = setting::topic, .name = "topic", .type = setting_type::boolean,
                .field = &queue_rules::topic, .version = version_topics,
                .description = "Store no messages, and only copy them to the subscriptions whose filters match. The "
                               "queue must be empty and have one partition.",
                .form = {"Topic", setting_group::advanced}},
    setting_row{.number = setting::zone, .name = "zone", .type = setting_type::zone,
                .description = "Preferred zone of the leader. Busier queues of the same shard can outvote it.",
                .form = {"Preferred zone", setting_group::advanced}},
    setting_row{.name = "paused", .type = setting_type::flags,
                .description = "Reject inserts, takes or both. Reads still work.",
                .form = {"Pause", setting_group::advanced}},
    setting_row{.number = setting::pause_insert, .name = "paused.insert", .type = setting_type::boolean,
                .field = &queue_rules::pause_insert, .description = "Reject inserts.",
                .form = {"Pause inserts", setting_group::advanced}},
    setting_row{.number = setting::pause_take, .name = "paused.take", .type = setting_type::boolean,
                .field = &queue_rules::pause_take, .description = "Reject takes.",
                .form = {"Pause takes", setting_group::advanced}},
    setting_row{.number = setting::labels, .name = "labels", .type = setting_type::labels,
                .description = "Free-form text for your own use.",
                .form = {"Labels", setting_group::advanced}},
};
// clang-format on

/// The position of a setting's row; setting_rows.size() if it has none.
[[nodiscard]] constexpr std::size_t row_index(setting which) {
  std::size_t at = 0;
  while (at < setting_rows.size() && setting_rows[at].number != which) ++at;
  return at;
}

namespace table_detail {

/// A setting is one bit of setting_bits.
inline constexpr std::size_t numbers = 64;

inline constexpr auto ranges = [] {
  std::array<setting_range, numbers> out{};
  for (const auto& row : setting_rows)
    if (row.number) out.at(static_cast<std::size_t>(*row.number)) = row.values();
  return out;
}();

template <std::size_t Number, class Visit>
void visit_rule([[maybe_unused]] Visit& visit) {
  constexpr auto which = static_cast<setting>(Number);
  constexpr std::size_t at = row_index(which);
  if constexpr (at < setting_rows.size()) {
    if constexpr (setting_rows[at].is_scalar()) {
      constexpr auto field = std::get<setting_rows[at].field.index()>(setting_rows[at].field);
      visit(which, field);
    }
  }
}

template <class Visit, std::size_t... Numbers>
void visit_rules(Visit& visit, std::index_sequence<Numbers...>) {
  (visit_rule<Numbers>(visit), ...);
}

} // namespace table_detail

/// The values that can be stored for a scalar.
[[nodiscard]] constexpr setting_range range_of(setting rule) {
  return table_detail::ranges[static_cast<std::size_t>(rule)];
}

/// Calls visit(setting, field of queue_rules) for each scalar, in the order of their numbers, which is the stored
/// order. The loop is unrolled at compile time, because every log entry decodes and encodes its queue's rules.
template <class Visit>
void each_rule(Visit visit) {
  table_detail::visit_rules(visit, std::make_index_sequence<table_detail::numbers>{});
}

/// Also for schedule::is_held.
inline constexpr std::uint16_t version_held_pauses = version_0_4;

/// A declaration must not end an operator's pause by omission. A property marks such a pause, and exists only while the
/// queue is paused in that direction.
struct pause_direction {
  const char* name;     ///< within the setting `paused`
  const char* property; ///< part of the disk format
  setting which;
  std::optional<bool> queue_rules::*rule;

  [[nodiscard]] bool is_paused(const settings& values) const { return (values.rules.*rule).value_or(false); }
  [[nodiscard]] bool is_held(const settings& values) const {
    return is_paused(values) && values.properties.contains(property);
  }
  [[nodiscard]] bool is_named(const settings_change& change) const { return (change.named & bit_of(which)) != 0; }
};

inline constexpr std::array<pause_direction, 2> pause_directions{
    {{"insert", "burrow:held:insert", setting::pause_insert, &queue_rules::pause_insert},
     {"take", "burrow:held:take", setting::pause_take, &queue_rules::pause_take}}};

} // namespace burrow::queue
