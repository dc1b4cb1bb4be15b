// Work that continues after the response: ~redrive with its ~tasks, and ~retry.
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/idempotency.hpp"
#include "actors/gateway/native/redrive_json.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"
#include "actors/text/uuid.hpp"

#include <algorithm>

namespace burrow::native {
namespace {

problem bad_target(std::string detail) {
  return {problem_type::invalid_parameter, std::move(detail), json_object_with("parameter", "to")};
}

problem task_refusal(const queue::task_reply& reply) {
  if (reply.problem == errc::invalid_parameter)
    return bad_target("No such message exists, or none of those selected came from another queue. "
                      "Specify a target in `to` for messages that were sent directly to this queue.");
  problem why = refusal(problem_of(reply.problem));
  if (reply.problem == errc::task_running && reply.task.id.value != 0)
    why.detail = "Task " + queue::text_of(reply.task.id) + " is running.";
  if (reply.problem == errc::subscription_not_found)
    why.detail = "`to` names the delivery queue of a subscription that does not exist. Redrive to another queue.";
  return why;
}

http_response started_task_response(const request& r, const queue::task_reply& reply) {
  auto response = uncached_json(202, task_json(reply.task));
  if (reply.replayed) add_replayed(response);
  auto location = r.http.public_path();
  location.erase(location.rfind('/') + 1);
  response.fields.emplace_back("Location", location + "~tasks/" + queue::text_of(reply.task.id));
  return with_durability(std::move(response));
}

/// Runs a `Command` on the task that the path names.
template <class Command, class Result, class Then>
step on_named_task(const request& r, Then then) {
  const auto id = queue::parse_task(r.id);
  if (!id) return refusal(problem_type::task_not_found);
  return perform<Result>(r.queue, Command{*id}, std::move(then));
}

} // namespace

step start_redrive(request& r) {
  if (!r.has_json_type()) return refusal(problem_type::unsupported_media_type);
  const native_options& options = r.with.options;
  std::shared_ptr<partial_redrive> for_node;
  auto parsed = read_redrive(r.http.body, for_node);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& command = std::get<queue::redrive>(parsed);
  if (command.to == r.queue.queue) return bad_target("`to` must be a different queue.");
  command.needs_queue = command.to && queue::may_be_delivery_queue(*command.to); // only a subscription creates one
  command.fallback = options.defaults;
  if (auto invalid = read_key(r.http, hash_of(r.http.body), command)) return *invalid;
  if (!command.idempotency_key.empty()) command.bounds = options.dedupe;
  if (for_node && !options.partial_redrives) return refusal(problem_type::not_implemented);
  // The node checks that the subscription exists, and looks up MessageIds.
  const auto is_uuid = [](const std::string& id) { return parse_message_uuid(id).has_value(); };
  const bool needs_node = command.needs_queue || std::ranges::any_of(command.ids, is_uuid);
  if (!for_node && needs_node && options.partial_redrives) for_node = std::make_shared<partial_redrive>();
  const auto respond = [&r, for_node](const queue::task_reply& reply) -> step {
    if (reply.problem != errc::ok) return task_refusal(reply);
    if (for_node && for_node->dry_run) return uncached_json(200, forecast_json(for_node->forecast));
    return started_task_response(r, reply);
  };
  step next = perform<queue::task_reply>(r.queue, std::move(command), respond);
  next.redrive = for_node;
  return next;
}

step list_tasks(request& r) {
  return perform<queue::tasks_answer>(r.queue, queue::list_tasks{}, [](const queue::tasks_answer& found) {
    json_writer json;
    json.begin_array();
    for (const auto& task : found.items) json.raw(task_json(task));
    return uncached_json(200, json.end_array().take());
  });
}

step show_task(request& r) {
  return on_named_task<queue::get_task, queue::task_answer>(r, [](const queue::task_answer& found) -> step {
    if (!found.item) return refusal(problem_type::task_not_found);
    return uncached_json(200, task_json(*found.item));
  });
}

step cancel_task(request& r) {
  return on_named_task<queue::cancel_task, queue::task_reply>(r, [](const queue::task_reply& reply) -> step {
    if (reply.problem != errc::ok) return task_refusal(reply);
    return with_durability(uncached_json(202, task_json(reply.task)));
  });
}

step retry_messages(request& r) {
  return perform<queue::done_reply>(r.queue, queue::retry_jobs{},
                                    [](const queue::done_reply&) { return with_durability(empty_response(202)); });
}

step retry_group(request& r) {
  const std::string group = r.query.group.value_or("");
  // SQS allows names of groups that a native insert does not.
  if (!queue::is_name(group) || !utf8_is_valid(group)) return bad_parameter("group", "must be the name of a group.");
  return perform<queue::done_reply>(r.queue, queue::retry_jobs{group}, [](const queue::done_reply& reply) -> step {
    if (reply.problem != errc::ok)
      return refusal(problem_of(reply.problem), "The queue is still retrying many other groups. Retry later.");
    json_writer json;
    json.begin_object().member("was_held", reply.changed).end_object();
    return with_durability(json_response(202, json.take()));
  });
}

} // namespace burrow::native
