// What a queue's owner may set (native.md section 11): the values, each either set or not, and how a change of them is
// put together. Whoever asks for a value that nobody set takes the default of the dialect that inserts, so no default
// stands here. types/settings_table.hpp has the name, type and range of each setting.
#pragma once

#include "cluster/queue/types/moves.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::queue {

/// How the messages of one group are given out (groups.hpp).
enum class group_mode : std::uint8_t {
  none = 0, ///< a group is a name, and no more
  fair = 1, ///< groups take turns
  fifo = 2, ///< in the order of sending; what is hidden holds back what follows it
};
enum class overflow_rule : std::uint8_t { reject = 0, drop_oldest = 1 };
/// The least that an answer waits for. All are served as `quorum` (cluster/README.md rule 3).
enum class durability_level : std::uint8_t { memory = 0, local = 1, quorum = 2 };

/// The members by number. Part of the disk format: never renumber.
enum class setting : std::uint8_t {
  default_ttl = 0,
  default_hide = 1,
  max_ttl = 2,
  max_body = 3,
  max_messages = 4,
  max_bytes = 5,
  max_claimed = 6,
  overflow = 7,
  durability = 8,
  order = 9,
  priorities = 10,
  require_receipt = 11,
  dedupe_window = 12,
  pause_insert = 13,
  pause_take = 14,
  zone = 15,
  labels = 16,
  dead_letter = 17,
  groups = 18,
  max_group_claimed = 19,
  partitions = 20,
  retry_delay = 21,
  retry_delay_max = 22,
  rate = 23,
  rate_period = 24,
  rate_burst = 25,
  topic = 26,
  expected_wait = 27,
  release_holds_group = 28,
  group_rate = 29,
  group_rate_period = 30,
  keep_finished = 31,
  keep_finished_bytes = 32,
  group_rate_burst = 33,
};
/// A set of settings. It is stored and logged as a varint, so its width is not part of a format.
using setting_bits = std::uint64_t;
[[nodiscard]] constexpr setting_bits bit_of(setting s) { return setting_bits{1} << static_cast<unsigned>(s); }

inline constexpr std::uint32_t retry_delay_max_default_s = 3600;
inline constexpr std::uint64_t keep_finished_bytes_default = 256 * limits::mib;

/// The messages of a tenth of a second, rounded up. `rate` must be above 0.
[[nodiscard]] constexpr std::uint32_t default_burst(std::uint32_t rate, std::uint32_t period_s) {
  return (rate - 1) / (10 * period_s) + 1;
}

/// Those that requests on messages go by. Kept in the queue's record, so that they cost no read of their own.
struct queue_rules {
  std::optional<std::uint32_t> default_ttl_s, default_hide_s, max_ttl_s; ///< 0: never, visible, no bound
  std::optional<std::uint32_t> max_body, dedupe_window_s;
  std::optional<std::uint64_t> max_messages, max_bytes, max_claimed; ///< 0: no bound
  std::optional<overflow_rule> overflow;
  std::optional<durability_level> durability;
  std::optional<bool> lifo, require_receipt, pause_insert, pause_take;
  std::optional<std::uint8_t> priorities;
  std::optional<group_mode> groups;
  std::optional<std::uint32_t> max_group_claimed; ///< 0: no bound
  std::optional<std::uint8_t> partitions;         ///< the machine stores 1 as unset
  std::optional<dead_letter_rule> dead_letter;    ///< has a shape of its own: each_rule() does not visit it
  std::optional<std::uint32_t> retry_delay_s, retry_delay_max_s; ///< back_off.hpp; a retry_delay_s of 0 = off
  std::optional<std::uint32_t> rate, rate_period_s, rate_burst;  ///< records/rate_limit.hpp; a rate of 0 = no limit
  std::optional<bool> topic;                                     ///< topic.hpp; the machine stores false as unset
  std::optional<bool> release_holds_group;                       ///< indexes/group_limits.hpp
  std::optional<std::uint32_t> group_rate, group_rate_period_s;  ///< likewise; a rate of 0 = no limit
  std::optional<std::uint32_t> group_rate_burst;
  std::optional<std::uint32_t> expected_wait_s;     ///< only the verdict and the alerts use it
  std::optional<std::uint32_t> keep_finished_s;     ///< records/endings.hpp; 0 = off
  std::optional<std::uint64_t> keep_finished_bytes; ///< 0 = no limit
  bool operator==(const queue_rules&) const = default;

