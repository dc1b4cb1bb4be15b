// The commands that are logged, and their replies. proto/log.proto has their encoding. A new command or field needs a
// new number there, and a machine version (version_needed.hpp). The result of a logged command must never change.
//
// Every command names its queue and stands alone. An entry holds 1 to limits::entry_commands_max commands that are
// applied in order at one shard time. Bodies travel beside the entry (`bodies`, referred to by index), so that log and
// state hold references only.
#pragma once

#include "cluster/base/error.hpp"
#include "cluster/base/large_variant.hpp"
#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/jobs/parts.hpp"
#include "cluster/queue/types/jobs/status.hpp"
#include "cluster/queue/types/layout.hpp"
#include "cluster/queue/types/message.hpp"
#include "cluster/queue/types/moves.hpp"
#include "cluster/queue/types/schedule.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace burrow::queue {

/// Identifies a request of a gateway that may be repeated by it (cluster/README.md rule 18). gateway 0: not repeatable.
struct request_id {
  std::uint64_t gateway = 0;        ///< incarnation of the gateway
  std::uint64_t number = 0;
  std::uint64_t answered_below = 0; ///< all its requests below this are answered
  bool again = false; ///< it was sent before, and nobody knows what became of that (retry_cache.hpp)
  bool operator==(const request_id&) const = default;
};

/// ttl as a request gives it. 0 ms means never.
using ttl_choice = std::optional<duration>;

/// Guards on one message (native.md sections 7, 15.1). All must hold, else nothing changes.
struct condition {
  std::optional<claim_id> receipt;               ///< the claim that the receipt names; stale if not the message's
  std::optional<std::uint32_t> receipt_claims;   ///< and its claim count
  std::optional<burrow::place> receipt_place;    ///< and its place
  std::vector<std::uint64_t> if_match;           ///< versions; empty = no condition
  bool if_match_any = false;                     ///< If-Match: *
  bool if_none_match = false;                    ///< If-None-Match: *
  bool held = false;                             ///< the receipt's claim still hides the message
  std::optional<shard_id> receipt_shard{};       ///< for routing only, and never encoded; nothing = the home
  /// The receipt of an earlier claim is valid too, unless the message was replaced since (version_job_progress).
  bool accepts_earlier_claim = false;
  bool operator==(const condition&) const = default;
};

/// Where a message with the id `attributes.producer` is stored once, as long as the window of the insert's bounds. In
/// that time the next ones with this id are answered as the first was.
enum class once_in : std::uint8_t { always = 0 /** no id is looked at */, queue = 1, group = 2 };

/// One message to put. `name` empty makes a message without one.
struct insert_item {
  std::string name;
  std::uint32_t body = 0; ///< index into the entry's bodies
  std::uint32_t body_size = 0;
  hash128 body_hash;
  ttl_choice ttl;
  std::optional<duration> hide;
  message_attributes attributes;
  std::uint64_t sequence = 0; ///< of the producer; 0 = none
  once_in once = once_in::always;
  condition guard;
  errc refused = errc::ok;    ///< the gateway already found this entry bad; kept so that replies line up
  std::optional<dead_letter_origin> origin{}; ///< of an imported dead letter (version_imports)
  std::optional<instant> due{};               ///< the due time, instead of `hide` (version_long_delays)
  std::optional<job_error> last_error{};      ///< of an imported message (version_jobs)
  recipient_set recipients{};                 ///< among insert::audience
  // Of an imported message (version_0_5).
  std::optional<duration> default_ttl{}; ///< `ttl` is what remains of a queue's default of this length
  std::string deduplication_id{};        ///< stored instead of attributes.producer, and not compared with any
  std::uint32_t part = 0;                ///< its number, if the insert has a `sender`
  bool operator==(const insert_item&) const = default;
};

