// Purges, redrives and their tasks.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write(proto::task_plan& out, const queue::task_plan& in) {
  const auto& [filter, older_than, parts, expected, lacks_origin, part] = in;
  const auto& [from, reason, origins] = filter;
  out.set_from(from);
  out.set_reason(reason);
  for (const auto& pattern : origins) out.add_origins(pattern);
  if (older_than) out.set_older_than_ms(older_than->count());
  for (const auto& one : parts) {
    const auto& [part_shard, part_from, part_until] = one;
    auto& added = *out.add_parts();
    added.set_shard(part_shard.value);
    added.set_from(part_from);
    added.set_until(part_until);
  }
  out.set_expected(expected);
  out.set_lacks_origin(lacks_origin);
  if (!part) return;
  const auto& [parent, until, cancels, date_offset] = *part;
  const auto& [parent_id, parent_started] = parent;
  auto& request = *out.mutable_part();
  request.set_parent(parent_id.value);
  request.set_date_offset_ms(date_offset.count());
  request.set_started_ms(parent_started.ms);
  request.set_until(until);
  request.set_cancels(cancels);
}

queue::task_plan read(reader& r, const proto::task_plan& in) {
  queue::task_plan out;
  out.filter = {in.from(), in.reason(), {in.origins().begin(), in.origins().end()}};
  if (in.has_older_than_ms()) out.older_than = duration{in.older_than_ms()};
  for (const auto& part : in.parts())
    out.parts.push_back({{r.narrow<std::uint16_t>(part.shard())}, part.from(), part.until()});
  out.expected = in.expected();
  out.lacks_origin = in.lacks_origin();
  if (const auto& part = in.part(); in.has_part())
    out.part = queue::part_request{
        {{part.parent()}, {part.started_ms()}}, part.until(), part.cancels(), duration{part.date_offset_ms()}};
  return out;
}

void write(proto::part_report& out, const queue::part_report& in) {
  const auto& [shard, state, progress] = in;
  out.set_shard(shard.value);
  out.set_state(static_cast<std::uint32_t>(state));
  const auto& [id, moved, skipped, failed] = progress;
  out.set_task(id.value);
  out.set_moved(moved);
  out.set_skipped(skipped);
  out.set_failed(failed);
}

queue::part_report read(reader& r, const proto::part_report& in) {
  return {{r.narrow<std::uint16_t>(in.shard())},
          r.one_of(in.state(), queue::task_state::failed),
          {{in.task()}, in.moved(), in.skipped(), in.failed()}};
}

void write(proto::task_view& out, const queue::task_view& in) {
  const auto& [id, state, moved, skipped, failed, remaining, started, finished, to, limit, max_per_second, older_than] =
      in;
  out.set_task(id.value);
  out.set_state(static_cast<std::uint32_t>(state));
  out.set_moved(moved);
  out.set_skipped(skipped);
  out.set_failed(failed);
  out.set_remaining(remaining);
  out.set_started_ms(started.ms);
  out.set_finished_ms(finished.ms);
  if (to) out.set_to(*to);
  out.set_limit(limit);
  out.set_max_per_second(max_per_second);
  if (older_than) out.set_older_than_ms(older_than->count());
}

queue::task_view read(reader& r, const proto::task_view& in) {
  queue::task_view out;
  out.id = {in.task()};
  out.state = r.one_of(in.state(), queue::task_state::failed);
  out.moved = in.moved();
  out.skipped = in.skipped();
  out.failed = in.failed();
  out.remaining = in.remaining();
  out.started = {in.started_ms()};
  out.finished = {in.finished_ms()};
  if (in.has_to()) out.to = in.to();
  if (out.to && out.to->size() > limits::name_bytes_max) r.ok = false;
  out.limit = in.limit();
  out.max_per_second = in.max_per_second();
  if (in.has_older_than_ms()) out.older_than = duration{in.older_than_ms()};
  return out;
}

} // namespace

void write(proto::command& out, const queue::purge& in) {
  const auto& [forget_ids, unless_configured, overflow] = in;
  auto& encoded = *out.mutable_purge();
  encoded.set_forget_ids(forget_ids);
  encoded.set_unless_configured(unless_configured);
  if (overflow) {
    const auto& [last, count] = *overflow;
    encoded.mutable_overflow()->set_last(last.value);
    encoded.mutable_overflow()->set_count(count);
  }
}

