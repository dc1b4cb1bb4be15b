// Clients that change every queue setting while messages come and go, and that purge and delete queues. Each shard has
// three such queues per tenant. A queue's name contains its shard, as placement would decide it.
#include "cluster/queue/records/frozen/rehash.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "cluster/sim/clients.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

using queue::setting;

constexpr std::uint64_t changing_queues = 3;

std::string changing_name(std::uint64_t number, shard_id shard) {
  return "c" + std::to_string(number % changing_queues) + "-" + std::to_string(shard.value);
}

/// The highest value to draw: low enough for a short run to reach the limit.
std::uint64_t highest_drawn(setting which) {
  switch (which) {
  case setting::max_body: return 150;
  case setting::max_bytes: return 3000;
  case setting::default_hide:
  case setting::max_group_claimed:
  case setting::priorities: return 3;
  default: return 20;
  }
}

queue::configure draw_settings(random& chance, bool with_jobs) {
  queue::configure what;
  what.action = chance.chance(500) ? queue::configure_action::merge : queue::configure_action::replace;
  auto& values = what.to.values;
  queue::each_rule([&]<class T>(setting which, std::optional<T> queue::queue_rules::*member) {
    if (which == setting::partitions) return;    // needs a router, and has a world of its own
    if (which >= setting::expected_wait) return; // drawing these would change the runs of recorded seeds
    if (which >= setting::retry_delay && !with_jobs) return;
    if (!chance.chance(which == setting::groups ? 700 : 150)) return;
    what.to.named |= bit_of(which);
    const auto [low, high] = queue::range_of(which);
    if (chance.chance(850))
      values.rules.*member = static_cast<T>(chance.between(low, std::min(high, highest_drawn(which))));
  });
  if (chance.chance(150)) values.labels["label " + std::to_string(chance.below(3))] = std::to_string(chance.below(9));
  if (chance.chance(150)) what.to.named |= bit_of(setting::zone);
  if (chance.chance(500)) values.zone = "zone";
  return what;
}

queue::configure set_groups(random& chance) {
  queue::configure what;
  what.to.named = bit_of(setting::groups);
  what.to.values.rules.groups = static_cast<queue::group_mode>(chance.below(3));
  return what;
}

queue::configure forget_settings(bool deletes_queue = false) {
  queue::configure what;
  what.action = queue::configure_action::forget;
  what.deletes_queue = deletes_queue;
  return what;
}

queue::take remove_everything() {
  queue::take what;
  what.action = queue::take_action::remove;
  what.match_hidden = true;
  what.limit = 1000;
  return what;
}

