// Schedules.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

instant schedule_time(reader& r, std::int64_t ms) {
  constexpr std::int64_t ms_max = std::int64_t{1} << 62U; // so that adding a duration cannot overflow
  if (ms < 0 || ms > ms_max) r.ok = false;
  return {ms};
}

const std::string& schedule_name(reader& r, const std::string& name) {
  if (name.size() > limits::name_bytes_max) r.ok = false;
  return name;
}

void check_schedule_page(reader& r, int items, bool more) {
  if (items > static_cast<int>(queue::schedules_page_max) || (more && items == 0)) r.ok = false;
}

void write_timing(proto::schedule_timing& out, const queue::schedule_timing& in) {
  out.set_cron(in.cron);
  out.set_time_zone(in.time_zone);
  out.set_every_s(in.every_s);
}

queue::schedule_timing read_timing(const proto::schedule_timing& in) {
  return {in.cron(), in.time_zone(), in.every_s()};
}

void write_scheduled_message(proto::schedule_message& out, const queue::schedule_message& in) {
  out.set_body(in.body);
  if (in.ttl_s) out.set_ttl_s(*in.ttl_s);
  codec::write(*out.mutable_attributes(), in.attributes);
}

queue::schedule_message read_scheduled_message(reader& r, const proto::schedule_message& in) {
  queue::schedule_message out{.body = in.body(), .attributes = codec::read(r, in.attributes())};
  if (in.has_ttl_s()) out.ttl_s = in.ttl_s();
  if (out.attributes.trailer_bytes > out.body.size()) r.ok = false;
  return out;
}

void write_schedule(proto::schedule_view& out, const queue::schedule& in) {
  out.set_tenant(in.queue.tenant);
  out.set_queue(in.queue.queue);
  out.set_name(in.name);
  out.set_revision(in.revision);
  write_timing(*out.mutable_timing(), in.timing);
  out.set_skips_overlap(in.skips_overlap);
  out.set_paused(in.paused);
  out.set_is_held(in.is_held);
  out.set_is_bulk_hold(in.is_bulk_hold);
  out.set_created_ms(in.created.ms);
  out.set_since_ms(in.since.ms);
  out.set_due_ms(in.due.ms);
  out.set_retry_at_ms(in.retry_at.ms);
  out.set_missed(in.missed);
  if (in.message) write_scheduled_message(*out.mutable_content(), *in.message);
  if (!in.last) return;
  out.mutable_last()->set_due_ms(in.last->due.ms);
  out.mutable_last()->set_at_ms(in.last->at.ms);
  out.mutable_last()->set_result(in.last->result);
}

queue::schedule read_schedule(reader& r, const proto::schedule_view& in) {
  queue::schedule out{.queue = {schedule_name(r, in.tenant()), schedule_name(r, in.queue())},
                      .name = schedule_name(r, in.name()),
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
  out.set_name(in.name);
  out.set_revision(in.revision);
  out.set_expected_ms(in.expected.ms);
  out.set_due_ms(in.due.ms);
  out.set_next_ms(in.next.ms);
  out.set_missed(in.missed);
}

queue::schedule_run read(reader& r, const proto::schedule_run& in) {
  return {schedule_name(r, in.name()),        in.revision(),
          schedule_time(r, in.expected_ms()), schedule_time(r, in.due_ms()),
          schedule_time(r, in.next_ms()),     in.missed()};
}

void write(proto::command& out, const queue::change_schedule& in) {
  auto& change = *out.mutable_change_schedule();
  write(change, in);
  if (in.fallback != queue::defaults{}) write(*change.mutable_fallback(), in.fallback);
}

void write(proto::change_schedule& out, const queue::change_schedule& in) {
  out.set_action(static_cast<std::uint32_t>(in.action));
  write(*out.mutable_run(), in.run);
  if (in.timing != queue::schedule_timing{}) write_timing(*out.mutable_timing(), in.timing);
  if (in.message != queue::schedule_message{}) write_scheduled_message(*out.mutable_content(), in.message);
  out.set_skips_overlap(in.skips_overlap);
  out.set_paused(in.paused);
  out.set_result(in.result);
  out.set_schedules_max(in.schedules_max);
  out.set_sets_hold(in.sets_hold);
  out.set_is_bulk_hold(in.is_bulk_hold);
}

queue::action read_schedule_change(reader& r, const proto::change_schedule& in) {
  queue::change_schedule out = read(r, in);
  out.fallback = read(r, in.fallback());
  return out;
}

queue::change_schedule read(reader& r, const proto::change_schedule& in) {
  return {.action = r.one_of(in.action(), queue::schedule_action::postpone),
          .run = read(r, in.run()),
          .timing = read_timing(in.timing()),
          .message = read_scheduled_message(r, in.content()),
          .skips_overlap = in.skips_overlap(),
          .paused = in.paused(),
          .result = in.result(),
          .schedules_max = in.schedules_max(),
          .sets_hold = in.sets_hold(),
          .is_bulk_hold = in.is_bulk_hold()};
}

void write(proto::query& out, const queue::list_schedules& in) {
  auto& query = *out.mutable_list_schedules();
  query.set_name(in.name);
  query.set_after(in.after);
  query.set_limit(in.limit);
  query.set_with_messages(in.with_messages);
}

queue::list_schedules read(reader& r, const proto::list_schedules& in) {
  return {schedule_name(r, in.name()), schedule_name(r, in.after()), in.limit(), in.with_messages()};
}

void write(proto::answer& out, const queue::schedules_answer& in) {
  auto& page = *out.mutable_schedules();
  for (const auto& item : in.items) write_schedule(*page.add_items(), item);
  page.set_more(in.more);
  page.set_now_ms(in.now.ms);
}

queue::schedules_answer read(reader& r, const proto::schedules_answer& in) {
  queue::schedules_answer out{.more = in.more(), .now = schedule_time(r, in.now_ms())};
  check_schedule_page(r, in.items_size(), in.more());
  for (const auto& item : in.items()) out.items.push_back(read_schedule(r, item));
  return out;
}

void write(proto::query& out, const queue::list_due_schedules& in) {
  out.mutable_list_due_schedules()->set_after_ms(in.after.ms);
  out.mutable_list_due_schedules()->set_after_revision(in.after_revision);
}

queue::list_due_schedules read(reader& r, const proto::list_due_schedules& in) {
  return {schedule_time(r, in.after_ms()), in.after_revision()};
}

void write(proto::answer& out, const queue::due_schedules_answer& in) {
  auto& page = *out.mutable_due_schedules();
  for (const auto& item : in.items) {
    auto& added = *page.add_items();
    added.set_tenant(item.queue.tenant);
    added.set_queue(item.queue.queue);
    added.set_name(item.name);
    added.set_due_ms(item.at.ms);
    added.set_revision(item.revision);
  }
  page.set_more(in.more);
}

queue::due_schedules_answer read(reader& r, const proto::due_schedules_answer& in) {
  queue::due_schedules_answer out{.more = in.more()};
  check_schedule_page(r, in.items_size(), in.more());
  for (const auto& item : in.items())
    out.items.push_back({{item.tenant(), item.queue()}, item.name(), schedule_time(r, item.due_ms()), item.revision()});
  return out;
}

} // namespace burrow::codec
