// What clients did and what they heard: the history that is checked. An unknown outcome "may have happened".
#pragma once

#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/query.hpp"
#include "cluster/sim/plan.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow::sim {

struct operation {
  std::uint64_t number = 0; ///< unique in a run; the logged command carries it as its request's number
  shard_id shard;
  std::optional<queue::command> command; ///< or
  std::optional<queue::query> query;
  std::vector<shared_bytes> bodies;
  micros invoked = 0;
  std::optional<micros> returned; ///< no value: unknown
  std::optional<queue::reply> reply;
  std::optional<queue::answer> answer;
  [[nodiscard]] const queue_ref& queue() const { return command ? command->queue : query->queue; }
};

/// Everything of a reply that two replicas must agree on, as text.
[[nodiscard]] std::string digest_of(const queue::reply& reply);

/// Queues of this tenant hold messages without deadlines, so that what they hold follows from the history alone.
inline constexpr std::string_view plain_tenant = "plain", busy_tenant = "busy", bounded_tenant = "bounded";
/// Messages of this one's queues move between queues and shards, so that they are followed by checker 12 alone.
inline constexpr std::string_view moving_tenant = "moving";
/// This one has subscriptions, and only fanout/fanout_checker.hpp follows its messages.
inline constexpr std::string_view fanout_tenant = "fanout";
/// This one's workers report outcomes, and only checkers/job_promises.hpp follows its messages.
inline constexpr std::string_view jobs_tenant = "jobs";
[[nodiscard]] inline queue_ref jobs_queue_of(shard_id shard) {
  return {tenant_id(jobs_tenant), "j" + std::to_string(shard.value)};
}
/// This one has schedules, and only checkers/schedule_runs.hpp follows its messages.
inline constexpr std::string_view timed_tenant = "timed";
[[nodiscard]] inline bool has_own_checker(std::string_view tenant) {
  return tenant == moving_tenant || tenant == fanout_tenant || tenant == jobs_tenant || tenant == timed_tenant;
}
/// Queues of this one keep the messages of each group in order.
inline constexpr std::string_view ordered_tenant = "ordered";
/// The queues of these two change their settings. Only the second uses those that remove messages without naming them
/// in a reply (drop_oldest, dead letters), so the ledger knows just what takes have returned from its queues.
inline constexpr std::string_view changing_tenant = "changing", lossy_tenant = "lossy";

} // namespace burrow::sim
