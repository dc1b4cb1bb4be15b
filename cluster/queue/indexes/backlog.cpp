#include "cluster/queue/indexes/backlog.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/tallies.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {
namespace {

/// A moved message draws only a few new ids, so that names cannot use up the numbers of an entry.
constexpr std::uint16_t version_few_id_tries = 5;
/// A message that is inserted hidden ends the fresh part, so that no take has to step over delayed messages.
constexpr std::uint16_t version_delay_ends_fresh = 5;

// ---- ready ----------------------------------------------------------------------------------------------------------

bool is_grouped(const queue_record& record, const message& item) { return mode_of(record, item) != group_mode::none; }

/// A take finds such a message without a ready key.
bool is_fresh(const queue_record& record, const message& item) {
  return item.attributes.priority == 0 && item.place >= record.head && item.place < record.tail;
}

bool needs_ready_key(const queue_record& record, const message& item) {
  return item.hidden_until == no_instant && !is_fresh(record, item) && !is_grouped(record, item);
}

void index_ready(work& txn, queue_state& queue, const message& item) {
  queue_record& record = queue.record;
  if (!needs_ready_key(record, item)) return;
  ++record.ready;
  record.raised_ready += item.attributes.priority > 0 ? 1 : 0;
  queue.line_begins = std::min(queue.line_begins, item.place.value);
  txn.state().put(key::ready(record.number, item.attributes.priority, item.place), {}, std::nullopt);
}

void unindex_ready(work& txn, queue_state& queue, const message& item) {
  queue_record& record = queue.record;
  if (!needs_ready_key(record, item)) return;
  --record.ready;
  record.raised_ready -= item.attributes.priority > 0 ? 1 : 0;
  txn.state().erase(key::ready(record.number, item.attributes.priority, item.place), {});
}

// ---- deadline groups, for hides and expiries ------------------------------------------------------------------------

/// Returns the number of the group.
std::uint64_t add_deadline(work& txn, queue_state& queue, instant deadline, place at) {
  const std::uint64_t group = txn.group();
  const std::string key = key::group(queue.record.number, deadline, group);
  // A group is filled by the command that creates it, so the view cannot have it yet.
  if (std::string* places = txn.state().own(key))
    byte_writer(*places).varint(at.value);
  else
    txn.state().put(key, encode_place(at), std::nullopt);
  queue.record.group_due = earlier(queue.record.group_due, deadline);
  return group;
}

/// False if the place is not in the list.
bool remove_place(std::string& places, place at) {
  for (byte_reader in(places); in.left() > 0;) {
    const std::size_t left = in.left();
    if (in.varint() != at.value) continue;
    places.erase(places.size() - left, left - in.left());
    return true;
  }
  return false;
}

void remove_deadline(work& txn, const queue_state& queue, instant deadline, std::uint64_t group, place at) {
  const std::string key = key::group(queue.record.number, deadline, group);
  // Messages that were claimed together are mostly acknowledged together, so the group is often in the draft.
  if (std::string* places = txn.state().own(key)) {
    if (remove_place(*places, at) && places->empty()) txn.state().erase(key, {});
    return;
  }
  const auto stored = txn.state().get(key);
  if (!stored) return;
  std::string rest = *stored;
  if (!remove_place(rest, at)) return;
  return rest.empty() ? txn.state().erase(key, *stored) : txn.state().put(key, std::move(rest), stored);
}

// ---- expiry ---------------------------------------------------------------------------------------------------------

/// `is_last`: no message with a later place is in the ttl order, so this one may join it.
void index_expiry(work& txn, queue_state& queue, stored_message& stored, bool is_last) {
  queue_record& record = queue.record;
  message& item = stored.item;
  stored.ttl_group = 0;
  item.in_ttl_order = false;
  if (item.expires == no_instant) return;
  // In the ttl order, a ttl that starts much later would force a deadline of its own on every following message.
  const bool is_far_ahead = item.hidden_until > txn.now() + std::chrono::seconds(limits::hide_s_max);
  const bool starts_late = (item.ttl_restarted > txn.now() + limits::short_delay_max || is_far_ahead) &&
                           txn.version() >= version_ttl_after_delay;
  if (is_last && item.expires >= record.ttl_last && !starts_late) {
    item.in_ttl_order = true;
    record.ttl_last = item.expires;
    if (record.ttl_due == no_instant) record.ttl_due = item.expires;
  } else {
    stored.ttl_group = add_deadline(txn, queue, item.expires, item.place);
  }
}

/// Leaving the ttl order writes nothing: `ttl_due` may become too early, and is corrected when it is reached.
void unindex_expiry(work& txn, const queue_state& queue, const held& loaded) {
  if (loaded.now.ttl_group != 0)
    remove_deadline(txn, queue, loaded.indexed_expiry(), loaded.now.ttl_group, loaded.item().place);
}

void reindex_expiry(work& txn, queue_state& queue, held& loaded, bool is_last) {
  unindex_expiry(txn, queue, loaded);
  loaded.old_expiry.reset();
  index_expiry(txn, queue, loaded.now, is_last);
  queue.changed = true;
}

// ---- waiting to move ------------------------------------------------------------------------------------------------

void index_waiting(work& txn, queue_state& queue, place at) {
  txn.state().put(key::line(queue.record.number, at), {}, std::nullopt);
  if (queue.record.moves.lined++ == 0) add_line(txn, queue, queue.record.number);
}

void unindex_waiting(work& txn, queue_state& queue, place at) {
  txn.state().erase(key::line(queue.record.number, at), {});
  if (--queue.record.moves.lined == 0) remove_line(txn, queue, queue.record.number);
}

// ---- visible, hidden or waiting -------------------------------------------------------------------------------------

std::uint64_t& counter_of(queue_record& record, const message& item) {
  if (item.hidden_until == no_instant) return record.visible;
  return item.claimed ? record.claimed : record.delayed;
}

/// Adds the message to the counters of jobs that wait to retry or for parts, or subtracts it if `sign` is -1.
void count_retrying(queue_record& record, const message& item, int sign) {
  if (item.hidden_until == no_instant || item.claimed) return;
  const auto change = static_cast<std::uint64_t>(sign); // modulo 2^64
  if (item.waits_for_parts())
    record.parents.waiting += change;
  else if (item.last_error || item.notes.republished)
    (item.last_error ? record.retrying : record.republished) += change;
}

/// Counts and indexes the message as visible or hidden.
void index_state(work& txn, queue_state& queue, stored_message& stored) {
  const message& item = stored.item;
  ++counter_of(queue.record, item);
  stored.lined = false;
  stored.hide_group = 0;
  if (item.hidden_until == no_instant)
    index_ready(txn, queue, item);
  else
    stored.hide_group = add_deadline(txn, queue, item.hidden_until, item.place);
}

void unindex_state(work& txn, queue_state& queue, const stored_message& stored) {
  const message& item = stored.item;
  --counter_of(queue.record, item);
  if (item.hidden_until == no_instant)
    unindex_ready(txn, queue, item);
  else if (stored.lined)
    unindex_waiting(txn, queue, item.place);
  else
    remove_deadline(txn, queue, item.hidden_until, stored.hide_group, item.place);
}

// ---- group: a message that waits to move does not hold back its group -----------------------------------------------

void index_group(work& txn, queue_state& queue, const stored_message& stored) {
  if (is_grouped(queue.record, stored.item) && !stored.lined) add_to_group(txn, queue, stored.item);
}

void unindex_group(work& txn, queue_state& queue, const stored_message& stored) {
  if (is_grouped(queue.record, stored.item) && !stored.lined) remove_from_group(txn, queue, stored.item);
}

// ---- name and id ----------------------------------------------------------------------------------------------------

bool has_id_like_name(const message& item) {
  return item.name.size() == 26 && message_id::parse26(item.name).has_value();
}

/// Otherwise the id contains the place, and needs no key.
bool has_foreign_id(const message& item) { return item.id.number() != item.place.value; }

void index_name(work& txn, queue_state& queue, const stored_message& stored) {
  const message& item = stored.item;
  if (item.name.empty() || stored.unnamed) return;
  txn.state().put(key::name(queue.record.number, item.name), encode_place(item.place), std::nullopt);
  if (has_id_like_name(item)) ++queue.record.id_like;
}

void unindex_name(work& txn, queue_state& queue, const stored_message& stored) {
  const message& item = stored.item;
  if (item.name.empty() || stored.unnamed) return;
  txn.state().erase(key::name(queue.record.number, item.name), encode_place(item.place));
  if (has_id_like_name(item)) --queue.record.id_like;
}

void assign_id(work& txn, message& item) {
  item.place = {txn.number()};
  item.id = message_id::make(txn.now().ms, txn.shard(), item.place.value, marks_ids(txn));
}

/// Whether the message would show an id that another message has as its name.
bool is_id_in_use_as_name(work& txn, const queue_record& record, const message& item) {
  return item.name.empty() && record.id_like > 0 &&
         txn.state().get(key::name(record.number, item.id.text26())).has_value();
}

/// An id comes twice only from a shard that lost data it had acknowledged.
bool is_id_in_use(work& txn, const queue_state& queue, const message_id& id) {
  if (txn.state().get(key::id(queue.record.number, id)).has_value()) return true;
  const auto other = id.shard() == txn.shard() ? read(txn, queue, {id.number()}) : std::nullopt;
  return other && other->item().id == id;
}

// ---- all indexes ----------------------------------------------------------------------------------------------------

/// Adds the message to the queue's totals, or subtracts it if `sign` is -1.
void count_message(queue_record& record, const stored_message& stored, int sign) {
  const auto factor = static_cast<std::uint64_t>(sign); // modulo 2^64
  record.bytes += factor * stored.item.body.size;
  record.surcharge.messages += factor * stored.surcharge;
  count_retrying(record, stored.item, sign);
  record.raised += stored.item.attributes.priority > 0 ? factor : 0;
  record.moves.lettered += stored.item.dead_letter ? factor : 0;
}

/// Writes a message that has its id and place, and is not in the queue yet. Its name must be free.
void write_message(work& txn, queue_state& queue, stored_message& stored, bool is_last) {
  queue_record& record = queue.record;
  message& item = stored.item;
  if (record.rules.grouping() != group_mode::none) item.attributes.priority = 0; // groups have no priorities
  if (txn.version() >= version_counts_copies) stored.surcharge = surcharge_of(item, record.messages());
  count_message(record, stored, 1);
  if (item.hidden_until != no_instant && is_fresh(record, item) && txn.version() >= version_delay_ends_fresh)
    record.tail = item.place;
  index_name(txn, queue, stored);
  if (has_foreign_id(item)) txn.state().put(key::id(record.number, item.id), encode_place(item.place), std::nullopt);
  index_state(txn, queue, stored);
  index_group(txn, queue, stored);
  index_expiry(txn, queue, stored, is_last && !record.retention.is_running()); // that change rebuilds the ttl order
  txn.state().put(key::message(record.number, item.place), encode(stored), std::nullopt);
  queue.changed = true;
}

void erase_message(work& txn, queue_state& queue, const held& loaded) {
  queue_record& record = queue.record;
  const message& item = loaded.item();
  unindex_state(txn, queue, loaded.now);
  unindex_group(txn, queue, loaded.now);
  unindex_expiry(txn, queue, loaded);
  unindex_name(txn, queue, loaded.now);
  if (has_foreign_id(item)) txn.state().erase(key::id(record.number, item.id), encode_place(item.place));
  count_message(record, loaded.now, -1);
  record.setbacks.erase(item.place);
  txn.state().erase(key::message(record.number, item.place), loaded.stored);
  queue.changed = true;
}

/// Writes the message and wakes waiters. A group wakes them itself, when it can deliver.
void add_message(work& txn, queue_state& queue, message&& item, held& added, bool is_last) {
  added.item() = std::move(item);
  added.item().postponed = false;
  const bool arrives_late = added.item().hidden_until == no_instant && added.item().created < txn.now();
  if (arrives_late && txn.version() >= version_visible_since) added.now.visible_since = txn.now();
  write_message(txn, queue, added.now, is_last);
  if (!is_grouped(queue.record, added.item()) && added.item().hidden_until == no_instant)
    ++queue.shown;
  else
    queue.altered = true;
}

/// Replaces the members that no index depends on, and the attributes.
void replace_contents(message& item, message& incoming) {
  item.body = incoming.body;
  item.attributes = std::move(incoming.attributes);
  item.dead_letter = std::move(incoming.dead_letter);
  item.created = incoming.created;
  item.ttl_from = incoming.ttl_from;
  item.ttl_restarted = incoming.ttl_restarted;
  item.last_error = std::move(incoming.last_error);
  item.notes.progress.clear();
  item.notes.release_reason.clear();
  item.rejected = item.notes.runs_now = false;
  item.notes.republished = incoming.notes.republished;
  item.notes.copies_from = incoming.notes.copies_from;
  item.rerun_at = incoming.rerun_at;
  if (!is_replaced(item)) reset_claims(item);
  ++item.revision;
}

void set_parent_state(queue_record& record, message& item, parent_state state) {
  BURROW_ASSERT(item.parent);
  count_retrying(record, item, -1);
  item.parent->state = state;
  count_retrying(record, item, 1);
}

/// `member` belongs to the message, and its size to the surcharge.
void set_counted_text(queue_record& record, stored_message& stored, std::string& member, const std::string& text) {
  count_message(record, stored, -1);
  stored.surcharge -= std::min(stored.surcharge, static_cast<std::uint32_t>(member.size()));
  member = text;
  stored.surcharge += static_cast<std::uint32_t>(text.size());
  count_message(record, stored, 1);
}

} // namespace

