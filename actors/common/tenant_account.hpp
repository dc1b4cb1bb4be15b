// What one tenant holds on all of its shards, and what its inserts in flight may add: so that the bounds of an account
// are those of the account and not of each shard. One object a tenant and node, shared by its shards' replica actors;
// calls take a few comparisons under a lock that is never held for longer.
//
// A replica actor asks before it proposes an insert and settles when it is applied, together with what the shard then
// holds. How shares are dealt is in cluster/replica/admission/quota_pool.hpp.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/effect.hpp"
#include "cluster/replica/admission/quota_pool.hpp"

#include <atomic>
#include <mutex>
#include <optional>
#include <vector>

namespace burrow {

/// What an insert in flight holds of its account.
struct account_share {
  quota_share queues, bytes, subscriptions{}, schedules{};
  [[nodiscard]] bool contended() const {
    return queues.contended || bytes.contended || subscriptions.contended || schedules.contended;
  }
};

class tenant_account {
 public:
  /// `shards`: the homes of the tenant's queues. Partitions may be on any other; it is added when it is first named.
  explicit tenant_account(std::vector<shard_id> shards);

  /// Turns the account's bounds in the command into those of the shard. Items that surely do not fit are marked as
  /// refused. `queue_exists`: it did a moment ago. Nothing: try again in a moment, others in flight are in the way or
  /// not all shards are known.
  [[nodiscard]] std::optional<account_share> ask(shard_id shard, queue::insert& what, bool queue_exists);
  /// The same for a new subscription. Errors: quota_exceeded, quota_contended (try again in a moment).
  [[nodiscard]] result<account_share> ask(shard_id shard, queue::subscribe& what);
  /// The same for the put of a schedule.
  [[nodiscard]] result<account_share> ask(shard_id shard, queue::change_schedule& command);
  /// Lowers the limit for results by what the other shards hold. A job must be able to end at any time, so this never
  /// waits, and reserves nothing: results that are in flight on several shards can exceed the limit together.
  void limit_results(shard_id shard, queue::settle& command);
  /// How many subscriptions the tenant has on the shard, as far as this node knows. Takes no lock.
  [[nodiscard]] std::uint64_t subscriptions(shard_id shard) const;
  /// These inserts are applied (or never will be), and this is what the shard holds if that changed.
  void settle(shard_id shard, const std::vector<account_share>& done, const std::optional<queue::tenant_usage>& now);
  /// A shard that will not tell counts as holding what it last said, or nothing: others go on, and it serves nothing.
  void go_without(shard_id shard);
  /// The account is not complete until this shard has said what it holds, unless the shard is known already.
  void expect(shard_id shard);
  [[nodiscard]] bool complete() const;

 private:
  // Call these with the lock held.
  [[nodiscard]] std::size_t slot_of(shard_id shard);
  /// As slot_of(), but a new shard counts as empty.
  [[nodiscard]] std::size_t reported_slot_of(shard_id shard);

  mutable std::mutex guard_;
  const std::vector<shard_id> homes_;
  std::vector<shard_id> shards_; ///< by slot; the homes come first
  quota_pool queues_, bytes_, subscriptions_, schedules_;
  std::vector<std::atomic<std::uint64_t>> subscriptions_held_; ///< by slot; only homes have subscriptions
};

/// Whether every item was refused beforehand, and none can be the repeat of something stored, which only apply knows.
[[nodiscard]] bool is_hopeless(const queue::insert& what);
/// The reply to such an insert.
[[nodiscard]] queue::insert_reply refused_reply(const queue::insert& what);

} // namespace burrow