/// PUT, ~messages. One reply item for each item, in order.
struct insert {
  std::vector<insert_item> items;
  bool atomic = false;
  std::string idempotency_key; ///< empty = none
  hash128 request_hash;        ///< of what makes two requests the same (native.md section 10)
  defaults fallback;
  dedupe_bounds bounds;
  /// The queue's subscriptions, as far as the leader knew. It only sizes the command's share of an entry (shares.hpp)
  /// and of the account: apply makes a copy for each subscription that exists.
  std::uint16_t copies = 0;
  bool skips_copies = false; ///< the subscribers get no copies (version_imports)
  /// A claimed message that an item replaces keeps its claim, and starts again when that ends (version_jobs). The item
  /// fails with invalid_parameter if it would change the group of such a message.
  bool waits_for_claim = false;
  /// Its only item is the message of this run, which advances the schedule (version_schedules). The item fails with
  /// etag_mismatch if the run is stale, and with already_exists if it has to be skipped.
  std::optional<schedule_run> scheduled{};
  /// Set by the router for a topic (version_topics). The insert fails with topic_changed unless it has the topic's
  /// revision, or is absent and the queue is no topic.
  std::optional<topic_audience> audience{};
  /// Unless its idempotency key is remembered, nothing is stored and the problem is message_not_found (version 7).
  bool only_replays = false;
  /// Like `waits_for_claim`, but a changed group, or a claim that returned no receipt, is replaced (version_0_10).
  bool waits_for_receipt = false;
  /// The `request_hash` that the request would have without its trace context, if it has one (version_0_10).
  std::optional<hash128> untraced_hash{};
  /// The items are parts (version_0_10). They have the group of its key and no name, and the insert is not atomic and
  /// has no idempotency key. A part that is live or done is a duplicate. Further errors are those of seal_parts.
  std::optional<parts_sender> sender{};
  bool operator==(const insert&) const = default;
};

enum class take_action : std::uint8_t {
  claim = 0,  ///< POST with hide > 0
  change = 1, ///< POST with ttl, or with hide = 0
  remove = 2, ///< DELETE
};
enum class take_order : std::uint8_t { queue_default = 0, fifo = 1, lifo = 2 };

/// Which messages of `fifo` groups one claim gets. Part of the log format: never renumber.
enum class group_batching : std::uint8_t {
  by_place = 0,      ///< the oldest ones
  one_per_group = 1, ///< only the first of each group
  by_group = 2,      ///< all of one group before the next. That group then waits behind the others
};

/// Where a list or take goes on. At most one of the two is set.
struct position {
  std::optional<burrow::place> after; ///< from a cursor: only places beyond it in the direction of travel
  std::optional<bool> lifo;           ///< the direction that the cursor was made in; invalid_cursor in another
  std::optional<std::uint8_t> priority; ///< of a cursor by priority: that of the message at `after`
  std::string marker;                   ///< shown id of a message; unknown = from the start (native.md section 8)
  bool operator==(const position&) const = default;
};

/// POST and DELETE on a queue: acts on the first `limit` matches in one step.
struct take {
  take_action action = take_action::claim;
  std::uint32_t limit = 1;           ///< 1 to limits::entry_messages_max
  std::uint64_t bytes_max = 0;       ///< stop before the bodies pass this, but take at least one; 0 = no bound
  ttl_choice ttl;                    ///< given: the new ttl of each match
  std::optional<duration> hide;
  bool match_hidden = false;
  take_order order = take_order::queue_default;
  position from;
  std::optional<burrow::place> below; ///< only messages placed before this one (a call in several steps)
  std::vector<burrow::place> only;    ///< if not empty: exactly these, as far as they match (match_meta)
  std::string idempotency_key; ///< of a claim; others have no use for one
  hash128 request_hash;
  defaults fallback;
  dedupe_bounds bounds;
  std::uint32_t step = 0;             ///< of a call in several steps: which one; each is remembered by itself
  /// The key is that of an attempt: while all that its claim took is still held by it, they are hidden anew, and told
  /// again. Else the attempt is a new one.
  bool attempt = false;
  /// The claim can be read, renewed and released by its id (commands/takes/named_claims.hpp). Its record counts towards
  /// `bounds.keys_max`; beyond that the problem is dedupe_full. `limit` is at most named_claim_messages_max.
  bool named = false;
  duration grace{0}; ///< if named: a message that would expire during the claim expires this long after it
  group_batching batching = group_batching::by_place; ///< from version_job_progress, as the next
  bool outlives_ttl = false;                          ///< sets message::outlives_ttl
  /// A removal whose client receives no messages, so their jobs are deleted and not done (version_0_6).
  bool returns_nothing = false;
  std::string worker{};        ///< of a claim; empty = it has no name (version_0_9)
  bool omits_receipts = false; ///< the client of this claim gets none (version_0_10)
  bool operator==(const take&) const = default;
};