bool is_free(work& txn, queue_state& queue, std::string_view id) {
  if (!queue.exists()) return true;
  if (auto named = find_by_name(txn, queue, id)) {
    if (!txn.ok() || !named->item().is_gone(txn.now())) return false;
    // Dead-lettering it now could require a free name in yet another queue, and so on.
    note_ending(txn, queue, named->now, job_state::expired);
    unindex_name(txn, queue, named->now);
    named->now.unnamed = true;
    save(txn, queue, *named);
  }
  const auto parsed = message_id::parse26(id);
  if (!parsed || !txn.ok()) return txn.ok();
  const auto loaded = find_by_id(txn, queue, *parsed);
  return !loaded || loaded->item().is_gone(txn.now());
}

errc append(work& txn, queue_state& queue, message&& item, held& added) {
  if (queue.record.number.value == 0) queue.record.number = {txn.number()};
  for (int tries = 0; tries < 4; ++tries) {
    assign_id(txn, item);
    if (is_id_in_use_as_name(txn, queue.record, item)) continue;
    if (!item.name.empty()) erase_ending(queue, item);
    if (item.part) add_part(txn, queue, *item.part, item.id);
    add_message(txn, queue, std::move(item), added, true);
    return errc::ok;
  }
  return errc::already_exists;
}

