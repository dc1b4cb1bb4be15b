// Schedules.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

instant schedule_time(reader& r, std::int64_t ms) {
  constexpr std::int64_t ms_max = std::int64_t{1} << 62U; // so that adding a duration cannot overflow
  if (ms < 0 || ms > ms_max) r.ok = false;
  return {ms};
}

void check_schedule_page(reader& r, int items, bool more) {
  if (items > static_cast<int>(queue::schedules_page_max) || (more && items == 0)) r.ok = false;
}

void write_timing(proto::schedule_timing& out, const queue::schedule_timing& in) {
  const auto& [cron, time_zone, every_s] = in;
  out.set_cron(cron);
  out.set_time_zone(time_zone);
  out.set_every_s(every_s);
}

queue::schedule_timing read_timing(const proto::schedule_timing& in) {
  return {in.cron(), in.time_zone(), in.every_s()};
}

void write_scheduled_message(proto::schedule_message& out, const queue::schedule_message& in) {
  const auto& [body, ttl_s, attributes] = in;
  out.set_body(body);
  if (ttl_s) out.set_ttl_s(*ttl_s);
  write(*out.mutable_attributes(), attributes);
}

queue::schedule_message read_scheduled_message(reader& r, const proto::schedule_message& in) {
  queue::schedule_message out{.body = in.body(), .attributes = read(r, in.attributes())};
  if (in.has_ttl_s()) out.ttl_s = in.ttl_s();
  if (out.attributes.trailer_bytes > out.body.size()) r.ok = false;
  return out;
}

void write_schedule(proto::schedule_view& out, const queue::schedule& in) {
  const auto& [queue, name, revision, timing, skips_overlap, paused, created, since, due, retry_at, missed, last,
               message, is_held, is_bulk_hold] = in;
  out.set_tenant(queue.tenant);
  out.set_queue(queue.queue);
  out.set_name(name);
  out.set_revision(revision);
  write_timing(*out.mutable_timing(), timing);
  out.set_skips_overlap(skips_overlap);
  out.set_paused(paused);
  out.set_is_held(is_held);
  out.set_is_bulk_hold(is_bulk_hold);
  out.set_created_ms(created.ms);
  out.set_since_ms(since.ms);
  out.set_due_ms(due.ms);
  out.set_retry_at_ms(retry_at.ms);
  out.set_missed(missed);
  if (message) write_scheduled_message(*out.mutable_content(), *message);
  if (!last) return;
  const auto& [last_due, last_at, last_result] = *last;
  out.mutable_last()->set_due_ms(last_due.ms);
  out.mutable_last()->set_at_ms(last_at.ms);
  out.mutable_last()->set_result(last_result);
}

queue::schedule read_schedule(reader& r, const proto::schedule_view& in) {
  queue::schedule out{.queue = {read_name(r, in.tenant()), read_name(r, in.queue())},
                      .name = read_name(r, in.name()),
                      .revision = in.revision(),
                      .timing = read_timing(in.timing()),
                      .skips_overlap = in.skips_overlap(),
                      .paused = in.paused(),
                      .created = schedule_time(r, in.created_ms()),
                      .since = schedule_time(r, in.since_ms()),
                      .due = schedule_time(r, in.due_ms()),
                      .retry_at = schedule_time(r, in.retry_at_ms()),
                      .missed = in.missed(),
                      .is_held = in.is_held(),
                      .is_bulk_hold = in.is_bulk_hold()};
  if (const auto& last = in.last(); in.has_last())
    out.last = queue::schedule_attempt{schedule_time(r, last.due_ms()), schedule_time(r, last.at_ms()), last.result()};
  if (in.has_content()) out.message = read_scheduled_message(r, in.content());
  if (!queue::is_valid(out.timing)) r.ok = false;
  return out;
}

} // namespace

void write(proto::schedule_run& out, const queue::schedule_run& in) {
  const auto& [name, revision, expected, due, next, missed] = in;
  out.set_name(name);
  out.set_revision(revision);
  out.set_expected_ms(expected.ms);
  out.set_due_ms(due.ms);
  out.set_next_ms(next.ms);
  out.set_missed(missed);
}

