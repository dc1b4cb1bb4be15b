#include "cluster/queue/commands/sweep.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/parts/tally_upkeep.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/retries/retry_cache.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/takes/outcomes.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/parent_trails.hpp"
#include "cluster/queue/records/tallies.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

constexpr std::size_t sweep_keys = 64;

// Counts for one caller's share, and for the entry's whole bound.
struct share {
  work& w;
  std::size_t left;
  bool spend() {
    if (left == 0 || !w.spend()) return false;
    --left;
    return true;
  }
};

instant just_after(instant t) { return {t.ms + 1}; }

void process_deadline(work& w, queue_state& q, const std::string& key, place at) {
  auto h = read(w, q, at);
  // It may have gone as part of an earlier group of this page: its ttl and its hide were both due.
  if (!h) return;
  message& m = h->item();
  if (m.is_gone(w.now())) return expire(w, q, *h);
  const bool is_hide = h->now.hide_group == key::last_number(key) && m.is_visible(w.now());
  BURROW_ASSERT(is_hide || w.version() >= version_retention);
  if (!is_hide) { // the deadline of an expiry that a change of retention has postponed
    if (h->old_expiry) save(w, q, *h);
    return;
  }
  end_hide(w, q, *h);
}

bool work_off_groups(work& w, queue_state& q, share& bound) {
  const queue_number number = q.record.number;
  const std::string end = key::group(number, just_after(w.now()), 0);
  for (bool complete = false; !complete;) {
    // Finished groups are gone, so every page begins at the start.
    const auto page = w.state().scan(
        {.from = key::group(number, no_instant, 0), .to = end, .order = direction::ascending, .items_max = sweep_keys});
    if (!w.ok()) return false;
    for (const auto& [key, places] : page.items) {
      for (const place at : decode_places(places)) {
        if (!bound.spend()) return false;
        process_deadline(w, q, key, at);
        if (!w.ok()) return false;
      }
    }
    complete = page.complete;
  }
  const auto next = w.state().scan({.from = end, .to = key::group(number, {-1}, ~std::uint64_t{0}),
                                    .order = direction::ascending, .items_max = 1});
  if (!w.ok()) return false;
  q.record.group_due = next.items.empty() ? no_instant : key::deadline_of(next.items.front().first);
  q.changed = true;
  return true;
}

bool work_off_in_order(work& w, queue_state& q, share& bound) {
  queue_record& r = q.record;
  q.changed = true;
  const place end = r.retention.is_running() ? r.retention.next : place_end; // of the ttl order
  for (bool complete = false; !complete;) {
    auto page = w.state().scan({.from = key::message(r.number, r.ttl_from),
                                .to = key::message(r.number, end),
                                .order = direction::ascending,
                                .items_max = sweep_keys});
    if (!w.ok()) return false;
    for (auto& [key, bytes] : page.items) {
      const place at{key::last_number(key)};
      r.ttl_from = at;
      if (!bound.spend()) return false;
      auto x = decode_message(at, bytes);
      BURROW_ASSERT(x);
      if (x->item.is_gone(w.now())) {
        held h{std::move(*x), std::move(bytes)};
        expire(w, q, h);
      } else if (x->item.in_ttl_order) {
        r.ttl_due = x->item.expires;
        return w.ok();
      }
      if (!w.ok()) return false;
      r.ttl_from = {at.value + 1};
    }
    complete = page.complete;
  }
  r.ttl_due = r.ttl_last = no_instant;
  r.ttl_from = std::min(end, w.next_place());
  return true;
}

bool is_due(instant deadline, instant now) { return deadline != no_instant && deadline <= now; }

} // namespace

bool work_off(work& w, queue_state& q, std::size_t messages_max) {
  share bound{w, messages_max};
  if (q.exists() && is_due(q.record.group_due, w.now()) && !work_off_groups(w, q, bound)) return false;
  if (q.exists() && is_due(q.record.ttl_due, w.now()) && !work_off_in_order(w, q, bound)) return false;
  return q.record.group_timers.count() == 0 || fire_group_timers(w, q, w.budget() - std::min(w.budget(), bound.left));
}