void append_moved(work& txn, queue_state& queue, message item, held& added) {
  queue_record& record = queue.record;
  if (!item.name.empty() && !is_free(txn, queue, item.name)) item.name.clear();
  const bool is_first = record.number.value == 0;
  if (is_first) record.number = {txn.number()};
  item.place = {txn.number()};
  // If a client has used all these ids as names, the last one stays: the name then wins a lookup, and the message is
  // still listed, claimed and acknowledged.
  const int tries_max = txn.version() >= version_few_id_tries ? 4 : 1000;
  for (int tries = 0; tries < tries_max && !is_first && txn.ok(); ++tries) {
    if (!is_id_in_use(txn, queue, item.id) && !is_id_in_use_as_name(txn, record, item)) break;
    assign_id(txn, item);
  }
  erase_ending(queue, item);
  if (item.part) resume_part(txn, queue, item);
  if (txn.ok()) add_message(txn, queue, std::move(item), added, true);
}

void put_back(work& txn, queue_state& queue, message item, held& added) {
  queue_record& record = queue.record;
  // A message with a group ends the fresh part, and the fresh messages after it have no ready keys.
  const bool splits_fresh = is_grouped(record, item) && item.place >= record.head && item.place < record.tail &&
                            record.visible > record.ready + record.groups.behind;
  if (splits_fresh || !is_free(txn, queue, item.shown_id())) return append_moved(txn, queue, std::move(item), added);
  if (record.number.value == 0) record.number = {txn.number()};
  record.first = std::min(record.first, item.place);
  queue.line_begins = std::min(queue.line_begins, item.place.value);
  erase_ending(queue, item);
  if (item.part) resume_part(txn, queue, item);
  add_message(txn, queue, std::move(item), added, false);
}

