// Clients that publish to a queue with subscriptions, change the subscriptions, and consume the copies.
#include "cluster/sim/clients.hpp"
#include "cluster/sim/fanout/fanout_queues.hpp"

namespace burrow::sim {
namespace {

queue::subscribe draw_new_subscription(shard_id here, shard_id next, random& chance) {
  const auto number = chance.below(fanout_subscriptions);
  queue::subscription_options options;
  options.shard = number == 2 ? here : next;
  if (number < 2) options.url = "receiver " + std::to_string(number);
  if (number == 0) options.dead_letter = fanout_name("failed-", next);
  if (number >= 2) options.queue = fanout_name(number == 2 ? "near-" : "far-", options.shard);
  options.max_attempts = 1;
  queue::subscribe what{.id = fanout_id(number), .options = std::move(options), .paused = chance.chance(100)};
  if (chance.chance(100)) what.ttl = some_ms(chance, 100, 5'000);
  return what;
}

queue::action draw_subscription_change(random& chance) {
  if (chance.chance(20)) {
    queue::configure deletion;
    deletion.action = queue::configure_action::forget;
    deletion.deletes_queue = true;
    return deletion;
  }
  const auto id = fanout_id(chance.below(fanout_subscriptions));
  if (chance.chance(80)) return queue::subscribe{.action = queue::subscribe_action::erase, .id = id};
  return queue::subscribe{.action = queue::subscribe_action::change, .id = id, .paused = chance.chance(400)};
}

queue::take draw_fanout_take(random& chance) {
  queue::take take;
  take.limit = static_cast<std::uint32_t>(chance.between(1, 6));
  take.action = chance.chance(700) ? queue::take_action::remove : queue::take_action::claim;
  if (take.action == queue::take_action::claim) take.hide = some_ms(chance, 50, 600);
  return take;
}

} // namespace

void clients::draw_fanout(operation& op, random& chance) {
  const queue_ref source{tenant_id(fanout_tenant), fanout_name(fanout_source_prefix, op.shard)};
  const shard_id next{static_cast<std::uint16_t>(op.shard.value % plan_.shards + 1)};
  const auto what = chance.below(100);
  if (what < 35) {
    draw_insert(op, source, chance);
    std::get<queue::insert>(op.command->what).atomic = chance.chance(300);
  } else if (what < 55) {
    op.command = queue::command{source, {}, draw_new_subscription(op.shard, next, chance)};
  } else if (what < 63) {
    op.command = queue::command{source, {}, draw_subscription_change(chance)};
  } else if (what < 65) {
    op.command = queue::command{source, {}, queue::purge{}};
  } else if (what < 75) {
    op.command = queue::command{source, {}, draw_fanout_take(chance)};
  } else {
    const auto names = fanout_destinations(op.shard);
    op.command = queue::command{{source.tenant, names[chance.below(names.size())]}, {}, draw_fanout_take(chance)};
  }
}

} // namespace burrow::sim
