// The steps of a task, which the shard's leader proposes at the task's rate. A step examines the next messages of this
// partition, and moves or deletes those that the task selects. The position is stored with the result, so no message is
// handled twice, whatever becomes of leaders.
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/job_names.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/moves/task_parts.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/subscriptions/backlog_limit.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

constexpr std::uint64_t burst_us_max = 200'000;
constexpr std::uint64_t steps_per_s = 20, step_messages_max = 500;
constexpr duration room_pause{50};
constexpr std::size_t ids_a_page = 64;
/// A slow task makes up for a step that came late, by up to half of the time between two messages.
constexpr std::uint16_t version_keeps_pace = 5;
/// A delivery queue must exist also if the task names it as its target.
constexpr std::uint16_t version_checks_named_target = 6;

// How many the rate lets go now. What was not used up is kept for a moment only.
std::uint64_t allowance(task_record& t, instant now, std::uint16_t version) {
  const std::uint64_t late = version >= version_keeps_pace ? microseconds_for(t, 1) / 2 : 0;
  const std::uint64_t kept = std::max(burst_us_max, microseconds_for(t, 1) + late);
  if (paced_until(now) > t.paced_us + kept) t.paced_us = paced_until(now) - kept;
  return paced_until(now) > t.paced_us ? (paced_until(now) - t.paced_us) * t.view.max_per_second / us_per_s : 0;
}
instant next_step(const task_record& t) {
  const std::uint64_t batch = std::clamp<std::uint64_t>(t.view.max_per_second / steps_per_s, 1, step_messages_max);
  return {static_cast<std::int64_t>((t.paced_us + microseconds_for(t, batch) + 999) / 1000)};
}

bool has_steps(const task_record& t) { return t.view.state == task_state::running && !t.walked && !t.waits; }

/// What one message of a task is to become.
struct verdict {
  enum class kind : std::uint8_t { skip, move } what = kind::skip;
  queue_ref to;
  move_route route;
};
/// The shard that a dead letter came from, unless that was a partition of a queue which has been deleted since.
shard_id shard_to_return_to(work& w, const queue_ref& to, shard_id origin) {
  if (origin != w.shard() || w.version() < version_partitions) return origin;
  const queue_partition& own = w.open(to).record.partition;
  return own.is_retired() ? own.layout.shards.front() : origin;
}
move_route route_redrive(work& txn, const queue_ref& to, shard_id shard, const message& item) {
  const auto lost = lost_name_of(txn, item);
  if (lost.empty()) return route_move(txn, to, shard, item, arrival_kind::redrive);
  message named = item;
  named.name = lost;
  return route_move(txn, to, shard, named, arrival_kind::redrive);
}
verdict judge(work& w, const queue_state& q, const task_record& t, const message& m) {
  if (!shows(q.record, m, w.now())) return {};
  verdict v;
  v.to.tenant = q.ref.tenant;
  if (t.view.to) {
    v.to.queue = *t.view.to;
    v.route.shard = t.to_shard;
  } else if (t.filter.origin_of(m) != nullptr && m.dead_letter->queue != q.ref.queue) {
    v.to.queue = m.dead_letter->queue;
    v.route.shard = shard_to_return_to(w, v.to, m.dead_letter->shard);
  } else {
    return {};
  }
  v.route = route_redrive(w, v.to, v.route.shard, m);
  v.what = verdict::kind::move;
  return v;
}