inline constexpr std::uint32_t named_claim_messages_max = 20;

/// Renews a named claim from now on, or releases it if `hide` is 0. Reply: targets_reply with one item for each message
/// that the claim still holds, or with one failed item: message_not_found (there is no such claim) or busy.
struct renew {
  claim_id claim;
  duration hide{0};
  duration grace{0}; ///< as in take
  bool operator==(const renew&) const = default;
};

/// Names one message: by shown id, or by place when a receipt says it.
struct target {
  std::string id;
  condition guard;
  std::string progress{};            ///< of a `change` with a receipt; empty keeps the last one (version_0_6)
  std::optional<duration> running{}; ///< with a receipt: how long the worker has run the job (version_0_9)
  std::optional<parts_plan> parts{}; ///< of a `change` with a receipt, which then does nothing else (version_0_10)
  bool operator==(const target&) const = default;
};

/// POST on one message, ~extend: sets attributes; no claim is counted. hide = 0 releases.
struct change {
  std::vector<target> targets; ///< each stands alone
  ttl_choice ttl;
  std::optional<duration> hide;
  std::optional<instant> due{}; ///< the due time, instead of `hide` (version_long_delays)
  /// With a `hide` of 0: sets message::runs_now. A claimed target fails with message_claimed (version_0_9).
  bool runs_now = false;
  bool operator==(const change&) const = default;
};

/// DELETE on one message, ~ack.
struct remove {
  std::vector<target> targets; ///< each stands alone
  /// Their delivery has failed permanently, so they count as discarded. This changes the state only from
  /// version_discards on, so it can be sent to a release that ignores it.
  bool gives_up = false;
  bool is_purge = false; ///< like every purge, it ignores require_receipt (version_0_5)
  bool operator==(const remove&) const = default;
};

/// Part of the log format: never renumber.
enum class job_outcome : std::uint8_t {
  done = 0,    ///< deletes the message
  retry = 1,   ///< delays it by `after` or the back-off; after its last attempt it becomes a dead letter
  reject = 2,  ///< makes it a dead letter now
  release = 3, ///< delays it by `after`, and does not count the attempt
  wait = 4,    ///< delays it until its parts have ended, and does not count the attempt (version_0_10)
};

struct settle_target {
  std::string id;
  condition guard; ///< must have a receipt
  job_outcome outcome = job_outcome::done;
  std::optional<duration> after{}; ///< of retry and release; at most limits::hide_s_max
  std::string error{};             ///< of retry and reject; empty keeps the last one. At most job_error_bytes_max
  // Of `done` with a receipt, if the queue keeps endings (version_0_6).
  std::string result{}; ///< empty = none
  result_omission result_omitted = result_omission::none;
  // From version_0_8.
  std::string stack{};               ///< belongs to `error`. At most job_stack_bytes_max
  std::string reason{};              ///< of release. At most release_reason_bytes_max
  std::optional<duration> running{}; ///< as in target
  parts_key parts{};                 ///< of `wait`
  bool operator==(const settle_target&) const = default;

  [[nodiscard]] bool has_diagnostics() const { return !stack.empty() || !reason.empty(); }
  [[nodiscard]] bool has_result() const { return !result.empty() || result_omitted != result_omission::none; }
};

