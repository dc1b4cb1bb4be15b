// The part of the dispatcher that talks to this node's replicas, on behalf of jobs.
#include "actors/gateway/router/dispatcher_state.hpp"

#include <caf/send.hpp>

namespace burrow {

void dispatcher_state::ask(shard_id shard, decltype(queue::query::what) what, job_ptr job) {
  const auto number = next_++;
  const auto added =
      questions_.emplace(number, question_entry{shard, std::move(what), std::move(job), now() + options_.patience});
  // Only this one: a listing asks every shard of an account, so a scan per question would take quadratic time.
  send_question(number, added.first->second);
  tick_soon();
}

void dispatcher_state::ask_all_unsent() {
  for (auto& [number, q] : questions_)
    if (!q.sent) send_question(number, q);
}

void dispatcher_state::send_question(std::uint64_t number, question_entry& q) {
  if (may_lead_elsewhere() && ask_elsewhere(number, q)) return;
  if (q.shard.value < replicas_.size() && replicas_[q.shard.value]) ask_replica(number, q);
  if (replicas_.empty() && !std::exchange(replicas_asked_, true))
    self_->send(options_.supervisor, get_replicas{caf::actor_cast<caf::actor>(self_)});
}

void dispatcher_state::ask_replica(std::uint64_t number, question_entry& q) {
  q.sent = true;
  q.elsewhere = false;
  shard_work work;
  question one;
  one.from = correlation_id{number};
  one.what.what = q.what;
  work.questions.push_back(std::move(one));
  work.from = caf::actor_cast<caf::actor>(self_);
  self_->send(replicas_[q.shard.value], std::move(work));
}

void dispatcher_state::forget_replicas() {
  for (const auto& r : replicas_) {
    if (r) self_->demonitor(r);
  }
  replicas_.clear();
}

void dispatcher_state::on_replicas(const replicas& what) {
  replicas_asked_ = false;
  forget_replicas();
  replicas_ = what.by_shard;
  if (bodies_) bodies_->adopt(what);
  for (const auto& r : replicas_) {
    if (r) self_->monitor(r);
  }
  ask_all_unsent();
}

void dispatcher_state::on_results(const shard_results& what) {
  for (const auto& served : what.bodies) bodies_->received(served);
  for (const auto& a : what.answers) {
    if (!may_lead_elsewhere() || !send_again(a.to.value, a.outcome)) answer(a.to.value, a.outcome);
  }
}

void dispatcher_state::answer(std::uint64_t number, result<queue::answer> outcome) {
  auto node = questions_.extract(number);
  if (!node.empty()) node.mapped().job->answered(*this, node.mapped().shard, std::move(outcome));
}

} // namespace burrow
