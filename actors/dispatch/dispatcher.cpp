#include "actors/common/shell.hpp"
#include "actors/text/typed_attributes.hpp"
#include "actors/filters/subscription_filters.hpp"
#include "actors/dispatch/dispatcher_state.hpp"
#include "cluster/routing/operation_traits.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>

#include <random>

namespace burrow {
namespace {

/// Parts that fail at once may cause further parts. Other messages get their turn after this many rounds.
constexpr unsigned router_rounds_max = 16;
/// Values of dispatching::requester::kind.
constexpr std::uint8_t call_handle = 0, job_handle = 1;

std::vector<filter_attribute> decode_for_filters(const queue::message_attributes& stored, std::string_view body) {
  return aws::for_filters(aws::attributes_of(stored, body).sent);
}

dispatching::options core_options(const dispatcher_options& options, const zone_id& zone, caf::actor_id actor) {
  dispatching::options out;
  if (options.forward.net) out.self = options.forward.net->table().self();
  out.router.shards = options.routing;
  out.router.zone = zone;
  out.router.partitions_max = options.partitions.partitions_max;
  out.router.seed = actor + out.self.value;
  out.topics.compile = [](std::span<const queue::subscription_view> subscriptions) {
    return filters::compile_filters(subscriptions, decode_for_filters);
  };
  out.patience = options.patience;
  out.leader_wait = options.forward.leader_wait;
  std::random_device entropy;
  out.seed = std::uint64_t{entropy()} << 32U | entropy();
  return out;
}

} // namespace

std::shared_ptr<operation_result> failed_result(error why) {
  auto out = std::make_shared<operation_result>();
  out->what = std::move(why);
  return out;
}

dispatcher_state::dispatcher_state(caf::event_based_actor* self, dispatcher_options options)
    : self_(self)
    , options_(std::move(options))
    , leaders_(options_.forward.net, self->clock())
    , core_(core_options(options_, leaders_.own_zone(), self->id()), leaders_, *this) {
  if (!options_.forward.net) return;
  calls_ = std::make_unique<forward_calls>(options_.forward.net, me());
  bodies_ = std::make_unique<body_calls>(self_, net(), *calls_, options_.supervisor);
}

caf::behavior dispatcher_state::make_behavior() {
  self_->set_down_handler([this](const caf::down_msg& down) { read_clock(), on_down(down), deliver(); });
  self_->set_default_handler(caf::drop);
  return {
      [this](dispatcher_work& work) { read_clock(), on_work(work), deliver(); },
      [this](const completed& m) {
        read_clock();
        for (const auto& [number, outcome] : m.items) core_.completed_here(number, outcome);
        deliver();
      },
      [this](const resolved& m) { read_clock(), on_resolved(m), deliver(); },
      [this](routed_work& m) { read_clock(), on_routed(m), deliver(); },
      [this](shard_results& m) { read_clock(), on_results(m), deliver(); },
      [this](const replicas& m) { read_clock(), on_replicas(m), deliver(); },
      [this](const forward_in& m) { read_clock(), on_frame(m), run_effects(), deliver_soon(); },
      [this](flush_atom) { read_clock(), delivering_ = false, deliver(); },
      [this](const forward_lost& m) { read_clock(), on_lost(m), deliver(); },
      [this](dispatcher_tick_atom) { read_clock(), on_timer(), deliver(); },
      [this](body_tick_atom) { read_clock(), bodies_->tick(), deliver(); },
      [this](drain_dispatcher_atom) { read_clock(), core_.drain(), deliver(); },
  };
}

// ---- from and to the connections ------------------------------------------------------------------------------------

void dispatcher_state::on_work(dispatcher_work& work) {
  for (const auto& one : work.begin) begin(one);
  for (const auto& one : work.withdraw) {
    core_.withdraw(one->number, one.get());
    polls_.erase(one->number);
  }
  for (const auto& one : work.disconnect) core_.disconnect(one->number, one.get());
  for (const auto& one : work.end_wait) core_.end_wait(one->number, one.get());
  for (const auto& one : work.unclaim) {
    if (one->outcome) core_.undo_claims(*one->request.operation, *one->outcome);
  }
  if (work.after_undos) after_undos_ = std::move(work.after_undos);
}

void dispatcher_state::begin(const call_ptr& owner) {
  const dispatch_request& request = owner->request;
  if (owner->hops > 0) return run_step(owner, request.operation); // the sender's dispatcher has run the other steps
  const operation_body& body = request.operation->what;
  if (std::holds_alternative<read_limits>(body) || queue::kind_of(body).scope == queue::operation_scope::on_account) {
    const auto respond = [this, owner](operation_result outcome) { run_step(owner, std::move(outcome)); };
    return gathering::scatter_gather(*this, *request.operation, request.options.after_is_marker, respond);
  }
  run_step(owner, dispatch_steps::first_step(request, options_.routing));
}

void dispatcher_state::run_step(const call_ptr& owner, dispatch_steps::step next) {
  if (next.outcome) return finish(owner, std::move(next.outcome));
  if (next.then) {
    auto resume = [this, owner, then = std::move(next.then)](operation_result outcome) {
      run_step(owner, then(outcome));
    };
    return run_on_queue(std::move(next.operation), std::move(resume));
  }
  owner->number =
      core_.start(std::move(next.operation), {owner, call_handle}, {owner->hops, owner->sender, owner->patience});
}

void dispatcher_state::run_on_queue(std::shared_ptr<operation> request, gathering::result_handler then) {
  core_.start(std::move(request), {std::make_shared<gathering::result_handler>(std::move(then)), job_handle});
}

void dispatcher_state::finish(const call_ptr& owner, std::shared_ptr<operation_result> outcome) {
  owner->outcome = std::move(outcome);
  ready_.push_back(owner);
}

void dispatcher_state::carry_out(const dispatching::finish_request& effect) {
  if (effect.routed) {
    polls_.erase(effect.number);
    if (std::holds_alternative<queue::stats_answer>(effect.outcome->what))
      effect.outcome->waiters += options_.partitions.budgets->long_polls(effect.routed->queue);
  }
  if (!effect.to.handle) return;
  if (effect.to.kind == call_handle) return finish(std::static_pointer_cast<call>(effect.to.handle), effect.outcome);
  (*static_cast<gathering::result_handler*>(effect.to.handle.get()))(*effect.outcome);
}

// ---- after each message ---------------------------------------------------------------------------------------------

void dispatcher_state::run_effects() {
  while (core_.has_effects()) {
    core_.take_effects(effects_);
    for (const auto& effect : effects_) std::visit([this](const auto& one) { carry_out(one); }, effect);
  }
  effects_.clear();
}

void dispatcher_state::deliver() {
  run_effects();
  if (bodies_) {
    for (auto& fetched : bodies_->flush()) on_fetched(std::move(fetched));
    run_effects();
  }
  for (unsigned round = 0; core_.has_router_work(); ++round) {
    if (round == router_rounds_max) {
      deliver_soon();
      break;
    }
    core_.run_router();
    run_effects();
  }
  flush_calls();
  report_counters();
  set_timer();
  if (!ready_.empty()) options_.deliver(std::exchange(ready_, {}));
  if (after_undos_ && !core_.has_open_undos()) std::exchange(after_undos_, nullptr)();
  if (queues_.size() > options_.queues_max) drop_old_queues();
}

/// Another node sends a frame for each result. Those that arrive together wake the connections' thread once.
void dispatcher_state::deliver_soon() {
  if (!std::exchange(delivering_, true)) self_->send(self_, flush_atom_v);
}

void dispatcher_state::report_counters() {
  if (const auto& total = core_.totals(); total != reported_) {
    auto& metrics = net().metrics();
    for (auto n = reported_.lost; n < total.lost; ++n) metrics.forward_failed(forward_failure::lost);
    for (auto n = reported_.no_leader; n < total.no_leader; ++n) metrics.forward_failed(forward_failure::no_leader);
    for (auto n = reported_.crossed_zones; n < total.crossed_zones; ++n) metrics.crossed_zones();
    metrics.bodies(body_source::leader, total.leader_bodies - reported_.leader_bodies);
    reported_ = total;
  }
  const auto* const total = core_.router_totals();
  const auto& metrics = options_.partitions.metrics;
  if (total == nullptr || !metrics) return;
  const auto before = std::exchange(reported_of_router_, *total);
  metrics->partition_events(partition_event::part, total->parts - before.parts);
  metrics->partition_events(partition_event::moved, total->moved - before.moved);
  metrics->partition_events(partition_event::behind, total->behind - before.behind);
  metrics->partition_events(partition_event::own_zone_insert, total->free_local - before.free_local);
  metrics->partition_events(partition_event::other_zone_insert, total->free_remote - before.free_remote);
}

// ---- time -----------------------------------------------------------------------------------------------------------

/// One millisecond ahead of the clock, because 0 means "never".
void dispatcher_state::read_clock() {
  now_ = {std::chrono::duration_cast<duration>(self_->clock().now().time_since_epoch()).count() + 1};
  core_.set_time(now_);
}

void dispatcher_state::set_timer() {
  const instant deadline = core_.next_deadline();
  if (deadline == no_instant || (!timers_.empty() && *timers_.begin() <= deadline)) return;
  timers_.insert(deadline);
  self_->delayed_send(self_, std::max(duration{0}, deadline - now_), dispatcher_tick_atom::value);
}

/// Timers fire in the order of their deadlines.
void dispatcher_state::on_timer() {
  if (!timers_.empty()) timers_.erase(timers_.begin());
  core_.tick();
}

caf::actor spawn_dispatcher(caf::actor_system& system, dispatcher_options options) {
  return system.spawn(
      [](caf::stateful_actor<std::shared_ptr<dispatcher_state>>* self, dispatcher_options given) {
        self->state = std::make_shared<dispatcher_state>(self, std::move(given));
        return self->state->make_behavior();
      },
      std::move(options));
}

} // namespace burrow