/// ~settle: ends claims with an outcome (version_jobs). Reply: targets_reply. An item fails as for `remove`, or with
/// no_dead_letter or parts_mismatch.
struct settle {
  std::vector<settle_target> targets; ///< each stands alone
  defaults fallback{};                ///< encoded only with results, and with `dead_letter_shard`
  /// That of default_dead_letter_queue(), where `reject` moves a job if the queue has no rule (version_0_10).
  std::optional<shard_id> dead_letter_shard{};
  bool operator==(const settle&) const = default;

  [[nodiscard]] bool has_results() const { return std::ranges::any_of(targets, &settle_target::has_result); }
};

/// ~retry: ends the back-off of the queue's messages (version_job_progress). Later entries do the work. Reply:
/// done_reply.
struct retry_jobs {
  /// If not empty: ends only this group's hold, and the delays of its jobs after a failure or a release (version_0_7).
  /// The reply's `changed` says whether it was held. Its problem is busy if too many groups are being retried.
  std::string group{};
  bool operator==(const retry_jobs&) const = default;
};

/// The oldest messages of a partition, which `drop_oldest` discards because the whole queue is over its limit.
struct overflow_range {
  burrow::place last;      ///< no later message is dropped, so two routers that choose the same ones drop them once
  std::uint32_t count = 1; ///< at most this many; 1 to limits::entry_messages_max
  bool operator==(const overflow_range&) const = default;
};

/// Everything that is in the queue now is gone at once (purge mark); swept later by entries of bounded size.
struct purge {
  bool forget_ids = false;                  ///< and those of messages that were to be stored once
  bool unless_configured = false;           ///< does nothing if the queue has settings (version_existence)
  std::optional<overflow_range> overflow{}; ///< removes only these messages (version_whole_queue_limits)
  bool operator==(const purge&) const = default;
};

/// A claim whose answer could not be written is undone: visible again, claim not counted. Messages that have moved
/// on meanwhile (another claim, a change) are left alone. With the key of the claim that is forgotten too; a claim that
/// was answered again since is left alone, for that answer may have arrived.
struct unclaim {
  claim_id claim;
  std::vector<burrow::place> places;
  std::string idempotency_key{}; ///< empty = none
  std::uint32_t step = 0;        ///< as in take
  bool operator==(const unclaim&) const = default;
};

/// Works off due deadlines and sweeps of the whole shard, bounded. Names no queue.
struct clock {
  bool operator==(const clock&) const = default;
};

/// Shard 0: the registry of the cluster (cluster id, MAC keys, nodes). Small values only; names no queue.
struct registry_put {
  std::string key; ///< at most limits::name_bytes_max
  std::string value; ///< at most 64 KiB; empty erases
  bool only_if_absent = false;
  /// Only if this is hash_of() the value in force ("" where there is none): what was read is still so. Else
  /// etag_mismatch, and the value in force. Repeating what was done already is no mismatch.
  std::optional<hash128> if_hash{};
  bool operator==(const registry_put&) const = default;
};

/// Switches the machine version on (version.hpp). Names no queue.
struct set_version {
  std::uint16_t version = 1;
  bool operator==(const set_version&) const = default;
};

/// ~settings. Settings live with their queue, which they keep even without messages.
enum class configure_action : std::uint8_t {
  replace = 0, ///< PUT: what is not named takes its default
  merge = 1,   ///< PATCH
  forget = 2,  ///< DELETE: as if they had never been set
};
struct configure {
  configure_action action = configure_action::replace;
  settings_change to;
  condition guard; ///< if_match: revisions of the settings, 0 = there are none; if_none_match: only if there are none
  defaults fallback;
  /// The resulting default_ttl also applies to stored messages that have no ttl of their own (version_retention).
  bool applies_retention = false;
  /// With `forget`: messages, deduplication ids, tasks and subscriptions are removed too (version_existence).
  bool deletes_queue = false;
  /// If it raises `partitions`: shards for the new ones, best first. Those that have a partition are skipped.
  std::vector<shard_id> new_shards{};
  bool others_blank = false;      ///< at the command's revision, all keyed partitions besides the home were blank
  std::optional<layout> copied{}; ///< `to.values` is a copy of the home's settings (types/copy_command.hpp)
  bool erases_layout = false;     ///< with `deletes_queue`: no tombstone remains (types/copy_command.hpp)
  bool operator==(const configure&) const = default;

