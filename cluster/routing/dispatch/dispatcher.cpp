#include "cluster/routing/dispatch/dispatcher.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/operation_rules.hpp"
#include "cluster/routing/undo.hpp"

#include <algorithm>
#include <utility>

namespace burrow::dispatching {
namespace {

using partitioning::failure;

constexpr duration withdrawn_kept_for{5'000}, sweep_interval{1'000}, quick_poll_max{1'000};
constexpr unsigned queue_losses_max = 5;

/// SQS and Zaqar read the settings of a deleted queue and then send nothing else, so that read must complete an
/// interrupted deletion.
bool concerns_router(const operation_result& outcome) {
  const auto* const settings = std::get_if<queue::settings_answer>(&outcome.what);
  return settings != nullptr ? settings->layout.ending : std::holds_alternative<queue::layout_mismatch>(outcome.what);
}

/// The reply to a resent change shows the current settings. Another client may just have added partitions, which must
/// have those settings before they are confirmed.
bool confirms_partitions(const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
  return reply != nullptr && reply->problem == errc::ok && reply->layout.is_partitioned();
}

bool is_empty_take(const operation_result& outcome) {
  const auto* const taken = std::get_if<queue::take_reply>(&outcome.what);
  return taken != nullptr && taken->count == 0 && taken->problem == errc::ok;
}

bool lacks_a_body(const operation_result& outcome) {
  const auto count = messages_in(outcome).size();
  return count > 0 && (outcome.bodies.size() < count || !std::ranges::all_of(outcome.bodies, &shared_bytes::present));
}

/// The numbers of the matching requests, in order of arrival.
template <class Requests, class Predicate>
std::vector<request_number> numbers_where(const Requests& requests, Predicate matches) {
  std::vector<request_number> numbers;
  for (const auto& [number, r] : requests)
    if (matches(r)) numbers.push_back(number);
  std::ranges::sort(numbers);
  return numbers;
}

instant earliest(instant a, instant b) { return a == no_instant || (b != no_instant && b < a) ? b : a; }

} // namespace

dispatcher::dispatcher(options settings, const partitioning::cluster_view& cluster, environment& node)
    : options_(std::move(settings))
    , node_(node)
    , router_(options_.router, cluster)
    , publisher_(options_.topics)
    , retry_ids_(options_.seed) {}

dispatcher::request* dispatcher::find(request_number number) {
  const auto found = requests_.find(number);
  return found == requests_.end() ? nullptr : &found->second;
}

// ---- the start ------------------------------------------------------------------------------------------------------

request_number dispatcher::start(operation_ptr op, requester to, const origin& from) {
  const request_number number = ++last_number_;
  if (from.hops == 0 && publisher_.wants(*op))
    start_publish(number, std::move(op), std::move(to));
  else
    route(number, std::move(op), std::move(to), from);
  return number;
}

void dispatcher::route(request_number number, operation_ptr op, requester to, const origin& from) {
  if (is_draining_) op->wait = duration{0};
  if (from.hops == 0 && router_.wants(*op)) {
    add_routed(number, op, std::move(to));
    return router_.start(number, std::move(op), now_);
  }
  request& r = add(number, std::move(op), recipient::client);
  r.client = std::move(to);
  r.from = from;
  launch(r);
}

dispatcher::request& dispatcher::add(request_number number, operation_ptr op, recipient result_for) {
  request& r = requests_[number];
  r.number = number;
  r.queue = &node_.entry_of(*op);
  ++r.queue->requests;
  r.op = std::move(op);
  r.result_for = result_for;
  return r;
}

void dispatcher::launch(request& r) {
  r.started = now_;
  r.held_until = now_ + r.op->wait;
  r.deadline = r.from.hops > 0 ? now_ + r.from.patience : r.held_until + options_.patience;
  if (r.from.hops == 0) {
    r.is_poll = r.op->wait > duration{0} && is_claim(*r.op) && !r.op->in_steps;
    give_retry_id(r);
  }
  sweep_soon();
  send(r);
}

/// A held DELETE gets none, because a second reply could not show its messages. Neither does a call in steps.
void dispatcher::give_retry_id(request& r) {
  operation& op = *r.op;
  retry_ids_.release(std::exchange(r.retry_id, {}));
  if (has_peers()) {
    if (r.is_poll || r.is_undone_if_unknown) // both can stay open for long
      r.retry_id = retry_ids_.for_poll(op.queue);
    else if (op.wait == duration{0} && !op.in_steps && !is_read(op) && !std::holds_alternative<queue::unclaim>(op.what))
      r.retry_id = retry_ids_.for_command(r.queue->shard);
  }
  op.retry_id = r.retry_id;
}

void dispatcher::send(request& r) {
  if (r.op->wait > duration{0} && (r.leader.attempts > 0 || r.queue_losses > 0))
    r.op->wait = std::max(duration{0}, r.held_until - now_);
  if (!leads_here(r.queue->shard)) return forward(r);
  if (r.from.hops == 0) r.op->by_ref_above = 0; // an earlier attempt may have gone to another zone
  if (!r.op->from_zone.empty() && r.op->from_zone == options_.router.zone) r.op->from_zone.clear();
  r.at = stage::here;
  r.sent_at = now_;
  submit(r);
}

// ---- this node's queue actors ---------------------------------------------------------------------------------------

void dispatcher::submit(request& r) {
  if (r.queue->is_open) return static_cast<void>(effects_.emplace_back(submit_here{r.number, r.queue, r.op}));
  r.queue->waiting.push_back(r.number);
  if (r.queue->waiting.size() == 1) effects_.emplace_back(open_queue{r.queue});
}

void dispatcher::queue_opened(queue_entry& entry, const std::optional<error>& failure) {
  entry.is_open = !failure;
  for (const request_number number : std::exchange(entry.waiting, {})) {
    request* const r = find(number);
    if (r == nullptr) continue;
    if (failure || r->is_withdrawn)
      end(*r, partitioning::failure(failure.value_or(errc::timed_out)));
    else
      submit(*r);
  }
}

void dispatcher::queue_lost(queue_entry& entry, bool was_idle) {
  entry.is_open = false;
  if (entry.requests == 0) return;
  const auto was_there = [&](const request& r) { return r.queue == &entry && r.at == stage::here; };
  for (const request_number number : numbers_where(requests_, was_there)) {
    request& r = requests_.at(number);
    if ((was_idle || may_resend(r)) && ++r.queue_losses <= queue_losses_max && !r.is_withdrawn) {
      if (!was_idle) mark_unsure(r);
      send(r);
    } else {
      end(r, failure(was_idle || is_read(*r.op) ? errc::unavailable : errc::unknown_outcome));
    }
  }
}

void dispatcher::completed_here(request_number number, result_ptr outcome) {
  request* const r = find(number);
  if (r == nullptr || r->at != stage::here) return;
  if (!has_peers()) return end(*r, std::move(outcome));
  if (resend_after(*r, *outcome, {})) return;
  // Every dispatcher with a worker sends these to other partitions than those where it takes.
  if (!std::holds_alternative<queue::look>(r->op->what) && !is_claim_note(*r->op)) {
    const node_id sender = r->from.hops == 1 ? r->from.sender : node_id{};
    effects_.emplace_back(count_operation{r->queue->shard, r->from.hops == 0 ? options_.self : sender, r->op});
  }
  end(*r, std::move(outcome));
}

// ---- the end --------------------------------------------------------------------------------------------------------

void dispatcher::end(request& r, result_ptr outcome) {
  // The error of a later attempt says nothing about the earlier one.
  const error* const why = outcome->failed();
  if (r.is_unsure && why != nullptr && why->code != errc::session_lost) outcome = failure(errc::unknown_outcome);
  // A lost attempt still has its whole wait, and may claim long after a stop has ended that of the last one.
  if (r.is_unsure && r.has_ended_wait && is_empty_take(*outcome)) outcome = failure(errc::unknown_outcome);
  if (r.from.hops == 0 && (concerns_router(*outcome) || (r.is_unsure && confirms_partitions(*outcome))))
    on_layout_news(r, outcome);
  const bool is_unknown = outcome->failed() != nullptr && outcome->failed()->code == errc::unknown_outcome;
  if (is_unknown && r.is_undone_if_unknown && may_resend(r)) {
    keep_for_undo(r);
    return pause(r, errc::unknown_outcome);
  }
  if ((r.is_poll || r.is_undone_if_unknown) && r.retry_id.gateway != 0) {
    const bool was_idle = r.is_poll && messages_in(*outcome).empty();
    retry_ids_.note_poll(r.op->queue, now_ - r.started < quick_poll_max && !was_idle);
  }
  deliver(r, std::move(outcome));
  forget(r);
}

void dispatcher::deliver(request& r, result_ptr outcome) {
  const recipient to = std::exchange(r.result_for, recipient::none);
  if (to != recipient::router) outcome->shard = r.op->shard;
  switch (to) {
  case recipient::none: return undo_claims(*r.op, *outcome);
  case recipient::client:
    BURROW_ASSERT(r.from.hops > 0 || !partitioning::is_moved(*outcome));
    if (r.from.hops > 0) return respond({r.number, std::move(r.client), std::move(outcome)}, nullptr);
    return respond({r.number, std::move(r.client), std::move(outcome)}, r.op);
  case recipient::router:
    parts_.erase(r.parent);
    if (has_peers()) node_.note_result(r.queue->shard);
    return router_.completed(r.parent, std::move(outcome), now_);
  case recipient::failed_fetch: return unclaim_returned(r.parent, *outcome);
  }
}

void dispatcher::forget(request& r) {
  BURROW_ASSERT(r.result_for == recipient::none && r.queue->requests > 0);
  --r.queue->requests;
  if (!r.queue->waiting.empty()) std::erase(r.queue->waiting, r.number);
  retry_ids_.release(r.retry_id);
  const request_number number = r.number;
  requests_.erase(number);
}

void dispatcher::withdraw(request_number number, const void* handle) {
  if (withdraw_publish(number, handle)) return;
  if (const auto routed = routed_.find(number); routed != routed_.end()) {
    routed_request& r = routed->second;
    if (r.client.handle.get() != handle || std::exchange(r.is_withdrawn, true)) return;
    if (r.op->client) r.op->client->gone = true;
    r.client = {};
    return router_.withdraw(number, now_);
  }
  request* const r = find(number);
  if (r == nullptr || r->result_for != recipient::client || r->client.handle.get() != handle) return;
  r->client = {};
  deliver(*r, failure(errc::timed_out));
  stop(*r);
}

void dispatcher::disconnect(request_number number, const void* handle) {
  request* const r = find(number);
  if (r == nullptr || r->result_for != recipient::client || r->client.handle.get() != handle) return;
  BURROW_ASSERT(r->from.hops > 0);
  if (r->op->client) r->op->client->gone = true;
  // Another node would undo the claim if it were told of a withdrawal.
  if (r->at == stage::remote) {
    effects_.emplace_back(end_wait_remote{number});
    effects_.emplace_back(forget_remote{number});
  }
  if (r->at == stage::here && r->queue->is_open) effects_.emplace_back(withdraw_here{number, r->queue});
  r->client = {};
  deliver(*r, failure(errc::unknown_outcome));
  forget(*r);
}

void dispatcher::stop(request& r) {
  r.is_withdrawn = true;
  r.deadline = std::min(r.deadline, now_ + withdrawn_kept_for);
  if (r.op->client) r.op->client->gone = true;
  if (r.at == stage::remote) effects_.emplace_back(withdraw_remote{r.number});
  if (r.at == stage::here && r.queue->is_open) effects_.emplace_back(withdraw_here{r.number, r.queue});
  if (!is_read(*r.op)) return;
  if (r.at == stage::remote) effects_.emplace_back(forget_remote{r.number});
  forget(r);
}

// ---- a stop ---------------------------------------------------------------------------------------------------------

void dispatcher::drain() {
  is_draining_ = true;
  abandon_at_ = now_ + limits::stop_wait_max;
  router_.drain(now_);
  const auto is_held = [](const request& r) { return r.op->wait > duration{0} && !r.is_withdrawn; };
  for (const request_number number : numbers_where(requests_, is_held)) {
    request& r = requests_.at(number);
    // The empty result of a watch or a lookup only says "read again". That of a list says that there is no message.
    const bool is_list = std::holds_alternative<queue::list_messages>(r.op->what);
    if (is_read(*r.op) && !is_list)
      abandon(r, empty_result_of(r));
    else
      end_wait(r);
  }
}

void dispatcher::end_wait(request_number number, const void* handle) {
  request* const r = find(number);
  if (r != nullptr && r->result_for == recipient::client && r->client.handle.get() == handle) end_wait(*r);
}

void dispatcher::end_wait(request& r) {
  r.has_ended_wait = true;
  r.held_until = now_;
  if (r.at == stage::fetching) return;
  if (r.at == stage::remote) return static_cast<void>(effects_.emplace_back(end_wait_remote{r.number}));
  if (r.at == stage::here && r.queue->is_open)
    return static_cast<void>(effects_.emplace_back(end_wait_here{r.number, r.queue}));
  // No leader has it now. Only the next attempt can tell what a list shows, or what an earlier attempt has claimed.
  r.op->wait = duration{0};
  if (!r.is_unsure && !is_read(*r.op)) end(r, empty_result_of(r));
}

void dispatcher::abandon(request& r, result_ptr outcome) {
  deliver(r, std::move(outcome));
  stop(r);
}

void dispatcher::abandon_unfinished_takes() {
  abandon_at_ = no_instant;
  const auto is_unfinished = [](const request& r) { return r.has_ended_wait && !r.is_withdrawn; };
  for (const request_number number : numbers_where(requests_, is_unfinished)) {
    request& r = requests_.at(number);
    abandon(r, failure(is_read(*r.op) ? errc::unavailable : errc::unknown_outcome));
  }
}

result_ptr dispatcher::empty_result_of(const request& r) {
  return std::make_shared<operation_result>(empty_result(*r.op, false));
}

// ---- undoing claims -------------------------------------------------------------------------------------------------

void dispatcher::undo_claims(const operation& op, const operation_result& outcome) {
  for (const auto& [shard, undo] : outcome.claimed_elsewhere) send_unclaim(op.queue, shard, undo, 0);
  if (!outcome.claimed_elsewhere.empty() || !outcome.shards.empty()) return;
  for (const auto& undo : outcome.claimed_before) send_unclaim(op.queue, outcome.shard, undo, 0);
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what))
    for (auto& undo : undo_of(op, *taken, outcome.step)) send_unclaim(op.queue, outcome.shard, std::move(undo), 0);
}