void readmit(work& txn, queue_state& queue, stored_message stored) {
  stored.ended = false; // its expiry is processed again
  write_message(txn, queue, stored, true);
}

void set_hide(work& txn, queue_state& queue, held& loaded, instant until, bool by_claim) {
  message& item = loaded.item();
  const bool claimed = until != no_instant && by_claim;
  if (item.waits_for_parts()) set_parent_state(queue.record, item, parent_state::sending);
  if (item.hidden_until == until && item.claimed == claimed) return;
  const bool was_visible = item.hidden_until == no_instant, was_claimed = item.claimed, was_waiting = loaded.now.lined;
  unindex_state(txn, queue, loaded.now);
  const bool keeps_time = until == no_instant && txn.version() >= version_visible_since;
  loaded.now.visible_since = keeps_time ? std::min(item.hidden_until, txn.now()) : no_instant;
  count_retrying(queue.record, item, -1);
  item.hidden_until = until;
  item.due_date = no_instant;
  item.claimed = claimed;
  count_retrying(queue.record, item, 1);
  item.rejected = item.postponed = false;
  if (until != no_instant && !claimed) item.notes.runs_now = false;
  if (item.lateness == late_retry::given_up) item.lateness = late_retry::none;
  index_state(txn, queue, loaded.now);
  if (item.outlives_ttl) set_expiry(txn, queue, loaded, item.ttl_end());
  queue.changed = true;
  const bool becomes_visible = !was_visible && until == no_instant;
  if (!is_grouped(queue.record, item)) {
    queue.shown += becomes_visible ? 1 : 0;
    return;
  }
  if (was_waiting)
    add_to_group(txn, queue, item);
  else
    update_in_group(txn, queue, item, was_visible, was_claimed);
  queue.altered = queue.altered || becomes_visible;
}