  /// Whether it deletes the queue so that copies wait until it is created again (version_arrivals). This reuses a
  /// member that a deletion ignores, because 0.2.0 refuses a command with an unknown field.
  [[nodiscard]] bool holds_copies() const { return deletes_queue && applies_retention; }
  void hold_copies() { applies_retention = true; }
};

// ---- moves (moves.hpp) ------------------------------------------------------------------------------------------

/// POST ~redrive: makes a task that moves messages of this queue on. Reply: task_reply; its problem: task_running (the
/// queue has one), invalid_parameter (`to` is the queue itself; or it is null and not one message among them came from
/// another queue), quota_exceeded (of queues, if the queue does not exist; of bytes for its key), dedupe_full,
/// idempotency_key_reused, busy (nothing was done).
struct redrive {
  std::optional<std::string> to; ///< a queue of the same tenant; nothing: each to where it came from
  shard_id to_shard;             ///< of `to` (placement/route.hpp)
  std::vector<std::string> ids;  ///< shown ids; empty = all. At most limits::redrive_ids_max
  std::uint64_t limit = 0;       ///< moved at most; 0 = no bound
  std::uint32_t max_per_second = 100; ///< 1 to limits::redrive_rate_max
  std::string idempotency_key;   ///< empty = none
  hash128 request_hash;
  defaults fallback;             ///< its ttl: of the messages where the target has no default_ttl
  dedupe_bounds bounds;
  /// A message whose destination has no settings stays where it is, and the task fails (version_existence).
  bool needs_queue = false;
  /// With a plan, a selective redrive waits for the queue's other redrives, and a purge is refused only by a purge.
  std::optional<task_plan> plan{};
  bool operator==(const redrive&) const = default;
};
/// DELETE ~tasks/{task}: no other move begins. Reply: task_reply; task_not_found. One that has ended stays as it is.
struct cancel_task {
  task_id task;
  bool operator==(const cancel_task&) const = default;
};
/// The next messages of a task, as many as its rate, the room for moves and the work bound allow. Proposed by the
/// leader when the task's time has come. Reply: task_reply.
struct redrive_step {
  task_id task;
  std::uint64_t upto = 0;    ///< decided are places (of a task with ids: numbers in its list) below this
  std::vector<place> taken;  ///< of these the destination, on another shard, has the name
  std::optional<part_report> report{}; ///< instead of both, while a part on another partition runs
  bool operator==(const redrive_step&) const = default;
};

/// The clock of a shard at the moment when it sent messages.
struct source_clock {
  instant now;
  bool has_offset = false; ///< its shard time is not the date
  bool operator==(const source_clock&) const = default;
};
/// Messages from another shard; an item that came before has no effect. Names no queue. Reply: arrive_reply.
struct arrive {
  shard_id from;
  move_number done_below; ///< the lowest open from there to here in its applied state: what is below never comes again
  std::vector<moved_message> items;
  /// If set, the times of `items` are by this clock; otherwise they are dates. The leader converts them and clears it.
  std::optional<source_clock> sender{};
  bool operator==(const arrive&) const = default;
};
/// Their target has responded: they are gone from here, unless it refused them. Names no queue. Reply: done_reply.
struct left {
  shard_id to;
  std::vector<move_number> numbers;
  std::vector<move_number> refused{}; ///< those of `numbers` whose queue does not exist there: they are put back
  /// Those of `numbers` that continue to another shard. Only a target at version_arrivals redirects, which proves that
  /// the upgrade is finalized, so this shard need not have switched yet.
  std::vector<redirected_move> redirected{};
  bool operator==(const left&) const = default;
};
/// Acknowledged data of this shard was lost: moves are numbered in a new life from here on. Names no queue.
struct begin_life {
  std::uint64_t life = 1;
  bool operator==(const begin_life&) const = default;
};
/// Pauses arrivals from other shards for a backup (commands/moves/hold.hpp). Names no queue. Reply: done_reply.
struct hold_arrivals {
  duration length{0}; ///< of shard time, from now; 0 ends the hold
  bool operator==(const hold_arrivals&) const = default;
};

