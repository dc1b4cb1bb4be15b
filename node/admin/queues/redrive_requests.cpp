#include "node/admin/queues/redrive_requests.hpp"

#include "cluster/identity/credential.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/legacy_tasks/redrive_steps.hpp"
#include "node/admin/tasks/message_uuids.hpp"
#include "node/admin/tasks/redrive_forecast.hpp"

#include <algorithm>

namespace burrow {
namespace {

static_assert(identity::patterns_max <= queue::task_origins_max);

/// Sets the plan of the request. Returns nothing if a shard did not respond.
std::optional<task_survey> add_plan(const task_source& source, queue::redrive& request,
                                    const queue::task_filter& filter) {
  bool has_origin = false;
  auto survey = source.survey(request.ids, [&](const queue::messages_answer& page) {
    std::uint64_t selected = 0;
    for (const auto& message : page.items) {
      has_origin = has_origin || filter.origin_of(message) != nullptr;
      selected += filter.selects(message) ? 1 : 0;
    }
    return std::optional(selected);
  });
  if (!survey) return survey;
  auto& plan = request.plan.emplace();
  plan.filter = filter;
  plan.lacks_origin = !request.to && !filter.is_selective() && survey->exact && !has_origin;
  survey->plan(request);
  return survey;
}

} // namespace

redrive_requests::redrive_requests(const shard_client& shards, std::shared_ptr<const cluster_version> version,
                                   std::unique_ptr<partial_redrives> legacy)
    : shards_(shards)
    , version_(std::move(version))
    , legacy_(std::move(legacy))
    , started_finalized_(is_finalized()) {}

bool redrive_requests::is_finalized() const { return version_->in_force() >= queue::version_task_parts; }

operation_result redrive_requests::carry_out(const operation& request, partial_redrive& part) {
  operation_result outcome;
  if (std::holds_alternative<queue::redrive>(request.what))
    outcome.what = prepare(request, part);
  else if (std::holds_alternative<queue::list_tasks>(request.what))
    outcome.what = queue::tasks_answer{with_legacy_tasks(request.queue, std::move(part.tasks))};
  else
    outcome = legacy_->read_or_cancel(request);
  return outcome;
}

queue::task_reply redrive_requests::prepare(const operation& request, partial_redrive& part) {
  auto redrive = std::get<queue::redrive>(request.what);
  if (redrive.to) {
    const queue_ref target{request.queue.tenant, *redrive.to};
    redrive.to_shard = shards_.home_of(target);
    const bool is_delivery_queue = queue::may_be_delivery_queue(target.queue);
    const auto exists = is_delivery_queue ? has_settings(shards_, target, redrive.to_shard) : true;
    if (exists != true) return {exists ? errc::subscription_not_found : errc::not_leader, {}};
  }
  const auto partitions = shards_.partitions_of(request.queue);
  if (!partitions) return {errc::not_leader, {}};
  const task_source source{shards_, *partitions};
  auto ids = resolve_message_uuids(source, redrive.ids);
  if (!ids) return {errc::not_leader, {}};
  redrive.ids = std::move(*ids);
  if (part.dry_run) return {dry_run(source, redrive, part), {}};
  const bool hides_origins = !redrive.to && !part.filter.origins.empty();
  if (partitions->size() > 1 || part.filter.is_selective() || hides_origins) {
    if (auto replayed = started_finalized_ ? std::nullopt : legacy_->replay(request.queue, redrive)) return *replayed;
    const auto survey = add_plan(source, redrive, part.filter);
    if (!survey) return {errc::not_leader, {}};
    if (!is_finalized()) return legacy_->start(*partitions, redrive, *survey);
  }
  part.planned = std::make_shared<operation>(request);
  part.planned->what = std::move(redrive);
  part.planned->retry_id = {};
  return {};
}

errc redrive_requests::dry_run(const task_source& source, const queue::redrive& request, partial_redrive& part) {
  auto forecast = forecast_redrive(source, request, part.filter);
  if (!forecast) return errc::not_leader;
  part.forecast = std::move(*forecast);
  if (part.filter.is_selective()) return errc::ok;
  auto stored = shards_.read_one<queue::tasks_answer>(source.partitions.query(0, queue::list_tasks{}));
  if (!stored) return errc::not_leader;
  const auto tasks = with_legacy_tasks(source.partitions.name, std::move(stored->items));
  const auto running = std::ranges::find(tasks, queue::task_state::running, &queue::task_view::state);
  if (running != tasks.end())
    part.forecast.error = "Task " + queue::text_of(running->id) + " is running. Wait for it to end, or cancel it.";
  return errc::ok;
}

std::vector<queue::task_view> redrive_requests::with_legacy_tasks(const queue_ref& name,
                                                                  std::vector<queue::task_view> stored) {
  if (started_finalized_ && std::ranges::none_of(stored, is_redrive_step)) return stored;
  return legacy_->merge(name, std::move(stored));
}

} // namespace burrow
