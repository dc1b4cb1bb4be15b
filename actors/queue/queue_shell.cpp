#include "actors/queue/queue_shell.hpp"

#include "cluster/replica/admission/admission.hpp"
#include "cluster/routing/operation_traits.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Others in flight are done in a moment: about what a few entries take.
constexpr duration contended_pause{10};
/// Messages that come in hidden, or behind others of their group, are probably followed by more such.
constexpr std::uint32_t claims_again_after = 64;
/// An account may have this many times more reads of partitions in flight than other operations.
constexpr std::size_t partition_reads_factor = 16;
/// Operations of one queue, without those that wait. An account that may have more may have them on one queue.
constexpr std::size_t queue_inflight_least = 1000;

/// One poll or list sends a small read to each partition. Those have a budget of their own, so that idle workers cannot
/// use up the operations of their account.
budget_share share_for(const operation& what, const std::shared_ptr<tenant_budget>& budget) {
  const bool is_query = queue::kind_of(what.what).access == queue::access_mode::reads;
  if (what.layout_revision != 0 && is_query && !what.want_bodies)
    return {budget, &tenant_budget::partition_reads, budget->inflight_max * partition_reads_factor};
  return {budget, &tenant_budget::inflight, places_for(rank_of(what), budget->inflight_max)};
}

/// Other causes of errc::busy pass by themselves. This one may need a setting.
error too_many_requests() {
  return {errc::busy, "Too many requests are in progress for this account or queue (limits.inflight). Retry later."};
}

bool acknowledges(const queue::action& command) {
  return std::holds_alternative<queue::remove>(command) || std::holds_alternative<queue::settle>(command);
}

void count_overflow(actor_metrics& metrics, const operation& what, const queue::reply& reply) {
  const auto* const purged = std::get_if<queue::purge_reply>(&reply);
  if (purged != nullptr && std::get<queue::purge>(what.what).overflow) metrics.dropped(purged->count);
}

} // namespace

queue_shell::queue_shell(shell<queue_shell>* self, queue_actor_options options)
  : self_(self), o_(std::move(options)), worked_at_(now()) {
  BURROW_ASSERT(o_.common && o_.common->budget && o_.replica);
  if (o_.common->metrics) o_.common->metrics->queue_actors(1);
  self_->set_down_handler([this](const caf::down_msg& m) { down(m); });
  o_.common->monitors->monitor(o_.replica, self_->address());
  o_.common->monitors->monitor(o_.supervisor, self_->address());
  fill_window();
  rearm();
}

queue_shell::~queue_shell() {
  while (!gated_.empty()) leave_usage_gate(gated_.begin()->first);
  // These two outlive many queue actors.
  o_.common->monitors->demonitor(o_.replica, self_->id());
  o_.common->monitors->demonitor(o_.supervisor, self_->id());
  if (!o_.common->metrics) return;
  o_.common->metrics->queue_actors(-1);
  for (const auto& [k, r] : requests_) {
    if (r.waiter) count_held(*r.what, -1);
    if (r.is_lookup) forget_lookup(k);
  }
}

caf::behavior queue_shell::behavior() {
  return {
      [this](submit& m) { take_in(m); },
      [this](flush_atom) {
        flushing_ = false;
        flush();
      },
      [this](shard_results& m) { on_results(m); },
      [this](const became_takeable& m) {
        on_takeable(m.count);
        flush();
      },
      [this](const queue::jobs_ended& m) { on_jobs_ended(m); },
      [this](tick_atom) { tick(); },
      [this](const make_room& m) { end_if_idle(m.idle_for); },
      [this](const withdraw& m) { withdraw_one(m); },
      [this](const end_wait& m) { on_end_wait(m); },
      [this](const leadership& m) { // those in flight are told by the replica
        if (!m.leads) hand_back();
        lookups_.wake_all();
        flush();
      },
      [this](const replicas& m) { adopt(m); },
      [this](const services& m) {
        o_.ticker = m.ticker;
        armed_.reset();
        rearm();
      },
      [this](stop_atom) { stop(); },
  };
}

errc queue_shell::refused(const operation& what) const {
  if (stopping_) return errc::draining;
  const auto rank = rank_of(what);
  const auto inflight = requests_.size() - held_ - lookups_.size();
  const auto inflight_max = std::max(queue_inflight_least, o_.common->budget->inflight_max);
  return inflight < places_for(rank, inflight_max) ? errc::ok : errc::busy;
}

