#include "cluster/queue/commands/arrivals/caveats.hpp"
#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/arrivals/entry.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/parts/sending.hpp"
#include "cluster/queue/commands/redate.hpp"
#include "cluster/queue/commands/retries/deduplication.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/size_limits.hpp"
#include "cluster/queue/commands/topics/publish.hpp"
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

/// Lets an imported message follow the retention of its queue, counted from when its ttl began in the original. The
/// message can be older than that retention, which must therefore only extend the ttl that the import gave it.
void continue_default_ttl(work& txn, message& item, duration length) {
  item.ttl_from = txn.version() >= version_0_6 ? ttl_source::presumed : ttl_source::queue;
  if (item.expires == no_instant) return;
  const instant latest = std::max(item.created, item.hidden_until);
  item.ttl_restarted = std::max(instant{1}, std::min(item.expires - length, latest));
}

/// The message of an item, with the delay and the ttl that the item gives. The queue's defaults come later.
void describe(work& txn, const insert_request& request, const body_ref& body, arrival& in) {
  const insert_item& item = request.item;
  const auto after = [](instant start, duration time) { return time.count() == 0 ? no_instant : start + time; };
  in.request = &request;
  in.item.name = item.name;
  in.item.body = body;
  in.item.attributes = item.attributes;
  if (!item.deduplication_id.empty()) in.item.attributes.producer = item.deduplication_id;
  in.item.dead_letter = item.origin;
  in.item.last_error = item.last_error;
  in.item.created = txn.now();
  if (item.due) {
    if (*item.due > txn.now()) in.item.hidden_until = in.item.ttl_restarted = *item.due;
    in.item.due_date = due_date_for(txn, *item.due);
    in.fallback_delay.reset();
  } else if (item.hide) {
    in.item.hidden_until = after(txn.now(), bounded_delay(*item.hide));
    in.fallback_delay.reset();
  } else {
    in.fallback_delay = request.command.fallback.hide;
  }
  if (!item.ttl) {
    in.fallback_ttl = request.command.fallback.ttl;
    return;
  }
  in.item.expires = after(in.item.ttl_start(), bounded_ttl(item.ttl, {}));
  if (txn.version() >= version_retention) in.item.ttl_from = ttl_source::own;
  if (item.default_ttl) continue_default_ttl(txn, in.item, *item.default_ttl);
}

errc insert_message(work& txn, queue_state& queue, const insert_request& request, const body_ref& body,
                    insert_result& result, std::uint64_t& dropped) {
  if (request.item.refused != errc::ok) return request.item.refused;
  if (!request.item.name.empty() && !is_name(request.item.name)) return errc::invalid_name;
  if (request.item.due && is_too_far_ahead(*request.item.due, txn.now())) return errc::invalid_parameter;
  arrival in;
  if (const auto& sender = request.command.sender) {
    const auto link = admit_part(txn, queue, sender->key, request.item.part);
    if (!link && link.error() != errc::already_exists) return link.error();
    if (!link) {
      result.status = insert_status::duplicate;
      return txn.spend() ? errc::ok : errc::busy;
    }
    in.item.part = *link;
  }
  describe(txn, request, body, in);
  arrival_outcome out;
  const errc problem = enter_queue(txn, queue, in, out);
  dropped += out.dropped;
  if (problem != errc::ok) return problem;
  const message& stored = out.stored.value().item();
  result.status = out.replaced ? insert_status::replaced : insert_status::created;
  result.id = stored.id;
  result.name = stored.name;
  result.place = stored.place;
  result.revision = stored.revision;
  result.expires = stored.expires;
  result.ttl = stored.expires == no_instant ? duration{0} : stored.expires - txn.now();
  if (stored.attributes.priority < request.item.attributes.priority) result.caveats |= caveat::priority_lowered;
  // The copies of a topic have their own ttl.
  if (!request.command.audience && expires_while_delayed(stored, txn.now()))
    result.caveats |= caveat::expires_before_due;
  if (out.leaves_copies) result.caveats |= caveat::copies_remain;
  return errc::ok;
}

