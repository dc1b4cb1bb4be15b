// The variants that hold any command, query or result, and the results that belong to no subject.
#include "cluster/codec/operations/operations.hpp"
#include "cluster/codec/release_0_2.hpp"

namespace burrow::codec {
namespace {

queue::action read_action(reader& r, const proto::command& in) {
  switch (in.what_case()) {
  case proto::command::kInsert: return read(r, in.insert());
  case proto::command::kTake: return read(r, in.take());
  case proto::command::kChange: return read(r, in.change());
  case proto::command::kRemove:
    return queue::remove{read_targets(in.remove()), in.remove().gives_up(), in.remove().is_purge()};
  case proto::command::kSettle: return read(r, in.settle());
  case proto::command::kRetryJobs: return queue::retry_jobs{};
  case proto::command::kRenew:
    return queue::renew{{in.renew().claim()}, r.time(in.renew().hide_ms()), r.time(in.renew().grace_ms())};
  case proto::command::kPurge: return read(in.purge());
  case proto::command::kUnclaim: return read(in.unclaim());
  case proto::command::kClock: return queue::clock{};
  case proto::command::kRegistryPut: return read(in.registry_put());
  case proto::command::kSetVersion:
    // Whoever does not know how the next entries are to be applied must not apply them.
    if (in.set_version().number() > queue::version_supported) r.ok = false;
    return queue::set_version{r.narrow<std::uint16_t>(in.set_version().number())};
  case proto::command::kConfigure: return read(r, in.configure());
  case proto::command::kSubscribe: return read_subscribe(r, in.subscribe());
  case proto::command::kChangeSchedule: return read_schedule_change(r, in.change_schedule());
  case proto::command::kRedrive: return read(r, in.redrive());
  case proto::command::kCancelTask: return queue::cancel_task{{in.cancel_task().task()}};
  case proto::command::kRedriveStep: return read(r, in.redrive_step());
  case proto::command::kArrive: return read(r, in.arrive());
  case proto::command::kLeft: return read(r, in.left());
  case proto::command::kBeginLife: return queue::begin_life{in.begin_life().life()};
  case proto::command::kHoldArrivals: return queue::hold_arrivals{r.time(in.hold_arrivals().length_ms())};
  case proto::command::WHAT_NOT_SET: break;
  }
  r.ok = false; // a command of a later version: this one cannot apply it, and must not skip it
  return queue::clock{};
}

decltype(queue::query::what) read_what(reader& r, const proto::query& in) {
  switch (in.what_case()) {
  case proto::query::kListMessages: return read(r, in.list_messages());
  case proto::query::kGetMessage: return queue::get_message{name(r, in.get_message().id())};
  case proto::query::kGetClaim: return queue::get_claim{{in.get_claim().claim()}};
  case proto::query::kQueueStats: return queue::queue_stats{};
  case proto::query::kLook:
    return queue::look{in.look().match_hidden(),
                       name(r, in.look().idempotency_key(), limits::idempotency_key_bytes_max)};
  case proto::query::kListQueues: return read(r, in.list_queues());
  case proto::query::kListTenants: {
    const auto& q = in.list_tenants();
    return queue::list_tenants{name(r, q.after()), name(r, q.prefix()), count(r, q.limit(), limits::list_items_max),
                               q.include_empty(), q.include_discards()};
  }
  case proto::query::kTenantTotal: return queue::tenant_total{name(r, in.tenant_total().tenant())};
  case proto::query::kRegistryGet: return queue::registry_get{name(r, in.registry_get().prefix())};
  case proto::query::kGetSettings: return queue::get_settings{};
  case proto::query::kListTasks: return queue::list_tasks{};
  case proto::query::kGetTask: return queue::get_task{{in.get_task().task()}};
  case proto::query::kListPurges: {
    const auto& q = in.list_purges();
    return queue::list_purges{{name(r, q.tenant()), name(r, q.queue())},
                              name(r, q.after(), 3 * limits::name_bytes_max)};
  }
  case proto::query::kListLeaving: return read(r, in.list_leaving());
  case proto::query::kLookAhead: return queue::look_ahead{{in.look_ahead().task()}};
  case proto::query::kNamesTaken: return read(r, in.names_taken());
  case proto::query::kListSubscriptions: return queue::list_subscriptions{name(r, in.list_subscriptions().id())};
  case proto::query::kListShardSubscriptions: return read(r, in.list_shard_subscriptions());
  case proto::query::kListSchedules: return codec::read(r, in.list_schedules());
  case proto::query::kListDueSchedules: return codec::read(r, in.list_due_schedules());
  case proto::query::WHAT_NOT_SET: break;
  }
  r.ok = false; // of a later version
  return queue::queue_stats{};
}

} // namespace

void write(proto::command& out, const queue::command& in) {
  out.set_tenant(in.queue.tenant);
  out.set_queue(in.queue.queue);
  out.set_revision(in.revision);
  if (in.request != queue::request_id{}) {
    auto& r = *out.mutable_request();
    r.set_gateway(in.request.gateway);
    r.set_number(in.request.number);
    r.set_answered_below(in.request.answered_below);
    r.set_again(in.request.again);
  }
  std::visit([&](const auto& what) { write(out, what); }, in.what);
}

queue::command read(reader& r, const proto::command& in) {
  return {{in.tenant(), in.queue()},
          {in.request().gateway(), in.request().number(), in.request().answered_below(), in.request().again()},
          read_action(r, in),
          in.revision()};
}

void write(proto::query& out, const queue::query& in) {
  out.set_tenant(in.queue.tenant);
  out.set_queue(in.queue.queue);
  out.set_revision(in.revision);
  std::visit([&](const auto& what) { write(out, what); }, in.what);
}

queue::query read(reader& r, const proto::query& in) {
  return {{name(r, in.tenant()), name(r, in.queue())}, read_what(r, in), in.revision()};
}

void write(proto::reply& out, const queue::done_reply& in) {
  auto& m = *out.mutable_done();
  m.set_problem(code(in.problem));
  m.set_changed(in.changed);
  m.set_value(in.value);
}

void write(proto::reply& out, const queue::reply& in) {
  std::visit([&](const auto& what) { write(out, what); }, in);
}

queue::reply read(reader& r, const proto::reply& in) {
  switch (in.what_case()) {
  case proto::reply::kInsert: return read(r, in.insert());
  case proto::reply::kTake: return read(r, in.take());
  case proto::reply::kTargets: return read(r, in.targets());
  case proto::reply::kPurge: return queue::purge_reply{in.purge().count()};
  case proto::reply::kDone: {
    const auto& m = in.done();
    return queue::done_reply{read_code(r, m.problem()), m.changed(), m.value()};
  }
  case proto::reply::kSettings: {
    const auto& m = in.settings();
    return queue::settings_reply{read_code(r, m.problem()), m.created(),     read(r, m.value()), m.revision(),
                                 read(r, m.layout()),       m.extends_ttls()};
  }
  case proto::reply::kTask: return queue::task_reply{read_code(r, in.task().problem()), read(r, in.task().task())};
  case proto::reply::kArrive: return read(r, in.arrive());
  case proto::reply::kSubscription: return read(r, in.subscription());
  case proto::reply::kMismatch: return read(r, in.mismatch());
  case proto::reply::WHAT_NOT_SET: break;
  }
  r.ok = false; // of a later version
  return queue::purge_reply{};
}

void write(proto::answer& out, const queue::answer& in) {
  std::visit([&](const auto& what) { write(out, what); }, in);
}

queue::answer read(reader& r, const proto::answer& in) {
  switch (in.what_case()) {
  case proto::answer::kMessages: return read(r, in.messages());
  case proto::answer::kMessage: return read(r, in.message());
  case proto::answer::kStats: return read(r, in.stats());
  case proto::answer::kLook:
    return queue::look_answer{in.look().maybe(),
                              in.look().queue_exists(),
                              {in.look().next_visible_ms()},
                              in.look().remembered(),
                              in.look().has_former_keys()};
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
  out.set_code(static_cast<std::uint32_t>(in.code));
  out.set_context(in.context);
  out.set_cause(static_cast<std::uint32_t>(in.cause));
}

error read(reader& r, const proto::forward_error& in) {
  const auto code = read_code(r, in.code());
  if (code == errc::ok) r.ok = false;
  if (!in.has_cause() && release_0_2::is_upgrade_pending(in.context()))
    return {code, in.context(), error_cause::upgrade_pending};
  return {code, in.context(), static_cast<error_cause>(in.cause() > UINT8_MAX ? 0 : in.cause())};
}

} // namespace burrow::codec