void queue_shell::take_in(submit& m) {
  const auto k = ++last_key_;
  auto& budget = o_.common->budget;
  const auto why = refused(*m.what);
  auto& r = requests_[k];
  r.number = m.number;
  r.from = std::move(m.from);
  r.what = std::move(m.what);
  if (std::holds_alternative<queue::take>(r.what->what)) is_polled_ = true;
  if (std::holds_alternative<queue::configure>(r.what->what)) is_polled_ = false; // it may delete the queue
  flush_later();
  if (is_job_lookup(*r.what) && !stopping_) return admit_lookup(k);
  if (r.what->layout_revision != 0) note_partition_request(*r.what);
  if (why == errc::ok) r.share = share_for(*r.what, budget);
  if (why == errc::ok && r.share.held()) return take_slot(k) ? begin(k) : finish(k, errc::too_many_waiters);
  if (o_.common->metrics) o_.common->metrics->refused(why == errc::draining ? refusal::draining : refusal::busy);
  finish(k, why == errc::draining ? error{why} : too_many_requests());
}

void queue_shell::begin(key k) {
  auto& r = at(k);
  if (client_gone(r)) return finish(k, errc::timed_out);
  if (can_wait(*r.what)) {
    // The watch is in place before the look: what comes after the look is noticed.
    ensure_watch();
    if (r.deadline == duration{0}) r.deadline = now() + r.what->wait;
  }
  r.notices_seen = notices_;
  if (replica_lost_) return retry_later(k);
  if (auto query = query_of(r)) return ask(k, std::move(*query));
  // Behind an acknowledgement a take joins its entry for free, and a look would cost a second sync. It must not
  // overtake takers that are waiting.
  const bool joins_entry =
      takers_.empty() && !outgoing_.proposals.empty() && acknowledges(outgoing_.proposals.back().what.what);
  if (may_look_first(r) && !takeable_ && !joins_entry) return look(k);
  propose(k);
}

void queue_shell::look(key k) {
  at(k).stage = request_stage::looking;
  const auto* take = std::get_if<queue::take>(&at(k).what->what);
  // Groups may have something against taking from the end, which only the command finds out. The rate does not hold
  // back a change of attributes.
  const bool hidden_too =
      take->match_hidden || take->order == queue::take_order::lifo || take->action == queue::take_action::change;
  const auto revision = at(k).what->layout_revision;
  outgoing_.questions.push_back({{k}, {o_.queue, queue::look{hidden_too, take->idempotency_key}, revision}, false});
}

void queue_shell::ask(key k, queue::query what) {
  at(k).stage = request_stage::asking;
  outgoing_.questions.push_back({{k}, std::move(what), at(k).what->want_bodies, at(k).what->by_ref_above});
}

/// The last moment to see that nobody listens any more: for such a client nothing is claimed or removed.
void queue_shell::propose(key k) {
  auto& r = at(k);
  if (client_gone(r)) return finish(k, errc::timed_out);
  if (!r.waiter && std::holds_alternative<queue::take>(r.what->what)) release_deferred_takers();
  if (!pass_usage_gate(k)) return;
  if (!key_of(*r.what).empty() && !begin_key(k)) return;
  if (!window_.has_room()) {
    r.stage = request_stage::lined_up;
    return lined_up_.push_back(k);
  }
  auto command = command_of(r);
  if (!command) return finish(k, errc::invalid_parameter);
  r.stage = request_stage::proposing;
  r.notices_seen = notices_;
  r.for_arriving = claiming_arriving_;
  if (const auto* const put = std::get_if<queue::insert>(&r.what->what)) arriving_ += put->items.size();
  const auto weight = o_.common->weight ? o_.common->weight(r.what->queue.tenant) : 1;
  outgoing_.proposals.push_back(
      {{k}, std::move(*command), r.what->bodies, r.what->want_bodies, weight, r.what->by_ref_above});
  r.window_bytes = waiting_bytes_of(outgoing_.proposals.back());
  window_.add(r.window_bytes);
}

void queue_shell::fill_window() {
  while (!lined_up_.empty() && window_.has_room()) {
    const auto k = lined_up_.front();
    lined_up_.pop_front();
    propose(k);
  }
}

void queue_shell::on_results(shard_results& m) {
  for (auto& reply : m.replies) on_reply(reply);
  for (auto& answer : m.answers) on_answer(answer);
  fill_window();
  flush();
}

