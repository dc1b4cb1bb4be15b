// Dispatch only. commands/commands.hpp declares what each command and query does.
#include "cluster/queue/machine.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/partitions/revision_check.hpp"
#include "cluster/queue/commands/read_ahead.hpp"
#include "cluster/queue/commands/redate.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/retries/retry_cache.hpp"
#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>
#include <set>

namespace burrow::queue {

namespace {

constexpr std::size_t shard_pairs_max = 65'536; // more shards than there can be

// A command whose queue cannot have a key fails as a whole; its reply has the shape that its caller expects.
struct refusal {
  errc problem;
  work& w;
  reply operator()(const insert& x) const {
    insert_reply r;
    r.problem = problem;
    for (const auto& item : x.items) {
      not_stored(w, item);
      r.items.emplace_back().problem = problem;
    }
    return r;
  }
  reply operator()(const take&) const {
    take_reply r;
    r.problem = problem;
    r.now = w.now();
    return r;
  }
  reply operator()(const change& x) const { return all(x.targets.size()); }
  reply operator()(const remove& x) const { return all(x.targets.size()); }
  reply operator()(const settle& x) const { return all(x.targets.size()); }
  reply operator()(const renew&) const { return all(1); }
  reply operator()(const purge&) const { return purge_reply{}; }
  reply operator()(const configure&) const {
    settings_reply r;
    r.problem = problem;
    return r;
  }
  reply operator()(const subscribe&) const { return subscription_reply{problem}; }
  reply operator()(const one_of<redrive, cancel_task, redrive_step> auto&) const {
    task_reply r;
    r.problem = problem;
    return r;
  }
  reply operator()(const one_of<unclaim, change_schedule, retry_jobs, erase_job, seal_parts> auto&) const {
    return done_reply{.problem = problem, .changed = false, .value = {}};
  }

