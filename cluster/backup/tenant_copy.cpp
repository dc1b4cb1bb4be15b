#include "cluster/backup/tenant_copy.hpp"

#include "cluster/backup/queue_index.hpp"
#include "cluster/replica/time/dates.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

error undecodable(shard_id shard) { return {errc::corrupt, about(shard) + "a record cannot be decoded"}; }

error missing_shard(shard_id shard) {
  return {errc::config_invalid, about(shard) + "this partial backup lacks it, and the tenant uses it"};
}

} // namespace

result<void> tenant_copy::load(target& from, const manifest& backup, const read_observer& observer) {
  shards_ = placement::shards_of(selection_.tenant, backup.routing);
  for (const auto shard : shards_)
    if (auto loaded = load_one(from, backup, shard, observer); !loaded) return loaded;
  if (!wide_) return {};
  // The layouts are not enough: a partition of a deleted queue may still have dead letters on their way.
  for (const auto& copy : backup.shards) {
    if (copy.shard.value == 0 || std::ranges::count(shards_, copy.shard) > 0) continue;
    shards_.push_back(copy.shard);
    if (auto loaded = load_one(from, backup, copy.shard, observer); !loaded) return loaded;
  }
  for (const auto& entry : layouts_) {
    if (!entry.second.is_live() || !is_selected({selection_.tenant, entry.first})) continue;
    if (entry.second.shard != entry.second.layout.shards.front()) ++queues_;
    for (const auto shard : entry.second.layout.shards)
      if (backup.find(shard) == nullptr) return missing_shard(shard);
  }
  return {};
}

result<void> tenant_copy::load_one(target& from, const manifest& backup, shard_id shard,
                                   const read_observer& observer) {
  using namespace queue;
  const auto* const copy = backup.find(shard);
  const bool is_whole_tenant = selection_.queue.empty();
  if (copy == nullptr)
    return is_whole_tenant || shard == placement::shard_of(selection_, backup.routing) ? missing_shard(shard)
                                                                                       : result<void>{};
  const auto is_own = [prefix = selection_.tenant + '\0'](std::string_view key) {
    return key.substr(1).starts_with(prefix);
  };
  const duration date_offset = date_offsets_[shard] = copy->applied.offsets.date;
  queue_index own;
  const auto wanted = [&](std::string_view key, std::string_view value) {
    switch (key.front()) {
    case key::queue_family:
      if (!is_own(key)) return false;
      if (is_selected(key::queue_of(key))) own.add(key, value);
      note_queue(shard, key, value);
      return true;
    case key::settings_family: return is_own(key);
    case key::wide_family: wide_ = wide_ || key == key::wide(selection_.tenant); return false;
    case key::subscription_family:
      if (auto one = is_own(key) ? decode_subscription(key, value) : std::nullopt; one && is_selected(one->source)) {
        one->record.expires = shifted(one->record.expires, date_offset);
        one->record.previous_secret_expires = shifted(one->record.previous_secret_expires, date_offset);
        subscriptions_.push_back(std::move(*one));
      }
      return false;
    case key::schedule_family:
    case key::schedule_message_family:
      return is_own(key) &&
             (is_whole_tenant || key.substr(selection_.tenant.size() + 2).starts_with(selection_.queue + '\0'));
    case key::leaving_family: {
      const auto leaving = decode_leaving(key::move_of(key), value);
      return leaving && (is_selected(leaving->from) || is_selected(leaving->moved.to));
    }
    case key::source_family:
    case key::arrived_family: return true;
    default: return own.owner_of(key) != nullptr;
    }
  };
  return load_shard(from, backup, *copy, scratch_, wanted, observer, &damage_);
}

void tenant_copy::note_queue(shard_id shard, std::string_view key, std::string_view value) {
  const auto record = queue::decode_queue(value).value_or(queue::queue_record{}); // a visit reports a bad one
  if (is_selected(queue::key::queue_of(key))) {
    queues_ += record.is_counted() ? 1 : 0;
    body_bytes_ += record.bytes;
    has_delivery_queue_ = has_delivery_queue_ || record.fanout.is_delivery;
  }
  if (!record.partition.has_layout()) return;
  wide_ = true;
  auto& latest = layouts_[queue::key::queue_of(key).queue];
  const auto revision = record.partition.layout.revision;
  if (revision > latest.layout.revision || (revision == latest.layout.revision && record.partition.index == 0))
    latest = {shard, record.partition.layout};
}