  [[nodiscard]] bool is_topic() const { return topic.value_or(false); }
  [[nodiscard]] bool refuses_takes() const { return pause_take.value_or(false) || is_topic(); }
  [[nodiscard]] bool keeps_endings() const { return keep_finished_s.value_or(0) > 0; }
  [[nodiscard]] bool has_back_off() const { return retry_delay_s.value_or(0) > 0; }
  [[nodiscard]] bool has_rate() const { return rate.value_or(0) > 0; }
  [[nodiscard]] std::uint32_t burst() const {
    return rate_burst.value_or(has_rate() ? default_burst(rate.value_or(1), rate_period_s.value_or(1)) : 1);
  }

  [[nodiscard]] std::uint8_t priority_max() const { return static_cast<std::uint8_t>(priorities.value_or(1) - 1); }
  /// From version_0_10, such a queue lowers no priority.
  [[nodiscard]] bool accepts_any_priority() const {
    return !priorities && grouping() == group_mode::none && !partitions;
  }
  [[nodiscard]] group_mode grouping() const { return groups.value_or(group_mode::none); }
  [[nodiscard]] bool holds_groups() const {
    return release_holds_group.value_or(false) && grouping() != group_mode::none;
  }
  [[nodiscard]] bool has_group_rate() const { return group_rate.value_or(0) > 0 && grouping() != group_mode::none; }
  [[nodiscard]] bool limits_groups() const { return holds_groups() || has_group_rate(); }
  /// Groups know no priorities, and only one direction.
  [[nodiscard]] bool fit_together() const {
    return grouping() == group_mode::none || (priority_max() == 0 && !lifo.value_or(false));
  }
  /// Whether a ttl (0 = never) is over max_ttl.
  [[nodiscard]] bool too_long(duration ttl) const {
    const duration most = std::chrono::seconds(max_ttl_s.value_or(0));
    return most.count() > 0 && (ttl.count() == 0 || ttl > most);
  }
};

/// Limits of `settings::properties`. The total counts names and values.
inline constexpr std::size_t properties_max = 128, property_name_bytes_max = 1024, properties_bytes_max = 131'072;

/// A property whose name starts with this is private to one dialect. The others do not show it, for example as a tag.
inline constexpr std::string_view private_property_prefix = "burrow:";

/// The label of a queue that has settings only because of what was sent to it, or is to be sent.
inline constexpr const char* registered_label = "burrow.registered";
/// A queue with such a name keeps its groups in order, unless its settings say otherwise.
inline constexpr std::string_view fifo_suffix = ".fifo";

struct settings {
  queue_rules rules;
  std::map<std::string, std::string> labels;
  std::optional<std::string> zone;
  /// Values of a dialect that do not fit into labels. The machine does not interpret them, and the native API does not
  /// show them. A name is either a label or a property: setting one erases the other.
  std::map<std::string, std::string> properties{};
  bool operator==(const settings&) const = default;
};

/// Within what a deduplication id is unique. A queue with the scope `queue` cannot be partitioned, because a retry in
/// another group would go to a partition that does not know its id.
enum class deduplication_scope : std::uint8_t { none, queue, group };
/// This rule has no setting of its own. Every release has stored it as an attribute of SQS FIFO queues.
[[nodiscard]] deduplication_scope deduplication_scope_of(std::string_view queue_name, const settings& values);

[[nodiscard]] bool is_valid(const dead_letter_rule& x);
/// Whether every value is in its range, and labels, properties and zone within their limits.
[[nodiscard]] bool is_valid(const settings& x);

/// What is to become of a queue's settings.
struct settings_change {
  setting_bits named = 0; ///< bits of members that it speaks of; one that has no value in `values` becomes unset
  settings values;        ///< its labels and properties are added, unless `named` has the bit of labels
  std::vector<std::string> labels_erased; ///< names of labels or properties
  bool operator==(const settings_change&) const = default;
};
/// The bits of `partitions` and later settings, as far as they have a value.
[[nodiscard]] setting_bits later_settings_in(const queue_rules& rules);
/// The settings after the change. The result may have too many labels: is_valid() says so.
[[nodiscard]] settings after_change(settings from, const settings_change& by);
/// Whether `groups` stays `fifo` although a replacement of the settings omits it (version_0_10).
[[nodiscard]] inline bool keeps_fifo(std::string_view queue_name, const settings& before, const settings_change& by) {
  return queue_name.ends_with(fifo_suffix) && before.rules.groups == group_mode::fifo &&
         (by.named & bit_of(setting::groups)) == 0;
}

} // namespace burrow::queue
