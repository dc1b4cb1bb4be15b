// Canonical keys and values of the state, machine version 1: equal states give equal bytes. Keys are relative (without
// shard and generation). It knows what is written and how, never why (backlog.hpp, sweep.hpp, quota.hpp).
//
//   0x10                                     shard record: earliest deadline, open sweeps
//   0x11 number:8                            a purged queue number whose keys are still to be swept; value empty
//                                            With the value 0x02: the number of forgotten endings (endings.hpp)
//                                            After 0x03: that of an erased tally (tallies.hpp)
//   0x12 deadline:8 number:8                 the queue's earliest deadline or earlier; value: its queue key's rest
//                                            After 0x01: the deadline of its counts of discards (discards.hpp)
//                                            After 0x02: that of its endings (endings.hpp)
//                                            After 0x03: that of a parent's trail (parent_trails.hpp)
//   0x13 number:8                            a queue whose messages are indexed anew; value: as of 0x12
//   0x20 tenant 0x00 queue                   queue record
//   0x21 tenant                              tenant record: counters of this shard
//   0x22 tenant 0x00 queue                   labels and zone of a queue that has any; what else is set is in its record
//   0x23 to 0x25                             what queues remember of requests (idempotency_records.hpp)
//   0x26, 0x27                               what gateways may send again (retry_records.hpp)
//   0x28 tenant                              the account is wide (commands/partitions/README.md); value empty
//   0x29 tenant                              names of deleted queues (deleted_queues.hpp)
//   0x30 number:8 0x01 place:8               message
//   0x30 number:8 0x02 name                  place of the message of that name (varint)
//   0x30 number:8 0x03 level:1 n:8           in line. Value empty: the message at place n, which is visible and not in
//                                            the fresh part; else the group whose turn n is
//   0x30 number:8 0x04 deadline:8 group:8    places that have this deadline (varints)
//   0x30 number:8 0x05 place:8               is in line to move to another shard; value empty
//   0x30 number:8 0x06 id:16                 place of the message of that id, if its number is not the place (varint)
//   0x30 number:8 0x07 to 0x09               groups of messages (group_records.hpp)
//   0x30 number:8 0x0A, 0x0B                 endings of jobs, under a number of their own (ending_records.hpp)
//   0x30 number:8 0x0C                       parts, under the number of their tally (part_records.hpp)
//   0x31 to 0x39                             moves and tasks (move_records.hpp)
//   0x3A, 0x3B                               subscriptions and shared bodies (subscription_records.hpp)
//   0x3C                                     purges by age (move_records.hpp)
//   0x3D to 0x3F                             schedules (schedule_records.hpp)
//   0x40, 0x41                               tallies, and trails of parents (part_records.hpp)
//   0x60 key                                 registry of the cluster (shard 0)
//
// Numbers are big endian. Names have no byte below 0x20, so 0x00 sorts before all of them.
#pragma once

#include "cluster/queue/records/setbacks.hpp"
#include "cluster/queue/types/discard_counts.hpp"
#include "cluster/queue/types/layout.hpp"
#include "cluster/queue/types/message.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "cluster/queue/types/version.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::queue {

/// The earlier of two deadlines; no_instant is "none".
[[nodiscard]] constexpr instant earlier(instant a, instant b) {
  if (a == no_instant || b == no_instant) return a == no_instant ? b : a;
  return a < b ? a : b;
}

inline constexpr place place_end{~std::uint64_t{0}};

/// How far the state has been adjusted to the last step of the date (commands/redate.hpp).
struct shard_dates {
  duration offset{0};
  std::string next_key{};      ///< of the schedule or queue at which the work continues; empty = it is done
  std::string next_deadline{}; ///< the key within that queue; empty = its first
  bool operator==(const shard_dates&) const = default;
};

/// What waits in the shard. `due` may be earlier than the true deadline, never later.
struct shard_record {
  instant due;
  std::uint64_t sweeps = 0;
  std::uint64_t life = 1;     ///< in which moves are numbered (begin_life)
  std::uint64_t moving = 0;   ///< messages that leave for other shards
  std::uint64_t lines = 0;    ///< queues with messages in line to move
  bool line_moves = false;    ///< some in line may find room, or need not move any more
  queue_number turn{};        ///< the queue whose line comes first
  std::uint64_t steps = 0;    ///< tasks with a next step
  std::uint64_t ended = 0;    ///< tasks that are to be forgotten one day
  instant gateways_due{};     ///< when to look for silent gateways whose replies are kept; none = there are none
  bool gateways_lost = false; ///< the record of one is gone, though it may come again
  std::uint16_t version = version_first; ///< of the machine, in force
  std::uint64_t regrouping = 0; ///< queues whose messages are indexed anew; later versions than the first have some
  log_index quiet_since{};      ///< the entry of a hold_arrivals after which nothing has arrived; 0 = none
  instant held_until{};         ///< arrivals are refused before this time
  std::uint64_t schedules = 0;  ///< those that are not paused
  shard_dates dates{};
  std::uint64_t tallies = 0;
  bool operator==(const shard_record&) const = default;
};