 private:
  reply all(std::size_t count) const {
    targets_reply r;
    r.now = w.now();
    r.items.resize(count);
    for (auto& item : r.items) item.problem = problem;
    return r;
  }
};

/// Nothing if the command was routed by the queue's layout, and may run.
std::optional<layout_mismatch> refuse_if_misrouted(work& w, const queue_state& q, const command& c) {
  auto mismatch = find_mismatch(q.record.partition, c);
  if (const auto* const batch = mismatch ? std::get_if<insert>(&c.what) : nullptr)
    for (const auto& item : batch->items) not_stored(w, item);
  return mismatch;
}

/// A change of a source can draw numbers for each subscription, which the work limit does not count. Such changes stop
/// early enough to leave numbers for all the work that it does count.
bool may_exhaust_numbers(work& txn, const queue_state& source) {
  constexpr std::uint64_t drawn_max = 16'384;
  return numbers_drawn(txn) > drawn_max && !source.record.fanout.subscribers.empty() && txn.version() >= version_0_5;
}

reply run(work& w, const command& c) {
  return std::visit(
      [&]<class A>(const A& what) -> reply {
        if constexpr (traits<A>.scope != operation_scope::on_queue)
          return run(w, what);
        else {
          if (!is_valid(c.queue)) return refusal{errc::invalid_name, w}(what);
          queue_state& q = w.open(c.queue);
          if (!w.ok()) return {};
          if (involves_layout(q.record.partition, c.revision))
            if (auto mismatch = refuse_if_misrouted(w, q, c)) return *std::move(mismatch);
          if (w.version() >= version_settings_guard &&
              !accepts_settings(what, q.record.settings_revision, q.record.incarnation.created))
            return refusal{errc::queue_not_found, w}(what);
          if constexpr (one_of<A, configure, subscribe>)
            if (may_exhaust_numbers(w, q)) return refusal{errc::busy, w}(what);
          return run(w, q, what);
        }
      },
      c.what);
}

/// A batch whose copies are too many for an entry gets one of its own, with room for them. Otherwise a queue with ten
/// subscriptions could never take a full batch, even on an idle node. The publisher splits the batches of a topic
/// that has more subscriptions than a queue.
std::size_t extra_work_for_copies(const entry_command& entry) {
  const auto* const batch = entry.commands.size() == 1 ? std::get_if<insert>(&entry.commands.front().what) : nullptr;
  if (batch == nullptr) return 0;
  const auto copies = std::min<std::size_t>(batch->copies, subscriptions_per_queue_max);
  return std::min(batch->items.size(), limits::batch_entries_max) * copies;
}

std::vector<load_request> missing_of(work& w, const entry_command& entry, const apply_meta& meta, view& state) {
  auto missing = std::move(w.state().missing());
  work again(meta, state, 0);
  read_ahead(again, entry);
  std::set<std::string> asked;
  for (const auto& m : missing)
    if (m.key) asked.insert(*m.key);
  for (auto& m : again.state().missing())
    if (m.range || asked.insert(*m.key).second) missing.push_back(std::move(m));
  return missing;
}

} // namespace

outcome apply(const apply_meta& meta, const entry_command& entry, view& state) {
  return apply_within(limits::entry_messages_max, meta, entry, state);
}

outcome apply_within(std::size_t messages_max, const apply_meta& meta, const entry_command& entry, view& state) {
  outcome out;
  work w(meta, state, messages_max + extra_work_for_copies(entry));
  work_off_shard(w, due_within(messages_max));
  if (w.ok()) notice_date_step(w);
  out.replies.reserve(entry.commands.size());
  entry_shares shares(entry);
  for (const auto& c : entry.commands) {
    if (!w.ok()) break;
    const std::size_t reserved = shares.reserved_after(c, w.budget());
    const bool reserves = w.version() >= version_shares && w.spend(reserved);
    bool repeated = false;
    auto made = is_numbered(c) ? once(w, c, [&] { return run(w, c); }, repeated) : run(w, c);
    if (reserves) w.refund(reserved);
    if (repeated) out.repeated.push_back(out.replies.size());
    out.replies.push_back(std::move(made));
    w.end_command();
  }
  if (w.ok()) advance_lines(w, due_within(messages_max));
  if (w.ok()) regroup(w, due_within(messages_max));
  if (w.ok()) w.finish(out);
  if (w.ok()) return out;
  outcome given_up;
  given_up.missing = missing_of(w, entry, meta, state);
  return given_up;
}

std::vector<load_request> keys(const entry_command& entry) {
  std::vector<load_request> requests;
  for (const auto& key : initial_keys(entry)) requests.push_back({key, std::nullopt});
  return requests;
}

query_outcome ask(shard_id shard, instant now, const query& question, view& state) {
  return ask({shard, {}, now}, question, state);
}

query_outcome ask(const apply_meta& meta, const query& question, view& state) {
  work txn(meta, state, budget_of(question));
  query_outcome out;
  out.result = run_query(txn, question);
  out.missing = std::move(txn.state().missing());
  return out;
}

std::optional<std::size_t> count_subscriptions(const queue_ref& source, view& state) {
  work w({}, state, 0);
  const std::size_t count = w.open(source).record.fanout.subscribers.size();
  return w.ok() ? std::optional(count) : std::nullopt;
}

pending_work pending(view& state) {
  work w({}, state, 0);
  const shard_record& shard = w.shard_state();
  pending_work waiting;
  waiting.earliest = shard.due;
  waiting.sweeping = shard.sweeps > 0 || shard.line_moves || shard.regrouping > 0 || !shard.dates.next_key.empty();
  waiting.schedule_due = first_schedule_due(w);
  waiting.life = shard.life;
  waiting.version = shard.version;
  waiting.moving = shard.moving;
  waiting.tallies = shard.tallies;
  if (shard.moving > 0) {
    const auto pairs = w.state().scan({.from = std::string(1, key::pair_family),
                                       .to = key::family_end(key::pair_family),
                                       .order = direction::ascending,
                                       .items_max = shard_pairs_max});
    for (const auto& [key, bytes] : pairs.items)
      if (decode_pair(bytes).value().open > 0) waiting.leaving_to.push_back(key::shard_of(key));
  }
  if (shard.steps == 0 || !w.ok()) {
    waiting.missing = std::move(w.state().missing());
    return waiting;
  }
  const auto steps = w.state().scan({.from = std::string(1, key::step_family),
                                     .to = key::family_end(key::step_family),
                                     .order = direction::ascending, .items_max = limits::tasks_driven_max});
  for (const auto& [key, name] : steps.items)
    waiting.tasks.push_back({key::queue_of(std::string(1, key::queue_family) + name), {key::last_number(key)},
                             key::deadline_of(key)});
  waiting.missing = std::move(w.state().missing());
  return waiting;
}

} // namespace burrow::queue
