#include "cluster/queue/commands/moves/receiving.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/arrivals/entry.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/departure.hpp"
#include "cluster/queue/commands/moves/hold.hpp"
#include "cluster/queue/commands/moves/job_names.hpp"
#include "cluster/queue/commands/subscriptions/backlog_limit.hpp"
#include "cluster/queue/commands/topics/missing_targets.hpp"

namespace burrow::queue {
namespace {

/// The reply for one item of an `arrive`. With `moved`, the route says where the source should send it.
struct reception {
  errc problem = errc::ok;
  move_route route{};
  bool keeps_body = false;
};

reception repeat_reception(std::string_view stored) {
  if (const auto route = decode_redirection(stored)) return {errc::moved, *route};
  return {stored == arrival_refused ? errc::queue_not_found : errc::ok};
}

/// If the sender has a later layout than this shard, it has checked already that the queue exists.
bool refuse_if_missing(work& txn, const queue_state& target, const moved_message& item, arrival_kind kind) {
  if (item.route.revision > target.record.partition.layout.revision) return false;
  if (kind == arrival_kind::redrive && (target.record.rules.is_topic() || exceeds_backlog_limit(target.record, 1)))
    return true;
  if (item.needs_queue && kind == arrival_kind::copy) return !exists_for_copies(txn, target);
  return (item.needs_queue && !target.record.is_existing_queue()) || refuse_copy(txn, target, kind);
}

/// A refusal or redirection is remembered like an arrival, because a late repeat must not be stored after all.
reception receive_new(work& txn, shard_id from, const moved_message& item, const body_ref& body) {
  const arrival_kind kind = from == shard_id{0} ? arrival_kind::restore : arrival_kind_of(item);
  queue_state& target = txn.open(item.to);
  if (!txn.ok() || awaits_settings(txn, target, item.route)) return {errc::busy};
  const queue_partition& own = target.record.partition;
  const auto remember = [&](std::string value) {
    txn.state().put(key::arrived(from, item.number), std::move(value), std::nullopt);
  };
  move_route route = choose_partition(txn, target, item.what, kind, item.route.revision);
  if (route.shard != txn.shard() && kind != arrival_kind::restore) {
    remember(encode_redirection(route));
    return {errc::moved, route};
  }
  if (refuse_if_missing(txn, target, item, kind)) {
    remember(std::string(arrival_refused));
    return {errc::queue_not_found};
  }
  // This shard passes the message on itself for a restore, which has no source shard, and before version_arrivals.
  if (own.is_retired() && txn.version() < version_arrivals) route = {own.layout.shards.front()};
  const bool passes_on = route.shard != txn.shard();
  if ((passes_on && !has_room(txn, item.to.tenant, route.shard, kind)) || !txn.ok()) return {errc::busy};
  remember({});
  if (passes_on) {
    moved_message passed = item;
    passed.what.body = body;
    static_cast<void>(depart(txn, target, std::move(passed), nullptr, route, {}));
  } else {
    store_moved(txn, target, item, body, kind);
  }
  return {.keeps_body = true};
}

reception receive(work& txn, shard_id from, const moved_message& item, const body_ref& body, bool is_settled) {
  const auto earlier = is_settled ? std::optional<std::string>("") : txn.state().get(key::arrived(from, item.number));
  if (!txn.ok()) return {errc::not_here};
  if (!is_name(item.to.tenant) || !is_name(item.to.queue)) return {errc::invalid_name};
  if (earlier) return repeat_reception(*earlier);
  return txn.spend() ? receive_new(txn, from, item, body) : reception{errc::busy};
}

/// Forgets the arrivals that the source has finished with. Returns the number below which it has.
move_number forget_settled(work& txn, const arrive& command) {
  const std::string key = key::source(command.from);
  const auto stored = txn.state().get(key);
  if (!txn.ok()) return {};
  move_number below = stored ? decode_move(*stored).value_or(move_number{}) : move_number{0, 0};
  if (command.done_below > below) {
    below = command.done_below;
    txn.state().put(key, encode(below), stored);
  }
  // More than one entry can add, so that no settled number is kept for long.
  const auto settled = txn.state().scan({.from = key::arrived(command.from, {}),
                                         .to = key::arrived(command.from, below),
                                         .order = direction::ascending,
                                         .items_max = 2 * limits::move_batch_messages_max});
  for (const auto& [old_key, value] : settled.items) txn.state().erase(old_key, value);
  return below;
}

/// The highest number that has arrived from shard 0, which numbers restored messages.
move_number latest_restored(work& txn) {
  const auto stored = txn.state().get(key::source({0}));
  move_number settled = stored ? decode_move(*stored).value_or(move_number{0, 0}) : move_number{0, 0};
  if (settled.number > 0) --settled.number;
  const auto page = txn.state().scan({.from = key::arrived({0}, settled),
                                      .to = key::arrived({1}, {0, 0}),
                                      .order = direction::descending,
                                      .items_max = 1});
  return page.items.empty() ? settled : key::move_of(page.items.front().first);
}

} // namespace

void store_moved(work& txn, queue_state& target, moved_message moved, const body_ref& body, arrival_kind kind) {
  settle_job_name(txn, target, moved);
  if (!txn.ok()) return;
  arrival in{.kind = kind,
             .item = std::move(moved.what),
             .keeps_id = true,
             .fallback_ttl = moved.ttl,
             .keeps_ttl_start = moved.keeps_ttl_start};
  message& item = in.item;
  item.body = body;
  item.place = {};
  item.hidden_until = moved.delayed_until > txn.now() ? moved.delayed_until : no_instant;
  item.set_claim({});
  item.claimed = item.in_ttl_order = item.rejected = false;
  item.rerun_at = no_instant;
  ++item.revision;
  arrival_outcome out;
  const errc problem = enter_queue(txn, target, in, out);
  BURROW_ASSERT(problem == errc::ok || !txn.ok());
}

arrive_reply run(work& txn, const arrive& command) {
  if (auto refused = refuse_or_end_hold(txn, command)) return std::move(*refused);
  arrive_reply out;
  const move_number settled_below = forget_settled(txn, command);
  const bool is_restore = command.from == shard_id{0};
  if (is_restore && command.items.empty()) out.latest = latest_restored(txn);
  bool waits = false; // a restore continues after the highest number, so it must leave no gap below that
  for (const auto& item : command.items) {
    const body_ref body{txn.index(), item.what.body.n, item.what.body.size, item.what.body.hash};
    const reception result =
        waits ? reception{errc::busy} : receive(txn, command.from, item, body, item.number < settled_below);
    if (!txn.ok()) return out;
    waits = is_restore && result.problem == errc::busy && txn.version() >= version_arrivals;
    if (!result.keeps_body) txn.body_gone(body);
    if (result.problem == errc::moved) out.redirected.push_back({item.number, result.route});
    out.items.push_back(result.problem);
  }
  return out;
}

} // namespace burrow::queue