namespace {

void work_off_queues(work& w, std::size_t floor) {
  // A change of retention can last thousands of entries, so it leaves half of the work to everything else.
  const std::size_t retention_floor = floor + (w.budget() - floor) / 2;
  for (bool complete = false; !complete;) {
    const auto page = w.state().scan({.from = key::due(no_instant, {}),
                                      .to = key::due(just_after(w.now()), {}),
                                      .order = direction::ascending,
                                      .items_max = sweep_keys});
    if (!w.ok()) return;
    bool is_last_page = page.complete; // an unfinished queue stays due, and would be found again
    for (const auto& [key, name] : page.items) {
      // A queue costs one, even if its deadline turns out to be an old one: a million stale ones must be bounded too.
      if (w.budget() <= floor || !w.spend()) return;
      if (is_discard_deadline(name)) {
        expire_discards(w, name);
        if (!w.ok()) return;
        continue;
      }
      if (is_trail_deadline(name)) {
        expire_trail(w, key, name);
        if (!w.ok()) return;
        continue;
      }
      if (is_about_endings(name)) {
        if (!expire_endings(w, name, retention_floor)) is_last_page = true;
        if (!w.ok()) return;
        continue;
      }
      if (is_subscription_deadline(name)) {
        expire_subscription(w, name, floor);
        if (!w.ok()) return;
        is_last_page = false; // the rest of the page may name its delivery queue, which is gone
        break;
      }
      queue_state& q = w.open(key::queue_of(std::string(1, key::queue_family) + name));
      if (!w.ok()) return;
      BURROW_ASSERT(q.record.number.value == key::last_number(key));
      if (auto& target = q.record.fanout.target; target && is_due(target->retry_at, w.now())) {
        target->retry_at = no_instant; // its backlog is forwarded again
        q.changed = true;
      }
      const bool done = work_off(w, q, w.budget() - std::min(w.budget(), floor));
      if (done && !continue_retention(w, q, retention_floor)) is_last_page = true;
      if (done && w.ok() && !continue_upkeep(w, q, retention_floor)) is_last_page = true;
      if (!w.ok()) return;
      w.register_due(q);
      if (!done) return;
    }
    complete = is_last_page;
  }
}

/// False if some keys remain.
bool sweep_purged_queue(work& w, queue_number number) {
  std::string from = key::everything(number);
  const std::string to = key::everything({number.value + 1});
  for (bool complete = false; !complete;) {
    const auto page = w.state().scan({.from = from,
                                      .to = to,
                                      .order = direction::ascending,
                                      .items_max = std::clamp<std::size_t>(w.budget(), 1, 256)});
    if (!w.ok()) return false;
    for (const auto& [key, value] : page.items) {
      if (!w.spend()) return false;
      if (key::kind_of(key) == key::kind::message) {
        const auto x = decode_message({key::last_number(key)}, value);
        BURROW_ASSERT(x);
        w.body_gone(x->item.body);
      }
      w.state().erase(key, value);
      from = key + '\0';
    }
    complete = page.complete;
  }
  return true;
}

/// `value` is that of the key::sweep key. False if some keys remain.
bool sweep_number(work& txn, queue_number number, std::string_view value) {
  if (const auto parts_queue = queue_of_erased_tally(value)) return sweep_tally(txn, *parts_queue, number);
  return is_about_endings(value) ? sweep_endings(txn, number) : sweep_purged_queue(txn, number);
}

} // namespace

void work_off_shard(work& w, std::size_t messages_max) {
  if (!is_due(w.shard_state().due, w.now()) || !w.ok()) return;
  w.refresh_due();
  const std::size_t floor = w.budget() - std::min(w.budget(), messages_max);
  work_off_queues(w, floor);
  if (w.ok()) work_off_memory(w, floor);
  if (w.ok()) forget_tasks(w, floor);
  if (w.ok()) forget_gateways(w, floor);
}

void sweep(work& w) {
  std::string next(1, key::sweep_family); // past the queues that this entry has finished
  while (w.shard_state().sweeps > 0 && w.budget() > 0 && w.ok()) {
    const auto open = w.state().scan(
        {.from = next, .to = key::family_end(key::sweep_family), .order = direction::ascending, .items_max = 1});
    if (!w.ok()) return;
    BURROW_ASSERT(!open.items.empty());
    const auto& [sweep_key, value] = open.items.front();
    const queue_number number{key::last_number(sweep_key)};
    if (!sweep_number(w, number, value)) return;
    w.state().erase(sweep_key, value);
    --w.edit_shard().sweeps;
    next = sweep_key + '\0';
  }
}

} // namespace burrow::queue
