// The closed set of operations that every dialect speaks to the actors, and their results.
// A dialect turns a request into one of these and its result into an answer; forwarding carries exactly these. An
// operation names its queue; those of an account have an empty queue name, those of the cluster an empty tenant too.
#pragma once

#include "cluster/base/large_variant.hpp"
#include "cluster/base/result.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/query.hpp"
#include "cluster/routing/partition_cursor.hpp"
#include "cluster/routing/topics/filter_attribute.hpp"

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace burrow {

class budget_share;

/// Says whether the client still listens. Set by its connection, read by whoever is about to change something for it.
struct client_presence {
  std::atomic<bool> gone{false};
};

/// DELETE on an account: all messages of the queues that a listing would show are removed, one step a queue.
struct delete_queues {
  queue::list_queues which;
};
/// DELETE on the service: as above for the accounts that a listing would show.
struct delete_tenants {
  queue::list_tenants which;
};

/// ~limits: what an account holds on all its shards, beside the bounds in force, which whoever asks knows.
struct read_limits {
  queue::defaults fallback;
  std::array<std::uint64_t, 2> rates{}, used{}; ///< requests and bytes a second; 0 = no bound
  bool operator==(const read_limits&) const = default;
};

struct partition_stats {
  shard_id shard;
  zone_id zone; ///< of its leader; empty = this node's
  queue::queue_summary summary;
};

struct shard_unclaim {
  shard_id shard;
  queue::unclaim undo;
};

using operation_body = large_variant<std::variant<
    queue::insert, queue::take, queue::change, queue::remove, queue::purge, queue::unclaim, queue::configure,
    queue::redrive, queue::cancel_task, queue::list_tasks, queue::get_task, queue::list_messages, queue::get_message,
    queue::queue_stats, queue::get_settings, queue::list_queues, queue::list_tenants, delete_queues, delete_tenants,
    read_limits, queue::renew, queue::get_claim, queue::subscribe, queue::list_subscriptions, queue::look,
    queue::settle, queue::change_schedule, queue::list_schedules, queue::retry_jobs, queue::get_jobs,
    queue::list_endings, queue::erase_job, queue::seal_parts, queue::list_parts>>;

struct operation {
  queue_ref queue;
  operation_body what;
  /// Of one that changes something and may be sent again: its commands carry it. What whoever sets it has to
  /// keep: cluster/queue/commands/retries/retry_cache.hpp. gateway 0: it is sent once.
  queue::request_id retry_id{};
  std::vector<shared_bytes> bodies; ///< those that the items of an insert index
  bool want_bodies = false;         ///< the result's messages are to come with their bodies
  /// take, list_messages: hold the request so long until something matches; 0 = answer at once. A look with a wait is
  /// a watch: it is held until something may be takeable, and does not count as a waiter.
  /// get_jobs of one id: hold it while that job is live (jobs/job_lookup.hpp).
  duration wait{0};
  /// take: repeat in steps until all that matched at the start, up to `limit`, is handled (detail=none). `limit` may
  /// then be over limits::entry_messages_max; the last step's reply comes with the count of all.
  bool in_steps = false;
  std::uint64_t steps_limit = 0;           ///< with in_steps: how many in all; 0 = no bound
  std::shared_ptr<client_presence> client; ///< never null for takes
  /// list_messages: not held, though nothing matches, if the queue's revision is one of these.
  std::vector<std::uint64_t> known_revisions{};
  /// list_messages of a stream: its place among the held requests of the account, taken with its first operation and
  /// kept until the last of them is gone, whether it waits or its client is slow to read.
  std::shared_ptr<budget_share> waiter_slot{};
  /// Set by the dispatcher that forwards it: the leader leaves out larger bodies (body_fetcher.hpp). 0 = no limit.
  std::uint32_t by_ref_above = 0;

  // Partitioned queues.
  /// The partition that runs it, unsplit. 0: the dispatcher routes it; that is the home unless the queue has a layout.
  shard_id shard{};
  std::uint64_t layout_revision = 0; ///< of the layout that it was routed by; 0 = none
  /// list_messages, take: replaces `from.after`, which is otherwise a place in the home.
  std::optional<partition_cursor> cursor{};
  /// take: the partition of each place in `only`, as the list that found them reported it. Never forwarded.
  std::vector<shard_id> only_shards{};
  /// Of a take or watch with a layout revision: the zone of the node that its client called. Set when it is forwarded,
  /// and empty at a queue actor of the same zone.
  zone_id from_zone{};

  // Inserts into a topic. Never forwarded.
  /// For each item. If this is empty, filters see the `meta` of an item as strings.
  std::vector<std::vector<filter_attribute>> filter_attributes{};
  /// If set, only this subscription gets the items, whatever its filter and even if it is not confirmed.
  std::optional<message_id> only_subscription{};
};

struct operation_result {
  large_variant<std::variant<error, queue::insert_reply, queue::take_reply, queue::targets_reply, queue::purge_reply,
                             queue::done_reply, queue::settings_reply, queue::messages_answer, queue::message_answer,
                             queue::stats_answer, queue::settings_answer, queue::queues_answer, queue::tenants_answer,
                             queue::task_reply, queue::tasks_answer, queue::task_answer, queue::subscription_reply,
                             queue::subscriptions_answer, queue::look_answer, queue::layout_mismatch,
                             queue::schedules_answer, queue::jobs_answer, queue::endings_answer, queue::parts_answer>>
      what = error{errc::unknown_outcome};
  std::vector<shared_bytes> bodies; ///< one for each message in it, in order, if they were wanted
  std::uint64_t waiters = 0;        ///< stats_answer: requests held on this queue
  /// A claim in several steps: what the steps before the last one claimed, in case it has to be undone.
  std::vector<queue::unclaim> claimed_before{};
  std::uint32_t step = 0; ///< which step the take_reply is of
  zone_id zone{};         ///< of the node that carried it out; empty = of this one
  bool is_polled = false; ///< stats_answer: the queue's actor has seen a take, and no change of settings after it

  // Partitioned queues. The dispatcher that splits an operation sets these; they are never forwarded.
  shard_id shard{};               ///< the partition that it came from, if only one; 0 = the queue has one partition
  std::vector<shard_id> shards{}; ///< if it came from several: the partition of each message or item, in order
  std::vector<shard_unclaim> claimed_elsewhere{}; ///< if it came from several: everything that undoes its claims
  /// list_messages, take: where the page began, with a marker or an old cursor resolved, and where the next begins.
  std::optional<partition_cursor> cursor_before{}, cursor{};
  std::vector<partition_stats> partitions{}; ///< stats_answer: in the order of the layout
  std::uint32_t keyed_partitions = 0;        ///< stats_answer
  /// take_reply: a partition failed, and may have taken messages that the reply lacks. The client must be told.
  bool has_unknown_part = false;

  [[nodiscard]] const error* failed() const { return std::get_if<error>(&what); }
  /// The partition of a message or item, for its receipt. 0 = the queue has one partition.
  [[nodiscard]] shard_id shard_of(std::size_t item) const { return item < shards.size() ? shards[item] : shard; }
};

} // namespace burrow
