// What can be read from a shard's state, and the answers. A query is evaluated between two entries, at the leader, at
// the shard's time now: what is due but not yet worked off is logically gone (cluster/README.md rule 13).
#pragma once

#include "cluster/base/large_variant.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/effect.hpp"
#include "cluster/queue/types/jobs/ending_list.hpp"

namespace burrow::queue {

/// Narrows a list before any body is read (version_list_filters).
struct message_filter {
  std::vector<std::string> ids; ///< if not empty: only these shown ids, in this order, instead of a position
  std::string not_sender;       ///< if not empty: leaves out the messages of this sender
  bool skips_claimed = false, skips_delayed = false; ///< with match_hidden: the hidden messages to leave out
  bool operator==(const message_filter&) const = default;
};
/// The state in which a list has examined its whole queue, and found nothing.
struct search_mark {
  std::uint64_t queue_number = 0, settings_revision = 0;
  log_index index{}; ///< the replica sets it
  bool operator==(const search_mark&) const = default;
};
/// GET on a queue: the first `limit` matches in insert order (lifo: reversed). Changes nothing.
struct list_messages {
  std::uint32_t limit = 1000;
  std::uint64_t bytes_max = 0; ///< stop before the bodies pass this, but list at least one; 0 = no bound
  bool match_hidden = false;
  bool lifo = false;
  position from;
  std::vector<std::pair<std::string, std::string>> match_meta; ///< all must be equal
  std::uint32_t examine_max = 10'000;                          ///< stops there, `more` set
  /// Looks for what such a take would find, in its order (`lifo` then does not count).
  std::optional<take_action> taking;
  take_order order = take_order::queue_default;
  std::string idempotency_key; ///< of the claim that this looks for; if it is remembered nothing else is looked for
  message_filter filter{};
  // For a list that waits. Never forwarded.
  /// From its last result, or a default one if that had none. If it is set, an empty result may have a new mark.
  std::optional<search_mark> searched{};
  /// The messages that were written since that mark, ascending. Nothing if the replica does not know them.
  std::optional<std::vector<place>> written{};
  bool operator==(const list_messages&) const = default;
};
/// A named claim and the messages that it still holds. Answer: messages_answer, with `claim` if it exists.
struct get_claim {
  claim_id claim;
  bool operator==(const get_claim&) const = default;
};
/// GET on one message.
struct get_message {
  std::string id;
  bool operator==(const get_message&) const = default;
};
/// ~stats, queue show.
struct queue_stats {
  bool operator==(const queue_stats&) const = default;
};
/// Whether a take would find something: read before a claim is proposed, so that an empty take is never logged.
struct look {
  bool match_hidden = false;
  std::string idempotency_key{}; ///< of the claim: one that is remembered is something to find
  bool operator==(const look&) const = default;
};
/// ~settings.
struct get_settings {
  bool operator==(const get_settings&) const = default;
};
/// GET on an account: its queues on this shard, in byte order.
struct list_queues {
  tenant_id tenant;
  std::string after; ///< strictly beyond this name; empty = from the start
  std::string prefix;
  std::uint32_t limit = 1000;
  bool include_empty = false; ///< also queues that have only settings or subscriptions
  bool skips_delivery_queues = false;
  bool include_tombstones = false; ///< also tombstones, and queues that are ending
  bool include_discards = false;   ///< also queues that have only counts of discarded or published messages
  bool operator==(const list_queues&) const = default;
};
/// GET on /v1.0: tenants with messages on this shard, in byte order.
struct list_tenants {
  tenant_id after;
  std::string prefix;
  std::uint32_t limit = 1000;
  bool include_empty = false;         ///< also tenants whose queues have only settings
  bool include_discards = false;      ///< also tenants with counts of discarded messages
  std::size_t failing_queues_max = 0; ///< for each list of queues in the result. Never forwarded
  bool operator==(const list_tenants&) const = default;
};
/// What one tenant holds on this shard, as its record says: one item, or none.
struct tenant_total {
  tenant_id tenant;
  bool operator==(const tenant_total&) const = default;
};
struct registry_get {
  std::string prefix;
  bool operator==(const registry_get&) const = default;
};

/// ~tasks: the last ones of the queue, newest first.
struct list_tasks {
  bool operator==(const list_tasks&) const = default;
};
/// ~tasks/{task}.
struct get_task {
  task_id task;
  bool operator==(const get_task&) const = default;
};

/// The purges of the queues whose home is this shard, by queue and then oldest first (version_task_parts).
struct list_purges {
  queue_ref of;      ///< an empty queue name = all queues of the tenant; an empty tenant = all queues
  std::string after; ///< `next` of the previous page
  bool operator==(const list_purges&) const = default;
};

// Asked by a leader of itself or of another shard's leader, to drive moves (cluster/replica).

/// What leaves for a shard, by number, after `after`.
struct list_leaving {
  shard_id to;
  move_number after;
  std::uint32_t limit = limits::move_batch_messages_max;
  std::uint64_t bytes_max = limits::move_batch_bytes_max; ///< stop before the bodies pass this, but list at least one
  bool operator==(const list_leaving&) const = default;
};
/// What the next step of a task would move, and whose names its destination, on another shard, must be asked for.
struct look_ahead {
  task_id task;
  bool operator==(const look_ahead&) const = default;
};
/// Which of these names messages of the queue have.
struct names_taken {
  std::vector<std::string> names;
  bool operator==(const names_taken&) const = default;
};

struct query {
  queue_ref queue;
  large_variant<std::variant<list_messages, get_message, queue_stats, look, list_queues, list_tenants, tenant_total,
                             registry_get, get_settings, list_tasks, get_task, list_leaving, look_ahead, names_taken,
                             get_claim, list_subscriptions, list_shard_subscriptions, list_purges, list_schedules,
                             list_due_schedules, get_jobs, list_endings, list_parts, list_tallies, check_parents>>
      what;
  std::uint64_t revision = 0; ///< as in a command
  bool operator==(const query&) const = default;
};

/// Until when a hold or group_rate keeps one group from the workers; no_instant = it does not.
struct group_wait {
  instant held_until{}, limited_until{};
  bool operator==(const group_wait&) const = default;
};

/// The groups that wait for one reason, including those without a message.
struct waiting_groups {
  std::uint64_t count = 0;
  instant first_until{}; ///< the earliest end of such a wait
  bool operator==(const waiting_groups&) const = default;
};

inline constexpr std::size_t named_holds_max = 10;

struct group_hold {
  instant until{};
  std::string group{};
  auto operator<=>(const group_hold&) const = default;
};

/// Of a queue. A group that is both held and limited counts twice.
struct group_waits {
  waiting_groups held{}, limited{};
  /// Set if the queue has either setting. It is like queue_summary::oldest_visible_since, but starts again whenever the
  /// workers have taken all that the limits allow. no_instant means that they have.
  std::optional<instant> backlog_since{};
  std::vector<group_hold>
      first_holds{}; ///< at most named_holds_max, ascending. Empty if the leader is older than 0.7.0
  std::optional<group_hold> last_hold{}; ///< the one that ends last. Absent if the leader is older than 0.8.0
  bool operator==(const group_waits&) const = default;