errc put_one(work& w, queue_state& q, const insert_item& item, const body_ref& body, const insert& whole,
             insert_result& result, std::uint64_t& dropped, const refused_producers& refused) {
  std::optional<sequenced_item> known;
  if (is_sequenced(item)) {
    // Looked at first: the repeat of what was stored is none of what may refuse it by now.
    known = look_up(w, q, item);
    if (!w.ok()) return errc::not_here;
    if (known->duplicate) {
      if (!w.spend()) return errc::busy;
      result.status = insert_status::duplicate;
      result.name = item.name;
      return errc::ok;
    }
    if (const errc problem = refused.problem_for(item); problem != errc::ok) return problem;
  }
  const errc problem = insert_message(w, q, {whole, item, known ? &*known : nullptr}, body, result, dropped);
  if (known && problem == errc::ok) note_stored(w, q, item, *known);
  return problem;
}

body_ref body_of(const work& w, const insert_item& item) {
  return {w.index(), item.body, item.body_size, item.body_hash};
}

// Stores an item, unless one with its id was stored before: then that one's answer is this one's, too. `ids` gets what
// has to be forgotten one day.
errc put_item(work& w, queue_state& q, const insert_item& item, const insert& whole, insert_result& result,
              std::uint64_t& dropped, std::vector<std::string>& ids, const refused_producers& refused) {
  const body_ref body = body_of(w, item);
  if (item.once == once_in::always || item.refused != errc::ok)
    return put_one(w, q, item, body, whole, result, dropped, refused);
  const known_id id = look_up_id(w, q, item);
  if (!w.ok()) return errc::not_here;
  if (id.first) {
    if (!w.spend()) return errc::busy;
    result.status = insert_status::duplicate;
    result.name = item.name;
    result.place = id.first->place;
    const instant id_time = whole.audience ? id.first->at + date_offset(w) : id.first->at; // as in publish()
    result.id = message_id::make(id_time.ms, w.shard(), id.first->place.value, id.first->is_marked);
    return errc::ok;
  }
  if (id.stored.empty() && w.memory(q).ids >= limits::dedupe_ids_max) return errc::dedupe_full;
  const errc problem = put_one(w, q, item, body, whole, result, dropped, refused);
  if (problem != errc::ok || result.status != insert_status::created) return problem;
  note_id(w, q, id, result.place, whole.bounds.window);
  ids.push_back(id.rest);
  return problem;
}

insert_result failure(errc problem) {
  insert_result result;
  result.problem = problem;
  return result;
}

// The whole request is refused, whatever is in it.
void refuse(work& w, const insert& what, errc problem, insert_reply& out) {
  out.problem = problem;
  for (const auto& item : what.items) {
    out.items.push_back(failure(problem));
    not_stored(w, item);
  }
}

// All or nothing, and it was nothing: who is not at fault has failed without a problem of its own.
void reject(work& w, queue_state& q, const insert& what, insert_reply& out) {
  w.roll_back(q);
  mark_oversized_batch(w, q.record, what, out);
  out.problem = errc::batch_rejected;
  out.dropped = 0;
  for (auto& result : out.items) {
    result = failure(result.status == insert_status::failed ? result.problem : errc::ok);
  }
  for (const auto& item : what.items) not_stored(w, item);
}

bool has_too_many_copies(const work& w, const queue_state& q, const insert& what) {
  if (what.audience) {
    std::size_t messages = 0;
    for (const auto& item : what.items) messages += 1 + item.recipients.count();
    return messages > atomic_messages_max;
  }
  const auto live = static_cast<std::size_t>(std::ranges::count_if(
      q.record.fanout.subscribers, [&](const subscriber& one) { return !one.has_expired(w.now()); }));
  return live > 0 && !what.skips_copies && what.items.size() * (1 + live) > atomic_messages_max;
}

