// Dispatch only: what a command does is in commands.hpp, what a query answers in reads.cpp.
#include "cluster/queue/machine.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/partitions/revision_check.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/retries/retry_cache.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/indexes/read_ahead.hpp"
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/settings_guard.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/work_bound.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace burrow::queue {

namespace {

constexpr std::size_t pairs_max = 65'536; // more shards than there can be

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
  reply operator()(const renew&) const { return all(1); }
  reply operator()(const purge&) const { return purge_reply{}; }
  reply operator()(const configure&) const {
    settings_reply r;
    r.problem = problem;
    return r;
  }
  reply operator()(const subscribe&) const { return subscription_reply{problem}; }
  reply operator()(const redrive&) const { return task(); }
  reply operator()(const cancel_task&) const { return task(); }
  reply operator()(const redrive_step&) const { return task(); }
  template <class Other>
  reply operator()(const Other&) const { return done_reply{.problem = problem, .changed = false, .value = {}}; }

private:
  reply task() const {
    task_reply r;
    r.problem = problem;
    return r;
  }
  reply all(std::size_t count) const {
    targets_reply r;
    r.now = w.now();
    r.items.resize(count);
    for (auto& item : r.items) item.problem = problem;
    return r;
  }
};

done_reply run(work& w, const clock&) {
  const std::size_t before = w.budget();
  work_off_shard(w, w.budget());
  if (w.ok()) advance_lines(w, w.budget());
  if (w.ok()) regroup(w, w.budget());
  if (w.ok()) sweep(w);
  return {.problem = errc::ok, .changed = w.budget() != before, .value = {}};
}

done_reply run(work& w, const registry_put& what) {
  if (w.shard().value != 0 || !is_name(what.key) || what.value.size() > limits::registry_value_bytes_max)
    return {.problem = errc::invalid_parameter, .changed = false, .value = {}};
  const std::string key = key::registry(what.key);
  const auto stored = w.state().get(key);
  if (!w.ok()) return {};
  if ((stored && what.only_if_absent) || stored.value_or(std::string()) == what.value)
    return {.problem = errc::ok, .changed = false, .value = stored.value_or(std::string())};
  if (what.if_hash && *what.if_hash != hash_of(stored.value_or(std::string())))
    return {.problem = errc::etag_mismatch, .changed = false, .value = stored.value_or(std::string())};
  if (what.value.empty()) w.state().erase(key, *stored);
  else w.state().put(key, what.value, stored);
  return {.problem = errc::ok, .changed = true, .value = what.value};
}

done_reply run(work& w, const set_version& what) {
  // Decoders refuse what is not known here: it must not be guessed at.
  const bool known = what.version >= version_first && what.version <= version_supported;
  const bool later = known && what.version > w.version();
  if (later) raise_version(w, what.version);
  return {.problem = known ? errc::ok : errc::invalid_parameter, .changed = later, .value = {}};
}

template <class Action>
concept queue_action = (traits<Action>.scope == operation_scope::on_queue);

bool names_queue(const command& c) {
  return std::visit([]<class A>(const A&) { return queue_action<A>; }, c.what);
}

/// Nothing if the command was routed by the queue's layout, and may run.
std::optional<layout_mismatch> refuse_if_misrouted(work& w, const queue_state& q, const command& c) {
  auto mismatch = find_mismatch(q.record.partition, c);
  if (const auto* const batch = mismatch ? std::get_if<insert>(&c.what) : nullptr)
    for (const auto& item : batch->items) not_stored(w, item);
  return mismatch;
}

reply run(work& w, const command& c) {
  return std::visit(
      [&]<class A>(const A& what) -> reply {
        if constexpr (!queue_action<A>)
          return run(w, what);
        else {
          if (!is_name(c.queue.tenant) || !is_name(c.queue.queue)) return refusal{errc::invalid_name, w}(what);
          queue_state& q = w.open(c.queue);
          if (!w.ok()) return {};
          if (involves_layout(q.record.partition, c.revision))
            if (auto mismatch = refuse_if_misrouted(w, q, c)) return *std::move(mismatch);
          if (w.version() >= version_settings_guard &&
              !accepts_settings(what, q.record.settings_revision, q.record.incarnation.created))
            return refusal{errc::queue_not_found, w}(what);
          return run(w, q, what);
        }
      },
      c.what);
}

// Names of messages that the entry is about to look up. Only worth asking for when a load is needed anyway.
void ask_for_names(work& w, const arrive& what) {
  for (const auto& item : what.items) {
    if (!is_name(item.to.tenant) || !is_name(item.to.queue)) continue;
    const queue_state& q = w.open(item.to);
    if (!q.exists()) continue;
    if (!item.what.name.empty()) static_cast<void>(w.state().get(key::name(q.record.number, item.what.name)));
    static_cast<void>(w.state().get(key::id(q.record.number, item.what.id)));
  }
}

void ask_for_destinations(work& w, const queue_state& source, const insert& what) {
  for (const queue_state* const delivery : open_delivery_queues(w, source)) {
    const auto& target = delivery->record.fanout.target;
    const bool is_local = target && target->shard == w.shard();
    ask_for_groups(w, is_local ? w.open({source.ref.tenant, target->queue}) : *delivery, what);
  }
}

void ask_for_names(work& w, const entry_command& entry) {
  struct line {
    queue_state* of = nullptr;
    std::size_t taken = 0, most = 0; ///< by all takes, by one
  };
  std::map<std::string_view, line> lines; // by queue
  for (const auto& c : entry.commands) {
    if (const auto* x = std::get_if<arrive>(&c.what)) ask_for_names(w, *x);
    ask_ahead(w, c);
    if (!names_queue(c) || !is_name(c.queue.tenant) || !is_name(c.queue.queue)) continue;
    queue_state& q = w.open(c.queue);
    if (const auto* i = std::get_if<insert>(&c.what)) {
      ask_ahead(w, q, *i);
      ask_for_destinations(w, q, *i);
    }
    if (const auto* t = std::get_if<take>(&c.what)) ask_ahead(w, q, *t);
    if (!q.exists()) continue;
    std::vector<place> places;
    const auto name = [&](const std::string& id) {
      const auto at = id.empty() ? std::nullopt : w.state().get(key::name(q.record.number, id));
      if (at) places.push_back(decode_places(*at).front());
    };
    const auto targets = [&](const std::vector<target>& all) {
      for (const auto& t : all) {
        if (t.guard.receipt_place)
          places.push_back(*t.guard.receipt_place);
        else name(t.id);
      }
    };
    if (const auto* i = std::get_if<insert>(&c.what)) {
      ask_for_groups(w, q, *i);
      for (const auto& item : i->items) name(item.name);
    }
    if (const auto* x = std::get_if<change>(&c.what)) targets(x->targets);
    if (const auto* x = std::get_if<remove>(&c.what)) targets(x->targets);
    if (const auto* u = std::get_if<unclaim>(&c.what)) places = u->places;
    if (const auto* t = std::get_if<take>(&c.what)) {
      places = t->only;
      if (places.empty()) {
        line& all = lines[q.key];
        all = {&q, all.taken + t->limit, std::max<std::size_t>(all.most, t->limit)};
      }
    }
    ask_for_messages(w, q, places);
  }
  for (const auto& [key, all] : lines) ask_for_line(w, *all.of, all.taken, all.most);
}

void want(const arrive& what, std::set<std::string>& wanted) {
  wanted.insert(key::source(what.from));
  for (const auto& item : what.items) {
    wanted.insert(key::arrived(what.from, item.number));
    if (!is_name(item.to.tenant) || !is_name(item.to.queue)) continue;
    wanted.insert(key::queue(item.to));
    wanted.insert(key::tenant(item.to.tenant));
  }
}
void want(const left& what, std::set<std::string>& wanted) {
  wanted.insert(key::pair(what.to));
  for (const auto& number : what.numbers) wanted.insert(key::leaving(what.to, number));
}

/// A batch whose copies are too many for an entry gets one of its own, with room for them. Otherwise a queue with ten
/// subscriptions could never take a full batch, even on an idle node.
std::size_t extra_work_for_copies(const entry_command& entry) {
  const auto* const batch = entry.commands.size() == 1 ? std::get_if<insert>(&entry.commands.front().what) : nullptr;
  return batch == nullptr ? 0 : std::min(batch->items.size(), limits::batch_entries_max) * batch->copies;
}

std::vector<load_request> missing_of(work& w, const entry_command& entry, const apply_meta& meta, view& state) {
  auto missing = std::move(w.state().missing());
  work again(meta, state, 0);
  ask_for_names(again, entry);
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

namespace {

struct uses_memory {
  bool operator()(const insert& x) const {
    const auto asks = [](const insert_item& item) { return is_sequenced(item) || item.once != once_in::always; };
    return !x.idempotency_key.empty() || std::any_of(x.items.begin(), x.items.end(), asks);
  }
  bool operator()(const take& x) const { return !x.idempotency_key.empty() || x.named; }
  bool operator()(const renew&) const { return true; }
  bool operator()(const unclaim& x) const { return !x.idempotency_key.empty(); }
  bool operator()(const redrive& x) const { return !x.idempotency_key.empty(); }
  bool operator()(const auto&) const { return false; }
};

} // namespace

std::vector<load_request> keys(const entry_command& entry) {
  std::set<std::string> wanted{key::shard()};
  for (const auto& c : entry.commands) {
    if (const auto* x = std::get_if<arrive>(&c.what)) want(*x, wanted);
    if (const auto* x = std::get_if<left>(&c.what)) want(*x, wanted);
    if (is_numbered(c)) wanted.insert(key::gateway(c.request.gateway));
    if (!names_queue(c) || !is_name(c.queue.tenant) || !is_name(c.queue.queue)) continue;
    wanted.insert(key::queue(c.queue));
    if (std::holds_alternative<configure>(c.what)) wanted.insert(key::more_settings(c.queue));
    if (std::visit(uses_memory{}, c.what)) wanted.insert(key::memory(c.queue));
    if (!std::holds_alternative<unclaim>(c.what)) wanted.insert(key::tenant(c.queue.tenant));
  }
  std::vector<load_request> requests;
  for (const auto& key : wanted) requests.push_back({key, std::nullopt});
  return requests;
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
  waiting.sweeping = shard.sweeps > 0 || shard.line_moves || shard.regrouping > 0;
  waiting.life = shard.life;
  waiting.version = shard.version;
  waiting.moving = shard.moving;
  if (shard.moving > 0) {
    const auto pairs = w.state().scan({.from = std::string(1, key::pair_family),
                                       .to = key::family_end(key::pair_family),
                                       .order = direction::ascending, .items_max = pairs_max});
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