std::vector<shard_id> tenant_copy::partitions_of(const std::string& name) const {
  const auto found = layouts_.find(name);
  return found != layouts_.end() && found->second.is_live() ? found->second.layout.shards : std::vector<shard_id>{};
}

result<void> tenant_copy::for_each_queue(const queue_visitor& each) const {
  for (const auto shard : shards_) {
    auto done = scan(shard, {&queue::key::queue_family, 1}, [&](std::string_view key, std::string_view value) {
      const auto name = queue::key::queue_of(key);
      if (!is_selected(name)) return result<void>{};
      const auto record = queue::decode_queue(value);
      return record ? each(shard, name, *record) : undecodable(shard);
    });
    if (!done) return done;
  }
  return {};
}

result<void> tenant_copy::for_each_settings(const settings_visitor& each) const {
  return for_each_queue([&](shard_id shard, const queue_ref& name, const queue::queue_record& record) {
    return visit_settings(shard, name, record, each);
  });
}

result<void> tenant_copy::for_each_delivery_settings(const settings_visitor& each) const {
  for (const auto& subscription : subscriptions_) {
    const auto name = subscription.delivery_queue();
    for (const auto shard : shards_) {
      const auto stored = get(shard, queue::key::queue(name));
      if (!stored) return stored.error();
      const auto& bytes = *stored;
      if (!bytes) continue;
      const auto record = queue::decode_queue(*bytes);
      if (!record) return undecodable(shard);
      if (auto done = visit_settings(shard, name, *record, each); !done) return done;
    }
  }
  return {};
}

result<void> tenant_copy::for_each_message(const message_visitor& each) const {
  const message_visitor with_dates = [&](staged_message message) {
    shift_times(message.moved, date_offsets_.at(message.shard));
    return each(std::move(message));
  };
  const auto messages = [&](shard_id shard, const queue_ref& name, const queue::queue_record& record) {
    return visit_queue(shard, name, record, with_dates);
  };
  if (auto done = for_each_queue(messages); !done) return done;
  for (const auto shard : shards_) {
    auto done = scan(shard, {&queue::key::leaving_family, 1}, [&](std::string_view key, std::string_view value) {
      return visit_leaving(shard, key, value, with_dates);
    });
    if (!done) return done;
  }
  return {};
}

result<void> tenant_copy::for_each_schedule(const std::function<result<void>(queue::schedule)>& each) const {
  for (const auto shard : shards_) {
    const auto visit = [&](std::string_view key, std::string_view value) -> result<void> {
      auto stored = queue::decode_schedule(key, value);
      if (!stored) return undecodable(shard);
      queue::schedule& item = stored->item;
      const auto message = get(shard, queue::key::schedule_message(item.queue, item.name));
      if (!message) return message.error();
      if (*message) item.message = queue::decode_schedule_message(**message);
      if (item.message) return each(std::move(item));
      return damage_.shards.contains(shard) ? result<void>{} : undecodable(shard);
    };
    if (auto done = scan(shard, std::string(1, queue::key::schedule_family), visit); !done) return done;
  }
  return {};
}

result<void> tenant_copy::visit_settings(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                         const settings_visitor& each) const {
  const auto latest = layouts_.find(name.queue);
  const bool is_partitioned = latest != layouts_.end() && latest->second.is_live();
  const bool has_original = is_partitioned ? latest->second.shard == shard : record.partition.index == 0;
  if (!has_original || !record.has_settings()) return {};
  if (record.fanout.is_delivery && name.queue == selection_.queue) return {}; // they belong to its subscription
  queue::settings settings;
  settings.rules = record.rules;
  const auto more = get(shard, queue::key::more_settings(name));
  if (!more) return more.error();
  if (*more && !queue::decode_more(**more, settings)) return undecodable(shard);
  return each(name, std::move(settings));
}

