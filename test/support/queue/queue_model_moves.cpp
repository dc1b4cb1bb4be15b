// What the model makes of moves: rules that send messages away, what other shards bring, tasks.
#include "test/support/queue/queue_model_turn.hpp"

#include <algorithm>

namespace burrow::test {

using namespace queue;

namespace {

bool may_go_on(const message& m) { return !m.dead_letter || m.dead_letter->hops < 8; }

void end_if_done(queue_model::model_task& t, instant now) {
  if (t.lacks_queue && t.view.to) t.walked = true;
  if (t.view.state != task_state::running || !t.walked || t.open > 0) return;
  t.view.state = t.lacks_queue ? task_state::failed : task_state::done;
  t.view.finished = now;
}

/// A copy gets the queue's delay, and makes room under drop_oldest.
void apply_rules_to_copy(queue_model_state& model, const queue_ref& to, message& m, instant now) {
  const auto rules = model.rules_of(to);
  if (const auto delay = rules.default_hide_s.value_or(0); delay > 0)
    m.hidden_until = now + std::chrono::seconds(delay);
  auto& list = model.queues[to];
  const auto is_over = [&] {
    std::uint64_t bytes = (m.body.size > rules.max_bytes.value_or(0) ? 0 : m.body.size) + model.moving_bytes(to);
    for (const auto& e : list) bytes += e.m.body.size;
    const auto messages_max = rules.max_messages.value_or(0), bytes_max = rules.max_bytes.value_or(0);
    return (messages_max > 0 && list.size() >= messages_max) || (bytes_max > 0 && bytes > bytes_max);
  };
  while (rules.overflow == overflow_rule::drop_oldest && !list.empty() && is_over()) {
    model.endings[to].end(list.front().m, job_state::dropped, now);
    list.erase(list.begin());
  }
}

} // namespace

bool queue_model::is_doomed(const queue_ref& ref, const message& m) const {
  const auto rule = rules_of(ref).dead_letter;
  return rule && m.claimed && m.claims >= rule->max_claims && may_go_on(m) && m.rerun_at == no_instant;
}

/// The message is not in `from` any more.
void queue_model::deliver(const queue_ref& to, entry e, const move_terms& terms, instant now) {
  const auto rules = rules_of(to);
  auto& list = queues[to];
  message& m = e.m;
  m.hidden_until = m.rerun_at = no_instant;
  m.claimed = m.rejected = false;
  m.lateness = late_retry::unknown;
  m.claim = {};
  ++m.revision;
  e.changed = e.reprieved = false;
  if (version >= 6) e.visible_since = now;
  if (rules.grouping() != group_mode::none) m.attributes.priority = 0;
  if (terms.is_copy) apply_rules_to_copy(*this, to, m, now);
  sqs_rules{*this}.retain(to, m, terms, now);
  if (learns) {
    const auto real = learn ? learn(to, m.body) : std::nullopt;
    if (!real) {
      wrong += "a moved message is not in " + to.queue + '\n';
      return;
    }
    // The model does not know in which order one sweep moves the dead letters of several queues.
    const auto may_come_first = [&](const queue_ref& other) {
      const auto rule = rules_of(other).dead_letter;
      return m.dead_letter && other.queue != m.dead_letter->queue && rule && queue_ref{other.tenant, rule->queue} == to;
    };
    const auto shows = [&](const std::string& id) {
      const auto has_it = [&](const auto& one) { return one.second == id && may_come_first(one.first); };
      return ids_before_.contains({to, id}) || std::ranges::any_of(ids_before_, has_it) ||
             std::any_of(list.begin(), list.end(), [&](const entry& x) { return x.m.shown_id() == id; });
    };
    if (real->name != m.name && (!real->name.empty() || !shows(m.name))) wrong += "name of a moved message\n";
    m.name = real->name;
    if (real->id != m.id && (!m.name.empty() || !shows(m.id.text26()))) wrong += "id of a moved message\n";
    m.id = real->id;
    if (real->place.value <= floor_) wrong += "place of a moved message is not new\n";
    m.place = real->place;
    highest_ = std::max(highest_, m.place.value);
  }
  e.surcharge = surcharge(m, list.size());
  endings[to].arrive(m);
  shown[to] += m.hidden_until == no_instant ? 1 : 0;
  list.push_back(std::move(e));
  std::sort(list.begin(), list.end(), [](const entry& a, const entry& b) { return a.m.place < b.m.place; });
}

void queue_model::move(const queue_ref& from, const queue_ref& to, shard_id shard, entry e, const move_terms& terms,
                       instant now, std::uint64_t task) {
  e.m.notes.progress.clear();
  if (shard == own_shard) return deliver(to, std::move(e), terms, now);
  leaving_one gone{from, e.m.body.size, task, terms.original};
  gone.surcharge = surcharge(e.m, moving(from));
  if (!learns) {
    leaving[{shard, {1, 1'000'000 + leaving.size()}}] = gone;
    return;
  }
  const auto key = learn_leaving ? learn_leaving(e.m.body) : std::nullopt;
  if (!key || key->to != shard || leaving.contains(*key)) wrong += "a leaving message has no number of its own\n";
  else leaving[*key] = gone;
}

void queue_model::send_off(const queue_ref& ref, entry e, instant now, bool expired) {
  const auto rule = *rules_of(ref).dead_letter;
  message& m = e.m;
  move_terms terms;
  if (m.lateness == late_retry::given_up) {
    expired = true;
    if (sqs_rules{*this}.has_sqs_rule(ref)) terms.original = e;
  }
  if (rule.resets_ttl || expired) {
    terms.ttl = std::chrono::seconds(rule.fallback_ttl_s);
    if (version >= 8 && rule.resets_ttl) terms.ttl = sqs_rules{*this}.inherited_ttl(ref, m, now);
    m.ttl_from = ttl_source::unknown;
  } else if (sqs_rules{*this}.has_sqs_rule(ref)) {
    terms = sqs_rules{*this}.sqs_terms(ref, e);
    if (version >= 6 && m.is_gone(now)) terms.keeps_start = false;
  }
  const int hops = (m.dead_letter ? m.dead_letter->hops : 0) + 1;
  dead_letter_origin origin{ref.queue, own_shard, m.shown_id(), expired ? "expired" : "max_claims", m.claims, now,
                            static_cast<std::uint8_t>(hops)};
  if (m.rejected) origin.reason = "rejected";
  m.dead_letter = origin;
  auto& ending = endings[ref].end(m, job_state::dead, now);
  ending.dead_queue = rule.queue;
  ending.dead_reason = origin.reason;
  if (rule.resets_claims) m.claims = 0;
  if (rule.shard == own_shard) ++local_dead_letters_;
  move(ref, {ref.tenant, rule.queue}, rule.shard, std::move(e), terms, now, 0);
}

/// Ended tasks of a queue that has nothing else; of another one they are looked at again as much later.
void queue_model::forget_tasks(instant now) {
  for (auto& [ref, list] : tasks) {
    const auto kept = queues.find(ref);
    const bool has_more = (kept != queues.end() && !kept->second.empty()) || settings.contains(ref) || moving(ref) > 0;
    std::erase_if(list, [&](model_task& t) {
      if (t.view.state == task_state::running) return false;
      const instant from = t.looked_at == no_instant ? t.view.finished : t.looked_at;
      if (from + limits::task_kept_max > now) return false;
      t.looked_at = now;
      return !has_more;
    });
  }
}

void queue_model::settle_queue(const queue_ref& ref, instant now) {
  const auto rule = rules_of(ref).dead_letter;
  limits_of_groups[ref].advance(now);
  auto& list = queues[ref];
  messages away;
  const auto ended_in_time = [&](const message& m) { return version >= 7 && m.hidden_until < m.expires; };
  const auto was_spent = [&](const entry& e) {
    return sqs_rules{*this}.outlives_expiry(ref, e) ||
           (ended_in_time(e.m) && is_doomed(ref, e.m) && !sqs_rules{*this}.has_sqs_rule(ref));
  };
  for (auto at = list.begin(); at != list.end();) {
    entry& e = *at;
    const bool gone = e.m.is_gone(now), due = e.m.hidden_until != no_instant && e.m.hidden_until <= now;
    if (version >= 13 && due && e.m.claimed && e.m.last_error && e.m.rerun_at == no_instant &&
        (!gone || ended_in_time(e.m))) {
      const job_error ran_out{"The claim ran out; its worker may have crashed or hung", e.m.hidden_until};
      e.surcharge += ran_out.text.size() - e.m.last_error->text.size();
      e.m.last_error = ran_out;
    }
    const bool moves = gone ? was_spent(e) || (rule && rule->expired && may_go_on(e.m))
                            : due && is_doomed(ref, e.m) && !sqs_rules{*this}.has_sqs_rule(ref);
    const bool gives_up = due && (!gone || ended_in_time(e.m)) && job_rules{*this}.lacks_time(ref, e.m);
    if (gives_up) e.m.lateness = late_retry::given_up;
    if (moves || gives_up) away.push_back(e);
    if (gone && !moves && !gives_up) endings[ref].end(e.m, job_state::expired, now);
    if (gone || moves || gives_up) {
      at = list.erase(at);
      continue;
    }
    if (due) job_rules{*this}.end_hide(ref, e, now);
    ++at;
  }
  for (auto& e : away) {
    const bool expired = e.m.is_gone(now) && !was_spent(e);
    send_off(ref, std::move(e), now, expired);
  }
  // Within a sweep, a dead letter can arrive here before the model has removed the job whose name it takes.
  for (const auto& e : list) endings[ref].arrive(e.m);
}

std::uint64_t queue_model_state::moving_bytes(const queue_ref& ref) const {
  std::uint64_t sum = 0;
  for (const auto& [key, one] : leaving) sum += one.from == ref ? one.size : 0;
  return sum;
}
std::uint64_t queue_model_state::moving(const queue_ref& ref) const {
  return static_cast<std::uint64_t>(
    std::count_if(leaving.begin(), leaving.end(), [&](const auto& l) { return l.second.from == ref; }));
}

reply queue_model::arrive(const queue::arrive& what, const apply_meta& meta) {
  arrive_reply out;
  auto& from = sources[what.from];
  from.below = std::max(from.below, what.done_below);
  for (const auto& item : what.items) {
    errc& result = out.items.emplace_back(errc::ok);
    if (item.number < from.below) continue;
    const auto* const stored = of(item.to);
    const bool accepts_copy = version >= 7 && item.needs_queue && item.is_copy && stored != nullptr && !stored->empty();
    const bool refused = !settings.contains(item.to) && !accepts_copy &&
                         (item.needs_queue || (item.is_copy && deleted_by_sqs.contains(item.to)));
    const auto [known, is_new] = from.known.emplace(item.number, refused ? errc::queue_not_found : errc::ok);
    result = known->second;
    if (!is_new || refused) continue;
    entry e{item.what, false};
    e.m.body.index = meta.index;
    e.m.in_ttl_order = false;
    deliver(item.to, std::move(e), {item.ttl, item.keeps_ttl_start, {}, item.is_copy}, meta.now);
  }
  return out;
}

reply queue_model::left(const queue::left& what, const apply_meta& meta) {
  done_reply out;
  for (const auto& number : what.numbers) {
    const auto at = leaving.find({what.to, number});
    if (at == leaving.end()) continue;
    out.changed = true;
    const bool refused = at->second.original && std::ranges::count(what.refused, number) > 0;
    if (refused && !at->second.purged) sqs_rules{*this}.put_back(at->second, meta.now);
    if (refused && at->second.purged) {
      message& job = at->second.original->m;
      if (version >= 13) job.notes.progress.clear();
      endings[at->second.from].correct(job, job_state::deleted);
    }
    for (auto& t : tasks[at->second.from]) {
      if (t.view.id.value != at->second.task) continue;
      --t.open;
      t.view.moved -= refused ? 1 : 0;
      t.view.failed += refused ? 1 : 0;
      t.lacks_queue = t.lacks_queue || refused;
      end_if_done(t, meta.now);
    }
    leaving.erase(at);
  }
  return out;
}

queue_model::model_task* queue_model::running(const queue_ref& ref) {
  for (auto& t : tasks[ref])
    if (t.view.state == task_state::running) return &t;
  return nullptr;
}

task_reply queue_model::redrive(turn& t, const queue::redrive& what, const task_reply& real) {
  task_reply out;
  const auto came = [&](const std::string& id) {
    const auto at = t.find_chosen(id);
    return at != t.list.end() && at->m.dead_letter;
  };
  const auto& list = t.list;
  const bool any = what.ids.empty()
                     ? std::any_of(list.begin(), list.end(), [](const entry& e) { return e.m.dead_letter.has_value(); })
                     : std::any_of(what.ids.begin(), what.ids.end(), came);
  const bool may_be_idle = version >= 8 && what.needs_queue && list.empty();
  if (running(t.ref)) out.problem = errc::task_running;
  else if (what.to ? *what.to == t.ref.queue : !any && !may_be_idle)
    out.problem = errc::invalid_parameter;
  else if (list.empty() && !counts(t.ref) && what.fallback.tenant_queues_max > 0 &&
           queue_count(t.ref.tenant) >= what.fallback.tenant_queues_max)
    out.problem = errc::quota_exceeded;
  if (out.problem != errc::ok) return out;
  auto& made = tasks[t.ref].emplace_back();
  made.what = what;
  made.what.needs_queue = what.needs_queue && version >= 5;
  made.matched = what.ids.empty() ? list.size() : what.ids.size();
  if (what.limit > 0) made.matched = std::min(made.matched, what.limit);
  made.view.id = real.task.id;
  made.view.to = what.to;
  made.view.limit = what.limit;
  made.view.max_per_second = what.max_per_second;
  made.view.started = t.now();
  made.until = what.ids.empty() ? real.task.id.value + 1 : what.ids.size();
  if (real.task.id.value <= highest_) wrong += "task is not new\n";
  highest_ = std::max(highest_, real.task.id.value);
  out.task = shown_task(made);
  return out;
}

task_view queue_model_state::shown_task(const model_task& t) {
  auto v = t.view;
  const auto handled = v.moved + v.skipped + v.failed;
  v.remaining = v.state == task_state::done || t.matched < handled ? 0 : t.matched - handled;
  return v;
}

/// What becomes of one message of a task.
void queue_model::redrive_one(turn& t, model_task& task, messages::iterator at, const std::vector<place>& taken) {
  const message& m = at->m;
  std::optional<queue_ref> to;
  shard_id shard;
  if (task.view.to) {
    to = {t.ref.tenant, *task.view.to};
    shard = task.what.to_shard;
  } else if (m.dead_letter && m.dead_letter->queue != t.ref.queue) {
    to = {t.ref.tenant, m.dead_letter->queue};
    shard = m.dead_letter->shard;
  }
  const bool follows =
      rules_of(t.ref).grouping() == group_mode::fifo && !m.attributes.group.empty() &&
      std::any_of(t.list.begin(), at, [&](const entry& e) { return e.m.attributes.group == m.attributes.group; });
  bool skip = m.hidden_until != no_instant || !to || follows;
  if (!skip && !m.name.empty()) {
    const auto& there = queues[*to];
    skip = shard == own_shard
             ? std::any_of(there.begin(), there.end(), [&](const entry& e) { return e.m.shown_id() == m.name; })
             : std::count(taken.begin(), taken.end(), m.place) > 0;
  }
  if (skip) {
    ++task.view.skipped;
    return;
  }
  if (task.what.needs_queue && shard == own_shard && !settings.contains(*to)) {
    ++task.view.failed;
    task.lacks_queue = true;
    return;
  }
  entry e = *at;
  const bool may_return = task.what.needs_queue || version >= 6; // a topic refuses it
  const move_terms terms{task.what.fallback.ttl, false, may_return ? std::optional(e) : std::nullopt};
  t.list.erase(at);
  endings[t.ref].end(e.m, job_state::deleted, t.now());
  e.m.first_claimed = no_instant;
  if (version >= 8 && task.what.needs_queue) e.m.redriven = e.m.redriven.next(t.now());
  e.m.ttl_from = ttl_source::unknown;
  e.m.claims = 0;
  if (version >= 10 && e.m.dead_letter) {
    if (shard == own_shard)
      e.m.name = endings[*to].name_after_redrive(e.m, t.now());
    else if (e.m.name.empty() && e.m.dead_letter->id != e.m.id.text26())
      e.m.name = e.m.dead_letter->id;
  }
  e.m.dead_letter.reset();
  if (shard != own_shard) ++task.open;
  ++task.view.moved;
  move(t.ref, *to, shard, std::move(e), terms, t.now(), task.view.id.value);
}

reply queue_model::step(turn& t, const queue::redrive_step& what) {
  const auto found = std::ranges::find(tasks[t.ref], what.task, [](const auto& x) { return x.view.id; });
  if (found == tasks[t.ref].end()) return task_reply{.problem = errc::task_not_found, .task = {}};
  auto& task = *found;
  const auto full = [&] { return task.what.limit > 0 && task.view.moved >= task.what.limit; };
  const auto end = std::min(what.upto, task.until);
  while (task.view.state == task_state::running && !task.walked) {
    auto at = t.list.end();
    if (full() || (task.lacks_queue && task.view.to)) {
      task.walked = true;
    } else if (!task.what.ids.empty() && task.next < end) {
      at = t.find_chosen(task.what.ids[task.next++]);
      if (at == t.list.end()) ++task.view.failed;
      else redrive_one(t, task, at, what.taken);
    } else if (at = std::ranges::find_if(t.list, [&](const entry& e) { return e.m.place.value >= task.next; });
               task.what.ids.empty() && at != t.list.end() && at->m.place.value < end) {
      task.next = at->m.place.value + 1;
      redrive_one(t, task, at, what.taken);
    } else {
      task.next = std::max(task.next, end);
      if (what.upto < task.until) break;
      task.walked = true;
    }
  }
  end_if_done(task, t.now());
  return task_reply{.problem = errc::ok, .task = shown_task(task)};
}

reply queue_model::cancel(turn& t, const cancel_task& what) {
  for (auto& task : tasks[t.ref]) {
    if (task.view.id != what.task) continue;
    if (task.view.state == task_state::running) {
      task.view.state = task_state::cancelled;
      task.view.finished = t.now();
    }
    return task_reply{.problem = errc::ok, .task = shown_task(task)};
  }
  return task_reply{.problem = errc::task_not_found, .task = {}};
}

std::optional<reply> queue_model::run_move(const command& c, const apply_meta& meta, turn& t, const reply& real) {
  if (const auto* x = std::get_if<queue::arrive>(&c.what)) return arrive(*x, meta);
  if (const auto* x = std::get_if<queue::left>(&c.what)) return left(*x, meta);
  if (const auto* x = std::get_if<queue::redrive>(&c.what)) return keyed_redrive(t, *x, std::get<task_reply>(real));
  if (const auto* x = std::get_if<queue::redrive_step>(&c.what)) return step(t, *x);
  if (const auto* x = std::get_if<queue::cancel_task>(&c.what)) return cancel(t, *x);
  return std::nullopt;
}

answer queue_model_state::list_tasks(const queue_ref& ref) const {
  tasks_answer out;
  const auto at = tasks.find(ref);
  if (at == tasks.end()) return out;
  for (auto x = at->second.rbegin(); x != at->second.rend() && out.items.size() < 50; ++x)
    out.items.push_back(shown_task(*x));
  return out;
}

} // namespace burrow::test
