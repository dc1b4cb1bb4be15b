// What a command would be answered that would do nothing: tried on a draft that is thrown away, by the code that
// applies it. Whoever proposes asks first, so that a poll which finds nothing costs a read and no entry.
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/partitions/revision_check.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/retries/forgotten_producers.hpp"
#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/records/rate_limit.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

using answer_if_idle = std::optional<reply>;

// What such a take may get. What goes by place gets at messages behind others of their group, too.
std::uint64_t within_reach(const queue_record& r, const take& what) {
  const bool takes = is_claim(what) || what.action == take_action::remove;
  return takes && !what.below ? r.takeable() : r.visible;
}
// Groups may have something against it.
bool is_unusual(const queue_record& r, const take& what) {
  return r.has_groups() && (what.match_hidden || what.order == take_order::lifo);
}

// Known without a walk: such a take gets something.
bool surely_finds(const queue_record& r, const take& what, instant now) {
  if (counts_towards_rate(what) && rate_allowance(r, now) == 0) return false;
  const bool plain = !what.from.after && what.from.marker.empty() && !what.below && what.only.empty() && !what.ttl &&
                     what.idempotency_key.empty() && !r.rules.refuses_takes();
  return plain && within_reach(r, what) > 0 &&
         (!is_claim(what) || (!is_unusual(r, what) && claims_left(r, what.fallback) > 0));
}

// Nothing is visible, and nothing is about to be: no walk over what is hidden has to find that out.
bool surely_misses(const queue_record& r, const take& what, instant now) {
  const bool plain = !what.match_hidden && what.idempotency_key.empty() && what.from == position{} && !what.ttl &&
                     !r.rules.refuses_takes();
  // What holds back others of its group may expire.
  const instant due = r.groups.behind > 0 ? earlier(r.group_due, r.ttl_due) : r.group_due;
  if (r.group_timers.has_waiting()) return false; // a group may return, or the reply must say when
  return plain && within_reach(r, what) == 0 && !is_unusual(r, what) && (due == no_instant || due > now);
}

answer_if_idle try_it(work& w, queue_state& q, const take& what) {
  if (surely_finds(q.record, what, w.now())) return std::nullopt;
  if (surely_misses(q.record, what, w.now())) {
    take_reply none;
    none.now = w.now();
    none.next_place = w.next_place();
    none.queue_exists = q.exists();
    return none;
  }
  auto made = run(w, q, what);
  // One that has passed so many that it has to go on notes how far it came; a later step is remembered in any case.
  const bool idle = made.count == 0 && !made.more && !q.diverted && !made.replayed && made.problem != errc::busy &&
                    (made.problem != errc::ok || what.step == 0 || what.idempotency_key.empty());
  return idle ? answer_if_idle{std::move(made)} : std::nullopt;
}

change only(const change& what, const target& one) { return {{one}, what.ttl, what.hide, what.due, what.runs_now}; }
remove only(const remove& what, const target& one) { return {.targets = {one}, .is_purge = what.is_purge}; }
settle only(const settle& what, const settle_target& one) { return {{one}, {}, what.dead_letter_shard}; }
bool changes_what_it_finds(const change& what) {
  const auto has_progress = [](const target& one) { return !one.progress.empty(); };
  return what.ttl || what.hide || what.due || std::ranges::any_of(what.targets, has_progress);
}
bool changes_what_it_finds(const one_of<remove, settle> auto&) { return true; }

// One after the other, since the first that is met settles it.
template <class What>
answer_if_idle try_targets(work& w, queue_state& q, const What& what) {
  targets_reply out;
  for (const auto& one : what.targets) {
    auto made = run(w, q, only(what, one));
    if (!w.ok()) return std::nullopt;
    const errc problem = made.items.front().problem;
    if (problem == errc::busy || (problem == errc::ok && changes_what_it_finds(what))) return std::nullopt;
    if constexpr (std::same_as<What, change>)
      if (one.parts && q.changed) return std::nullopt; // only the first request of a round changes its parent
    out.items.push_back(std::move(made.items.front()));
  }
  out.now = w.now();
  out.queue_exists = q.exists();
  out.visible_left = can_take_now(q.record, w.now());
  return out;
}
answer_if_idle try_it(work& w, queue_state& q, const change& what) { return try_targets(w, q, what); }
answer_if_idle try_it(work& w, queue_state& q, const remove& what) { return try_targets(w, q, what); }
answer_if_idle try_it(work& w, queue_state& q, const settle& what) { return try_targets(w, q, what); }

answer_if_idle try_it(work& w, queue_state& q, const renew& what) {
  auto made = run(w, q, what);
  const bool idle = !made.items.empty() && made.items.front().problem == errc::message_not_found;
  return idle ? answer_if_idle{std::move(made)} : std::nullopt;
}

