// Requests that come twice, in the model: whole replies kept in maps.
#include "test/support/queue/queue_model_turn.hpp"

namespace burrow::test {

using namespace queue;

namespace {

/// One is removed with all others of its ten seconds.
bool is_removed(instant deadline, instant now) {
  const auto step = limits::clock_delay_max.count();
  return (deadline.ms + step - 1) / step * step <= now.ms;
}

duration window_of(const queue_rules& rules, const dedupe_bounds& bounds) {
  return rules.dedupe_window_s ? duration(std::chrono::seconds(*rules.dedupe_window_s)) : bounds.window;
}

bool may_pass(errc problem) {
  return problem == errc::queue_full || problem == errc::quota_exceeded || problem == errc::dedupe_full ||
         problem == errc::busy;
}

bool is_full(const queue_model::kept_memory& memory, const dedupe_bounds& bounds) {
  return bounds.keys_max > 0 && memory.keys.size() >= bounds.keys_max;
}

} // namespace

std::size_t queue_model_state::kept_memory::remembered_producers() const {
  return static_cast<std::size_t>(std::ranges::count_if(producers, [](auto& p) { return !p.second.is_forgotten; }));
}

instant queue_model_state::kept_memory::time_of_use(instant now) const {
  const auto marker = producers.find("");
  return marker == producers.end() ? now : std::max(now, marker->second.used + duration{1});
}

void queue_model_state::kept_memory::forget_producers(instant now) {
  if (remembered_producers() == 0) return;
  const instant used = time_of_use(now);
  producers.try_emplace("", kept_producer{0, now, now + limits::producer_silence_max}).first->second.used = used;
  for (auto& [name, producer] : producers) producer.is_forgotten = true;
}

void queue_model::forget_old(instant now) {
  for (auto& [ref, memory] : memories) {
    std::erase_if(memory.keys, [&](const auto& k) { return is_removed(k.second.expires, now); });
    for (auto at = memory.producers.begin(); at != memory.producers.end();) {
      kept_producer& x = at->second;
      const bool is_due = is_removed(x.looked_at, now), silent = x.used + limits::producer_silence_max <= now;
      if (is_due) x.looked_at = x.used + limits::producer_silence_max;
      at = is_due && silent ? memory.producers.erase(at) : std::next(at);
    }
  }
}

std::uint64_t queue_model_state::memory_bytes(const tenant_id& tenant) const {
  std::uint64_t count = 0;
  for (const auto& [ref, memory] : memories)
    count += ref.tenant == tenant ? memory.keys.size() + memory.producers.size() : 0;
  for (const auto& [ref, groups] : limits_of_groups) count += ref.tenant == tenant ? groups.records() : 0;
  return count * 256;
}

bool queue_model_state::is_remembered(instant now, const queue_ref& ref, const std::string& key) const {
  const auto memory = memories.find(ref);
  if (memory == memories.end()) return false;
  const auto at = memory->second.keys.find(key);
  return at != memory->second.keys.end() && at->second.expires > now;
}

std::uint64_t queue_model_state::surcharge(const message& m, std::uint64_t others) const {
  const auto& a = m.attributes;
  std::string text = m.name + a.content_type + a.group + a.sender + a.producer + a.traceparent + a.tracestate;
  for (const auto& [name, value] : a.meta) text.append(name).append(value);
  if (m.dead_letter) text.append(m.dead_letter->queue).append(m.dead_letter->id);
  const std::uint64_t least = text.size() > 64 ? text.size() : others >= 32 ? 64 : 0;
  return (version >= 6 && least > m.body.size ? least - m.body.size : 0) +
         (m.last_error ? m.last_error->text.size() : 0);
}

std::uint64_t queue_model_state::stored_bytes(const tenant_id& tenant) const {
  std::uint64_t bytes = memory_bytes(tenant);
  for (const auto& [ref, list] : queues)
    for (const auto& e : list) bytes += ref.tenant == tenant ? e.m.body.size + e.surcharge : 0;
  for (const auto& [key, one] : leaving) bytes += one.from.tenant == tenant ? one.size + one.surcharge : 0;
  return bytes;
}

errc queue_model::insert_one(turn& t, const insert_item& item, const queue::insert& whole, const insert_result* real,
                             insert_result& out, std::uint64_t& dropped) {
  if (item.once != once_in::always && item.refused == errc::ok) {
    auto once = item;
    once.once = once_in::always;
    const auto id = (item.once == once_in::group ? item.attributes.group : "") + '/' + item.attributes.producer;
    const auto first = t.memory.ids.find(id);
    if (first != t.memory.ids.end() && first->second.first > t.now()) {
      out = first->second.second;
      out.status = insert_status::duplicate;
      out.name = item.name;
      return errc::ok;
    }
    const errc problem = insert_one(t, once, whole, real, out, dropped);
    if (problem == errc::ok && out.status == insert_status::created)
      t.memory.ids[id] = {t.now() + whole.bounds.window, out};
    return problem;
  }
  const bool sequenced = item.sequence > 0 && !item.attributes.producer.empty();
  if (!sequenced) return store_one(t, item, whole, false, real, out, dropped);
  auto& producers = t.memory.producers;
  const auto at = producers.find(item.attributes.producer);
  const bool is_new = at == producers.end();
  const bool is_known = !is_new && !at->second.is_forgotten;
  if (is_known && at->second.used + limits::producer_silence_max > t.now() && item.sequence <= at->second.sequence) {
    at->second.used = t.memory.time_of_use(t.now());
    out.status = insert_status::duplicate;
    out.name = item.name;
    return errc::ok;
  }
  const auto refused = t.refused_producers.find(item.attributes.producer);
  if (refused != t.refused_producers.end() && item.refused == errc::ok) return refused->second;
  const errc problem = store_one(t, item, whole, is_new, real, out, dropped);
  if (version >= 6 && !whole.atomic && may_pass(problem))
    t.refused_producers.emplace(item.attributes.producer, problem);
  if (problem != errc::ok) return problem;
  const instant look = is_new ? t.now() + limits::producer_silence_max : at->second.looked_at;
  producers[item.attributes.producer] = {item.sequence, t.memory.time_of_use(t.now()), look};
  return errc::ok;
}

/// The repeat of a batch: what was refused for want of room gets another chance.
insert_reply queue_model::insert_rest(turn& t, const queue::insert& what, const insert_reply& real, kept_key& first) {
  auto out = first.inserted;
  out.replayed = true;
  out.dropped = 0;
  if (rules_of(t.ref).pause_insert == true) return out;
  for (std::size_t n = 0; n < out.items.size(); ++n) {
    if (out.items[n].status != insert_status::failed || !may_pass(out.items[n].problem)) continue;
    insert_result now;
    now.problem = insert_one(t, what.items[n], what, &real.items[n], now, out.dropped);
    if (now.problem == errc::ok) first.inserted.items[n] = real.items[n];
    out.items[n] = now;
  }
  return out;
}

reply queue_model::keyed_insert(turn& t, const queue::insert& what, const insert_reply& real) {
  if (what.idempotency_key.empty()) return insert(t, what, real);
  const auto refuse = [&](errc problem) {
    insert_reply out;
    out.problem = problem;
    out.items.resize(what.items.size());
    for (auto& item : out.items) item.problem = problem;
    return out;
  };
  auto& keys = t.memory.keys;
  const auto at = keys.find(what.idempotency_key);
  if (at != keys.end() && at->second.expires > t.now()) {
    auto first = at->second.inserted;
    if (at->second.is_claim || at->second.task || at->second.request != what.request_hash)
      return refuse(errc::idempotency_key_reused);
    if (version >= 2) return insert_rest(t, what, real, at->second);
    for (auto& item : first.items) item.caveats = {}; // they are not stored with the key
    if (real.items != first.items) wrong += "a repeat got another answer than the first\n";
    first.replayed = true;
    first.dropped = 0;
    return first;
  }
  const duration window = window_of(rules_of(t.ref), what.bounds);
  // Counted before anything is stored, so that message and key fit together or not at all.
  const bool is_new = at == keys.end() && window.count() > 0;
  if (is_new && is_full(t.memory, what.bounds)) return refuse(errc::dedupe_full);
  const auto most = what.fallback.tenant_bytes_max;
  if (is_new && most > 0 && stored_bytes(t.ref.tenant) + 256 > most) return refuse(errc::quota_exceeded);
  if (is_new) keys[what.idempotency_key] = {};
  const auto out = insert(t, what, real);
  const bool stored = std::any_of(out.items.begin(), out.items.end(),
                                  [](const auto& x) { return x.status != insert_status::failed; });
  if (stored && window.count() > 0)
    keys[what.idempotency_key] = {what.request_hash, t.now() + window, real, false, false, {}, {}, {}};
  else if (is_new) keys.erase(what.idempotency_key);
  return out;
}

take_reply queue_model::claim_again(turn& t, kept_key& first) {
  take_reply out = first.taken;
  out.replayed = true;
  out.first_count = out.count;
  out.count = 0;
  out.now = t.now();
  out.items.clear();
  for (const auto& m : first.taken.items) {
    const auto at = t.at(m.place);
    if (at == t.list.end() || at->m.claim != first.claim) continue;
    out.items.push_back(at->m);
    ++out.count;
  }
  out.queue_exists = !t.list.empty();
  out.visible_left = can_take(t.ref);
  first.answered_again = true;
  return out;
}

reply queue_model::keyed_take(turn& t, const queue::take& what, const take_reply& real) {
  const bool claims = what.action == take_action::claim && what.hide && what.hide->count() > 0;
  if (what.idempotency_key.empty() || !claims) return take(t, what, real);
  take_reply refused;
  refused.now = t.now();
  auto& keys = t.memory.keys;
  const auto key = key_of(what.idempotency_key, what.step);
  const auto at = keys.find(key);
  if (at != keys.end() && at->second.expires > t.now()) {
    if (at->second.is_claim && at->second.request == what.request_hash) return claim_again(t, at->second);
    refused.problem = errc::idempotency_key_reused;
    return refused;
  }
  duration window = window_of(rules_of(t.ref), what.bounds);
  if (window.count() > 0 && at == keys.end() && is_full(t.memory, what.bounds)) {
    refused.problem = errc::dedupe_full;
    return refused;
  }
  const auto count = keys.size() + (at == keys.end() ? 1 : 0);
  if (version >= 6 && what.bounds.keys_max > 0 && count > what.bounds.keys_max / 64)
    window = std::min(window, *what.hide);
  const auto out = take(t, what, real);
  const bool worth = out.problem == errc::ok && (out.count > 0 || what.step > 0);
  if (!worth || window.count() == 0) return out;
  const claim_id claim = out.items.empty() ? claim_id{} : out.items.front().claim;
  keys[key] = {what.request_hash, t.now() + window, {}, true, false, claim, out, {}};
  return out;
}

reply queue_model::keyed_redrive(turn& t, const queue::redrive& what, const task_reply& real) {
  if (what.idempotency_key.empty()) return redrive(t, what, real);
  const auto refuse = [](errc problem) { return task_reply{problem, {}, false}; };
  auto& keys = t.memory.keys;
  const auto at = keys.find(what.idempotency_key);
  if (at != keys.end() && at->second.expires > t.now()) {
    if (!at->second.task || at->second.request != what.request_hash) return refuse(errc::idempotency_key_reused);
    auto first = *at->second.task;
    if (real.task != first.task) wrong += "a redrive again got another answer than the first\n";
    first.replayed = true;
    return first;
  }
  const duration window = window_of(rules_of(t.ref), what.bounds);
  const bool is_new = at == keys.end() && window.count() > 0;
  if (is_new && is_full(t.memory, what.bounds)) return refuse(errc::dedupe_full);
  const auto most = what.fallback.tenant_bytes_max;
  if (is_new && most > 0 && stored_bytes(t.ref.tenant) + 256 > most) return refuse(errc::quota_exceeded);
  const auto out = redrive(t, what, real);
  if (out.problem == errc::ok && window.count() > 0)
    keys[what.idempotency_key] = {what.request_hash, t.now() + window, {}, false, false, {}, {}, out};
  return out;
}

} // namespace burrow::test
