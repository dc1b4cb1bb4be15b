#include "actors/gateway/router/dispatcher_state.hpp"

#include "actors/queue/queue_request.hpp"
#include "cluster/routing/operation_traits.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>

namespace burrow {
namespace {

/// How long a request that was withdrawn is remembered, so that a claim that comes all the same is undone.
constexpr auto withdrawn_kept = std::chrono::seconds{5};
constexpr auto tick_every = std::chrono::seconds{1};

/// SQS and Zaqar read the settings of a deleted queue and then send nothing else, so that read must complete an
/// interrupted deletion.
bool concerns_router(const operation_result& outcome) {
  const auto* const settings = std::get_if<queue::settings_answer>(&outcome.what);
  return settings != nullptr ? settings->layout.ending : std::holds_alternative<queue::layout_mismatch>(outcome.what);
}

} // namespace

std::shared_ptr<operation_result> nothing_came(const operation& what) {
  return std::make_shared<operation_result>(empty_result(what, false));
}

std::shared_ptr<operation_result> failed_result(error why) {
  auto out = std::make_shared<operation_result>();
  out->what = std::move(why);
  return out;
}

dispatcher_state::dispatcher_state(caf::event_based_actor* self, dispatcher_options options)
    : self_(self)
    , options_(std::move(options))
    , leaders_(options_.forward.net, self->clock(), options_.partitions.version)
    , router_(options_of_router(), leaders_) {
  if (!options_.forward.net) return;
  calls_ = std::make_unique<forward_calls>(options_.forward.net, caf::actor_cast<caf::actor>(self_));
  bodies_ = std::make_unique<body_calls>(self_, *options_.forward.net, *calls_, options_.supervisor);
}

caf::behavior dispatcher_state::make_behavior() {
  self_->set_down_handler([this](const caf::down_msg& down) {
    on_down(down);
    deliver();
  });
  self_->set_default_handler(caf::drop);
  return {
      [this](dispatcher_work& work) { on_work(work), deliver(); },
      [this](const completed& what) { on_completed(what), deliver(); },
      [this](const resolved& what) { on_resolved(what), deliver(); },
      [this](const shard_results& what) { on_results(what), deliver(); },
      [this](const replicas& what) { on_replicas(what), deliver(); },
      [this](const forward_in& what) { on_told(what), deliver_soon(); },
      [this](flush_atom) { delivering_ = false, deliver(); },
      [this](const forward_lost& what) { on_lost(what), deliver(); },
      [this](dispatcher_again_atom) { on_again(), deliver(); },
      [this](dispatcher_tick_atom) { on_tick(), deliver(); },
      [this](dispatcher_route_atom) { on_router_timer(), deliver(); },
      [this](body_tick_atom) { bodies_->tick(), deliver(); },
      [this](drain_dispatcher_atom) { on_drain(), deliver(); },
  };
}

// ---- from and to the connections --------------------------------------------------------------------------------

void dispatcher_state::on_work(dispatcher_work& work) {
  for (const auto& one : work.begin)
    if (!start_look_first(*this, one)) begin(one);
  for (const auto& one : work.withdraw) {
    if (const auto r = requests_.find(one->number); r != requests_.end() && r->second.owner == one)
      abandon(r->first, r->second);
    else
      withdraw_routed(one);
  }
  for (const auto& one : work.unclaim) {
    if (one->outcome) undo_claims(*one->outcome, *one->made.what);
  }
}

void dispatcher_state::begin(const call_ptr& what) {
  const auto& body = what->made.what->what;
  if (what->hops > 0) return start(what->made.what, what, nullptr); // its own dispatcher has done the rest
  if (std::holds_alternative<read_limits>(body)) return start_read_limits(*this, what);
  if (queue::kind_of(body).scope == queue::operation_scope::on_account) return start_scatter_gather(*this, what);
  if (!what->made.options.match_meta.empty()) return start_take_by_meta(*this, what);
  if (start_set_rule(*this, what)) return;
  place_target(*what->made.what, options_.routing);
  start(what->made.what, what, nullptr);
}

void dispatcher_state::send(std::shared_ptr<operation> what, job_ptr job) {
  start(std::move(what), nullptr, std::move(job));
}

void dispatcher_state::start(std::shared_ptr<operation> what, call_ptr owner, job_ptr job) {
  const auto number = next_++;
  if (owner) owner->number = number;
  if (draining_) what->wait = duration{0};
  const bool forwarded = owner && owner->hops > 0;
  if (!forwarded && router_.wants(*what)) return route(number, std::move(what), std::move(owner), std::move(job));
  auto& r = requests_[number];
  r.what = std::move(what);
  r.owner = std::move(owner);
  r.job = std::move(job);
  launch(number, r);
}

void dispatcher_state::launch(std::uint64_t number, request& r) {
  r.number = number;
  r.held_until = now() + r.what->wait;
  r.deadline = r.held_until + options_.patience;
  if (r.owner && r.owner->hops > 0) {
    r.deadline = now() + r.owner->patience;
    r.hops = r.owner->hops;
    r.asked_by = r.owner->asked_by;
  }
  if (may_lead_elsewhere() && r.hops == 0) give_retry_id(*r.what);
  place(number, r);
  tick_soon();
}

void dispatcher_state::place(std::uint64_t number, request& r) {
  auto& q = queue_of(*r.what);
  r.queue = &q;
  ++q.under_way;
  if (r.what->wait > duration{0} && (r.attempts > 0 || r.tries > 0))
    r.what->wait = std::max(duration{0}, std::chrono::duration_cast<duration>(r.held_until - now()));
  if (may_lead_elsewhere() && place_elsewhere(number, r)) return;
  if (q.handle) {
    self_->send(q.handle, submit{number, r.what, caf::actor_cast<caf::actor>(self_)});
    return;
  }
  q.waiting.push_back(number);
  if (q.waiting.size() == 1)
    self_->send(options_.supervisor, resolve{q.name.queue, caf::actor_cast<caf::actor>(self_), q.name.shard});
}

void dispatcher_state::withdraw(std::uint64_t number, request& r, bool answer) {
  if (r.withdrawn) return;
  if (r.what->client) r.what->client->gone = true;
  if (r.sent_to.value != 0)
    calls_->withdraw(number);
  else if (r.queue->handle)
    self_->send(r.queue->handle, burrow::withdraw{number, caf::actor_cast<caf::actor>(self_)});
  auto left = r;
  r.withdrawn = true;
  r.deadline = std::min(r.deadline, now() + withdrawn_kept);
  r.owner = nullptr;
  r.job = nullptr;
  r.part = 0;
  if (answer) {
    left.queue = nullptr;
    end(std::move(left), nothing_came(*r.what));
  }
}

void dispatcher_state::abandon(std::uint64_t number, request& r) {
  withdraw(number, r, false);
  if (!is_read(*r.what)) return;
  --r.queue->under_way; // nothing of it will have to be undone
  if (calls_) calls_->forget(number);
  requests_.erase(number);
}

void dispatcher_state::finish(const call_ptr& what, std::shared_ptr<operation_result> outcome) {
  what->outcome = std::move(outcome);
  ready_.push_back(what);
}

void dispatcher_state::end(request r, std::shared_ptr<operation_result> outcome) {
  if (r.queue != nullptr) --r.queue->under_way;
  if (r.hops == 0) no_more_repeats(*r.what);
  // An error to a repeat says nothing of what was sent before.
  if (r.unsure && outcome->failed() != nullptr && outcome->failed()->code != errc::session_lost)
    outcome = failed_result(errc::unknown_outcome);
  if (r.hops == 0 && concerns_router(*outcome)) on_layout_news(r, outcome);
  if (r.part != 0) return complete_part(r, std::move(outcome));
  outcome->shard = r.what->shard;
  if (r.withdrawn) return undo_claims(*outcome, *r.what);
  if (r.owner)
    finish(r.owner, std::move(outcome));
  else if (r.job)
    r.job->completed(*this, std::move(outcome));
}

void dispatcher_state::deliver() {
  if (bodies_)
    for (auto& fetched : bodies_->flush()) on_fetched(std::move(fetched));
  if (router_used_) run_router();
  if (!ready_.empty()) options_.deliver(std::exchange(ready_, {}));
  if (queues_.size() > options_.queues_max) drop_old_queues();
}

/// Another node sends a frame for each result. Those that arrive together wake the connections' thread once.
void dispatcher_state::deliver_soon() {
  if (!std::exchange(delivering_, true)) self_->send(self_, flush_atom_v);
}

/// One command for each claim in it. What has moved on since is left alone by the queue.
void dispatcher_state::undo_claims(const operation_result& outcome, const operation& of) {
  for (const auto& [shard, undo] : outcome.claimed_elsewhere)
    start(unclaim_on(of.queue, shard, undo), nullptr, nullptr);
  if (!outcome.claimed_elsewhere.empty() || !outcome.shards.empty()) return;
  auto claims = outcome.claimed_before;
  if (const auto* reply = std::get_if<queue::take_reply>(&outcome.what))
    for (auto& undo : undo_of(of, *reply, outcome.step)) claims.push_back(std::move(undo));
  for (auto& undo : claims) start(unclaim_on(of.queue, outcome.shard, std::move(undo)), nullptr, nullptr);
}

/// It names its shard even if that is the home, because the queue may have got partitions since the claim.
std::shared_ptr<operation> dispatcher_state::unclaim_on(const queue_ref& name, shard_id shard,
                                                        queue::unclaim undo) const {
  auto what = std::make_shared<operation>();
  what->queue = name;
  what->what = std::move(undo);
  what->shard = shard.value != 0 ? shard : placement::shard_of(name, options_.routing);
  return what;
}

// ---- time -------------------------------------------------------------------------------------------------------

void dispatcher_state::tick_soon() {
  if (!std::exchange(ticking_, true)) self_->delayed_send(self_, tick_every, dispatcher_tick_atom::value);
}

void dispatcher_state::on_tick() {
  ticking_ = false;
  const auto at = now();
  std::vector<std::uint64_t> late;
  for (const auto& [number, r] : requests_) {
    // A fetch has its own timeouts, and undoes the claim if it fails.
    if (r.deadline <= at && !r.incomplete) late.push_back(number);
  }
  for (const auto number : late) {
    auto node = requests_.extract(number);
    if (node.empty()) continue;
    auto& r = node.mapped();
    // Not sent yet, or a read: nothing was done. Else nobody knows.
    const bool unsent = r.sent_to.value == 0 && (!r.queue->handle || !is_under_way_here(r)) && !r.unsure;
    const auto code = unsent || is_read(*r.what) ? errc::timed_out : errc::unknown_outcome;
    if (unsent) std::erase(r.queue->waiting, number);
    if (calls_) calls_->forget(number);
    end(std::move(r), failed_result(code));
  }
  late.clear();
  for (const auto& [number, q] : questions_) {
    if (q.deadline <= at) late.push_back(number);
  }
  for (const auto number : late) {
    if (calls_) calls_->forget(number);
    answer(number, errc::timed_out);
  }
  const auto unsent = [](const auto& q) { return !q.second.sent; };
  if (std::any_of(questions_.begin(), questions_.end(), unsent)) {
    forget_replicas(); // some had no actor
    replicas_asked_ = false;
    ask_all_unsent();
  }
  if (!requests_.empty() || !questions_.empty()) tick_soon();
}

void dispatcher_state::on_drain() {
  draining_ = true;
  router_.drain(router_time());
  std::vector<std::uint64_t> held;
  for (const auto& [number, r] : requests_) {
    if (r.what->wait.count() > 0) held.push_back(number);
  }
  for (const auto number : held) {
    if (const auto r = requests_.find(number); r != requests_.end()) withdraw(number, r->second, true);
  }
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
