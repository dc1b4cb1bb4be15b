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
  out.set_from(in.filter.from);
  out.set_reason(in.filter.reason);
  for (const auto& pattern : in.filter.origins) out.add_origins(pattern);
  if (in.older_than) out.set_older_than_ms(in.older_than->count());
  for (const auto& part : in.parts) {
    auto& added = *out.add_parts();
    added.set_shard(part.shard.value);
    added.set_from(part.from);
    added.set_until(part.until);
  }
  out.set_expected(in.expected);
  out.set_lacks_origin(in.lacks_origin);
  if (!in.part) return;
  auto& part = *out.mutable_part();
  part.set_parent(in.part->parent.id.value);
  part.set_date_offset_ms(in.part->date_offset.count());
  part.set_started_ms(in.part->parent.started.ms);
  part.set_until(in.part->until);
  part.set_cancels(in.part->cancels);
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
  out.set_shard(in.shard.value);
  out.set_state(static_cast<std::uint32_t>(in.state));
  out.set_task(in.progress.id.value);
  out.set_moved(in.progress.moved);
  out.set_skipped(in.progress.skipped);
  out.set_failed(in.progress.failed);
}

queue::part_report read(reader& r, const proto::part_report& in) {
  return {{r.narrow<std::uint16_t>(in.shard())},
          r.one_of(in.state(), queue::task_state::failed),
          {{in.task()}, in.moved(), in.skipped(), in.failed()}};
}

void write(proto::task_view& out, const queue::task_view& in) {
  out.set_task(in.id.value);
  out.set_state(static_cast<std::uint32_t>(in.state));
  out.set_moved(in.moved);
  out.set_skipped(in.skipped);
  out.set_failed(in.failed);
  out.set_remaining(in.remaining);
  out.set_started_ms(in.started.ms);
  out.set_finished_ms(in.finished.ms);
  if (in.to) out.set_to(*in.to);
  out.set_limit(in.limit);
  out.set_max_per_second(in.max_per_second);
  if (in.older_than) out.set_older_than_ms(in.older_than->count());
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
  auto& c = *out.mutable_purge();
  c.set_forget_ids(in.forget_ids);
  c.set_unless_configured(in.unless_configured);
  if (in.overflow) {
    c.mutable_overflow()->set_last(in.overflow->last.value);
    c.mutable_overflow()->set_count(in.overflow->count);
  }
}

queue::action read(const proto::purge& in) {
  queue::purge out{in.forget_ids(), in.unless_configured()};
  if (in.has_overflow()) out.overflow = queue::overflow_range{place{in.overflow().last()}, in.overflow().count()};
  return out;
}

void write(proto::reply& out, const queue::purge_reply& in) { out.mutable_purge()->set_count(in.count); }

void write(proto::command& out, const queue::redrive& in) {
  auto& c = *out.mutable_redrive();
  if (in.plan) write(*c.mutable_plan(), *in.plan);
  if (in.to) c.set_to(*in.to);
  c.set_to_shard(in.to_shard.value);
  c.set_needs_queue(in.needs_queue);
  for (const auto& id : in.ids) c.add_ids(id);
  c.set_limit(in.limit);
  c.set_max_per_second(in.max_per_second);
  if (in.fallback != queue::defaults{}) write(*c.mutable_fallback(), in.fallback);
  if (!in.idempotency_key.empty()) c.set_idempotency_key(in.idempotency_key);
  if (in.request_hash != hash128{}) write(*c.mutable_request_hash(), in.request_hash);
  if (in.bounds != queue::dedupe_bounds{}) write(*c.mutable_bounds(), in.bounds);
}