queue::schedule_run read(reader& r, const proto::schedule_run& in) {
  return {
      read_name(r, in.name()),        in.revision(), schedule_time(r, in.expected_ms()), schedule_time(r, in.due_ms()),
      schedule_time(r, in.next_ms()), in.missed()};
}

void write(proto::command& out, const queue::change_schedule& in) {
  const auto& [action, run, timing, message, skips_overlap, paused, outcome, fallback, schedules_max, sets_hold,
               is_bulk_hold] = in;
  auto& encoded = *out.mutable_change_schedule();
  encoded.set_action(static_cast<std::uint32_t>(action));
  write(*encoded.mutable_run(), run);
  if (timing != queue::schedule_timing{}) write_timing(*encoded.mutable_timing(), timing);
  if (message != queue::schedule_message{}) write_scheduled_message(*encoded.mutable_content(), message);
  encoded.set_skips_overlap(skips_overlap);
  encoded.set_paused(paused);
  encoded.set_result(outcome);
  encoded.set_schedules_max(schedules_max);
  encoded.set_sets_hold(sets_hold);
  encoded.set_is_bulk_hold(is_bulk_hold);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
}

queue::change_schedule read(reader& r, const proto::change_schedule& in) {
  return {.action = r.one_of(in.action(), queue::schedule_action::postpone),
          .run = read(r, in.run()),
          .timing = read_timing(in.timing()),
          .message = read_scheduled_message(r, in.content()),
          .skips_overlap = in.skips_overlap(),
          .paused = in.paused(),
          .result = in.result(),
          .fallback = read(r, in.fallback()),
          .schedules_max = in.schedules_max(),
          .sets_hold = in.sets_hold(),
          .is_bulk_hold = in.is_bulk_hold()};
}

void write(proto::query& out, const queue::list_schedules& in) {
  const auto& [name, after, limit, with_messages] = in;
  auto& query = *out.mutable_list_schedules();
  query.set_name(name);
  query.set_after(after);
  query.set_limit(limit);
  query.set_with_messages(with_messages);
}

queue::list_schedules read(reader& r, const proto::list_schedules& in) {
  return {read_name(r, in.name()), read_name(r, in.after()), in.limit(), in.with_messages()};
}

void write(proto::answer& out, const queue::schedules_answer& in) {
  const auto& [items, more, now] = in;
  auto& page = *out.mutable_schedules();
  for (const auto& item : items) write_schedule(*page.add_items(), item);
  page.set_more(more);
  page.set_now_ms(now.ms);
}

queue::schedules_answer read(reader& r, const proto::schedules_answer& in) {
  queue::schedules_answer out{.more = in.more(), .now = schedule_time(r, in.now_ms())};
  check_schedule_page(r, in.items_size(), in.more());
  for (const auto& item : in.items()) out.items.push_back(read_schedule(r, item));
  return out;
}

void write(proto::query& out, const queue::list_due_schedules& in) {
  const auto& [after, after_revision] = in;
  out.mutable_list_due_schedules()->set_after_ms(after.ms);
  out.mutable_list_due_schedules()->set_after_revision(after_revision);
}

queue::list_due_schedules read(reader& r, const proto::list_due_schedules& in) {
  return {schedule_time(r, in.after_ms()), in.after_revision()};
}

void write(proto::answer& out, const queue::due_schedules_answer& in) {
  const auto& [items, more] = in;
  auto& page = *out.mutable_due_schedules();
  for (const auto& item : items) {
    const auto& [queue, name, at, revision] = item;
    auto& added = *page.add_items();
    added.set_tenant(queue.tenant);
    added.set_queue(queue.queue);
    added.set_name(name);
    added.set_due_ms(at.ms);
    added.set_revision(revision);
  }
  page.set_more(more);
}

queue::due_schedules_answer read(reader& r, const proto::due_schedules_answer& in) {
  queue::due_schedules_answer out{.more = in.more()};
  check_schedule_page(r, in.items_size(), in.more());
  for (const auto& item : in.items())
    out.items.push_back({{item.tenant(), item.queue()}, item.name(), schedule_time(r, item.due_ms()), item.revision()});
  return out;
}

} // namespace burrow::codec