/// The messages of a task, one after the other, from where it stands up to `upto`.
class task_walk {
 public:
  task_walk(work& w, queue_state& q, const task_record& t, std::uint64_t upto)
      : w_(w)
      , q_(q)
      , t_(t)
      , end_(std::min(upto, t.until))
      , next_(t.next)
      , messages_(w, q,
                  {.match_hidden = true, .from = {t.next}, .to = {t.has_ids ? t.next : end_}, .page = ids_a_page}) {
    if (t.has_ids) ids_ = load_task_ids(w, q.ref, t.view.id);
  }
  struct found {
    std::uint64_t at;
    std::optional<held> h; ///< nothing: it is not in the queue
  };
  /// Nothing: at the end, out of work bound (stopped()), or something is not here.
  std::optional<found> next() {
    if (!t_.has_ids) {
      auto h = messages_.next();
      if (!h || !w_.ok()) return std::nullopt;
      next_ = h->item().place.value + 1;
      return found{next_ - 1, std::move(h)};
    }
    if (next_ >= std::min<std::uint64_t>(end_, ids_.size())) return std::nullopt;
    if (!w_.spend()) {
      stopped_ = true;
      return std::nullopt;
    }
    const chosen_id chosen(ids_[next_]);
    auto h = find(w_, q_, chosen.id);
    if (!w_.ok()) return std::nullopt;
    if (h && !chosen.accepts(h->item())) h.reset();
    return found{next_++, std::move(h)};
  }
  [[nodiscard]] bool stopped() const { return stopped_ || messages_.stopped(); }
  /// Everything below has been handed out, or is gone.
  [[nodiscard]] std::uint64_t passed() const { return next_; }

 private:
  work& w_;
  queue_state& q_;
  const task_record& t_;
  std::uint64_t end_, next_;
  walk messages_;
  std::vector<std::string> ids_;
  bool stopped_ = false;
};

/// A full delivery queue would make room by removing another message.
bool refuses_redrive(const queue_record& target, bool needs_queue) {
  return (needs_queue ? !target.is_existing_queue() : target.rules.is_topic()) || exceeds_backlog_limit(target, 1);
}

/// A native redrive needs its target only if that is a delivery queue, which SQS cannot name.
bool is_sqs_task(const task_record& task) {
  return task.needs_queue && !(task.view.to && may_be_delivery_queue(*task.view.to));
}

// Moves it, if nothing is in the way; false if it has to wait for room.
bool step_one(work& w, queue_state& q, task_record& t, const held& h, const std::vector<place>& taken) {
  const message& m = h.item();
  if (!t.filter.selects(m)) return true;
  const verdict v = judge(w, q, t, m);
  if (!w.ok()) return false;
  bool skip = v.what == verdict::kind::skip || !is_next_of_group(w, q, m);
  const bool far = v.route.shard != w.shard();
  if (!skip && !m.name.empty())
    skip = far ? std::find(taken.begin(), taken.end(), m.place) != taken.end() : !is_free(w, w.open(v.to), m.name);
  if (!w.ok()) return false;
  if (skip) {
    ++t.view.skipped;
    return true;
  }
  // If the subscription was deleted, nothing would deliver the message from a new queue of that name.
  const bool is_delivery_queue = t.view.to
                                     ? w.version() >= version_checks_named_target && may_be_delivery_queue(v.to.queue)
                                     : w.version() >= version_subscriptions && looks_like_delivery_queue(v.to.queue);
  const bool needs_queue = t.needs_queue || is_delivery_queue;
  if (!far && refuses_redrive(w.open(v.to).record, needs_queue)) {
    ++t.view.failed;
    t.lacks_queue = true;
    return w.ok();
  }
  if (far && !has_room(w, q.ref.tenant, v.route.shard, arrival_kind::redrive)) return false;
  moved_message moved;
  moved.to = v.to;
  moved.what = m;
  carry_job_name(w, moved);
  moved.what.claims = 0;
  moved.what.dead_letter.reset();
  moved.what.first_claimed = no_instant;
  if (w.version() >= version_0_5 && is_sqs_task(t)) moved.what.redriven = m.redriven.next(w.now());
  moved.needs_queue = needs_queue;
  restart_ttl(moved, duration{t.fallback_ttl_ms});
  note_ending(w, q, h.now, job_state::deleted);
  if (move_on(w, q, h, std::move(moved), v.route, t.view.id)) ++t.open;
  ++t.view.moved;
  return w.ok();
}

