#include "node/admin/queues/redrive_requests.hpp"

#include "cluster/identity/credential.hpp"
#include "node/admin/tasks/message_uuids.hpp"
#include "node/admin/tasks/redrive_forecast.hpp"

#include <algorithm>

namespace burrow {
namespace {

static_assert(identity::patterns_max <= queue::task_origins_max);

/// Sets the plan of the request. Returns false if a shard did not respond.
bool add_plan(const task_source& source, queue::redrive& request, const queue::task_filter& filter) {
  bool has_origin = false;
  auto survey = source.survey(request.ids, [&](const queue::messages_answer& page) {
    std::uint64_t selected = 0;
    for (const auto& message : page.items) {
      has_origin = has_origin || filter.origin_of(message) != nullptr;
      selected += filter.selects(message) ? 1 : 0;
    }
    return std::optional(selected);
  });
  if (!survey) return false;
  auto& plan = request.plan.emplace();
  plan.filter = filter;
  plan.lacks_origin = !request.to && !filter.is_selective() && survey->exact && !has_origin;
  survey->plan(request);
  return true;
}

errc dry_run(const task_source& source, const queue::redrive& request, partial_redrive& part) {
  auto forecast = forecast_redrive(source, request, part.filter);
  if (!forecast) return errc::not_leader;
  part.forecast = std::move(*forecast);
  if (part.filter.is_selective()) return errc::ok;
  const auto tasks = source.shards.read_one<queue::tasks_answer>(source.partitions.query(0, queue::list_tasks{}));
  if (!tasks) return errc::not_leader;
  const auto running = std::ranges::find(tasks->items, queue::task_state::running, &queue::task_view::state);
  if (running != tasks->items.end())
    part.forecast.error = "Task " + queue::text_of(running->id) + " is running. Wait for it to end, or cancel it.";
  return errc::ok;
}

} // namespace

queue::task_reply prepare_redrive(const shard_client& shards, const operation& request, partial_redrive& part) {
  auto redrive = std::get<queue::redrive>(request.what);
  if (redrive.to) {
    const queue_ref target{request.queue.tenant, *redrive.to};
    redrive.to_shard = shards.home_of(target);
    const bool is_delivery_queue = queue::may_be_delivery_queue(target.queue);
    const auto exists = is_delivery_queue ? has_settings(shards, target, redrive.to_shard) : true;
    if (exists != true) return {exists ? errc::subscription_not_found : errc::not_leader, {}};
  }
  const auto partitions = shards.partitions_of(request.queue);
  if (!partitions) return {errc::not_leader, {}};
  const task_source source{shards, *partitions};
  auto ids = resolve_message_uuids(source, redrive.ids);
  if (!ids) return {errc::not_leader, {}};
  redrive.ids = std::move(*ids);
  if (part.dry_run) return {dry_run(source, redrive, part), {}};
  const bool hides_origins = !redrive.to && !part.filter.origins.empty();
  const bool needs_plan = partitions->size() > 1 || part.filter.is_selective() || hides_origins;
  if (needs_plan && !add_plan(source, redrive, part.filter)) return {errc::not_leader, {}};
  part.planned = std::make_shared<operation>(request);
  part.planned->what = std::move(redrive);
  part.planned->retry_id = {};
  return {};
}

} // namespace burrow
