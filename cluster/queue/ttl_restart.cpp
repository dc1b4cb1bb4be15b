#include "cluster/queue/ttl_restart.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {
namespace {

constexpr std::size_t ttl_restart_page = 500;

/// Returns the expiry that the message has from then on. `records_start` is false in a state that cannot store it.
instant move_ttl_start(message& item, instant start, bool records_start) {
  if (item.expires == no_instant || item.ttl_start() > start) return item.ttl_end();
  const instant expires = start + (item.ttl_end() - item.ttl_start());
  if (records_start) item.ttl_restarted = start;
  return expires;
}

void renew_moved(moved_message& moved, instant start, bool records_start) {
  if (moved.what.ttl_start() <= start) moved.keeps_ttl_start = false;
  if (!moved.ttl) moved.what.expires = move_ttl_start(moved.what, start, records_start); // else its target sets it
}

draft::page page_of_family(work& txn, const std::string& from, std::size_t items_max) {
  return txn.state().scan(
      {.from = from, .to = key::family_end(from.front()), .order = direction::ascending, .items_max = items_max});
}

} // namespace

void renew_ttl(moved_message& moved, instant start) { renew_moved(moved, start, true); }

ttl_restart::ttl_restart(apply_meta at, instant start, view& state)
    : at_(at)
    , start_(start)
    , state_(state)
    , next_key_(1, key::queue_family) {}

outcome ttl_restart::next_page() {
  BURROW_ASSERT(!is_done());
  ++at_.index.value;
  work txn(at_, state_, ttl_restart_page);
  if (next_key_.front() == key::queue_family)
    renew_queue(txn);
  else if (next_key_.front() == key::leaving_family)
    renew_leaving(txn);
  else
    renew_subscriptions(txn);
  outcome out;
  txn.finish(out);
  BURROW_ASSERT(txn.ok());
  return out;
}

void ttl_restart::renew_queue(work& txn) {
  const auto found = page_of_family(txn, next_key_, 1);
  if (found.items.empty()) {
    next_key_.assign(1, key::leaving_family);
    return;
  }
  next_key_ = found.items.front().first;
  queue_state& queue = txn.open(key::queue_of(next_key_));
  auto page = txn.state().scan({.from = key::message(queue.record.number, next_place_),
                                .to = key::message(queue.record.number, place_end),
                                .order = direction::ascending,
                                .items_max = ttl_restart_page});
  const bool records_start = txn.version() >= version_retention;
  for (auto& [stored_key, bytes] : page.items) {
    const place at{key::last_number(stored_key)};
    next_place_ = {at.value + 1};
    auto loaded = hold(queue.record, at, std::move(bytes));
    BURROW_ASSERT(loaded);
    if (loaded->item().expires == no_instant || loaded->item().is_gone(txn.now())) continue;
    set_expiry(txn, queue, *loaded, move_ttl_start(loaded->item(), start_, records_start));
    save(txn, queue, *loaded);
  }
  if (!page.items.empty()) return;
  next_key_ += '\0';
  next_place_ = {};
}

void ttl_restart::renew_leaving(work& txn) {
  const auto page = page_of_family(txn, next_key_, ttl_restart_page);
  next_key_ = page.items.empty() ? std::string(1, key::subscription_family) : page.items.back().first + '\0';
  const bool records_start = txn.version() >= version_retention;
  for (const auto& [stored_key, bytes] : page.items) {
    auto leaving = decode_leaving(key::move_of(stored_key), bytes);
    BURROW_ASSERT(leaving);
    renew_moved(leaving->moved, start_, records_start);
    leaving->original.expires = move_ttl_start(leaving->original, start_, records_start);
    txn.state().put(stored_key, encode(*leaving), bytes);
  }
}

void ttl_restart::renew_subscriptions(work& txn) {
  const auto page = page_of_family(txn, next_key_, ttl_restart_page);
  next_key_ = page.items.empty() ? std::string() : page.items.back().first + '\0';
  for (const auto& [stored_key, bytes] : page.items) {
    const auto stored = decode_subscription(stored_key, bytes);
    BURROW_ASSERT(stored);
    if (!stored->is_closed && stored->record.expires != no_instant && stored->record.expires > txn.now())
      renew_subscription(txn, *stored, start_);
  }
}

} // namespace burrow::queue