queue::action read(reader& r, const proto::redrive& in) {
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

void write(proto::command& out, const queue::cancel_task& in) { out.mutable_cancel_task()->set_task(in.task.value); }

void write(proto::command& out, const queue::redrive_step& in) {
  auto& c = *out.mutable_redrive_step();
  c.set_task(in.task.value);
  c.set_upto(in.upto);
  for (const auto p : in.taken) c.add_taken(p.value);
  if (in.report) write(*c.mutable_report(), *in.report);
}

queue::action read(reader& r, const proto::redrive_step& in) {
  queue::redrive_step out{{in.task()}, in.upto(), {}};
  for (const auto p : in.taken()) out.taken.push_back({p});
  if (in.has_report()) out.report = read(r, in.report());
  return out;
}

void write(proto::reply& out, const queue::task_reply& in) {
  out.mutable_task()->set_problem(code(in.problem));
  write(*out.mutable_task()->mutable_task(), in.task);
}

void write(proto::query& out, const queue::list_tasks&) { out.mutable_list_tasks(); }

void write(proto::answer& out, const queue::tasks_answer& in) {
  auto& m = *out.mutable_tasks();
  for (const auto& item : in.items) write(*m.add_items(), item);
}

queue::tasks_answer read(reader& r, const proto::tasks_answer& in) {
  queue::tasks_answer out;
  bounded(r, in.items_size(), limits::tasks_per_queue_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  return out;
}

void write(proto::query& out, const queue::get_task& in) { out.mutable_get_task()->set_task(in.task.value); }

void write(proto::answer& out, const queue::task_answer& in) {
  auto& m = *out.mutable_task();
  if (in.item) write(*m.mutable_item(), *in.item);
}

queue::task_answer read(reader& r, const proto::task_answer& in) {
  queue::task_answer out;
  if (in.has_item()) out.item = read(r, in.item());
  return out;
}

void write(proto::query& out, const queue::list_purges& in) {
  auto& q = *out.mutable_list_purges();
  q.set_tenant(in.of.tenant);
  q.set_queue(in.of.queue);
  q.set_after(in.after);
}

void write(proto::answer& out, const queue::purges_answer& in) {
  auto& m = *out.mutable_purges();
  for (const auto& one : in.items) {
    auto& item = *m.add_items();
    item.set_tenant(one.queue.tenant);
    item.set_queue(one.queue.queue);
    write(*item.mutable_task(), one.task);
  }
  m.set_next(in.next);
}

queue::purges_answer read(reader& r, const proto::purges_answer& in) {
  queue::purges_answer out{{}, in.next()};
  bounded(r, in.items_size(), queue::purges_page_max);
  for (const auto& item : in.items()) out.items.push_back({{item.tenant(), item.queue()}, read(r, item.task())});
  return out;
}

void write(proto::query& out, const queue::look_ahead& in) { out.mutable_look_ahead()->set_task(in.task.value); }

void write(proto::answer& out, const queue::look_ahead_answer& in) {
  auto& m = *out.mutable_look_ahead();
  m.set_runs(in.runs);
  m.set_upto(in.upto);
  for (const auto& one : in.ask) {
    auto& item = *m.add_ask();
    item.set_place(one.at.value);
    item.set_name(one.name);
    item.set_tenant(one.to.tenant);
    item.set_queue(one.to.queue);
    item.set_shard(one.shard.value);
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
  auto& q = *out.mutable_names_taken();
  for (const auto& name : in.names) q.add_names(name);
}

queue::names_taken read(reader& r, const proto::names_taken& in) {
  queue::names_taken out;
  bounded(r, in.names_size(), limits::move_batch_messages_max);
  for (const auto& one : in.names()) out.names.push_back(name(r, one));
  return out;
}

void write(proto::answer& out, const queue::names_answer& in) {
  auto& m = *out.mutable_names();
  for (const bool taken : in.taken) m.add_taken(taken);
  for (const shard_id shard : in.other_partitions) m.add_other_partitions(shard.value);
}

queue::names_answer read(reader& r, const proto::names_answer& in) {
  bounded(r, in.taken_size(), limits::move_batch_messages_max);
  bounded(r, in.other_partitions_size(), limits::partitions_max);
  queue::names_answer out{{in.taken().begin(), in.taken().end()}};
  for (const auto shard : in.other_partitions()) out.other_partitions.push_back({r.narrow<std::uint16_t>(shard)});
  return out;
}

} // namespace burrow::codec