/// What moves have to do with a queue.
struct queue_moves {
  std::uint64_t moving = 0, moving_bytes = 0; ///< leave for other shards: no messages of the queue, but bytes of it
  std::uint64_t lined = 0;                    ///< messages that are in line to leave; hidden, and counted as such
  std::uint64_t lettered = 0;                 ///< messages that came from another queue
  std::uint64_t tasks = 0;                    ///< redrives that are remembered
  std::uint64_t task = 0;                     ///< the one that runs; 0 = none
  bool operator==(const queue_moves&) const = default;
};

/// Where the last `reject` without a rule has sent its job. Jobs that wait to move still need it.
struct rejection_target {
  std::string queue{}; ///< empty = there was none
  std::uint16_t shard = 0;
  std::uint32_t fallback_ttl_s = 0; ///< as in dead_letter_rule
  bool operator==(const rejection_target&) const = default;
};

/// What groups of messages have to do with the line of a queue (groups.hpp).
struct queue_groups {
  std::uint64_t behind = 0; ///< visible messages that are neither fresh nor in line: others of their group come first
  place sorted;             ///< while messages are indexed anew: those from here on stand by the mode before
  std::uint8_t was = 0;     ///< one more than that mode; 0 = nothing is indexed anew
  bool operator==(const queue_groups&) const = default;
};

/// What a timer of a group waits for (indexes/group_limits.hpp). Part of the disk format.
enum class timer_kind : std::uint8_t {
  hold = 0,  ///< the end of a hold
  limit = 1, ///< the rate allows the next message
  debt = 2,  ///< the rate allows a whole burst again; the group delivers meanwhile
};

struct group_timer {
  std::uint64_t epoch = 0; ///< of its index when it was set
  instant deadline{};
  auto operator<=>(const group_timer&) const = default;
  [[nodiscard]] bool is_set() const { return deadline != no_instant; }
};

/// The timers of one kind. All members are 0 while there are none.
struct timer_index {
  std::uint64_t count = 0;
  std::uint64_t epoch = 0; ///< the timers of earlier epochs are due
  group_timer first{};     ///< the first timer, or earlier
  bool operator==(const timer_index&) const = default;
  [[nodiscard]] instant due_of(const group_timer& timer, instant now) const {
    return timer.epoch < epoch ? now : timer.deadline;
  }
  [[nodiscard]] instant due(instant now) const { return due_of(first, now); }
};

struct queue_group_timers {
  std::array<timer_index, 3> by_kind{};
  /// If the queue limits its groups: since when every entry has left something to take. Only the verdict uses it.
  instant takeable_since{};
  bool operator==(const queue_group_timers&) const = default;

