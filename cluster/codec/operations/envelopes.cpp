// The variants that hold any command, query or result, and the results that belong to no subject.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

queue::action read_action(reader& r, const proto::command& in) {
  switch (in.what_case()) {
  case proto::command::kInsert: return read(r, in.insert());
  case proto::command::kTake: return read(r, in.take());
  case proto::command::kChange: return read(r, in.change());
  case proto::command::kRemove: return read(r, in.remove());
  case proto::command::kSettle: return read(r, in.settle());
  case proto::command::kRetryJobs: return queue::retry_jobs{in.retry_jobs().group()};
  case proto::command::kEraseJob: return queue::erase_job{in.erase_job().id()};
  case proto::command::kSealParts: return read(r, in.seal_parts());
  case proto::command::kReportParts: return read(r, in.report_parts());
  case proto::command::kReviseTallies: return read(r, in.revise_tallies());
  case proto::command::kRenew: return read(r, in.renew());
  case proto::command::kPurge: return read(in.purge());
  case proto::command::kUnclaim: return read(in.unclaim());
  case proto::command::kClock: return queue::clock{};
  case proto::command::kRegistryPut: return read(in.registry_put());
  case proto::command::kSetVersion: return read(r, in.set_version());
  case proto::command::kConfigure: return read(r, in.configure());
  case proto::command::kSubscribe: return read(r, in.subscribe());
  case proto::command::kChangeSchedule: return read(r, in.change_schedule());
  case proto::command::kRedrive: return read(r, in.redrive());
  case proto::command::kCancelTask: return read(in.cancel_task());
  case proto::command::kRedriveStep: return read(r, in.redrive_step());
  case proto::command::kArrive: return read(r, in.arrive());
  case proto::command::kLeft: return read(r, in.left());
  case proto::command::kBeginLife: return read(in.begin_life());
  case proto::command::kHoldArrivals: return read(r, in.hold_arrivals());
  case proto::command::WHAT_NOT_SET: break;
  }
  r.ok = false; // a command of a later version: this one cannot apply it, and must not skip it
  return queue::clock{};
}

decltype(queue::query::what) read_query_body(reader& r, const proto::query& in) {
  switch (in.what_case()) {
  case proto::query::kListMessages: return read(r, in.list_messages());
  case proto::query::kGetMessage: return read(r, in.get_message());
  case proto::query::kGetJobs: return read(r, in.get_jobs());
  case proto::query::kListEndings: return read(r, in.list_endings());
  case proto::query::kListParts: return read(r, in.list_parts());
  case proto::query::kListTallies: return read(r, in.list_tallies());
  case proto::query::kCheckParents: return read(r, in.check_parents());
  case proto::query::kGetClaim: return read(in.get_claim());
  case proto::query::kQueueStats: return queue::queue_stats{};
  case proto::query::kLook: return read(r, in.look());
  case proto::query::kListQueues: return read(r, in.list_queues());
  case proto::query::kListTenants: return read(r, in.list_tenants());
  case proto::query::kTenantTotal: return read(r, in.tenant_total());
  case proto::query::kRegistryGet: return read(r, in.registry_get());
  case proto::query::kGetSettings: return queue::get_settings{};
  case proto::query::kListTasks: return queue::list_tasks{};
  case proto::query::kGetTask: return read(in.get_task());
  case proto::query::kListPurges: return read(r, in.list_purges());
  case proto::query::kListLeaving: return read(r, in.list_leaving());
  case proto::query::kLookAhead: return read(in.look_ahead());
  case proto::query::kNamesTaken: return read(r, in.names_taken());
  case proto::query::kListSubscriptions: return read(r, in.list_subscriptions());
  case proto::query::kListShardSubscriptions: return read(r, in.list_shard_subscriptions());
  case proto::query::kListSchedules: return read(r, in.list_schedules());
  case proto::query::kListDueSchedules: return read(r, in.list_due_schedules());
  case proto::query::WHAT_NOT_SET: break;
  }
  r.ok = false; // of a later version
  return queue::queue_stats{};
}

} // namespace

void write(proto::command& out, const queue::command& in) {
  const auto& [queue, request, body, revision] = in;
  out.set_tenant(queue.tenant);
  out.set_queue(queue.queue);
  out.set_revision(revision);
  if (request != queue::request_id{}) {
    const auto& [gateway, number, answered_below, again] = request;
    auto& encoded = *out.mutable_request();
    encoded.set_gateway(gateway);
    encoded.set_number(number);
    encoded.set_answered_below(answered_below);
    encoded.set_again(again);
  }
  std::visit([&](const auto& action) { write(out, action); }, body);
}