bool dispatcher::has_open_undos() const {
  return std::ranges::any_of(
      requests_, [](const auto& entry) { return std::holds_alternative<queue::unclaim>(entry.second.op->what); });
}

/// Under its retry id, a take that matches no message gets the reply that the shard has kept, and claims nothing new.
void dispatcher::keep_for_undo(request& r) {
  r.is_undone_if_unknown = false;
  deliver(r, failure(errc::unknown_outcome));
  r.op = std::make_shared<operation>(*r.op);
  std::get<queue::take>(r.op->what).only = {place{}};
  r.op->client = std::make_shared<client_presence>();
  r.op->want_bodies = false;
  r.op->by_ref_above = 0;
  r.deadline = r.leader.gives_up_at = now_ + options_.patience;
  mark_unsure(r);
}

/// It names its shard even if that is the home, because the queue may have got partitions since the claim.
void dispatcher::send_unclaim(const queue_ref& name, shard_id shard, queue::unclaim undo, request_number parent) {
  auto op = std::make_shared<operation>();
  op->queue = name;
  op->what = std::move(undo);
  op->shard = shard.value != 0 ? shard : placement::shard_of(name, options_.router.shards);
  request& r = add(++last_number_, std::move(op), parent != 0 ? recipient::failed_fetch : recipient::none);
  r.parent = parent;
  launch(r);
}