/// Lets one overload of a visitor handle several alternatives. Visitors have no overload for "any other", so that a new
/// command or query does not compile until each of them handles it.
template <class Type, class... Alternatives>
concept one_of = (std::same_as<Type, Alternatives> || ...);

using action = large_variant<
    std::variant<insert, take, change, remove, purge, unclaim, clock, registry_put, set_version, configure, redrive,
                 cancel_task, redrive_step, arrive, left, begin_life, hold_arrivals, renew, subscribe, settle,
                 change_schedule, retry_jobs, erase_job, seal_parts, report_parts, revise_tallies>>;

struct command {
  queue_ref queue; ///< both empty for commands of the whole shard
  request_id request;
  action what;
  std::uint64_t revision = 0; ///< of the layout by which it was routed; 0 = its sender knows none
  bool operator==(const command&) const = default;
};

/// What one log entry carries.
struct entry_command {
  std::vector<command> commands;
  bool operator==(const entry_command&) const = default;
};

// ---- replies: one for each command, in order -------------------------------------------------------------------

enum class insert_status : std::uint8_t { created = 0, replaced = 1, duplicate = 2, failed = 3 };

/// Parts of a request for one message that had no effect, as bits. They are forwarded, so never renumber them. They are
/// not stored, so the reply to a retry has none.
namespace caveat {
inline constexpr std::uint8_t priority_lowered = 1, expires_before_due = 2, copies_remain = 4, result_omitted = 8;
}

struct insert_result {
  insert_status status = insert_status::failed;
  errc problem = errc::ok;   ///< when failed
  message_id id;             ///< internal id of the message
  std::string name;
  burrow::place place;
  std::uint64_t revision = 0;
  instant expires;           ///< no_instant = never
  duration ttl{0};           ///< in force; 0 = never
  std::uint8_t caveats = 0;
  bool operator==(const insert_result&) const = default;
};

/// Refused for a reason that passes by itself, or when others make room: a repeat may well be stored.
[[nodiscard]] constexpr bool is_passing(errc problem) {
  return problem == errc::queue_full || problem == errc::quota_exceeded || problem == errc::dedupe_full ||
         problem == errc::busy;
}

struct insert_reply {
  std::vector<insert_result> items;
  errc problem = errc::ok; ///< of the request as a whole (batch_rejected, dedupe_full, ...)
  bool replayed = false;   ///< answered from the idempotency key
  std::uint64_t dropped = 0; ///< older messages that made room (overflow)
  std::uint8_t refused_by = 0; ///< bits of room_limit, for the leader. Neither kept nor forwarded
  bool operator==(const insert_reply&) const = default;
};

