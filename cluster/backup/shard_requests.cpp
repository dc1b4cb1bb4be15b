#include "cluster/backup/shard_requests.hpp"

#include "cluster/backup/objects.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr duration resend_pause{250};
/// Enough for an election, and for a hold that a dead coordinator left behind.
constexpr int sends_max = 120;

bool is_temporary(errc problem) {
  constexpr errc temporary[] = {errc::not_leader,      errc::busy,      errc::transferring,
                                errc::unknown_outcome, errc::timed_out, errc::draining};
  return std::ranges::find(temporary, problem) != std::end(temporary);
}

errc problem_of_response(const result<queue::reply>& reply) { return problem_in(reply); }
errc problem_of_response(const result<queue::answer>& found) { return found.code(); }

template <class Send>
auto resend(restore_access& cluster, shard_id shard, const Send& send) -> decltype(send()) {
  errc problem = errc::ok;
  for (int sends = 0; sends < sends_max; ++sends) {
    auto response = send();
    problem = problem_of_response(response);
    if (!is_temporary(problem)) {
      if (response) return response;
      break;
    }
    if (auto waited = cluster.pause(resend_pause); !waited) return waited.error();
  }
  return restore_refused(shard, problem);
}

} // namespace

errc problem_in(const result<queue::reply>& reply) {
  if (!reply) return reply.code();
  if (const auto* const configured = std::get_if<queue::settings_reply>(&*reply)) return configured->problem;
  if (const auto* const subscribed = std::get_if<queue::subscription_reply>(&*reply)) return subscribed->problem;
  if (const auto* const mismatch = std::get_if<queue::layout_mismatch>(&*reply)) return mismatch->problem;
  if (const auto* const done = std::get_if<queue::done_reply>(&*reply)) return done->problem;
  const auto* const arrived = std::get_if<queue::arrive_reply>(&*reply);
  if (arrived == nullptr) return errc::busy;
  const auto failed = std::ranges::find_if(arrived->items, [](errc item) { return item != errc::ok; });
  return failed == arrived->items.end() ? errc::ok : *failed;
}

error restore_refused(shard_id shard, errc problem) {
  if (problem == errc::partitioned || problem == errc::invalid_settings || problem == errc::group_required ||
      problem == errc::body_too_large || problem == errc::ttl_too_long || problem == errc::is_topic ||
      problem == errc::not_a_topic || problem == errc::queue_not_empty)
    return {errc::unavailable, about(shard) +
                                   "an existing queue cannot take the backup's settings, subscriptions or schedules, "
                                   "for example because it has partitions; restore with --as into a new account"};
  return {errc::unavailable, about(shard) + "the restore was refused (" + std::string(to_string(problem)) +
                                 "); repeat the command to continue"};
}

result<queue::reply> exchange_command(restore_access& cluster, const shard_command& command) {
  return resend(cluster, command.shard, [&] { return std::move(cluster.propose({command}).front()); });
}

result<void> send_command(restore_access& cluster, const shard_command& command) {
  const auto reply = exchange_command(cluster, command);
  if (!reply) return reply.error();
  const errc problem = problem_in(reply);
  return problem == errc::ok ? result<void>{} : restore_refused(command.shard, problem);
}

result<queue::answer> exchange_query(restore_access& cluster, shard_id shard, const queue::query& query) {
  // A long series of reads must keep the lease, and must stop when the job is cancelled.
  if (auto running = cluster.pause(duration{0}); !running) return running.error();
  return resend(cluster, shard, [&] { return cluster.read(shard, query); });
}

} // namespace burrow::backup
