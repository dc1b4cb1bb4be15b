// Reads, loads that have come, and how whoever asked is answered.
#include "cluster/replica/impl.hpp"
#include "cluster/replica/time/dates.hpp"

namespace burrow {

// ---- reads ------------------------------------------------------------------------------------------------------

void replica::impl::ask(question what) {
  const auto refuse = [&](errc why) { effects.push_back(answer_effect{what.from, why, {}}); };
  if (damaged) return refuse(errc::unavailable);
  if (!leads && !is_alone()) return refuse(errc::not_leader);
  if (!reads.has_room_for(what.what)) return refuse(errc::busy);
  active = now.steady;
  reads.add(std::move(what));
}

void replica::impl::answer_reads() {
  if (leads) {
    reads.ask_core();
    drain_core();
  }
  if (!serves) return;
  while (!damaged) {
    auto next = reads.next_answer();
    if (!next) return fail(next.error());
    if (!*next) return;
    auto& [asked, found] = **next;
    if (auto* const stats = std::get_if<queue::stats_answer>(&found)) {
      stats->last_minute = rates.of(now.steady, asked.what.queue);
      stats->uncounted = rates.uncounted(now.steady);
    }
    const auto* const listing = std::get_if<queue::list_tenants>(&asked.what.what);
    if (listing != nullptr && listing->failing_queues_max > 0 && listing->after.empty()) { // only with the first page
      auto& accounts = std::get<queue::tenants_answer>(found);
      accounts.failing_queues = rates.failing(now.steady, listing->failing_queues_max);
      accounts.active_queues = rates.active(now.steady, listing->failing_queues_max);
    }
    to_dates(found, steps.offsets().date);
    answer_effect answer{asked.from, std::move(found), {}};
    if (asked.want_bodies)
      respond_with_bodies(std::move(answer), tenant_of(asked.what), asked.by_ref_above);
    else
      respond(std::move(answer));
  }
}

std::optional<queue::reply> replica::fruitless(clock_reading now, const queue::command& what) {
  auto& r = *impl_;
  r.advance_time(now);
  if (r.damaged || !r.serves) return std::nullopt;
  const load_holder none;
  auto state = r.view(none);
  const queue::apply_meta meta{r.options.shard, {r.applied.index.value + 1}, r.shard_now(), r.steps.offsets().date};
  std::optional<queue::command> converted;
  if (meta.date_offset != duration{0}) to_shard_time(converted.emplace(what).what, meta.now, meta.date_offset);
  auto out = queue::fruitless(meta, converted ? *converted : what, state);
  if (out) to_dates(*out, meta.date_offset);
  // A store that fails is told of by whoever has to read it.
  return state.failure() ? std::nullopt : std::move(out);
}

void replica::note_refusal(clock_reading now, const queue_ref& name, std::uint8_t refused_by) {
  impl_->advance_time(now);
  if (impl_->leads) impl_->rates.add_refusal(impl_->now.steady, name, refused_by);
}

std::optional<std::size_t> replica::count_subscriptions(const queue_ref& source) {
  if (impl_->damaged || !impl_->serves) return std::nullopt;
  const load_holder none;
  auto state = impl_->view(none);
  const auto count = queue::count_subscriptions(source, state);
  return state.failure() ? std::nullopt : count;
}

// ---- bodies for a response of the leader ------------------------------------------------------------------------

void replica::read_bodies(clock_reading now, body_read what) {
  auto& r = *impl_;
  r.advance_time(now);
  if (r.damaged) return r.effects.push_back(bodies_effect{what.from, errc::unavailable});
  r.body_reads.add(r.now.steady, std::move(what));
}

void replica::impl::serve_body_reads() {
  if (body_reads.empty()) return;
  for (auto& read : body_reads.take_ready(core.status().persisted)) {
    if (damaged)
      effects.push_back(bodies_effect{read.from, errc::unavailable});
    else if (auto done = with_bodies.serve(std::move(read)))
      respond(*std::move(done));
  }
  body_reads.expire(now.steady);
  if (draining) body_reads.refuse_all();
}

// ---- loads ------------------------------------------------------------------------------------------------------

void replica::impl::loaded(load_id id, std::vector<loaded_item> values) {
  auto purpose = loads.finish(id);
  if (!purpose) return;
  result<void> done;
  if (auto* const state = std::get_if<state_load>(&*purpose)) {
    done = state->into->add(state->items, std::move(values));
  } else if (auto* const send = std::get_if<send_load>(&*purpose)) {
    done = outbox.loaded(std::move(*send), std::move(values));
  } else if (const auto* const fetch = std::get_if<fetch_load>(&*purpose)) {
    done = catch_up.loaded(*fetch, std::move(values));
  } else if (const auto* const session = std::get_if<session_load>(&*purpose)) {
    done = sender.loaded(*session, std::move(values));
  } else {
    respond(with_bodies.loaded(std::get<body_load>(*std::move(purpose)), std::move(values)));
  }
  if (!done) fail(done.error());
}

// ---- responses --------------------------------------------------------------------------------------------------

void replica::impl::respond_with_bodies(response what, const tenant_id& tenant, std::uint32_t by_ref_above) {
  if (auto done = with_bodies.add_to(std::move(what), tenant, by_ref_above)) respond(*std::move(done));
}

void replica::impl::respond(response_bodies::outcome what) {
  if (!what.damage) return respond(std::move(what.what));
  fail(*std::move(what.damage));
  respond_without_bodies(what.what);
}

void replica::impl::respond(response what) {
  if (auto* const reply = std::get_if<reply_effect>(&what)) return moves.reply(std::move(*reply));
  if (auto* const served = std::get_if<bodies_effect>(&what)) return effects.push_back(std::move(*served));
  auto& answer = std::get<answer_effect>(what);
  if (move_driver::is_own(answer.to))
    propose_step(moves.read_done(std::move(answer)));
  else
    effects.push_back(std::move(answer));
}

// A command was applied, but what it found cannot be shown: to its client that is an unknown outcome.
void replica::impl::respond_without_bodies(const response& what) {
  if (const auto* const reply = std::get_if<reply_effect>(&what)) {
    respond(reply_effect{reply->to, errc::unknown_outcome, {}});
  } else if (const auto* const served = std::get_if<bodies_effect>(&what)) {
    respond(bodies_effect{served->to, errc::unavailable});
  } else {
    respond(answer_effect{std::get<answer_effect>(what).to, errc::unavailable, {}});
  }
}

} // namespace burrow
