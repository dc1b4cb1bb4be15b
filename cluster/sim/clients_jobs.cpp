// Workers that report outcomes on queues with a back-off and a rate. checkers/job_promises.hpp follows their messages.
#include "cluster/sim/clients.hpp"

#include <utility>

namespace burrow::sim {
namespace {

constexpr instant run_start{1'700'000'000'000};

queue::configure draw_job_rules(std::size_t shards, random& chance) {
  using queue::setting;
  queue::configure command;
  command.to.named = bit_of(setting::retry_delay) | bit_of(setting::retry_delay_max) | bit_of(setting::rate) |
                     bit_of(setting::rate_period) | bit_of(setting::rate_burst) | bit_of(setting::dead_letter);
  auto& rules = command.to.values.rules;
  const auto between = [&](std::uint64_t low, std::uint64_t high) {
    return static_cast<std::uint32_t>(chance.between(low, high));
  };
  rules.retry_delay_s = between(0, 2);
  rules.retry_delay_max_s = between(1, 4);
  rules.rate = between(0, 12);
  rules.rate_period_s = between(1, 3);
  if (chance.chance(500)) rules.rate_burst = between(1, 5);
  const shard_id to{static_cast<std::uint16_t>(between(1, shards))};
  if (chance.chance(700))
    rules.dead_letter = {"dead-" + std::to_string(to.value), to, static_cast<std::uint16_t>(between(1, 4))};
  return command;
}

queue::settle draw_outcome(const queue::target& claimed, shard_id dead_letter_shard, random& chance) {
  queue::settle_target one{claimed.id, claimed.guard, static_cast<queue::job_outcome>(chance.below(4))};
  if (chance.chance(300)) one.after = some_ms(chance, 0, 2'000);
  if (chance.chance(500)) one.error.assign(chance.between(1, 40), 'e');
  return {{std::move(one)}, {}, dead_letter_shard};
}

/// Endings leave only by the limit of bytes, so that no step of a clock changes a lookup.
void add_endings_and_group_limits(queue::settings_change& change, random& chance) {
  auto& rules = change.values.rules;
  rules.keep_finished_s = 1'209'600;
  rules.keep_finished_bytes = chance.between(500, 5'000);
  rules.groups = queue::group_mode::fair;
  rules.release_holds_group = chance.chance(700);
  rules.group_rate = static_cast<std::uint32_t>(chance.below(10));
  change.named |= bit_of(queue::setting::groups) | queue::later_settings_in(rules);
}

} // namespace

void clients::use_endings(operation& op, const shard_memory& memory, random& chance) {
  queue::action& drawn = op.command.value().what;
  const auto& receipts = memory.job_receipts;
  if (auto* const settings = std::get_if<queue::configure>(&drawn)) {
    add_endings_and_group_limits(settings->to, chance);
  } else if (auto* const batch = std::get_if<queue::insert>(&drawn)) {
    for (auto& item : batch->items) item.attributes.group = item.name.empty() ? "unnamed" : item.name;
  } else if (auto* const outcomes = std::get_if<queue::settle>(&drawn)) {
    for (auto& report : outcomes->targets)
      if (chance.chance(500)) report.result = std::to_string(chance.next());
  } else if (chance.chance(350)) {
    queue::get_jobs lookup{{"m0", "m1", "m2", "m3", "m4"}, true};
    for (const auto& one : receipts) lookup.ids.push_back(one.target.id);
    op.query = queue::query{op.queue(), std::move(lookup)};
    op.command.reset();
  } else if (chance.chance(30)) {
    drawn = queue::purge{};
  } else if (chance.chance(60)) {
    drawn = queue::remove{{{"m" + std::to_string(chance.below(5)), {}}}};
  } else if (!receipts.empty() && chance.chance(150)) {
    queue::target report = receipts.back().target;
    report.progress = std::to_string(chance.below(100));
    drawn = queue::change{{std::move(report)}, {}, {}};
  }
}

void clients::draw_job(operation& op, shard_memory& memory, random& chance) {
  const queue_ref name = jobs_queue_of(op.shard);
  const auto action = chance.below(100);
  if (action < 2 || !std::exchange(memory.has_job_rules, true)) {
    op.command = queue::command{name, {}, draw_job_rules(plan_.shards, chance)};
  } else if (action < 25) {
    draw_insert(op, name, chance);
    auto& batch = std::get<queue::insert>(op.command.value().what);
    batch.waits_for_claim = chance.chance(700);
    for (auto& item : batch.items) {
      item.ttl.reset();
      // Half of the delays become due times in the first minute of the run, so some are in the past.
      if (item.hide && item.hide->count() % 2 == 0) item.due = run_start + 20 * *std::exchange(item.hide, std::nullopt);
    }
  } else if (action < 55 && !memory.job_receipts.empty()) {
    const shard_id next{static_cast<std::uint16_t>(op.shard.value % plan_.shards + 1)};
    op.command = queue::command{name, {}, draw_outcome(memory.job_receipts.back().target, next, chance)};
    if (chance.chance(900)) memory.job_receipts.pop_back();
  } else {
    queue::take take;
    take.action = chance.chance(900) ? queue::take_action::claim : queue::take_action::remove;
    take.limit = static_cast<std::uint32_t>(chance.between(1, 4));
    if (take.action == queue::take_action::claim) take.hide = some_ms(chance, 1, 1'500);
    op.command = queue::command{name, {}, take};
  }
}

} // namespace burrow::sim