answer_if_idle try_it(work& w, queue_state& q, const purge& what) {
  if (is_spared(w, q, what)) return purge_reply{};
  if (what.overflow == overflow_range{}) return std::nullopt; // it has an effect even in an empty partition
  const bool forgets = (what.forget_ids && w.memory(q).ids > 0) || q.record.group_timers.count() > 0;
  return q.exists() || forgets || q.record.moves.moving > 0 ? std::nullopt : answer_if_idle{purge_reply{}};
}

answer_if_idle try_it(work& w, queue_state& q, const configure& what) {
  const bool had_none = !q.record.has_settings() && !q.record.fanout.is_used() && q.record.schedules.count == 0 &&
                        !what.erases_layout && !what.copied;
  const bool erases_discards = what.deletes_queue && !q.record.discards.counts.empty();
  const bool forgets_producers = what.deletes_queue && forgotten_producers(w, q).remembered_count() > 0;
  const bool retires_keys = what.deletes_queue && w.version() >= version_0_5 && w.memory(q).has_current_keys();
  auto made = run(w, q, what);
  // The entry may bring a later version of the machine, which busy has waited for.
  const bool is_refused = made.problem != errc::ok && made.problem != errc::busy;
  const bool has_nothing_to_delete = had_none && !erases_discards && !forgets_producers && !retires_keys;
  const bool idle = is_refused || (has_nothing_to_delete && what.action == configure_action::forget);
  return idle ? answer_if_idle{std::move(made)} : std::nullopt;
}

answer_if_idle try_it(work& w, queue_state& q, const subscribe& what) {
  auto made = run(w, q, what);
  return made.problem != errc::ok ? answer_if_idle{std::move(made)} : std::nullopt;
}

answer_if_idle try_it(work& txn, queue_state& queue, const change_schedule& command) {
  // Otherwise the entry is refused, or switches the version on.
  if (txn.version() < version_schedules) return std::nullopt;
  auto outcome = run(txn, queue, command);
  return outcome.problem != errc::ok ? answer_if_idle{std::move(outcome)} : std::nullopt;
}

answer_if_idle try_it(work& txn, queue_state& queue, const retry_jobs&) {
  const bool has_work = queue.exists() || queue.record.group_timers.of(timer_kind::hold).count > 0;
  return has_work || txn.version() < version_job_progress ? std::nullopt : answer_if_idle{done_reply{}};
}

answer_if_idle refused(task_reply made) {
  const bool idle = made.problem != errc::ok && made.problem != errc::busy;
  return idle ? answer_if_idle{std::move(made)} : std::nullopt;
}
answer_if_idle try_it(work& w, queue_state& q, const redrive& what) { return refused(run(w, q, what)); }
answer_if_idle try_it(work& w, queue_state& q, const cancel_task& what) { return refused(run(w, q, what)); }

answer_if_idle try_it(work& w, queue_state& q, const insert& what) {
  auto made = run(w, q, what);
  const bool idle = !made.items.empty() && !made.replayed && std::ranges::all_of(made.items, [](const auto& item) {
    return item.status == insert_status::failed && item.problem != errc::busy;
  });
  return idle ? answer_if_idle{std::move(made)} : std::nullopt;
}

/// These are proposed without a trial.
template <class Command>
concept always_logged = one_of<Command, unclaim, erase_job, redrive_step, arrive, left, clock, registry_put,
                               set_version, begin_life, hold_arrivals, seal_parts, report_parts, revise_tallies>;

} // namespace

std::optional<reply> fruitless(const apply_meta& meta, const command& what, view& state) {
  return fruitless_within(limits::entry_messages_max, meta, what, state);
}

std::optional<reply> fruitless_within(std::size_t messages_max, const apply_meta& meta, const command& what,
                                      view& state) {
  if (!is_valid(what.queue)) return std::nullopt;
  work w(meta, state, messages_max);
  work_off_shard(w, due_within(messages_max)); // as an entry does before its commands
  if (!w.ok()) return std::nullopt;
  return std::visit(
      [&]<class A>(const A& given) -> answer_if_idle {
        if constexpr (!always_logged<A>) {
          queue_state& q = w.open(what.queue);
          if (w.ok() && involves_layout(q.record.partition, what.revision))
            if (auto mismatch = find_mismatch(q.record.partition, what)) return reply{*std::move(mismatch)};
          const bool runs = w.ok() && accepts_settings(given, q.record.settings_revision, q.record.incarnation.created);
          auto made = runs ? try_it(w, q, given) : std::nullopt;
          return w.ok() ? std::move(made) : std::nullopt;
        } else {
          return std::nullopt;
        }
      },
      what.what);
}

} // namespace burrow::queue