queue::purge read(const proto::purge& in) {
  queue::purge out{in.forget_ids(), in.unless_configured()};
  if (in.has_overflow()) out.overflow = queue::overflow_range{place{in.overflow().last()}, in.overflow().count()};
  return out;
}

void write(proto::reply& out, const queue::purge_reply& in) {
  const auto& [count] = in;
  out.mutable_purge()->set_count(count);
}

queue::purge_reply read(const proto::purge_reply& in) { return {in.count()}; }

void write(proto::command& out, const queue::redrive& in) {
  const auto& [to, to_shard, ids, limit, max_per_second, idempotency_key, request_hash, fallback, bounds, needs_queue,
               plan] = in;
  auto& encoded = *out.mutable_redrive();
  if (plan) write(*encoded.mutable_plan(), *plan);
  if (to) encoded.set_to(*to);
  encoded.set_to_shard(to_shard.value);
  encoded.set_needs_queue(needs_queue);
  for (const auto& id : ids) encoded.add_ids(id);
  encoded.set_limit(limit);
  encoded.set_max_per_second(max_per_second);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
  if (!idempotency_key.empty()) encoded.set_idempotency_key(idempotency_key);
  if (request_hash != hash128{}) write(*encoded.mutable_request_hash(), request_hash);
  if (bounds != queue::dedupe_bounds{}) write(*encoded.mutable_bounds(), bounds);
}

queue::redrive read(reader& r, const proto::redrive& in) {
  queue::redrive out;
  if (in.has_plan()) out.plan = read(r, in.plan());
  if (in.has_to()) out.to = in.to();
  out.to_shard = {r.narrow<std::uint16_t>(in.to_shard())};
  out.ids.assign(in.ids().begin(), in.ids().end());
  out.limit = in.limit();
  out.max_per_second = in.max_per_second();
  out.needs_queue = in.needs_queue();
  out.fallback = read(r, in.fallback());
  out.idempotency_key = in.idempotency_key();
  out.request_hash = read(in.request_hash());
  out.bounds = read(r, in.bounds());
  return out;
}

void write(proto::command& out, const queue::cancel_task& in) {
  const auto& [task] = in;
  out.mutable_cancel_task()->set_task(task.value);
}

queue::cancel_task read(const proto::cancel_task& in) { return {{in.task()}}; }

void write(proto::command& out, const queue::redrive_step& in) {
  const auto& [task, upto, taken, report] = in;
  auto& encoded = *out.mutable_redrive_step();
  encoded.set_task(task.value);
  encoded.set_upto(upto);
  for (const auto p : taken) encoded.add_taken(p.value);
  if (report) write(*encoded.mutable_report(), *report);
}

queue::redrive_step read(reader& r, const proto::redrive_step& in) {
  queue::redrive_step out{{in.task()}, in.upto(), {}};
  for (const auto p : in.taken()) out.taken.push_back({p});
  if (in.has_report()) out.report = read(r, in.report());
  return out;
}

void write(proto::reply& out, const queue::task_reply& in) {
  const auto& [problem, task, replayed] = in;
  out.mutable_task()->set_problem(write_code(problem));
  write(*out.mutable_task()->mutable_task(), task);
  out.mutable_task()->set_replayed(replayed);
}

queue::task_reply read(reader& r, const proto::task_reply& in) {
  return {read_code(r, in.problem()), read(r, in.task()), in.replayed()};
}

void write(proto::query& out, const queue::list_tasks&) {
  static_assert(std::is_empty_v<queue::list_tasks>);
  out.mutable_list_tasks();
}

void write(proto::answer& out, const queue::tasks_answer& in) {
  const auto& [items] = in;
  auto& encoded = *out.mutable_tasks();
  for (const auto& item : items) write(*encoded.add_items(), item);
}