/// An insert would create an ordinary queue, whose messages no subscription gets and which blocks a new topic.
bool is_deleted_topic(work& txn, const queue_state& queue) {
  return !queue.record.has_settings() && is_reserved_for_topic(queue.ref.queue) && txn.version() >= version_topics &&
         is_deletion_remembered(txn.state(), queue.ref);
}

/// Gives a new *.fifo queue its first settings, and with them its order, when it gets a message with a group.
void register_fifo_queue(work& txn, queue_state& queue, const insert& command) {
  if (queue.record.has_settings() || queue.exists() || !queue.ref.queue.ends_with(fifo_suffix)) return;
  const auto has_group = [](const insert_item& item) { return !item.attributes.group.empty(); };
  if (txn.version() < version_0_10 || std::ranges::none_of(command.items, has_group)) return;
  configure registration;
  registration.to.values.labels[registered_label] = "true";
  registration.fallback = command.fallback;
  static_cast<void>(run(txn, queue, registration)); // a quota that refuses it also refuses the message
}

insert_reply put_all(work& w, queue_state& q, const insert& what) {
  insert_reply out;
  out.items.reserve(what.items.size());
  if (!q.record.has_settings() && is_former_delivery_queue(w, q)) {
    refuse(w, what, errc::subscription_not_found, out);
    return out;
  }
  if (is_deleted_topic(w, q)) {
    refuse(w, what, errc::not_a_topic, out);
    return out;
  }
  if (is_paused_for(q.record, arrival_kind::insert)) {
    refuse(w, what, errc::queue_paused, out);
    return out;
  }
  if (what.atomic && has_too_many_copies(w, q, what)) {
    refuse(w, what, errc::too_many_copies, out);
    return out;
  }
  if (what.atomic) w.mark(q);
  register_fifo_queue(w, q, what);
  if (!w.ok()) return out;
  bool failed = false;
  std::vector<std::string> ids;
  refused_producers refused;
  for (const auto& item : what.items) {
    insert_result& result = out.items.emplace_back();
    result.problem = put_item(w, q, item, what, result, out.dropped, ids, refused);
    if (!w.ok()) return out;
    if (!what.atomic) refused.note(w, item, result.problem);
    if (result.problem == errc::ok && result.status != insert_status::duplicate) continue;
    not_stored(w, item);
    if (result.problem == errc::ok) continue;
    result = failure(result.problem);
    failed = true;
  }
  if (!ids.empty()) note_ids_due(w, q, ids, what.bounds.window);
  if (what.atomic && failed)
    reject(w, q, what, out);
  else if (what.atomic)
    w.keep();
  return out;
}

// The repeat of a batch: what was stored is answered as it was, and what was refused for want of room is tried again.
insert_reply put_rest(work& w, queue_state& q, const keyed_request& key, const insert& what) {
  insert_reply out = repeat_of(w, *key.record, what);
  const bool paused =
      is_paused_for(q.record, arrival_kind::insert) || is_former_delivery_queue(w, q) || is_deleted_topic(w, q);
  std::vector<std::string> ids;
  refused_producers refused;
  for (std::size_t n = 0; n < what.items.size(); ++n) {
    const insert_item& item = what.items[n];
    insert_result& result = out.items[n];
    if (result.status != insert_status::failed || !is_passing(result.problem) || paused) {
      not_stored(w, item);
      continue;
    }
    insert_result made;
    made.problem = put_item(w, q, item, what, made, out.dropped, ids, refused);
    if (!w.ok()) return out;
    refused.note(w, item, made.problem);
    if (made.problem != errc::ok || made.status == insert_status::duplicate) not_stored(w, item);
    result = made.problem == errc::ok ? std::move(made) : failure(made.problem);
  }
  if (!ids.empty()) note_ids_due(w, q, ids, what.bounds.window);
  remember_more(w, q, key, out);
  return out;
}