  [[nodiscard]] timer_index& of(timer_kind kind) { return by_kind[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] const timer_index& of(timer_kind kind) const { return by_kind[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] std::uint64_t count() const { return by_kind[0].count + by_kind[1].count + by_kind[2].count; }
  [[nodiscard]] bool is_stored() const { return count() > 0 || takeable_since != no_instant; }
  /// Whether a group is out of the line because of a timer.
  [[nodiscard]] bool has_waiting() const { return of(timer_kind::hold).count + of(timer_kind::limit).count > 0; }
  /// When the first such group returns, or earlier; no_instant = there is none.
  [[nodiscard]] instant next_return(instant now) const {
    return has_waiting() ? earlier(of(timer_kind::hold).due(now), of(timer_kind::limit).due(now)) : no_instant;
  }
  /// When the first timer of any kind fires, or earlier.
  [[nodiscard]] instant due(instant now) const { return earlier(next_return(now), of(timer_kind::debt).due(now)); }
};

/// A change of retention that has not reached all stored messages yet (commands/reindex.hpp).
struct retention_change {
  place next, end;              ///< messages in [next, end) are still stored with their old expiry
  std::uint32_t ttl_s = 0;      ///< the new retention; 0 = never
  std::uint32_t previous_s = 0; ///< the retention under which those messages were stored
  bool spares_delays = false;   ///< it began under version_ttl_after_delay
  bool only_extends = false;    ///< no message expires earlier because of it (version_webhook_controls)
  instant began{};              ///< if set, a message that had expired by then stays expired (version_job_progress)
  bool operator==(const retention_change&) const = default;
  [[nodiscard]] bool is_running() const { return end != place{}; }
};

/// What distinguishes a queue and its contents from earlier ones of the same name.
struct queue_incarnation {
  std::uint64_t created = 0; ///< first revision of the settings; 0 = none, or older than version_existence
  place purged;              ///< while messages are moving: those below this place were purged, and must not return
  topic_counts topic{};      ///< empty unless the queue is a topic
  bool operator==(const queue_incarnation&) const = default;
};

/// What a queue counts towards the stored bytes of its account besides bodies (stored_size.hpp).
struct queue_surcharge {
  std::uint64_t messages = 0, moving = 0, settings = 0, subscription = 0;
  bool operator==(const queue_surcharge&) const = default;
  [[nodiscard]] std::uint64_t total() const { return messages + moving + settings + subscription; }
};

struct subscriber {
  message_id id;
  instant expires; ///< no_instant = never
  bool copies_arrivals = false;
  bool operator==(const subscriber&) const = default;
  [[nodiscard]] bool has_expired(instant now) const { return expires != no_instant && expires <= now; }
};

/// The queue to which a delivery queue moves its messages.
struct forward_target {
  std::string queue;
  shard_id shard;
  std::uint32_t fallback_ttl_s = 0; ///< if that queue has no default_ttl; 0 = never
  instant missing_since{};          ///< it has refused copies since then, because SQS deleted it; no_instant = never
  instant last_refused{};
  instant retry_at{}; ///< no copy is sent before that, because it is missing or because of the rate
  // Of a subscription with delivery_format::sns (commands/topics/missing_targets.hpp).
  bool skips_missing = false;
  std::string dead_letter{}; ///< empty = none
  shard_id dead_letter_shard{};
  bool operator==(const forward_target&) const = default;
};

/// Whose delays a running retry ends (version_0_7).
struct retry_scope {
  static constexpr std::size_t groups_max = 64;
  std::vector<std::string> groups{}; ///< their released jobs are included
  bool only_groups = false;          ///< other jobs keep their back-off; then `groups` is not empty
  bool operator==(const retry_scope&) const = default;
};

/// Work on a backlog that can take many entries (commands/subscriptions/upkeep.hpp). Any queue can have a retry.
struct delivery_upkeep {
  std::uint64_t max_backlog = 0; ///< 0 = no limit
  place retry_next, retry_end;   ///< messages in [next, end) that wait for a retry are still to be made visible
  instant due{};                 ///< when the work continues; no_instant = there is none
  retry_scope scope{};
  std::optional<retry_scope> next_scope{}; ///< of the requests that wait for the running retry to end (version_0_8)
  bool operator==(const delivery_upkeep&) const = default;
};

/// A queue's part in subscriptions (commands/subscriptions/README.md). It is a source, a delivery queue, or neither.
struct queue_fanout {
  std::vector<subscriber> subscribers; ///< of a source, ascending; so that an insert reads no subscription
  bool is_delivery = false;
  std::optional<forward_target> target; ///< of a delivery queue, unless it is for a URL
  delivery_upkeep upkeep{};
  delivery_health health{};
  bool is_enveloped = false; ///< topic_options::enveloped of its subscription
  bool operator==(const queue_fanout&) const = default;
  [[nodiscard]] bool is_used() const { return is_delivery || !subscribers.empty(); }
};

/// A queue's layout as this shard has it (commands/partitions/README.md).
struct queue_partition {
  queue::layout layout;
  std::uint8_t index = 0; ///< of this partition; 0 = the home. A tombstone keeps it
  /// When the idempotency keys expire that it had at the last change of `layout.spreads`; no_instant while that is 0.
  instant former_keys_expire{};
  bool operator==(const queue_partition&) const = default;
  [[nodiscard]] bool has_layout() const { return layout.revision != 0; }
  /// Whether it was a partition of a deleted queue. The home of that queue is free for a new one.
  [[nodiscard]] bool is_retired() const { return index != 0 && layout.is_tombstone(); }
};

/// What a queue has discarded (discards.hpp). Empty before version_discards.
struct queue_discards {
  discard_counts counts{};
  instant last_consumed{};      ///< of a source of subscriptions: when a client last removed a message
  instant due{};                ///< when the counts may be forgotten, or earlier; no_instant = never
  std::uint64_t due_number = 0; ///< of that deadline's key
  bool operator==(const queue_discards&) const = default;
};

/// Whether a queue has a consumer (commands/subscriptions/originals.hpp). Empty before version_0_10.
struct queue_consumers {
  bool is_known = false;  ///< otherwise `last_consumed` tells
  bool was_taken = false; ///< a client has taken a message from it
  bool has_expiring_originals = false;
  bool operator==(const queue_consumers&) const = default;
};

/// What takes have used of a queue's rate (rate_limit.hpp).
struct queue_rate {
  std::uint64_t debt = 0;
  instant at{}; ///< of that debt; no_instant if it is 0
  bool operator==(const queue_rate&) const = default;
};

/// A queue's schedules, so that no other command has to read them.
struct queue_schedules {
  std::uint64_t count = 0, grouped = 0; ///< `grouped`: those whose message has a group
  std::uint64_t bytes = 0;              ///< of their messages, for the account's limit
  bool operator==(const queue_schedules&) const = default;
};

/// The endings that a queue keeps (endings.hpp). Empty without keep_finished.
struct queue_endings {
  queue_number number{}; ///< not that of the queue, which changes whenever it is empty; 0 = none is drawn yet
  std::uint64_t count = 0, bytes = 0;
  instant horizon{}; ///< earlier endings are never shown again; it only advances
  instant due{};     ///< of the next sweep; set while count is above 0
  bool operator==(const queue_endings&) const = default;
};

/// The tallies of parts that were sent to a queue (tallies.hpp). They outlive its messages.
struct queue_tallies {
  std::uint64_t count = 0, bytes = 0;
  bool operator==(const queue_tallies&) const = default;
};

/// The messages of a queue that wait for their parts (commands/parts/parents.hpp).
struct queue_parents {
  std::uint64_t waiting = 0; ///< `delayed` counts them too, but `retrying` does not
  std::uint64_t stalled = 0; ///< the place of the last one that was found stalled; it may have resumed since
  bool operator==(const queue_parents&) const = default;
};

/// One queue that holds messages or has settings, or tasks, or of which something is moving. Messages of the lowest
/// priority in [head, tail) are fresh: a visible one has no ready key there, and has one everywhere else, as every
/// visible one of a higher priority has.
struct queue_record {
  queue_number number;
  std::uint64_t revision = 0; ///< raised by any change; never repeats in the shard
  std::uint64_t visible = 0, delayed = 0, claimed = 0;
  std::uint64_t retrying = 0;    ///< delayed messages that have a last error; `delayed` counts them too
  std::uint64_t republished = 0; ///< the other delayed messages that are message::republished
  std::uint64_t bytes = 0;       ///< of what is moving away, too
  std::uint64_t ready = 0;       ///< ready keys
  std::uint64_t id_like = 0;     ///< messages whose name could be another's 26 characters
  place first;                   ///< no message lies below
  place head;
  place tail = place_end;
  instant ttl_last;                    ///< expiry of the last message in ttl order; none = nothing is in order
  instant ttl_due;                     ///< expiry of the first one in order, or earlier; none = no such message
  place ttl_from;                      ///< no message in ttl order lies below
  instant group_due;                   ///< earliest deadline with a key of its own, or earlier
  instant registered;                  ///< the deadline under which the shard knows this queue (0x12)
  std::uint64_t raised = 0;            ///< messages of a priority above the lowest
  std::uint64_t raised_ready = 0;      ///< of these, visible ones; `ready` counts them too
  std::uint64_t settings_revision = 0; ///< 0 = no settings; never repeats in the shard
  queue_rules rules;                   ///< what of the settings requests on messages go by
  queue_moves moves;
  queue_surcharge surcharge;
  queue_groups groups;
  queue_group_timers group_timers;
  retention_change retention;
  queue_incarnation incarnation;
  queue_fanout fanout;
  queue_partition partition;
  queue_discards discards;
  queue_rate rate;
  queue_schedules schedules;
  queue_setbacks setbacks;
  queue_endings endings;
  queue_consumers consumers;
  rejection_target rejections;
  queue_tallies tallies;
  queue_parents parents;
  bool operator==(const queue_record&) const = default;
  [[nodiscard]] std::uint64_t messages() const { return visible + delayed + claimed; }
  [[nodiscard]] bool has_settings() const { return settings_revision != 0; }
  [[nodiscard]] bool has_consumer() const {
    return consumers.is_known ? consumers.was_taken : discards.last_consumed != no_instant;
  }
  /// Whether it accepts a message that must not create its queue.
  [[nodiscard]] bool is_existing_queue() const { return has_settings() && !rules.is_topic(); }
  /// Whether messages may stand in line by their group.
  [[nodiscard]] bool has_groups() const { return rules.grouping() != group_mode::none || groups.was != 0; }
  /// Whether messages are indexed anew for the same mode: only a bound was raised.
  [[nodiscard]] bool keeps_mode() const { return groups.was == static_cast<std::uint8_t>(rules.grouping()) + 1; }
  /// Whether takes have to wait until all messages are indexed anew: else order could be broken.
  [[nodiscard]] bool sorts_first() const { return groups.was != 0 && !keeps_mode(); }
  /// Visible messages that a take may have.
  [[nodiscard]] std::uint64_t takeable() const { return sorts_first() ? 0 : visible - groups.behind; }
  [[nodiscard]] bool is_in_use() const {
    return messages() > 0 || has_settings() || moves.moving > 0 || moves.tasks > 0 || !fanout.subscribers.empty() ||
           schedules.count > 0 || tallies.count > 0;
  }
  /// Whether it has a record.
  [[nodiscard]] bool is_kept() const {
    return is_in_use() || partition.has_layout() || !discards.counts.empty() || group_timers.count() > 0;
  }
  /// Whether it counts as a queue of its tenant.
  [[nodiscard]] bool is_counted() const { return is_in_use() && partition.index == 0; }
  /// This partition's part of a limit of the whole queue, rounded up. 0, for no limit, stays 0.
  [[nodiscard]] std::uint64_t share_of(std::uint64_t limit) const {
    return limit == 0 || !rules.partitions ? limit : (limit - 1) / *rules.partitions + 1;
  }
  [[nodiscard]] bool has_backlog_to_forward() const {
    return fanout.target && fanout.target->retry_at == no_instant && messages() > 0 &&
           !rules.pause_take.value_or(false);
  }
  /// Whether messages are taken by priority before all else. What came in with a priority keeps it.
  [[nodiscard]] bool by_priority() const { return raised > 0 || rules.priority_max() > 0; }
  /// The same queue without a message; it draws a new number with the next one.
  [[nodiscard]] queue_record emptied() const {
    queue_record r;
    r.settings_revision = settings_revision;
    r.rules = rules;
    r.incarnation = incarnation;
    r.fanout = fanout;
    r.partition = partition;
    r.discards = discards;
    r.rate = rate;
    r.schedules = schedules;
    r.endings = endings;
    r.consumers = consumers;
    r.tallies = tallies;
    r.bytes = moves.moving_bytes;
    r.moves = moves;
    r.surcharge = surcharge;
    r.surcharge.messages = 0;
    r.moves.lined = r.moves.lettered = 0;
    return r;
  }
};

/// A tenant that has anything on this shard.
struct tenant_record {
  std::uint64_t queues = 0, messages = 0, bytes = 0, subscriptions = 0;
  std::uint64_t discarding_queues = 0; ///< records with counts of discarded messages; not all of them are in `queues`
  std::uint64_t schedules = 0;
  bool operator==(const tenant_record&) const = default;
};

/// A message with what only the state needs to know of it.
struct stored_message {
  message item;
  std::uint64_t hide_group = 0; ///< where its hide's deadline stands; 0 = it is not hidden
  std::uint64_t ttl_group = 0;  ///< where its expiry stands; 0 = never, or in ttl order
  bool changed = false;         ///< since the claim that hid it: an unclaim leaves it alone
  bool lined = false;           ///< in line to move: its hide has no group
  bool ended = false;           ///< in line since its ttl ran out: it has no deadline any more
  bool unnamed = false;         ///< its ttl has run out, and the queue has given its name to others
  bool reprieved = false;       ///< its dead-letter queue did not exist, so the next claim gets it
  std::uint32_t surcharge = 0;  ///< counted in its queue's record (stored_size.hpp)
  instant visible_since{};      ///< of a visible one that was hidden or moved before; otherwise no_instant
  // From version_job_progress.
  claim_id first_valid_claim{}; ///< if it was replaced: lower claims were those of another body
  bool operator==(const stored_message&) const = default;
};

namespace key {
[[nodiscard]] std::string shard();
[[nodiscard]] std::string sweep(queue_number number);
[[nodiscard]] std::string due(instant deadline, queue_number number);
[[nodiscard]] std::string queue(const queue_ref& ref);
[[nodiscard]] std::string tenant(std::string_view tenant);
[[nodiscard]] std::string wide(std::string_view tenant);
[[nodiscard]] std::string registry(std::string_view key);
[[nodiscard]] std::string everything(queue_number number);
[[nodiscard]] std::string message(queue_number number, place at);
[[nodiscard]] std::string name(queue_number number, std::string_view name);
[[nodiscard]] std::string more_settings(const queue_ref& ref);
/// Keys of higher priorities sort first.
[[nodiscard]] std::string ready(queue_number number, std::uint8_t priority, place at);
/// The priority in a ready key.
[[nodiscard]] std::uint8_t priority_of(std::string_view key);
[[nodiscard]] std::string group(queue_number number, instant deadline, std::uint64_t group);
[[nodiscard]] std::string line(queue_number number, place at);
[[nodiscard]] std::string id(queue_number number, const message_id& id);
/// One past every key that begins with the family byte `family`.
[[nodiscard]] std::string family_end(char family);

inline constexpr char sweep_family = 0x11, due_family = 0x12, queue_family = 0x20, tenant_family = 0x21,
                      settings_family = 0x22, registry_family = 0x60, regroup_family = 0x13, wide_family = 0x28,
                      deleted_family = 0x29;
/// The kind byte of a key below 0x30.
enum class kind : std::uint8_t {
  message = 1,
  name = 2,
  ready = 3,
  group = 4,
  line = 5,
  id = 6,
  message_group = 7,
  follower = 8,
  timer = 9,
  ending = 10,
  ending_time = 11,
  part = 12
};
[[nodiscard]] kind kind_of(std::string_view key);
/// Of any key of the state.
[[nodiscard]] bool is_message(std::string_view key);
/// Of the shard, a queue or a tenant: almost every entry reads such a record, also where there is none.
[[nodiscard]] bool is_of_most_entries(std::string_view key);
/// One that entries ask for by its key. Others, as those of a line, are found by scans.
[[nodiscard]] bool is_asked_for(std::string_view key);
/// The messages of a queue, and its ready keys of one priority, are used up from the front. What such a series begins
/// with, if this key is of one; else empty.
[[nodiscard]] std::string_view series_of(std::string_view key);
inline constexpr std::size_t kind_bytes = 10; ///< of a series: all that begin like this are of its queue and kind
/// The last eight bytes of a key: place, group or queue number.
[[nodiscard]] std::uint64_t last_number(std::string_view key);
/// The deadline of a 0x12 or of a group key: the eight bytes before the last.
[[nodiscard]] instant deadline_of(std::string_view key);
/// The queue that a queue key, or the value of a 0x12 key with 0x20 before it, names.
[[nodiscard]] queue_ref queue_of(std::string_view key);
} // namespace key

[[nodiscard]] std::string encode(const shard_record& x);
[[nodiscard]] std::string encode(const queue_record& x);
[[nodiscard]] std::string encode(const tenant_record& x);
[[nodiscard]] std::string encode(const stored_message& x);
/// Labels and zone only; empty if there are none.
[[nodiscard]] std::string encode_more(const settings& x);
[[nodiscard]] std::string encode_place(place x);

/// Nothing if these are not bytes that encode() could have made.
[[nodiscard]] std::optional<shard_record> decode_shard(std::string_view bytes);
[[nodiscard]] std::optional<queue_record> decode_queue(std::string_view bytes);
[[nodiscard]] std::optional<tenant_record> decode_tenant(std::string_view bytes);
[[nodiscard]] std::optional<stored_message> decode_message(place at, std::string_view bytes);
/// The same into a new `x`.
[[nodiscard]] bool decode_message(place at, std::string_view bytes, stored_message& x);
[[nodiscard]] bool decode_queue(std::string_view bytes, queue_record& x);
/// Adds labels, properties and zone to `to`; false if the bytes are malformed.
[[nodiscard]] bool decode_more(std::string_view bytes, settings& to);
/// Places one after another, as names (one) and groups (several) keep them.
[[nodiscard]] std::vector<place> decode_places(std::string_view bytes);

} // namespace burrow::queue
