// The contents and results of calls to a shard's replica. They come from the dispatcher's own jobs, or from other
// actors as routed_work. Calls that are ready together reach a replica in one message, and so normally one log entry.
#include "actors/dispatch/dispatcher_state.hpp"

#include <caf/send.hpp>

namespace burrow {

using dispatching::call_kind;

void dispatcher_state::read_shard(shard_id shard, queue::query query, gathering::answer_handler then) {
  shard_calls_.emplace(core_.start_call(shard, call_kind::read),
                       shard_call{shard, question{{}, std::move(query), false}, std::move(then), nullptr});
}

void dispatcher_state::on_routed(routed_work& routed) {
  const auto start = [&](call_kind kind, auto& content) {
    shard_calls_.emplace(core_.start_call(routed.shard, kind),
                         shard_call{routed.shard, std::move(content), nullptr, routed.work.from});
  };
  for (auto& command : routed.work.proposals) start(call_kind::command, command);
  for (auto& read : routed.work.questions) start(call_kind::read, read);
}

void dispatcher_state::carry_out(const dispatching::call_here& effect) {
  if (effect.shard.value >= replicas_.size() || !replicas_[effect.shard.value]) {
    core_.call_not_sent(effect.number);
    if (replicas_.empty() && !std::exchange(replicas_asked_, true))
      self_->send(options_.supervisor, get_replicas{me()});
    return;
  }
  shard_work& work = replica_work_[replicas_[effect.shard.value]];
  work.from = me();
  const auto& content = shard_calls_.at(effect.number).content;
  if (const auto* const command = std::get_if<proposal>(&content))
    work.proposals.emplace_back(*command).from = {effect.number};
  else
    work.questions.emplace_back(std::get<question>(content)).from = {effect.number};
}

void dispatcher_state::carry_out(const dispatching::forward_call& effect) {
  const auto& content = shard_calls_.at(effect.number).content;
  const forward_calls::target to{effect.number, effect.to, effect.shard, 1, effect.patience};
  const auto* const command = std::get_if<proposal>(&content);
  const errc sent = command != nullptr ? calls_->ask(to, *command) : calls_->ask(to, std::get<question>(content));
  if (sent == errc::ok)
    return net().metrics().forwarded(command != nullptr ? forward_kind::proposal : forward_kind::question);
  if (sent != errc::unavailable) net().metrics().forward_failed(forward_failure::busy);
  core_.send_failed(effect.number, sent);
}

void dispatcher_state::on_call_result(request_number number, node_id from, reply_effect* reply, answer_effect* answer) {
  const auto found = shard_calls_.find(number);
  if (found == shard_calls_.end()) return;
  shard_call& open = found->second;
  if (std::holds_alternative<proposal>(open.content)) {
    open.reply = reply != nullptr ? std::move(*reply) : reply_effect{{}, errc::unknown_outcome, {}};
    return core_.call_returned(number, from, open.reply.outcome.code());
  }
  open.answer = answer != nullptr ? std::move(*answer) : answer_effect{{}, errc::malformed, {}};
  core_.call_returned(number, from, open.answer.outcome.code());
}

void dispatcher_state::carry_out(const dispatching::finish_call& effect) {
  auto node = shard_calls_.extract(effect.number);
  shard_call& done = node.mapped();
  if (const auto* const command = std::get_if<proposal>(&done.content)) {
    if (effect.failure != errc::ok) done.reply.outcome = effect.failure;
    done.reply.to = command->from;
    return call_results_[done.sender].replies.push_back(std::move(done.reply));
  }
  if (effect.failure != errc::ok) done.answer.outcome = effect.failure;
  if (done.then) return done.then(std::move(done.answer.outcome));
  done.answer.to = std::get<question>(done.content).from;
  call_results_[done.sender].answers.push_back(std::move(done.answer));
}

void dispatcher_state::flush_calls() {
  for (auto& [to, work] : std::exchange(replica_work_, {})) self_->send(to, std::move(work));
  for (auto& [to, results] : std::exchange(call_results_, {})) self_->send(to, std::move(results));
}

caf::actor spawn_node_dispatcher(caf::actor_system& system, caf::actor supervisor, const placement::routing& routing,
                                 std::shared_ptr<forward_net> net) {
  dispatcher_options options;
  options.supervisor = std::move(supervisor);
  options.routing = routing;
  options.patience = std::chrono::seconds(10);
  // Enough to try a few relays. Its callers wait for an election themselves, or go on without the shard.
  options.forward = {std::move(net), duration{400}};
  return spawn_dispatcher(system, std::move(options));
}

} // namespace burrow