void hide_for_parts(work& txn, queue_state& queue, held& loaded, instant until) {
  set_hide(txn, queue, loaded, until, false);
  set_parent_state(queue.record, loaded.item(), parent_state::waiting);
  loaded.item().postponed = true; // it is no back-off
}

void set_expiry(work& txn, queue_state& queue, held& loaded, instant expires) {
  const instant before = loaded.item().expires, indexed = loaded.indexed_expiry();
  set_ttl_end(loaded.item(), expires);
  if (loaded.item().expires == before) return;
  loaded.old_expiry = indexed;
  reindex_expiry(txn, queue, loaded, false);
}

void set_priority(work& txn, queue_state& queue, held& loaded, std::uint8_t priority) {
  auto& current = loaded.item().attributes.priority;
  if (current == priority) return;
  unindex_state(txn, queue, loaded.now);
  queue.record.raised += std::uint64_t{priority > 0} - std::uint64_t{current > 0};
  current = priority;
  index_state(txn, queue, loaded.now);
  queue.changed = true;
}

void reset_claims(message& item) {
  item.set_claim({});
  item.claims = item.claims_total = 0;
  item.notes.expired_claims = 0;
  item.lateness = late_retry::unknown;
  item.first_claimed = item.rerun_at = no_instant;
  item.parent.reset(); // not earlier, because the worker of a replaced body may still read its parts
}

void set_last_error(queue_state& queue, held& loaded, job_error failure) {
  stored_message& stored = loaded.now;
  count_message(queue.record, stored, -1);
  stored.surcharge -= std::min(stored.surcharge, error_bytes(stored.item.last_error));
  stored.item.last_error = std::move(failure);
  stored.surcharge += error_bytes(stored.item.last_error);
  count_message(queue.record, stored, 1);
}

void set_progress(queue_state& queue, held& loaded, const std::string& progress) {
  set_counted_text(queue.record, loaded.now, loaded.item().notes.progress, progress);
}

void set_release_reason(queue_state& queue, held& loaded, const std::string& reason) {
  set_counted_text(queue.record, loaded.now, loaded.item().notes.release_reason, reason);
}

void save(work& txn, queue_state& queue, held& loaded) {
  if (loaded.old_expiry) reindex_expiry(txn, queue, loaded, false);
  txn.state().put(key::message(queue.record.number, loaded.item().place), encode(loaded.now), loaded.stored);
  queue.changed = true;
}

void replace_message(work& txn, queue_state& queue, held& loaded, message&& incoming) {
  queue_record& record = queue.record;
  message& item = loaded.item();
  queue.altered = true;
  if (record.has_groups() && item.attributes.group != incoming.attributes.group) {
    remove_message(txn, queue, loaded, removal_reason::replaced);
    replace_contents(item, incoming);
    forget_attempts(item);
    item.notes.republished = incoming.notes.republished;
    item.expires = incoming.expires;
    item.hidden_until = incoming.hidden_until;
    item.due_date = incoming.due_date;
    item.claimed = false;
    return append_moved(txn, queue, std::exchange(loaded, {}).now.item, loaded);
  }
  if (txn.version() >= version_job_progress) loaded.now.first_valid_claim = {txn.next_place().value};
  txn.body_gone(item.body);
  set_priority(txn, queue, loaded, incoming.attributes.priority);
  count_message(record, loaded.now, -1);
  replace_contents(item, incoming);
  loaded.now.surcharge = txn.version() >= version_counts_copies ? surcharge_of(item, record.messages() - 1) : 0;
  count_message(record, loaded.now, 1);
  set_expiry(txn, queue, loaded, incoming.expires);
  if (!is_replaced(item)) {
    loaded.now.changed = false;
    set_hide(txn, queue, loaded, incoming.hidden_until, false);
    item.due_date = incoming.due_date;
  }
  save(txn, queue, loaded);
}

