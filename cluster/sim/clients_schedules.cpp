// Clients that define schedules, and others that act as competing schedulers: they read a schedule, and send the run
// that it calls for at any later time, to any leader, and perhaps several times.
#include "cluster/schedule/runs.hpp"
#include "cluster/sim/clients.hpp"

namespace burrow::sim {
namespace {

constexpr std::size_t planned_runs_max = 12;

queue::change_schedule draw_schedule_definition(random& chance) {
  const std::uint64_t number = chance.below(4);
  queue::change_schedule command{.run = {.name = "s" + std::to_string(number)}};
  if (chance.chance(30)) {
    command.action = chance.chance(700) ? queue::schedule_action::set_paused : queue::schedule_action::erase;
    command.paused = chance.chance(500);
    return command;
  }
  // Most puts keep the timing, or nothing would ever be due.
  if (number == 3)
    command.timing = {"* * * * *", "UTC"};
  else
    command.timing.every_s = chance.chance(20) ? 11 : 10;
  command.message.body = "run " + std::to_string(chance.below(2));
  command.skips_overlap = number == 1;
  return command;
}

queue::action draw_other_timed_command(random& chance) {
  if (chance.chance(600)) {
    queue::take take;
    take.action = queue::take_action::remove;
    return take;
  }
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.named = queue::bit_of(queue::setting::pause_insert);
  change.to.values.rules.pause_insert = chance.chance(300);
  return change;
}

operation as_simulated(shard_id shard, const burrow::operation& planned) {
  operation op;
  op.shard = shard;
  op.bodies = planned.bodies;
  if (const auto* const insert = std::get_if<queue::insert>(&planned.what))
    op.command = queue::command{planned.queue, {}, *insert};
  else
    op.command = queue::command{planned.queue, {}, std::get<queue::change_schedule>(planned.what)};
  return op;
}

} // namespace

void clients::draw_schedule(operation& op, shard_memory& memory, random& chance) {
  const queue_ref name{tenant_id(timed_tenant), "t" + std::to_string(op.shard.value)};
  auto& runs = memory.planned_runs;
  const auto choice = chance.below(100);
  if (choice < 50 && !runs.empty()) {
    const auto picked = runs.begin() + static_cast<std::ptrdiff_t>(chance.below(runs.size()));
    op = *picked;
    if (chance.chance(600)) runs.erase(picked);
  } else if (choice < 80) {
    op.query = queue::query{name, queue::list_schedules{.with_messages = true}};
  } else if (choice < 95) {
    op.command = queue::command{name, {}, draw_schedule_definition(chance)};
  } else {
    op.command = queue::command{name, {}, draw_other_timed_command(chance)};
  }
}

void clients::learn_schedules(const operation& op) {
  auto& runs = plain_[op.shard.value - 1].planned_runs;
  if (const auto* const page = op.answer ? std::get_if<queue::schedules_answer>(&*op.answer) : nullptr) {
    const auto only_utc = [](const std::string&) { return std::optional(cctz::utc_time_zone()); };
    // Some schedulers believe that it is later than it is.
    const instant now = page->now + std::chrono::seconds(op.number % 4 == 0 ? 5 : 0);
    for (const auto& item : page->items)
      if (!item.paused && item.due <= now)
        runs.push_back(as_simulated(op.shard, schedules::plan_run(item, now, only_utc)));
  }
  const auto* const reply = op.reply ? std::get_if<queue::insert_reply>(&*op.reply) : nullptr;
  if (const errc problem = reply != nullptr ? reply->items.at(0).problem : errc::ok;
      problem == errc::already_exists || problem == errc::queue_paused) {
    burrow::operation insert;
    insert.queue = op.queue();
    insert.what = std::get<queue::insert>(op.command.value().what);
    const auto reason = problem == errc::already_exists ? "" : to_string(problem);
    runs.push_back(as_simulated(op.shard, schedules::report_refusal(insert, reason)));
  }
  while (runs.size() > planned_runs_max) runs.pop_front();
}

} // namespace burrow::sim