result<void> tenant_copy::visit_queue(shard_id shard, const queue_ref& name, const queue::queue_record& record,
                                      const message_visitor& each) const {
  // The queue was deleted, and this partition had not been told yet.
  if (record.partition.index != 0 && partitions_of(name.queue).empty()) return {};
  const auto messages = queue::key::message(record.number, {}).substr(0, queue::key::kind_bytes);
  const bool moves_expired = record.rules.dead_letter && record.rules.dead_letter->expired;
  return scan(shard, messages, [&](std::string_view key, std::string_view value) -> result<void> {
    auto stored = message_in(record.retention, key, value);
    if (!stored) return undecodable(shard);
    queue::moved_message out;
    out.to = name;
    out.what = std::move(stored->item);
    if (stored->unnamed) out.what.name.clear();
    if (!out.what.claimed && !stored->lined) out.delayed_until = out.what.hidden_until;
    if (out.what.rerun_at != no_instant) { // its claims were those of the body that it replaced
      out.delayed_until = std::exchange(out.what.rerun_at, no_instant);
      out.what.claims = out.what.claims_total = 0;
      out.what.first_claimed = no_instant;
    }
    return each({std::move(out), shard, record.partition.index, moves_expired || stored->lined});
  });
}

result<void> tenant_copy::visit_leaving(shard_id shard, std::string_view key, std::string_view value,
                                        const message_visitor& each) const {
  const auto destination = queue::key::shard_of(key);
  const auto number = queue::key::move_of(key);
  auto leaving = queue::decode_leaving(number, value);
  if (!leaving) return undecodable(shard);
  queue::forget_parts(leaving->moved.what);
  queue::forget_parts(leaving->original);
  const auto arrival = get(destination, queue::key::arrived(shard, number));
  const auto settled = get(destination, queue::key::source(shard));
  const auto target_queue = get(destination, queue::key::queue(leaving->moved.to));
  for (const auto* const read : {&arrival, &settled, &target_queue})
    if (!*read) return read->error();
  const bool was_refused = *arrival == queue::arrival_refused;
  if (*arrival == std::string_view() || (*settled && number < queue::decode_move(**settled))) return {};
  const bool exists =
      *target_queue && queue::decode_queue(**target_queue).value_or(queue::queue_record{}).has_settings();
  if (!was_refused && (exists || !leaving->moved.needs_queue))
    return is_selected(leaving->moved.to) ? each({std::move(leaving->moved), shard}) : result<void>{};
  // Its destination does not exist, so the source would have taken it back.
  queue::moved_message back;
  back.to = leaving->from;
  back.what = leaving->as_returned();
  if (leaving->is_copy()) back.delayed_until = back.what.hidden_until;
  return is_selected(back.to) ? each({std::move(back), shard}) : result<void>{};
}

result<std::optional<std::string>> tenant_copy::read_body(const staged_message& message) const {
  const auto shard = message.shard;
  const auto& ref = message.moved.what.body;
  auto body = scratch_.get(family::body, keys::body(shard, generation{}, ref.index, ref.n), read_tier::disk);
  if (!body) return body.error();
  if (damage_.shards.contains(shard) && (!body->found || hash_of(body->value) != ref.hash)) {
    if (++damage_.lost_messages <= queue::rebuild_report::lost_named_max)
      damage_.lost.push_back({message.moved.to, message.moved.what.shown_id(), "its body is lost"});
    return std::optional<std::string>{};
  }
  if (!body->found) return error{errc::corrupt, about(shard) + "a body is missing"};
  return std::optional(std::move(body->value));
}

result<void> tenant_copy::scan(shard_id shard, std::string_view prefix, const pair_visitor& each) const {
  scan_request request;
  request.from = keys::queue(shard, generation{}, prefix);
  request.to = keys::after_prefix(request.from);
  request.items_max = 256;
  for (bool complete = false; !complete;) {
    const auto page = scratch_.scan(family::queue, request, read_tier::disk);
    if (!page) return page.error();
    for (const auto& [key, value] : page->items)
      if (auto done = each(std::string_view(key).substr(keys::prefix_bytes), value); !done) return done;
    complete = page->complete || page->items.empty();
    if (!complete) request.from = page->items.back().first + '\0';
  }
  return {};
}

result<std::optional<std::string>> tenant_copy::get(shard_id shard, std::string_view key) const {
  auto found = scratch_.get(family::queue, keys::queue(shard, generation{}, key), read_tier::disk);
  if (!found) return found.error();
  return found->found ? std::optional(std::move(found->value)) : std::nullopt;
}

} // namespace burrow::backup