void wait_to_move(work& txn, queue_state& queue, held& loaded) {
  stored_message& stored = loaded.now;
  message& item = stored.item;
  unindex_state(txn, queue, stored);
  unindex_group(txn, queue, stored);
  count_retrying(queue.record, item, -1);
  if (item.is_gone(txn.now())) {
    unindex_expiry(txn, queue, loaded);
    unindex_name(txn, queue, stored);
    loaded.old_expiry.reset();
    item.in_ttl_order = false;
    stored.ttl_group = 0;
    stored.ended = stored.unnamed = true;
  } else if (!item.claimed || item.claim.value == 0) { // no claim holds it: is_doomed() keeps it hidden from now on
    item.claimed = true;
    item.set_claim({txn.number()});
  }
  if (item.hidden_until == no_instant) item.hidden_until = txn.now();
  ++counter_of(queue.record, item);
  count_retrying(queue.record, item, 1);
  stored.hide_group = 0;
  stored.lined = true;
  index_waiting(txn, queue, item.place);
  save(txn, queue, loaded);
}

void reindex_retention(work& txn, queue_state& queue, held& loaded) {
  reindex_expiry(txn, queue, loaded, true);
  if (encode(loaded.now) != loaded.stored) save(txn, queue, loaded);
}

void reindex_group(work& txn, queue_state& queue, held& loaded) {
  queue_record& record = queue.record;
  message& item = loaded.item();
  // mode_of() gives the old mode for places from `groups.sorted` on, and the new one below.
  const place next{item.place.value + 1};
  if (record.keeps_mode()) { // only max_group_claimed was raised
    if (is_grouped(record, item) && item.hidden_until == no_instant) offer_turn(txn, queue, item.attributes.group);
    record.groups.sorted = next;
    return;
  }
  unindex_group(txn, queue, loaded.now);
  unindex_ready(txn, queue, item);
  record.groups.sorted = next;
  record.head = std::max(record.head, next);
  record.tail = std::max(record.tail, record.head);
  if (item.attributes.priority > 0 && record.rules.grouping() != group_mode::none) {
    --record.raised;
    item.attributes.priority = 0;
    save(txn, queue, loaded);
  }
  index_ready(txn, queue, item);
  index_group(txn, queue, loaded.now);
}

void remove_message(work& txn, queue_state& queue, const held& loaded, removal_reason reason) {
  erase_message(txn, queue, loaded);
  if (queue.record.rules.keeps_endings())
    if (const auto state = ending_state_of(reason)) note_ending(txn, queue, loaded.now, *state);
  if (const message& item = loaded.item(); item.part && item.is_live_part())
    end_part(txn, queue, *item.part, ending_of_part(txn, item, ending_state_of(reason).value_or(job_state::deleted)));
  finish_removal(txn, queue, loaded.item(), reason);
}

void advance_first(queue_state& queue, place removed) {
  queue_record& record = queue.record;
  record.first = {removed.value + 1};
  record.head = std::min(std::max(record.head, record.first), record.tail);
}

bool reset_fresh_part(work& txn, queue_state& queue) {
  queue_record& record = queue.record;
  // Deleting a skipped message by its id has lowered `ready`, so there may be more keys than it says.
  for (bool complete = false; !complete;) {
    const auto page = txn.state().scan({.from = key::ready(record.number, 0, {}),
                                        .to = key::ready(record.number, 0, place_end),
                                        .order = direction::ascending,
                                        .items_max = 256});
    if (!txn.ok()) return false;
    for (const auto& [key, value] : page.items) {
      if (!txn.spend()) return false;
      txn.state().erase(key, value);
    }
    complete = page.complete;
  }
  record.first = record.head = {};
  record.tail = place_end;
  record.ready = record.raised_ready;
  queue.passed = true;
  return true;
}

} // namespace burrow::queue
