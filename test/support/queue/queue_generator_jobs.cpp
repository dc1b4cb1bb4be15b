#include "test/support/queue/queue_generator_jobs.hpp"

#include "cluster/queue/types/tasks/stamp.hpp"
#include "cluster/queue/types/version.hpp"

namespace burrow::test {
namespace {

void draw_job_settings(queue::settings_change& change, random& chance) {
  const auto draw = [&](queue::setting which, std::optional<std::uint32_t>& value, std::uint64_t low,
                        std::uint64_t high) {
    if (!chance.chance(500)) return;
    change.named |= queue::bit_of(which);
    if (chance.chance(900)) value = static_cast<std::uint32_t>(chance.between(low, high));
  };
  auto& rules = change.values.rules;
  draw(queue::setting::retry_delay, rules.retry_delay_s, 0, 3);
  draw(queue::setting::retry_delay_max, rules.retry_delay_max_s, 1, 8);
  draw(queue::setting::rate, rules.rate, 0, 7);
  draw(queue::setting::rate_period, rules.rate_period_s, 1, 30);
  draw(queue::setting::rate_burst, rules.rate_burst, 1, 5);
}

/// Null if no message of the queue has a receipt.
const queue::message* draw_received(const queue_model::messages* stored, random& chance) {
  if (stored == nullptr) return nullptr;
  std::vector<const queue::message*> received;
  for (const auto& one : *stored)
    if (one.m.claim.value != 0) received.push_back(&one.m);
  return received.empty() ? nullptr : received[chance.below(received.size())];
}

queue::settle draw_outcomes(const std::vector<queue::target>& targets, const queue_model::messages* stored,
                            random& chance) {
  queue::settle command;
  for (const auto& drawn : targets) {
    queue::settle_target one{drawn.id, drawn.guard, static_cast<queue::job_outcome>(chance.below(4))};
    if (const auto* const received = draw_received(stored, chance); received != nullptr && chance.chance(900)) {
      one.id = received->shown_id();
      one.guard = {};
      one.guard.receipt = received->claim;
    }
    if (chance.chance(400)) one.after = duration{static_cast<std::int64_t>(chance.below(4) * 1500)};
    if (chance.chance(600)) one.error.assign(chance.between(1, 90), 'e');
    command.targets.push_back(std::move(one));
  }
  return command;
}

void draw_imports(queue::insert& batch, random& chance) {
  for (auto& item : batch.items) {
    if (chance.chance(300)) item.default_ttl = duration{static_cast<std::int64_t>(chance.below(30'000))};
    if (chance.chance(100)) item.deduplication_id.assign(chance.between(1, 128), 'd');
  }
}

instant draw_due_time(instant now, random& chance) {
  const duration offset{static_cast<std::int64_t>(chance.below(12'000)) - 2'000};
  return now + offset + std::chrono::seconds(chance.chance(50) ? limits::delay_s_max : 0);
}

queue::configure draw_group_limits(std::uint16_t version, random& chance) {
  using queue::setting;
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.named =
      bit_of(setting::order) | bit_of(setting::priorities) | bit_of(setting::rate) | bit_of(setting::pause_take);
  for (const auto which :
       {setting::groups, setting::release_holds_group, setting::group_rate, setting::group_rate_period})
    if (chance.chance(700)) change.to.named |= bit_of(which);
  auto& rules = change.to.values.rules;
  rules.groups = chance.chance(500) ? queue::group_mode::fair : queue::group_mode::fifo;
  rules.release_holds_group = chance.chance(800);
  const bool has_burst = chance.chance(300);
  rules.group_rate = static_cast<std::uint32_t>(has_burst ? chance.between(11, 30) : chance.below(4));
  rules.group_rate_period_s = static_cast<std::uint32_t>(has_burst ? 1 : chance.between(1, 30));
  if (version >= queue::version_0_7) {
    change.to.named |= bit_of(setting::group_rate_burst);
    if (chance.chance(400)) rules.group_rate_burst = static_cast<std::uint32_t>(chance.between(1, 4));
  }
  return change;
}

void draw_keep_finished(queue::settings_change& change, random& chance) {
  change.named |= bit_of(queue::setting::keep_finished);
  change.values.rules.keep_finished_s = static_cast<std::uint32_t>(chance.below(12) * 5);
}

queue::action draw_report(const queue::message& job, random& chance) {
  queue::condition guard;
  if (chance.chance(900)) guard.receipt = job.claim;
  const std::string text = std::to_string(chance.below(2000));
  if (chance.chance(300)) return queue::settle{{{.id = job.shown_id(), .guard = guard, .result = text}}};
  queue::change report{{{job.shown_id(), guard, text}}, {}, {}};
  if (chance.chance(700)) report.hide = std::chrono::seconds(chance.below(6));
  return report;
}

} // namespace

void use_endings(queue::command& drawn, const queue_model& model, random& chance) {
  if (auto* const batch = std::get_if<queue::insert>(&drawn.what)) batch->fallback.tenant_bytes_max = 0;
  if (model.version < queue::version_0_6 || drawn.request != queue::request_id{}) return;
  const auto* const stored = model.of(drawn.queue);
  if (auto* const change = std::get_if<queue::configure>(&drawn.what)) {
    draw_keep_finished(change->to, chance);
  } else if (auto* const task = std::get_if<queue::redrive>(&drawn.what)) {
    if (stored != nullptr && task->idempotency_key.empty() && chance.chance(500))
      task->ids.push_back(queue::stamped_id(stored->at(chance.below(stored->size())).m));
  } else if (std::holds_alternative<queue::clock>(drawn.what) || std::holds_alternative<queue::take>(drawn.what)) {
    if (!model.rules_of(drawn.queue).keeps_endings() && chance.chance(600)) {
      queue::configure merge;
      merge.action = queue::configure_action::merge;
      draw_keep_finished(merge.to, chance);
      drawn.what = merge;
    } else if (const auto* const job = draw_received(stored, chance); job != nullptr && chance.chance(600)) {
      drawn.what = draw_report(*job, chance);
    }
  }
}

void use_group_limits(queue::command& drawn, const queue_model& model, random& chance) {
  if (model.version < queue::version_0_6 || drawn.request != queue::request_id{}) return;
  if (!std::holds_alternative<queue::clock>(drawn.what) && !std::holds_alternative<queue::take>(drawn.what)) return;
  if (chance.chance(model.rules_of(drawn.queue).limits_groups() ? 50 : 700)) {
    drawn.what = draw_group_limits(model.version, chance);
  } else if (const auto* const job = draw_received(model.of(drawn.queue), chance);
             job != nullptr && chance.chance(600)) {
    queue::settle_target release{job->shown_id(), {}, queue::job_outcome::release, duration(chance.below(5) * 4000)};
    release.guard.receipt = job->claim;
    drawn.what = queue::settle{{release}};
  }
}

void use_due_times(queue::command& drawn, instant now, random& chance) {
  if (auto* const batch = std::get_if<queue::insert>(&drawn.what)) {
    for (auto& item : batch->items) {
      if (!chance.chance(300)) continue;
      item.hide.reset();
      item.due = draw_due_time(now, chance);
    }
  } else if (auto* const change = std::get_if<queue::change>(&drawn.what); change != nullptr && chance.chance(500)) {
    change->hide.reset();
    change->due = draw_due_time(now, chance);
  }
}

void use_jobs(queue::command& drawn, const queue_model& model, random& chance) {
  if (model.version < queue::version_jobs) return;
  const auto* const stored = model.of(drawn.queue);
  if (auto* const change = std::get_if<queue::configure>(&drawn.what)) {
    if (change->action != queue::configure_action::forget) draw_job_settings(change->to, chance);
  } else if (auto* const batch = std::get_if<queue::insert>(&drawn.what)) {
    batch->waits_for_claim = chance.chance(600);
    if (model.version >= queue::version_0_5) draw_imports(*batch, chance);
    const auto* const received = draw_received(stored, chance);
    if (received == nullptr || batch->items.empty() || !chance.chance(400)) return;
    batch->items.front().name = received->name;
    if (chance.chance(800)) batch->items.front().attributes.group = received->attributes.group;
  } else if (auto* const claim = std::get_if<queue::take>(&drawn.what)) {
    if (model.version >= queue::version_job_progress && chance.chance(400))
      claim->batching = queue::group_batching::one_per_group;
  } else if (const auto* const removal = std::get_if<queue::remove>(&drawn.what)) {
    if (chance.chance(700)) drawn.what = draw_outcomes(removal->targets, stored, chance);
  } else if (const auto* const extension = std::get_if<queue::change>(&drawn.what)) {
    if (chance.chance(500)) drawn.what = draw_outcomes(extension->targets, stored, chance);
  }
}

} // namespace burrow::test