// ---- bodies from this zone ------------------------------------------------------------------------------------------
//
// If a body cannot be fetched, the claim is undone and the operation runs again with all bodies in the response.
// Dropping only that message would be cheaper, but would break counts, cursors and the linearizability of lists, and
// a leader that had really lost a body would never notice its damage.

void dispatcher::end_with_bodies(request& r, node_id source, result_ptr outcome) {
  if (r.from.hops > 0 || r.is_withdrawn) return end(r, std::move(outcome));
  if (r.op->by_ref_above == 0 || !lacks_a_body(*outcome)) {
    totals_.leader_bodies += outcome->bodies.size();
    return end(r, std::move(outcome));
  }
  r.at = stage::fetching;
  r.incomplete = outcome;
  effects_.emplace_back(fetch_bodies{r.number, r.queue->shard, source, std::move(outcome)});
}

void dispatcher::bodies_fetched(request_number number, std::vector<shared_bytes> bodies) {
  request* const r = find(number);
  if (r == nullptr) return; // a read whose client has left
  BURROW_ASSERT(r->at == stage::fetching && r->incomplete);
  result_ptr outcome = std::move(r->incomplete);
  if (!bodies.empty() || r->is_withdrawn) {
    outcome->bodies = std::move(bodies);
    return end(*r, std::move(outcome));
  }
  const auto* const taken = std::get_if<queue::take_reply>(&outcome->what);
  auto unclaims = taken != nullptr ? undo_of(*r->op, *taken, outcome->step) : std::vector<queue::unclaim>{};
  if (unclaims.empty()) return repeat_with_bodies(*r);
  // Until they are applied, the next attempt would skip those messages.
  r->open_unclaims = unclaims.size();
  const operation_ptr op = r->op;
  for (auto& undo : unclaims) send_unclaim(op->queue, op->shard, std::move(undo), number);
}