queue::tasks_answer read(reader& r, const proto::tasks_answer& in) {
  queue::tasks_answer out;
  bounded(r, in.items_size(), limits::tasks_per_queue_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  return out;
}

void write(proto::query& out, const queue::get_task& in) {
  const auto& [task] = in;
  out.mutable_get_task()->set_task(task.value);
}

queue::get_task read(const proto::get_task& in) { return {{in.task()}}; }

void write(proto::answer& out, const queue::task_answer& in) {
  const auto& [item] = in;
  auto& encoded = *out.mutable_task();
  if (item) write(*encoded.mutable_item(), *item);
}

queue::task_answer read(reader& r, const proto::task_answer& in) {
  queue::task_answer out;
  if (in.has_item()) out.item = read(r, in.item());
  return out;
}

void write(proto::query& out, const queue::list_purges& in) {
  const auto& [of, after] = in;
  auto& encoded = *out.mutable_list_purges();
  encoded.set_tenant(of.tenant);
  encoded.set_queue(of.queue);
  encoded.set_after(after);
}

queue::list_purges read(reader& r, const proto::list_purges& in) {
  return {{read_name(r, in.tenant()), read_name(r, in.queue())}, read_name(r, in.after(), 3 * limits::name_bytes_max)};
}

void write(proto::answer& out, const queue::purges_answer& in) {
  const auto& [items, next] = in;
  auto& encoded = *out.mutable_purges();
  for (const auto& one : items) {
    const auto& [queue, task] = one;
    auto& item = *encoded.add_items();
    item.set_tenant(queue.tenant);
    item.set_queue(queue.queue);
    write(*item.mutable_task(), task);
  }
  encoded.set_next(next);
}

queue::purges_answer read(reader& r, const proto::purges_answer& in) {
  queue::purges_answer out{{}, in.next()};
  bounded(r, in.items_size(), queue::purges_page_max);
  for (const auto& item : in.items()) out.items.push_back({{item.tenant(), item.queue()}, read(r, item.task())});
  return out;
}

void write(proto::query& out, const queue::look_ahead& in) {
  const auto& [task] = in;
  out.mutable_look_ahead()->set_task(task.value);
}

queue::look_ahead read(const proto::look_ahead& in) { return {{in.task()}}; }

void write(proto::answer& out, const queue::look_ahead_answer& in) {
  const auto& [runs, upto, ask, call] = in;
  stays_local(call); // the leader sends it itself
  auto& encoded = *out.mutable_look_ahead();
  encoded.set_runs(runs);
  encoded.set_upto(upto);
  for (const auto& one : ask) {
    const auto& [at, name, to, shard] = one;
    auto& item = *encoded.add_ask();
    item.set_place(at.value);
    item.set_name(name);
    item.set_tenant(to.tenant);
    item.set_queue(to.queue);
    item.set_shard(shard.value);
  }
}

queue::look_ahead_answer read(reader& r, const proto::look_ahead_answer& in) {
  queue::look_ahead_answer out{in.runs(), in.upto(), {}};
  bounded(r, in.ask_size(), limits::move_batch_messages_max);
  for (const auto& item : in.ask())
    out.ask.push_back(
        {{item.place()}, item.name(), {item.tenant(), item.queue()}, {r.narrow<std::uint16_t>(item.shard())}});
  return out;
}

void write(proto::query& out, const queue::names_taken& in) {
  const auto& [names] = in;
  auto& encoded = *out.mutable_names_taken();
  for (const auto& name : names) encoded.add_names(name);
}

queue::names_taken read(reader& r, const proto::names_taken& in) {
  queue::names_taken out;
  bounded(r, in.names_size(), limits::move_batch_messages_max);
  for (const auto& one : in.names()) out.names.push_back(read_name(r, one));
  return out;
}

void write(proto::answer& out, const queue::names_answer& in) {
  const auto& [taken, other_partitions] = in;
  auto& encoded = *out.mutable_names();
  for (const bool is_taken : taken) encoded.add_taken(is_taken);
  for (const shard_id shard : other_partitions) encoded.add_other_partitions(shard.value);
}

queue::names_answer read(reader& r, const proto::names_answer& in) {
  bounded(r, in.taken_size(), limits::move_batch_messages_max);
  bounded(r, in.other_partitions_size(), limits::partitions_max);
  queue::names_answer out{{in.taken().begin(), in.taken().end()}};
  for (const auto shard : in.other_partitions()) out.other_partitions.push_back({r.narrow<std::uint16_t>(shard)});
  return out;
}

} // namespace burrow::codec
