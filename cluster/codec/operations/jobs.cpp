// The lookup of jobs, and the list and erasure of their endings.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

void write_ending_position(proto::ending_position& out, const queue::ending_position& in) {
  const auto& [ended, bytes, id] = in;
  out.set_ended_ms(ended.ms);
  out.set_size(bytes);
  out.set_id(id);
}

queue::ending_position read_ending_position(reader& r, const proto::ending_position& in) {
  return {{in.ended_ms()}, in.size(), read_name(r, in.id())};
}

} // namespace

void write(proto::job_status& out, const queue::job_status& in) {
  const auto& [state, id, attempts, created, ended, due, first_claimed, progress, result_text, result_omitted,
               last_error, dead_queue, dead_reason, lacks_result, kind, task_id, running, parts] = in;
  out.set_state(static_cast<std::uint32_t>(state));
  out.set_id_high(id.high);
  out.set_id_low(id.low);
  out.set_attempts(attempts);
  out.set_created_ms(created.ms);
  out.set_ended_ms(ended.ms);
  out.set_due_ms(due.ms);
  out.set_first_claimed_ms(first_claimed.ms);
  out.set_progress(progress);
  out.set_result(result_text);
  out.set_result_omitted(static_cast<std::uint32_t>(result_omitted));
  if (last_error) write(*out.mutable_last_error(), *last_error);
  out.set_dead_queue(dead_queue);
  out.set_dead_reason(dead_reason);
  out.set_lacks_result(lacks_result);
  out.set_kind(kind);
  out.set_task_id(task_id);
  if (running) out.set_running_ms(ms(*running));
  if (parts) write(*out.mutable_parts(), *parts);
}

queue::job_status read(reader& r, const proto::job_status& in) {
  read_name(r, in.last_error().text(), queue::job_error_bytes_max);
  return {.state = r.one_of(in.state(), queue::job_state::dropped),
          .id = {in.id_high(), in.id_low()},
          .attempts = in.attempts(),
          .created = {in.created_ms()},
          .ended = {in.ended_ms()},
          .due = {in.due_ms()},
          .first_claimed = {in.first_claimed_ms()},
          .progress = read_name(r, in.progress(), queue::job_progress_bytes_max),
          .result = read_name(r, in.result(), queue::job_result_bytes_max),
          .result_omitted = r.one_of(in.result_omitted(), queue::result_omission::invalid),
          .last_error = in.has_last_error() ? std::optional(read(in.last_error())) : std::nullopt,
          .dead_queue = read_name(r, in.dead_queue()),
          .dead_reason = read_name(r, in.dead_reason()),
          .lacks_result = in.lacks_result(),
          .kind = read_name(r, in.kind(), queue::job_label_bytes_max),
          .task_id = read_name(r, in.task_id(), queue::job_label_bytes_max),
          .running = in.has_running_ms() ? std::optional(r.time(in.running_ms())) : std::nullopt,
          .parts = in.has_parts() ? std::optional(read(r, in.parts())) : std::nullopt};
}

void write(proto::query& out, const queue::get_jobs& in) {
  const auto& [ids, with_results] = in;
  auto& encoded = *out.mutable_get_jobs();
  for (const auto& id : ids) encoded.add_ids(id);
  encoded.set_with_results(with_results);
}

queue::get_jobs read(reader& r, const proto::get_jobs& in) {
  queue::get_jobs out;
  bounded(r, in.ids_size(), queue::job_lookup_ids_max);
  for (const auto& id : in.ids()) out.ids.push_back(read_name(r, id));
  out.with_results = in.with_results();
  return out;
}

void write(proto::answer& out, const queue::jobs_answer& in) {
  const auto& [items, now, kept_since, keep_finished_s] = in;
  auto& encoded = *out.mutable_jobs();
  for (const auto& item : items) {
    auto& added = *encoded.add_items();
    if (item) write(added, *item);
  }
  encoded.set_now_ms(now.ms);
  encoded.set_kept_since_ms(kept_since.ms);
  encoded.set_keep_finished_s(keep_finished_s);
}

queue::jobs_answer read(reader& r, const proto::jobs_answer& in) {
  queue::jobs_answer out;
  bounded(r, in.items_size(), queue::job_lookup_ids_max);
  if (!r.ok) return out;
  for (const auto& item : in.items())
    out.items.push_back(item.has_state() ? std::optional(read(r, item)) : std::nullopt);
  out.now = {in.now_ms()};
  out.kept_since = {in.kept_since_ms()};
  out.keep_finished_s = in.keep_finished_s();
  return out;
}

void write(proto::query& out, const queue::list_endings& in) {
  const auto& [state, before, limit] = in;
  auto& encoded = *out.mutable_list_endings();
  if (state) encoded.set_state(static_cast<std::uint32_t>(*state));
  if (before) write_ending_position(*encoded.mutable_before(), *before);
  encoded.set_limit(limit);
}

queue::list_endings read(reader& r, const proto::list_endings& in) {
  queue::list_endings out;
  if (in.has_state()) out.state = r.one_of(in.state(), queue::job_state::dropped);
  if (in.has_before()) out.before = read_ending_position(r, in.before());
  out.limit = read_count(r, in.limit(), queue::ending_page_items_max);
  return out;
}

void write(proto::answer& out, const queue::endings_answer& in) {
  const auto& [items, next, kept_since, keep_finished_s] = in;
  auto& encoded = *out.mutable_endings();
  for (const auto& [position, job] : items) {
    auto& added = *encoded.add_items();
    write_ending_position(*added.mutable_position(), position);
    write(*added.mutable_job(), job);
  }
  if (next) write_ending_position(*encoded.mutable_next(), *next);
  encoded.set_kept_since_ms(kept_since.ms);
  encoded.set_keep_finished_s(keep_finished_s);
}

queue::endings_answer read(reader& r, const proto::endings_answer& in) {
  queue::endings_answer out;
  bounded(r, in.items_size(), queue::ending_page_items_max);
  if (!r.ok) return out;
  for (const auto& item : in.items())
    out.items.push_back({read_ending_position(r, item.position()), read(r, item.job())});
  if (in.has_next()) out.next = read_ending_position(r, in.next());
  out.kept_since = {in.kept_since_ms()};
  out.keep_finished_s = in.keep_finished_s();
  return out;
}

void write(proto::command& out, const queue::erase_job& in) {
  const auto& [id] = in;
  out.mutable_erase_job()->set_id(id);
}

} // namespace burrow::codec