void dispatcher::unclaim_returned(request_number parent, const operation_result& outcome) {
  request& r = requests_.at(parent);
  const auto* const done = std::get_if<queue::done_reply>(&outcome.what);
  r.undo_failed = r.undo_failed || done == nullptr || done->problem != errc::ok;
  if (--r.open_unclaims > 0) return;
  if (r.undo_failed) return end(r, failure(errc::unknown_outcome));
  repeat_with_bodies(r);
}

void dispatcher::repeat_with_bodies(request& r) {
  r.needs_all_bodies = true;
  // Under its old retry id, the leader would return the claim that was just undone.
  give_retry_id(r);
  r.leader = {};
  pause(r, errc::timed_out);
}

// ---- time -----------------------------------------------------------------------------------------------------------

instant dispatcher::next_deadline() const {
  const instant own = earliest(earliest(sweep_at_, resume_at_), earliest(abandon_at_, publisher_.next_deadline()));
  return earliest(own, has_routed_ ? router_.next_deadline() : no_instant);
}

void dispatcher::tick() {
  const auto is_due = [this](instant time) { return time != no_instant && time <= now_; };
  if (is_due(abandon_at_)) abandon_unfinished_takes();
  if (is_due(resume_at_)) resume();
  if (is_due(sweep_at_)) sweep();
  if (is_due(router_.next_deadline())) router_.tick(now_);
  if (is_due(publisher_.next_deadline())) publisher_.tick(now_);
}

void dispatcher::sweep_soon() {
  if (sweep_at_ == no_instant) sweep_at_ = now_ + sweep_interval;
}

void dispatcher::sweep() {
  sweep_at_ = no_instant;
  // A fetch has its own timeouts, and undoes the claim if it fails.
  const auto is_late = [this](const request& r) { return r.deadline <= now_ && r.at != stage::fetching; };
  for (const request_number number : numbers_where(requests_, is_late)) {
    request& r = requests_.at(number);
    const bool was_sent = r.at == stage::remote || (r.at == stage::here && r.queue->is_open);
    if (was_sent && r.is_undone_if_unknown) {
      keep_for_undo(r); // the reply may still arrive
      continue;
    }
    if (r.at == stage::remote) effects_.emplace_back(forget_remote{number});
    end(r, failure(was_sent && !is_read(*r.op) ? errc::unknown_outcome : errc::timed_out));
  }
  sweep_calls();
  if (!requests_.empty() || !calls_.empty()) sweep_soon();
}

} // namespace burrow::dispatching