  [[nodiscard]] bool any() const { return held.count + limited.count > 0; }
};

struct claim_view {
  instant renewed; ///< or created
  instant expires;
  bool operator==(const claim_view&) const = default;
};
struct messages_answer {
  std::vector<message> items;
  burrow::place last; ///< last one examined
  bool more = false;
  bool queue_exists = false;
  std::optional<std::uint64_t> revision; ///< of the queue: weak ETag; nothing: nobody looked
  instant now;
  bool lifo = false; ///< the order that was in force, as in take_reply
  bool by_priority = false;
  std::uint8_t last_priority = 0;
  errc problem = errc::ok;           ///< queue_paused, invalid_cursor, when taking
  bool remembered = false;           ///< the claim with this key was made before
  std::optional<claim_view> claim{}; ///< of get_claim
  /// Only of a list that asked for it, and had many messages to examine. Never forwarded.
  std::optional<search_mark> searched{};
  bool operator==(const messages_answer&) const = default;
};
struct message_answer {
  std::optional<message> item;
  bool queue_exists = false;
  instant now;
  group_wait group{}; ///< of the message's group
  bool operator==(const message_answer&) const = default;
};
struct queue_summary {
  std::string name;
  std::uint64_t visible = 0, delayed = 0, claimed = 0, moving = 0, bytes = 0;
  instant oldest_created;       ///< no_instant = none
  instant oldest_visible_since; ///< the earliest time at which one became visible; no_instant = none is
  bool has_settings = false;
  std::uint64_t blocked = 0; ///< visible ones that takes do not get, since others of their group come first
  bool is_delivery_queue = false;
  std::uint32_t subscriptions = 0; ///< of which it is the source
  std::uint8_t partition = 0;      ///< which one this is; 0 = the home. Not 0 for a tombstone on another shard
  std::uint8_t partitions = 1, keyed = 1;
  std::uint64_t layout_revision = 0; ///< not 0: this shard has a layout or a tombstone
  discard_counts discards{};
  expiry_forecast next_expiry{};
  delivery_health delivery{}; ///< of a delivery queue, unless a user has paused it
  instant rate_due{};         ///< when the queue's rate allows the next message; no_instant = now, or it has no rate
  std::uint32_t schedules = 0;
  std::optional<topic_counts> topic{}; ///< set if it is a topic
  ending_totals endings{};
  bool only_feeds_subscriptions = false; ///< see commands/subscriptions/originals.hpp
  bool operator==(const queue_summary&) const = default;
};
struct stats_answer {
  queue_summary summary;
  activity last_minute; ///< in 60 s; the machine does not know it, whoever counts fills it in
  bool queue_exists = false;
  instant now;
  std::uint64_t retrying = 0; ///< delayed messages that have a last error
  duration uncounted{0};      ///< the part of the last minute before this leader began to count
  setback_counts setbacks{};
  group_waits groups{};
  std::uint64_t republished = 0; ///< delayed messages that are message::republished, and not in `retrying`
  parts_summary parts{};
  bool operator==(const stats_answer&) const = default;
};
struct look_answer {
  bool maybe = false; ///< false: surely nothing to take at `now`
  bool queue_exists = false;
  instant next_visible;    ///< of this queue, when nothing is visible: earliest known deadline; no_instant = none known
  bool remembered = false; ///< the claim with this key was made before
  /// The partition may still remember idempotency keys that an earlier layout sent to it (layout::spreads).
  bool has_former_keys = false;
  // For a queue with a rate, or with groups that wait. Never forwarded.
  duration rate_wait{0};     ///< as in take_reply; `next_visible` is then the end of that time
  std::uint64_t allowed = 0; ///< how many messages can be taken now
  bool operator==(const look_answer&) const = default;
};
struct queues_answer {
  std::vector<queue_summary> items;
  bool more = false;
  instant now;
  bool wide = false; ///< the account has had a partitioned queue, so any shard may hold something of it
  bool operator==(const queues_answer&) const = default;
};
struct tenant_summary {
  tenant_id name;
  std::uint64_t queues = 0, messages = 0, bytes = 0, subscriptions = 0, schedules = 0;
  bool operator==(const tenant_summary&) const = default;
};
struct tenants_answer {
  std::vector<tenant_summary> items;
  bool more = false;
  bool wide = false; ///< of tenant_total: as in queues_answer
  /// Queues with failed attempts or refused inserts in the last minute, even if they are empty. Never forwarded.
  std::vector<queue_ref> failing_queues{};
  std::vector<queue_ref> active_queues{}; ///< likewise, the others in which anything happened
  bool operator==(const tenants_answer&) const = default;
};
struct registry_answer {
  std::vector<std::pair<std::string, std::string>> items;
  bool operator==(const registry_answer&) const = default;
};

struct settings_answer {
  settings value;
  std::uint64_t revision = 0; ///< 0 = none are stored
  queue::layout layout{};
  bool blank = false; ///< of a partitioned queue: this partition has no message, and remembers no key, producer or id
  bool is_deleted = false; ///< it does not exist, and records/deleted_queues.hpp has its name. From version 8
  bool operator==(const settings_answer&) const = default;
};

struct tasks_answer {
  std::vector<task_view> items;
  bool operator==(const tasks_answer&) const = default;
};
struct task_answer {
  std::optional<task_view> item;
  bool operator==(const task_answer&) const = default;
};

struct purges_answer {
  struct item {
    queue_ref queue;
    task_view task;
    bool operator==(const item&) const = default;
  };
  std::vector<item> items; ///< at most purges_page_max; may be empty before the end
  std::string next;        ///< empty = this is the last page
  bool operator==(const purges_answer&) const = default;
};

struct leaving_answer {
  std::vector<moved_message> items; ///< `what.body` is where the body lies here
  move_number done_below;           ///< for `arrive`
  bool more = false;
  bool operator==(const leaving_answer&) const = default;
};
struct look_ahead_answer {
  bool runs = false;      ///< false: the task has no step to do
  std::uint64_t upto = 0; ///< for redrive_step: everything below was looked at
  struct named {
    place at;
    std::string name;
    queue_ref to;
    shard_id shard;
    bool operator==(const named&) const = default;
  };
  std::vector<named> ask; ///< at most limits::move_batch_messages_max
  /// The next step needs a part_report, which the response to this request gives.
  struct part_call {
    shard_id shard;
    std::optional<command> change; ///< nothing: send get_task for `part`
    task_id part;
    bool operator==(const part_call&) const = default;
  };
  std::optional<part_call> call{}; ///< never forwarded: only the shard's own leader asks
  bool operator==(const look_ahead_answer&) const = default;
};
struct names_answer {
  std::vector<bool> taken;                  ///< one for each name
  std::vector<shard_id> other_partitions{}; ///< they may have the names too (version_arrivals)
  bool operator==(const names_answer&) const = default;
};

using answer = large_variant<
    std::variant<messages_answer, message_answer, stats_answer, look_answer, queues_answer, tenants_answer,
                 registry_answer, settings_answer, tasks_answer, task_answer, leaving_answer, look_ahead_answer,
                 names_answer, subscriptions_answer, layout_mismatch, purges_answer, schedules_answer,
                 due_schedules_answer, jobs_answer, endings_answer, parts_answer, tallies_answer, parents_answer>>;

} // namespace burrow::queue