void queue_shell::on_reply(reply_effect& m) {
  const auto k = m.to.value;
  const auto found = requests_.find(k);
  if (found == requests_.end() || found->second.stage != request_stage::proposing) return; // of a replica that is gone
  window_.remove(found->second.window_bytes);
  if (!m.outcome) {
    const auto code = m.outcome.code();
    // Nothing was done, and it may be possible in a moment: where the shard leads, or led a moment ago.
    if (code == errc::not_leader || code == errc::transferring) return not_led(k);
    if (code == errc::quota_contended) {
      queue_exists_ = false; // it was looked for, or nobody knows
      return retry_later(k, errc::busy, contended_pause);
    }
    return finish(k, m.outcome.error());
  }
  auto& reply = m.outcome.value();
  if (retry_stale_refusal(k, reply)) return;
  if (const auto* refused = std::get_if<queue::refused_reply>(&reply)) {
    if (o_.common->metrics && refused->problem == errc::session_lost) o_.common->metrics->repeat(repeated::lost);
    const bool was_woken = at(k).waiter;
    finish(k, refused->problem);
    return wake_takers(was_woken ? 1 : 0); // its message is still there
  }
  if (o_.common->metrics && m.repeated) o_.common->metrics->repeat(repeated::answered);
  else if (o_.common->metrics) count_rules(*o_.common->metrics, reply);
  if (o_.common->metrics && !m.repeated) count_overflow(*o_.common->metrics, *at(k).what, reply);
  // It was done, but what it took cannot be shown any more.
  if (m.repeated && lacks_messages(*at(k).what, reply)) return finish(k, errc::unknown_outcome);
  if (auto* taken = std::get_if<queue::take_reply>(&reply)) return on_take(k, m, *taken);
  bool visible_left = false;
  if (const auto* put = std::get_if<queue::insert_reply>(&reply)) note_inserted(*at(k).what, *put);
  if (const auto* targets = std::get_if<queue::targets_reply>(&reply)) visible_left = targets->visible_left;
  if (const auto* configured = std::get_if<queue::settings_reply>(&reply)) on_configured(*configured);
  operation_result out;
  std::visit(
    [&]<class T>(T& x) {
      if constexpr (std::is_constructible_v<decltype(out.what), T&&>) out.what = std::move(x);
    },
    reply);
  out.bodies = std::move(m.bodies);
  finish(k, std::move(out));
  if (!visible_left) return;
  wake_takers(1); // a release, or room below max_claimed
  if (partitioned_) note_takeable(true, ++notices_);
}

void queue_shell::on_take(key k, reply_effect& m, queue::take_reply& r) {
  if (!r.replayed) queue_exists_ = r.queue_exists;
  takeable_ = r.visible_left && (r.count > 0 || r.replayed);
  if (r.rate_wait.count() > 0) look_after(r.rate_wait);
  if (partitioned_) note_take(at(k), r);
  if (continue_take(at(k), r)) return propose(k);
  if (at(k).for_arriving && r.count == 0) left_alone_ = claims_again_after;
  // A waiter of a deleted queue has used up a wake-up that was meant for a waiter of the new one.
  const bool left = takeable_ || r.problem == errc::queue_not_found;
  const std::string key_of_it = key_of(*at(k).what);
  if (r.count == 0 && r.problem == errc::ok && !r.replayed && !m.repeated && can_wait(*at(k).what)) {
    empty_handed(k);
  } else {
    operation_result out{std::move(r), std::move(m.bodies), 0};
    out.step = at(k).step;
    const auto id = at(k).what->retry_id;
    finish(k, std::move(out));
    if (!resent_.empty()) wake_resent(id);
    if (!key_of_it.empty()) wake_same_key(key_of_it);
  }
  if (left) wake_takers(1);
}

void queue_shell::on_answer(answer_effect& m) {
  const auto k = m.to.value;
  if (k == 0) {
    looking_ = false;
    const auto* const own = m.outcome ? std::get_if<queue::look_answer>(&m.outcome.value()) : nullptr;
    if (own != nullptr) return on_look(0, *own);
    if (led_elsewhere()) hand_back();
    return look_again_at(no_instant);
  }
  woken_readers_.erase(k);
  const auto found = requests_.find(k);
  if (found == requests_.end()) return;
  auto& r = found->second;
  if (r.stage != request_stage::looking && r.stage != request_stage::asking) return;
  if (!m.outcome) {
    const auto code = m.outcome.code();
    if (code == errc::not_leader || code == errc::transferring) return not_led(k);
    return finish(k, m.outcome.error());
  }
  auto& answer = m.outcome.value();
  if (const auto* seen = std::get_if<queue::look_answer>(&answer)) return on_look(k, *seen);
  if (const auto* list = std::get_if<queue::messages_answer>(&answer)) {
    r.searched = list->searched.value_or(queue::search_mark{});
    if (continue_list(r, *list)) return ask(k, *query_of(r));
    if (is_to_wait(*r.what, *list)) return hold(k);
  }
  if (const auto* jobs = std::get_if<queue::jobs_answer>(&answer); jobs != nullptr && hold_lookup(k, *jobs)) return;
  operation_result out;
  if (std::holds_alternative<queue::stats_answer>(answer)) {
    out.waiters = waiters_;
    out.is_polled = is_polled_;
  }
  std::visit(
    [&]<class T>(T& x) {
      if constexpr (std::is_constructible_v<decltype(out.what), T&&> && !std::is_same_v<T, queue::look_answer>)
        out.what = std::move(x);
    },
    answer);
  out.bodies = std::move(m.bodies);
  finish(k, std::move(out));
}

