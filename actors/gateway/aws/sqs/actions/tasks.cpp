// Move tasks: redrives of the native API under other names (proto/api/sqs.md section 6.2).
#include "actors/text/base64.hpp"
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

constexpr std::int64_t rate_max = 500, tasks_shown_max = 10;

std::string handle_of(std::string_view queue, queue::task_id task) {
  std::string out;
  base64url_append(out, std::string{queue} + " " + queue::text_of(task));
  return out;
}

std::string_view state_of(queue::task_state s) {
  switch (s) {
  case queue::task_state::running: return "RUNNING";
  case queue::task_state::done: return "COMPLETED";
  case queue::task_state::cancelled: return "CANCELLED";
  case queue::task_state::failed: return "FAILED";
  }
  return "";
}

void write_task(const request& r, reply& to, const queue::task_view& task) {
  if (task.state == queue::task_state::running) to.text("TaskHandle", handle_of(r.name, task.id));
  to.text("Status", state_of(task.state));
  to.text("SourceArn", r.by.names.arn_of(r.name));
  if (task.to) to.text("DestinationArn", r.by.names.arn_of(*task.to));
  if (task.max_per_second > 0 && task.max_per_second <= rate_max)
    to.number("MaxNumberOfMessagesPerSecond", task.max_per_second);
  to.number("ApproximateNumberOfMessagesMoved", static_cast<std::int64_t>(task.moved));
  to.number("ApproximateNumberOfMessagesToMove", static_cast<std::int64_t>(task.moved + task.failed + task.remaining));
  if (task.state == queue::task_state::failed && task.failed > 0)
    to.text("FailureReason", names_of(fault::queue_missing).code);
  to.number("StartedTimestamp", task.started.ms);
}

refusal task_queue_missing() {
  return {fault::not_found,
          "The resource that you specified for the SourceArn or DestinationArn parameter doesn't exist."};
}

refusal task_refusal(errc problem) {
  if (problem != errc::invalid_parameter) return refusal_of(error{problem});
  return {fault::invalid_parameter,
          "No message in the source queue came from another queue. Specify a DestinationArn."};
}

step require_task_queue(const request& r, const std::optional<std::string>& name, const std::function<step()>& then) {
  if (!name) return task_queue_missing();
  return perform<queue::settings_answer>(r.ref_of(*name), queue::get_settings{},
                                         [then](const queue::settings_answer& found) -> step {
                                           if (found.revision == 0) return task_queue_missing();
                                           return then();
                                         });
}

step require_source(request& r, const std::function<step()>& then) {
  const auto source = r.by.names.queue_in(r.in.source_arn);
  r.name = source.value_or("");
  return require_task_queue(r, source, then);
}

step submit_redrive(const request& r, std::optional<std::string> destination) {
  queue::redrive command;
  command.to = std::move(destination);
  command.max_per_second = static_cast<std::uint32_t>(r.in.per_second_max.value_or(limits::redrive_rate_max));
  command.fallback = r.with.defaults;
  command.needs_queue = true;
  return perform<queue::task_reply>(r.ref(), std::move(command), [&r](const queue::task_reply& started) -> step {
    if (started.problem != errc::ok) return task_refusal(started.problem);
    return r.text_result("TaskHandle", handle_of(r.name, started.task.id));
  });
}

} // namespace

step start_move_task(request& r) {
  if (r.in.source_arn.empty()) return parameter_missing("SourceArn");
  if (const auto rate = r.in.per_second_max.value_or(1); rate < 1 || rate > rate_max)
    return refusal{fault::invalid_parameter, "MaxNumberOfMessagesPerSecond must be between 1 and 500."};
  const auto start = [&r](const std::vector<std::string>& origins) -> step {
    if (origins.empty())
      return refusal{fault::invalid_parameter, "Source queue must be configured as a Dead Letter Queue."};
    if (r.in.destination_arn.empty()) return submit_redrive(r, std::nullopt);
    const auto destination = r.by.names.queue_in(r.in.destination_arn);
    if (destination && is_fifo(*destination) != is_fifo(r.name))
      return refusal{fault::invalid_parameter,
                     "The source and the destination must both be FIFO queues or both be standard queues."};
    return require_task_queue(r, destination, [&r, destination] { return submit_redrive(r, destination); });
  };
  return require_source(r, [&r, start] { return search_queues(r, {.dead_letters_to = r.name, .then = start}); });
}

step list_move_tasks(request& r) {
  if (r.in.source_arn.empty()) return parameter_missing("SourceArn");
  const auto limit = r.in.results_max.value_or(1);
  if (limit < 1 || limit > tasks_shown_max)
    return refusal{fault::invalid_parameter, "MaxResults must be between 1 and 10."};
  const auto respond = [&r, limit](const queue::tasks_answer& tasks) {
    reply out{r.in};
    out.begin_list("Results");
    for (std::size_t i = 0; i < std::min(tasks.items.size(), static_cast<std::size_t>(limit)); ++i) {
      out.begin_item("ListMessageMoveTasksResultEntry");
      write_task(r, out, tasks.items[i]);
      out.end_item("ListMessageMoveTasksResultEntry");
    }
    out.end_list();
    return out.done(r.http.request_id);
  };
  return require_source(r,
                        [&r, respond] { return perform<queue::tasks_answer>(r.ref(), queue::list_tasks{}, respond); });
}

step cancel_move_task(request& r) {
  const auto text = base64url_decoded(r.in.task_handle).value_or(std::string{});
  const auto space = text.find(' ');
  const auto task = space == text.npos ? std::nullopt : queue::parse_task(text.substr(space + 1));
  if (!task || !is_queue_name(text.substr(0, space)))
    return refusal{fault::invalid_parameter, "Value for parameter TaskHandle is invalid."};
  r.name = text.substr(0, space);
  return perform<queue::task_reply>(r.ref(), queue::cancel_task{*task}, [&r](const queue::task_reply& ended) -> step {
    if (ended.problem != errc::ok) return task_refusal(ended.problem);
    reply out{r.in};
    out.number("ApproximateNumberOfMessagesMoved", static_cast<std::int64_t>(ended.task.moved));
    return out.done(r.http.request_id);
  });
}

} // namespace burrow::sqs
