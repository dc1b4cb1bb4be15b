#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"
#include "test/support/queue/queue_check.hpp"

namespace burrow::test {
namespace {

using namespace queue;

/// Each shared body has one record, which counts exactly the messages that refer to it.
std::string check_shared_bodies(const map_view& state) {
  std::map<std::string, shared_body> counted;
  std::map<std::string, std::string> stored, wanted;
  const auto count = [&](const body_ref& body) {
    if (body.shared) ++counted.try_emplace(key::shared_body(body), shared_body{body, 0}).first->second.holders;
  };
  for (const auto& [k, v] : state.pairs) {
    if (key::is_message(k)) count(decode_message({key::last_number(k)}, v).value_or(stored_message{}).item.body);
    if (key::is_leaving(k)) count(decode_leaving(key::move_of(k), v).value_or(leaving_message{}).moved.what.body);
    if (k.front() == key::shared_body_family) stored.emplace(k, v);
  }
  for (const auto& [k, body] : counted) wanted.emplace(k, encode(body));
  return stored == wanted ? "" : "holders of shared bodies\n";
}

} // namespace

subscriptions_check check_subscriptions(const map_view& state) {
  subscriptions_check out{check_shared_bodies(state), {}};
  std::map<queue_ref, queue_fanout> stored, wanted;
  for (const auto& [k, v] : state.pairs) {
    if (k.front() == key::queue_family) {
      auto record = decode_queue(v).value_or(queue_record{});
      if (auto& target = record.fanout.target) {
        if (target->retry_at != no_instant && record.messages() > 0 &&
            (record.registered == no_instant || record.registered > target->retry_at))
          out.wrong += "a deleted target is not tried again in time\n";
        target->missing_since = target->last_refused = target->retry_at = no_instant;
      }
      const delivery_upkeep upkeep = record.fanout.upkeep;
      if (upkeep.max_backlog > 0 && record.messages() - record.moves.lined > upkeep.max_backlog &&
          upkeep.due == no_instant)
        out.wrong += "a backlog stays over its limit\n";
      record.fanout.upkeep = {.max_backlog = upkeep.max_backlog, .retry_next = {}, .retry_end = {}};
      record.fanout.health = {};
      if (record.fanout.is_used()) stored.emplace(key::queue_of(k), record.fanout);
      if (record.fanout.is_delivery && !record.has_settings()) out.wrong += "a delivery queue without settings\n";
    }
    if (k.front() != key::subscription_family) continue;
    const auto x = decode_subscription(k, v);
    if (!x) return {"undecodable subscription\n", {}};
    const subscription& record = x->record;
    out.tenants.push_back(x->source.tenant);
    const message_id id = message_id::parse26(record.id).value();
    wanted[x->source].subscribers.push_back(
        x->is_closed ? subscriber{id, instant{1}}
                     : subscriber{id, record.expires, record.options.controls.copies_arrivals});
    queue_fanout& delivery = wanted[x->delivery_queue()];
    delivery.is_delivery = true;
    delivery.upkeep.max_backlog = record.options.controls.max_backlog;
    delivery.is_enveloped = record.options.topic.enveloped;
    if (const subscription_options& options = record.options; options.url.empty()) {
      delivery.target = forward_target{.queue = options.queue,
                                       .shard = options.shard,
                                       .fallback_ttl_s = x->fallback_ttl_s,
                                       .skips_missing = options.format == delivery_format::sns,
                                       .dead_letter = options.dead_letter,
                                       .dead_letter_shard = options.topic.dead_letter_shard};
    }
    if (record.expires != no_instant) out.deadlines[key::due(record.expires, {x->number})] = deadline_value(*x);
  }
  if (stored != wanted) out.wrong += "queues and subscriptions disagree\n";
  return out;
}

} // namespace burrow::test