void queue_shell::finish(key k, operation_result what) {
  const auto found = requests_.find(k);
  auto& r = found->second;
  auto line = std::ranges::find(answers_, r.from, [](const auto& a) -> const caf::actor& { return a.first; });
  if (line == answers_.end()) line = answers_.insert(line, {r.from, completed{}});
  what.claimed_before = std::move(r.claimed);
  end_key(r);
  leave_usage_gate(k);
  forget_resent(k);
  line->second.items.emplace_back(r.number, std::make_shared<operation_result>(std::move(what)));
  if (r.waiter) count_held(*r.what, -1);
  if (r.is_lookup) forget_lookup(k);
  requests_.erase(found);
}

void queue_shell::flush_later() {
  if (flushing_) return;
  flushing_ = true;
  self_->send(self_, flush_atom_v);
}

void queue_shell::flush() {
  worked_at_ = now();
  wake_takers(0);
  claim_arriving();
  send_out();
}

void queue_shell::send_out() {
  start_lookup_reads();
  if (!replica_lost_ && (!outgoing_.proposals.empty() || !outgoing_.questions.empty())) {
    outgoing_.from = me();
    outgoing_.account = o_.common->account;
    outgoing_.queue_exists = queue_exists_;
    self_->send(o_.replica, std::exchange(outgoing_, {}));
  }
  for (auto& [to, what] : answers_) self_->send(to, std::move(what));
  answers_.clear();
  if (stopping_ && requests_.empty()) return self_->quit();
  rearm();
}

// ---- a replica that cannot, or is gone ----------------------------------------------------------------------------

void queue_shell::retry_later(key k, errc at_last, duration pause) {
  auto& r = at(k);
  const auto at_now = now();
  if (r.retry_until == duration{0}) r.retry_until = at_now + o_.common->retry_for;
  if (r.retry_until <= at_now) return finish(k, r.counted > 0 ? errc::unknown_outcome : at_last);
  r.stage = request_stage::retrying;
  retrying_.push_back(k);
  retry_at_ = std::min(retry_at_.value_or(duration::max()), at_now + pause);
}

void queue_shell::not_led(key k) {
  if (!led_elsewhere()) return retry_later(k); // it led a moment ago, or will in another
  // Of several steps those before this one are done, and must not be done again.
  finish(k, at(k).counted > 0 ? errc::unknown_outcome : errc::not_leader);
}

void queue_shell::retry_all() {
  for (const auto k : std::exchange(retrying_, {})) {
    const auto found = requests_.find(k);
    if (found == requests_.end() || found->second.stage != request_stage::retrying) continue;
    if (replica_lost_) retry_later(k);
    else if (found->second.further) propose(k);
    else begin(k);
  }
}

void queue_shell::down(const caf::down_msg& m) {
  if (m.source == o_.supervisor.address()) return self_->quit(caf::exit_reason::user_shutdown);
  if (m.source != o_.replica.address() || replica_lost_) return;
  replica_lost_ = true;
  watching_ = watches_endings_ = looking_ = takeable_ = false;
  // What was not sent yet was certainly not done; what was sent may have been.
  for (const auto& p : outgoing_.proposals) at(p.from.value).stage = request_stage::retrying;
  outgoing_ = {};
  window_.clear();
  lined_up_.clear();
  woken_readers_.clear();
  std::vector<key> keys;
  for (const auto& [k, r] : requests_)
    if (r.stage != request_stage::waiting) keys.push_back(k);
  std::ranges::sort(keys);
  retrying_.clear();
  for (const auto k : keys) {
    if (at(k).stage == request_stage::proposing) finish(k, errc::unknown_outcome);
    else retry_later(k);
  }
  retry_at_ = now() + limits::tick;
  flush();
}

void queue_shell::adopt(const replicas& m) {
  if (!replica_lost_ || o_.shard.value >= m.by_shard.size()) return;
  const auto& fresh = m.by_shard[o_.shard.value];
  if (!fresh || fresh == o_.replica) return; // not restarted yet: asked again at the next tick
  o_.replica = fresh;
  replica_lost_ = false;
  o_.common->monitors->monitor(o_.replica, self_->address());
  if (anyone_waits()) {
    ensure_watch();
    own_look();
  }
  watch_endings(lookups_.has_waiters());
  lookups_.wake_all();
  retry_all();
  flush();
}

caf::actor spawn_queue_actor(caf::event_based_actor& parent, queue_actor_options options) {
  return parent.spawn<caf::monitored>(run_shell<queue_shell, queue_actor_options>, std::move(options));
}

} // namespace burrow