queue::take draw_any_take(random& chance) {
  queue::take what;
  what.action = chance.chance(600) ? queue::take_action::claim : static_cast<queue::take_action>(chance.between(1, 2));
  what.limit = static_cast<std::uint32_t>(chance.between(1, chance.chance(50) ? 300 : 4));
  what.match_hidden = chance.chance(100);
  if (chance.chance(150)) what.order = static_cast<queue::take_order>(chance.between(1, 2));
  if (what.action == queue::take_action::claim) what.hide = some_ms(chance, 50, 3'000);
  if (what.action == queue::take_action::change) what.hide = duration{0};
  if (what.action != queue::take_action::remove && chance.chance(100)) what.ttl = some_ms(chance, 500, 20'000);
  return what;
}

/// Turns a claim into a named one, and an extension or release of one message into that of its whole claim.
void use_claim_name(queue::command& c, random& chance) {
  auto* const take = std::get_if<queue::take>(&c.what);
  if (take != nullptr && take->action == queue::take_action::claim && take->limit <= queue::named_claim_messages_max) {
    take->named = true;
    take->grace = some_ms(chance, 0, 5'000);
  }
  const auto* const change = std::get_if<queue::change>(&c.what);
  if (change == nullptr || (c.queue.tenant != changing_tenant && c.queue.tenant != lossy_tenant)) return;
  c.what = queue::renew{*change->targets.front().guard.receipt, *change->hide, some_ms(chance, 0, 5'000)};
}

} // namespace

queue::configure clients::draw_changing_settings(const queue_ref& queue, random& chance) const {
  auto what = draw_settings(chance, plan_.jobs > 0);
  auto& rules = what.to.values.rules;
  if (queue.tenant != lossy_tenant) {
    if (rules.overflow) rules.overflow = queue::overflow_rule::reject;
    return what;
  }
  what.applies_retention = rules.default_ttl_s.has_value();
  if (chance.chance(400)) what.to.named |= bit_of(setting::dead_letter);
  if (chance.chance(200)) return what;
  const shard_id to{static_cast<std::uint16_t>(chance.between(1, plan_.shards))};
  auto& rule = rules.dead_letter.emplace();
  rule.queue = changing_name(chance.next(), to);
  rule.shard = to;
  rule.max_claims = static_cast<std::uint16_t>(chance.between(1, 3));
  rule.expired = chance.chance(500);
  rule.resets_claims = chance.chance(500);
  rule.resets_ttl = chance.chance(500);
  return what;
}

void clients::draw_changing_insert(operation& op, const queue_ref& queue, bool is_burst, random& chance) {
  // A burst holds more messages than one entry regroups.
  draw_insert(op, queue, chance, is_burst ? chance.between(210, 450) : 0);
  const std::uint64_t grouped = chance.chance(400) ? 0 : 800; // per mille
  for (auto& item : std::get<queue::insert>(op.command->what).items) {
    if (is_burst) item.name.clear();
    if (chance.chance(grouped)) item.attributes.group = std::string(1, static_cast<char>('a' + chance.below(3)));
    if (chance.chance(200)) item.attributes.priority = static_cast<std::uint8_t>(chance.below(4));
  }
}

void clients::draw_changing(operation& op, shard_memory& s, random& chance) {
  if (!s.planned.empty()) {
    op.command = std::move(s.planned.front());
    s.planned.pop_front();
    return;
  }
  const auto number = chance.below(changing_queues);
  const tenant_id tenant(chance.chance(600) ? changing_tenant : lossy_tenant);
  const queue_ref queue{tenant, changing_name(number, op.shard)}, other{tenant, changing_name(number + 1, op.shard)};
  const auto what = chance.below(100);
  if (what < 5 && tenant == lossy_tenant) return draw_repeatable(op, s, queue, chance);
  if (what < 35) return draw_changing_insert(op, queue, false, chance);
  if (what < 60) {
    op.command = queue::command{queue, {}, draw_any_take(chance)};
    if (plan_.named_claims) use_claim_name(*op.command, chance);
  } else if (what < 68 && !s.receipts.empty()) {
    draw_receipt(op, s, chance);
    if (plan_.named_claims) use_claim_name(*op.command, chance);
  } else if (what < 74) {
    op.command = queue::command{queue, {}, queue::remove{{{"m" + std::to_string(chance.below(5)), {}}}}};
  } else if (what < 84) {
    op.command = queue::command{queue, {}, draw_changing_settings(queue, chance)};
  } else if (what < 86) {
    op.command = queue::command{queue, {}, queue::purge{chance.chance(500)}};
  } else if (what < 89) { // deletes the queue
    op.command = queue::command{queue, {}, forget_settings(tenant == lossy_tenant)};
    s.planned.push_back({queue, {}, queue::purge{true}});
  } else if (what < 90) { // deletes a queue while another one is being regrouped
    draw_changing_insert(op, queue, true, chance);
    s.planned = {{queue, {}, set_groups(chance)}, {other, {}, forget_settings()}, {other, {}, remove_everything()}};
  } else {
    // Lists fill the caches of the replica that serves them, and of no other.
    queue::list_messages list;
    list.limit = static_cast<std::uint32_t>(chance.between(1, 6));
    list.match_hidden = chance.chance(700);
    op.query = queue::query{queue, list};
  }
}

} // namespace burrow::sim