queue::command read(reader& r, const proto::command& in) {
  return {{in.tenant(), in.queue()},
          {in.request().gateway(), in.request().number(), in.request().answered_below(), in.request().again()},
          read_action(r, in),
          in.revision()};
}

void write(proto::query& out, const queue::query& in) {
  const auto& [queue, request, revision] = in;
  out.set_tenant(queue.tenant);
  out.set_queue(queue.queue);
  out.set_revision(revision);
  std::visit([&](const auto& body) { write(out, body); }, request);
}

queue::query read(reader& r, const proto::query& in) {
  return {{read_name(r, in.tenant()), read_name(r, in.queue())}, read_query_body(r, in), in.revision()};
}

void write(proto::reply& out, const queue::done_reply& in) {
  const auto& [problem, changed, value] = in;
  auto& encoded = *out.mutable_done();
  encoded.set_problem(write_code(problem));
  encoded.set_changed(changed);
  encoded.set_value(value);
}

queue::done_reply read(reader& r, const proto::done_reply& in) {
  return {read_code(r, in.problem()), in.changed(), in.value()};
}

void write(proto::reply& out, const queue::refused_reply& in) {
  const auto& [problem] = in;
  out.mutable_refused()->set_problem(write_code(problem));
}

queue::refused_reply read(reader& r, const proto::refused_reply& in) { return {read_code(r, in.problem())}; }

// Not an overload of write(): an alternative without a writer would convert to the variant, and recurse.
void write_reply(proto::reply& out, const queue::reply& in) {
  std::visit([&](const auto& body) { write(out, body); }, in);
}

queue::reply read(reader& r, const proto::reply& in) {
  switch (in.what_case()) {
  case proto::reply::kInsert: return read(r, in.insert());
  case proto::reply::kTake: return read(r, in.take());
  case proto::reply::kTargets: return read(r, in.targets());
  case proto::reply::kPurge: return read(in.purge());
  case proto::reply::kDone: return read(r, in.done());
  case proto::reply::kSettings: return read(r, in.settings());
  case proto::reply::kTask: return read(r, in.task());
  case proto::reply::kArrive: return read(r, in.arrive());
  case proto::reply::kSubscription: return read(r, in.subscription());
  case proto::reply::kMismatch: return read(r, in.mismatch());
  case proto::reply::kRefused: return read(r, in.refused());
  case proto::reply::WHAT_NOT_SET: break;
  }
  r.ok = false; // of a later version
  return queue::purge_reply{};
}

void write_answer(proto::answer& out, const queue::answer& in) {
  std::visit([&](const auto& body) { write(out, body); }, in);
}

queue::answer read(reader& r, const proto::answer& in) {
  switch (in.what_case()) {
  case proto::answer::kMessages: return read(r, in.messages());
  case proto::answer::kMessage: return read(r, in.message());
  case proto::answer::kJobs: return read(r, in.jobs());
  case proto::answer::kEndings: return read(r, in.endings());
  case proto::answer::kParts: return read(r, in.parts());
  case proto::answer::kTallies: return read(r, in.tallies());
  case proto::answer::kParents: return read(r, in.parents());
  case proto::answer::kStats: return read(r, in.stats());
  case proto::answer::kLook: return read(in.look());
  case proto::answer::kQueues: return read(r, in.queues());
  case proto::answer::kTenants: return read(r, in.tenants());
  case proto::answer::kRegistry: return read(r, in.registry());
  case proto::answer::kSettings: return read(r, in.settings());
  case proto::answer::kTasks: return read(r, in.tasks());
  case proto::answer::kTask: return read(r, in.task());
  case proto::answer::kPurges: return read(r, in.purges());
  case proto::answer::kLeaving: return read(r, in.leaving());
  case proto::answer::kLookAhead: return read(r, in.look_ahead());
  case proto::answer::kNames: return read(r, in.names());
  case proto::answer::kSubscriptions: return read(r, in.subscriptions());
  case proto::answer::kSchedules: return read(r, in.schedules());
  case proto::answer::kDueSchedules: return read(r, in.due_schedules());
  case proto::answer::kMismatch: return read(r, in.mismatch());
  case proto::answer::WHAT_NOT_SET: break;
  }
  r.ok = false; // of a later version
  return queue::names_answer{};
}

void write(proto::forward_error& out, const error& in) {
  const auto& [code, cause, context] = in;
  out.set_code(static_cast<std::uint32_t>(code));
  out.set_context(context);
  out.set_cause(static_cast<std::uint32_t>(cause));
}

error read(reader& r, const proto::forward_error& in) {
  const auto code = read_code(r, in.code());
  if (code == errc::ok) r.ok = false;
  return {code, in.context(), static_cast<error_cause>(in.cause() > UINT8_MAX ? 0 : in.cause())};
}

} // namespace burrow::codec
