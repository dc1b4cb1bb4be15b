#include "cluster/queue/records/loaded_message.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/back_off.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {

std::optional<held> hold(const queue_record& record, place at, std::string stored) {
  std::optional<held> loaded(std::in_place);
  const bool is_decoded = decode_message(at, stored, loaded->now);
  BURROW_ASSERT(is_decoded);
  loaded->stored = std::move(stored);
  const instant indexed = loaded->item().expires;
  if (record.retention.is_running()) apply_retention(record.retention, loaded->now);
  if (loaded->item().expires != indexed) loaded->old_expiry = indexed;
  return loaded;
}

std::optional<held> read(work& txn, const queue_state& queue, place at) {
  auto bytes = txn.state().get(key::message(queue.record.number, at));
  if (!bytes) return std::nullopt;
  return hold(queue.record, at, std::move(*bytes));
}

std::optional<held> find_by_name(work& txn, const queue_state& queue, std::string_view name) {
  const auto at = txn.state().get(key::name(queue.record.number, name));
  if (!at) return std::nullopt;
  auto loaded = read(txn, queue, decode_places(*at).front());
  BURROW_ASSERT(loaded || !txn.ok());
  return loaded;
}

std::optional<held> find_by_internal_id(work& txn, const queue_state& queue, const message_id& id) {
  auto loaded = read(txn, queue, {id.number()});
  if (!txn.ok()) return std::nullopt;
  if (!loaded || loaded->item().id != id) {
    const auto at = txn.state().get(key::id(queue.record.number, id));
    loaded = at ? read(txn, queue, decode_places(*at).front()) : std::nullopt;
  }
  return loaded;
}

void request_message(work& txn, const queue_state& queue, const message_id& id) {
  if (!queue.exists() || txn.state().get(key::message(queue.record.number, {id.number()}))) return;
  static_cast<void>(txn.state().get(key::id(queue.record.number, id)));
}

std::optional<held> find_by_id(work& txn, const queue_state& queue, const message_id& id) {
  auto loaded = find_by_internal_id(txn, queue, id);
  if (loaded && !loaded->item().name.empty()) loaded.reset();
  return loaded;
}

instant visible_from(const queue_record& record, const message& item) {
  const instant end = item.hidden_until;
  if (is_replaced(item)) return std::max(end, item.rerun_at);
  if (!record.rules.has_back_off() || !item.claimed || is_doomed(record, item)) return end;
  const duration delay = back_off(record.rules, item);
  if (item.lateness != late_retry::unknown) {
    if (fits_ttl(delay, item, end)) return end + delay;
    // The sweep makes it a dead letter.
    if (record.rules.dead_letter && may_be_dead_lettered(item)) return std::max(end + delay, item.expires);
    if (item.lateness != late_retry::none) return end + delay;
  }
  return end + cut_to_ttl(delay, item, end);
}

void apply_retention(const retention_change& change, stored_message& stored) {
  constexpr unsigned index_shift = 16; // from a place to the log index that drew it
  message& item = stored.item;
  const bool replaced_since = item.body.index.value > change.end.value >> index_shift;
  // An unnamed message has expired, and another may have its name by now.
  if (item.place < change.next || item.place >= change.end || replaced_since || stored.unnamed) return;
  if (change.began != no_instant && item.is_gone(change.began)) return;
  item.ttl_from = source_of_ttl(item, std::chrono::seconds(change.previous_s));
  if (!follows_retention(item.ttl_from)) return;
  const duration retention = std::chrono::seconds(change.ttl_s);
  const bool is_delayed = item.hidden_until != no_instant && !item.claimed && !stored.lined;
  if (change.spares_delays && is_delayed && is_long_delay(item.hidden_until - item.ttl_start(), retention))
    item.ttl_restarted = item.hidden_until;
  const instant expires = expiry_under(item, retention);
  const bool shortens = expires != no_instant && (item.expires == no_instant || expires < item.ttl_end());
  if (!shortens || !change.only_extends) set_ttl_end(item, expires);
}

} // namespace burrow::queue
