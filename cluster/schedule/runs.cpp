#include "cluster/schedule/runs.hpp"

#include <algorithm>

namespace burrow::schedules {
namespace {

/// One command counts at most this many missed times of a cron expression, which takes about a millisecond.
constexpr std::uint64_t missed_per_command_max = 5000;

operation schedule_operation(const queue_ref& queue, operation_body body) {
  operation out;
  out.queue = queue;
  out.what = std::move(body);
  return out;
}

operation postponement(const queue_ref& queue, queue::schedule_run run, std::string_view result) {
  return schedule_operation(queue, queue::change_schedule{.action = queue::schedule_action::postpone,
                                                          .run = std::move(run),
                                                          .result = std::string(result)});
}

operation insert_of_run(const queue::schedule& item, queue::schedule_run run, instant time) {
  const queue::schedule_message& message = item.message.value();
  queue::insert insert;
  queue::insert_item& entry = insert.items.emplace_back();
  entry.body_size = static_cast<std::uint32_t>(message.body.size());
  entry.body_hash = hash_of(message.body);
  if (message.ttl_s) entry.ttl = std::chrono::seconds(*message.ttl_s);
  entry.attributes = message.attributes;
  entry.attributes.meta[std::string(name_meta)] = item.name;
  entry.attributes.meta[std::string(time_meta)] = format_due_time(time);
  insert.scheduled = std::move(run);
  operation out = schedule_operation(item.queue, std::move(insert));
  out.bodies.emplace_back(std::string(message.body));
  return out;
}

} // namespace

std::optional<timetable> timetable::of(const queue::schedule& item, const zone_finder& find_zone) {
  timetable out;
  out.since_ = item.since;
  out.due_ = item.due;
  out.interval_ = std::chrono::seconds(item.timing.every_s);
  if (item.timing.every_s > 0) return out;
  const auto cron = parse_cron(item.timing.cron);
  const auto zone = find_zone(item.timing.time_zone);
  if (!cron || !zone) return std::nullopt;
  out.cron_ = *cron;
  out.zone_ = *zone;
  return out;
}

instant timetable::next_after(instant time) const {
  if (interval_ == duration{0}) return next_cron_time(cron_, zone_, time).value_or(no_instant);
  return since_ + interval_ * (std::max(time - since_, duration{0}) / interval_ + 1);
}

queue::schedule_run timetable::latest_run(instant now) const {
  queue::schedule_run run{.expected = due_, .due = first()};
  if (run.due == no_instant) return run;
  if (interval_ > duration{0} && run.due < now) {
    const auto passed = (now - run.due) / interval_;
    run.missed = static_cast<std::uint64_t>(passed);
    run.due = run.due + interval_ * passed;
  }
  run.next = next_after(run.due);
  for (std::uint64_t n = 0; run.next != no_instant && run.next <= now && n < missed_per_command_max; ++n) {
    ++run.missed;
    run.due = run.next;
    run.next = next_after(run.due);
  }
  return run;
}

operation plan_run(const queue::schedule& item, instant now, const zone_finder& find_zone) {
  const auto times = timetable::of(item, find_zone);
  auto run = times ? times->latest_run(now) : queue::schedule_run{.expected = item.due, .due = item.due};
  run.name = item.name;
  run.revision = item.revision;
  if (!times) return postponement(item.queue, std::move(run), unknown_zone_result);
  if (run.next == no_instant) return postponement(item.queue, std::move(run), "out-of-range");
  if (run.due > now || run.next <= now) return postponement(item.queue, std::move(run), {});
  return insert_of_run(item, run, run.due);
}

operation plan_manual_run(const queue::schedule& item, instant now) {
  return insert_of_run(item, {.name = item.name, .revision = item.revision}, now);
}

const queue::schedule_run& run_of(const operation& planned) {
  if (const auto* const insert = std::get_if<queue::insert>(&planned.what)) return insert->scheduled.value();
  return std::get<queue::change_schedule>(planned.what).run;
}

operation report_refusal(const operation& insert, std::string_view reason) {
  if (!reason.empty()) return postponement(insert.queue, run_of(insert), reason);
  return schedule_operation(insert.queue,
                            queue::change_schedule{.action = queue::schedule_action::skip, .run = run_of(insert)});
}

std::string format_due_time(instant due) {
  return cctz::format("%E4Y-%m-%dT%H:%M:%E3SZ", cctz::time_point<duration>(duration{due.ms}), cctz::utc_time_zone());
}

} // namespace burrow::schedules