struct take_reply {
  std::vector<message> items;    ///< as they are after the change; for remove as they were
  std::uint64_t count = 0;       ///< matched and handled
  burrow::place last;            ///< place of the last one examined, for a cursor or the next step; 0 = none
  bool more = false;             ///< the step ended by a bound: there may be more matches beyond `last`
  burrow::place next_place;      ///< first place not yet given out when this was applied (bound of a multi-step call)
  bool lifo = false;             ///< the order that was in force
  bool by_priority = false;      ///< and whether it went by priority first
  std::uint8_t last_priority = 0;///< of the message at `last`
  bool queue_exists = false;     ///< it holds messages (after the command)
  bool visible_left = false;     ///< something takeable is left: wake the next waiter
  bool replayed = false;         ///< an earlier claim's messages, as far as it still holds them
  std::uint64_t first_count = 0; ///< when replayed: how many that claim took
  errc problem = errc::ok;
  instant now;                   ///< shard time, for what is left of ttl and hide
  std::vector<move_key> moves;   ///< to other shards, begun by what it released: it is answered when they have left
  group_mode groups = group_mode::none; ///< the queue's setting; reliable only if there are items
  duration rate_wait{0}; ///< if only the rate holds messages back: until it allows the next. Never forwarded
  /// Of the dead-letter rule, or 0 without one. Absent if there are no items, or if the leader is older than 0.4.0.
  std::optional<std::uint16_t> max_claims{};
  std::uint32_t keep_finished_s = 0; ///< the queue's setting; reliable only if there are items
  bool operator==(const take_reply&) const = default;
};

/// What a `settle` has made of a message. Stored and forwarded: never renumber.
enum class settled_state : std::uint8_t { none = 0, deleted = 1, delayed = 2, visible = 3, dead = 4 };

/// For each target: ok and the message as it is now (change) or was (remove), or why not.
struct target_result {
  errc problem = errc::ok;
  std::optional<message> item;
  // Only for `settle`. Unlike `item`, these are also in the reply to a retry.
  settled_state state = settled_state::none;
  duration delay{0};              ///< if it is delayed
  std::optional<move_key> move{}; ///< if it is dead and leaves for another shard. Neither kept nor forwarded
  std::uint8_t caveats = 0;       ///< of `change` and `remove`
  bool operator==(const target_result&) const = default;
};
struct targets_reply {
  std::vector<target_result> items;
  bool queue_exists = false; ///< it held messages when the command began
  bool visible_left = false;
  instant now;
  std::vector<move_key> moves; ///< as in take_reply
  bool operator==(const targets_reply&) const = default;
};

struct purge_reply {
  std::uint64_t count = 0; ///< messages that were there; 0: the queue did not exist
  bool operator==(const purge_reply&) const = default;
};
struct done_reply {
  errc problem = errc::ok;
  bool changed = false;
  std::string value; ///< registry_put: the value now in force
  bool operator==(const done_reply&) const = default;
};

struct settings_reply {
  errc problem = errc::ok;
  bool created = false;       ///< there were none
  settings value;             ///< now
  std::uint64_t revision = 0; ///< 0 = there are none
  queue::layout layout{};     ///< now
  bool extends_ttls = false;  ///< it has raised default_ttl for the stored messages too. Not kept for a retry
  bool operator==(const settings_reply&) const = default;
};

struct task_reply {
  errc problem = errc::ok;
  task_view task; ///< now; when replayed: as it was made
  bool replayed = false; ///< answered from the idempotency key
  bool operator==(const task_reply&) const = default;
};
/// For each item: ok (it is here, now or since an earlier time), queue_not_found (it is refused permanently), moved
/// (it belongs to another shard), or why it has to come again.
struct arrive_reply {
  std::vector<errc> items;
  /// For a command from shard 0 without items: the highest number that a restore has delivered. 0.2.0 leaves it unset.
  std::optional<move_number> latest{};
  std::vector<redirected_move> redirected{}; ///< one for each item that is `moved`
  bool operator==(const arrive_reply&) const = default;
};

/// To a command with a request id, whatever it is: nothing was done by it. session_lost: it may have been done before,
/// and what it was answered is forgotten. busy: the gateway has too many that are not answered.
struct refused_reply {
  errc problem = errc::session_lost;
  bool operator==(const refused_reply&) const = default;
};

using reply =
    large_variant<std::variant<insert_reply, take_reply, targets_reply, purge_reply, done_reply, settings_reply,
                               task_reply, arrive_reply, refused_reply, subscription_reply, layout_mismatch>>;

} // namespace burrow::queue