/// The message is stored and its schedule advances, or neither happens.
insert_reply put_scheduled(work& txn, queue_state& queue, const insert& command, const schedule_run& planned) {
  insert_reply out;
  const errc problem = command.items.size() == 1 ? check_schedule_run(txn, queue, planned) : errc::invalid_parameter;
  if (problem != errc::ok) {
    refuse(txn, command, problem, out);
    return out;
  }
  out = put_all(txn, queue, command);
  if (txn.ok() && out.items.front().status != insert_status::failed)
    complete_schedule_run(txn, queue, planned, out.items.front().id);
  return out;
}

insert_reply put_parts(work& txn, queue_state& queue, const insert& command, const parts_sender& sender) {
  const auto tally = begin_sending(txn, queue, sender, command.fallback);
  if (tally) request_parts(txn, tally->record, command);
  if (tally && txn.ok()) return put_all(txn, queue, command);
  insert_reply out;
  refuse(txn, command, tally.error_or(errc::not_here), out);
  return out;
}

insert_reply put_request(work& w, queue_state& q, const insert& what) {
  if (what.sender) return put_parts(w, q, what, *what.sender);
  if (const errc problem = check_audience(w, q, what); problem != errc::ok || !w.ok()) {
    insert_reply refused;
    refuse(w, what, problem, refused);
    return refused;
  }
  const auto put_new = [&] {
    return what.scheduled ? put_scheduled(w, q, what, *what.scheduled) : put_all(w, q, what);
  };
  if (what.idempotency_key.empty() || (what.scheduled && w.version() < version_0_10)) return put_new();
  insert_reply out;
  auto key = recall(w, q, what.idempotency_key);
  if (!w.ok()) return out;
  const hash128 identity =
      w.version() >= version_0_10 ? what.untraced_hash.value_or(what.request_hash) : what.request_hash;
  if (key.is_repeat) {
    // A key from before version_0_10 has the hash of the whole request.
    const bool same = (key.record->request == identity || key.record->request == what.request_hash) &&
                      std::holds_alternative<remembered_insert>(key.record->answer);
    const bool as_long = same && what.items.size() == std::get<remembered_insert>(key.record->answer).size();
    // Keys outlive a partitioned queue. After its end, this shard gets other items of the batch than it remembers.
    if (!same || (!as_long && q.record.partition.has_layout())) {
      refuse(w, what, errc::idempotency_key_reused, out);
      return out;
    }
    if (w.version() >= version_repeats_refused && as_long) return put_rest(w, q, key, what);
    for (const auto& item : what.items) not_stored(w, item);
    return repeat_of(w, *key.record, what);
  }
  if (what.only_replays) {
    refuse(w, what, errc::message_not_found, out);
    return out;
  }
  if (const errc problem = reserve(w, q, key, what.bounds, &what.fallback); problem != errc::ok) {
    refuse(w, what, problem, out);
    return out;
  }
  out = put_new();
  if (!w.ok()) return out;
  // What was refused may be sent again with the same key, and then be stored.
  if (is_worth_remembering(out))
    remember(w, q, key, identity, to_remember(out));
  else
    release(w, q, key);
  return out;
}

/// The room_limit behind the problem of an item, or 0. `queue` is as the command has left it.
std::uint8_t limit_behind(errc problem, const queue_record& queue, const insert& command) {
  if (problem == errc::quota_exceeded) return room_limit::account;
  if (problem == errc::dedupe_full) return room_limit::deduplication;
  if (problem != errc::queue_full) return 0;
  const std::uint64_t needed = queue.messages() + (command.atomic ? command.items.size() : 1);
  return needed > size_limits_of(queue, command.fallback).messages ? room_limit::max_messages : room_limit::max_bytes;
}

} // namespace

void not_stored(work& w, const insert_item& item) {
  if (item.refused == errc::ok) w.body_gone(body_of(w, item));
}

insert_reply run(work& txn, queue_state& queue, const insert& command) {
  insert_reply out = put_request(txn, queue, command);
  for (const auto& item : out.items) out.refused_by |= limit_behind(item.problem, queue.record, command);
  return out;
}

} // namespace burrow::queue