/// Messages that moved here keep the time of their insert, so old ones can be anywhere in the queue.
void purge_if_old(work& w, queue_state& q, task_record& t, const held& h) {
  if (h.item().created + *t.view.older_than > t.view.started) return;
  remove_message(w, q, h, removal_reason::deleted);
  ++t.view.moved;
}

void step(work& w, queue_state& q, task_record& t, const redrive_step& what) {
  std::uint64_t allowed = allowance(t, w.now(), w.version());
  const std::uint64_t moved_before = t.view.moved;
  bool no_room = false, at_end = is_at_limit(t);
  task_walk messages(w, q, t, what.upto);
  while (!at_end && t.view.moved - moved_before < allowed) {
    const auto next = messages.next();
    if (!w.ok()) return;
    if (!next) {
      if (messages.stopped()) break;
      at_end = what.upto >= t.until;
      t.next = std::max(t.next, std::min(what.upto, t.until));
      break;
    }
    if (!next->h) {
      ++t.view.failed;
    } else if (t.view.older_than) {
      purge_if_old(w, q, t, *next->h);
    } else if (!step_one(w, q, t, *next->h, what.taken)) {
      no_room = true;
      break;
    }
    t.next = next->at + 1;
    at_end = is_at_limit(t) || (t.lacks_queue && t.view.to);
  }
  if (!w.ok()) return;
  t.paced_us += microseconds_for(t, t.view.moved - moved_before);
  if (!at_end) return set_step(w, q, t, no_room ? w.now() + room_pause : next_step(t));
  finish_partition(w, q, t);
}

} // namespace

task_reply run(work& w, queue_state& q, const cancel_task& what) {
  auto t = load_task(w, q.ref, what.task);
  if (!t) return {.problem = errc::task_not_found, .task = {}};
  if (t->record.view.state == task_state::running) {
    cancel(w, q, t->record);
    store_task(w, q.ref, *t);
  }
  return {.problem = errc::ok, .task = shown(t->record)};
}

task_reply run(work& w, queue_state& q, const redrive_step& what) {
  auto t = load_task(w, q.ref, what.task);
  if (!t) return {.problem = errc::task_not_found, .task = {}};
  if (has_steps(t->record)) {
    if (!t->record.delegated && !what.report)
      step(w, q, t->record, what);
    else if (t->record.delegated && what.report)
      apply_report(w, q, t->record, *what.report);
    if (w.ok()) store_task(w, q.ref, *t);
  }
  return {.problem = errc::ok, .task = shown(t->record)};
}

// ---- reads ----------------------------------------------------------------------------------------------------------

look_ahead_answer look_ahead_of(work& w, queue_state& q, task_id id) {
  look_ahead_answer out;
  const auto t = load_task(w, q.ref, id);
  if (!t || !has_steps(t->record)) return out;
  out.runs = true;
  if (t->record.delegated) {
    out.call = call_for_report(w, q, t->record);
    return out;
  }
  if (is_purge(id)) {
    out.upto = ~std::uint64_t{0};
    return out;
  }
  task_walk messages(w, q, t->record, ~std::uint64_t{0});
  for (std::uint64_t movable = 0; movable < step_messages_max && out.ask.size() < limits::move_batch_messages_max;) {
    const auto next = messages.next();
    if (!w.ok()) return out;
    if (!next) {
      out.upto = messages.stopped() ? messages.passed() : ~std::uint64_t{0};
      return out;
    }
    if (!next->h || !t->record.filter.selects(next->h->item())) continue;
    const message& m = next->h->item();
    const verdict v = judge(w, q, t->record, m);
    if (!w.ok()) return out;
    if (v.what == verdict::kind::skip) continue;
    ++movable;
    if (v.route.shard != w.shard() && !m.name.empty()) out.ask.push_back({m.place, m.name, v.to, v.route.shard});
  }
  out.upto = messages.passed();
  return out;
}

} // namespace burrow::queue
