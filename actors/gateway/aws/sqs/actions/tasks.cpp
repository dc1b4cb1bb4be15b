// Move tasks: redrives of the native API under other names (proto/api/sqs.md section 6.2).
#include "actors/text/base64.hpp"
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sqs/queue_walk.hpp"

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

/// The three actions. Source and destination have to be there.
class move_tasks final : public conversation {
 public:
  move_tasks(const tools& with, const caller& by, input& given)
      : conversation(with, by, std::move(given)) {}

  operation_ptr next(operation_result* last) override {
    if (last == nullptr) return in_.what == action::cancel_message_move_task ? cancel() : start();
    if (sources_ && sources_->names().empty()) return look_for_source(last);
    if (const auto* settings = std::get_if<queue::settings_answer>(&last->what)) {
      if (settings->revision == 0) return refuse_missing();
      if (in_.what == action::list_message_move_tasks) return on_queue(queue::list_tasks{});
      if (sources_) return begin();
      sources_.emplace(queue_walk::range{by_.names.tenant, {}, {}, 1, queue_});
      return look_for_source(nullptr);
    }
    const auto* task = std::get_if<queue::task_reply>(&last->what);
    if (task == nullptr || task->problem == errc::ok) return nullptr;
    if (task->problem == errc::invalid_parameter)
      return refuse(fault::invalid_parameter, "No message in the source queue came from another queue. Specify a "
                                              "DestinationArn.");
    return refuse(refusal_of(error{task->problem}));
  }

  void answer(reply& to, operation_result* last) override {
    if (const auto* task = std::get_if<queue::task_reply>(&last->what)) {
      if (in_.what == action::start_message_move_task) return to.text("TaskHandle", handle_of(queue_, task->task.id));
      return to.number("ApproximateNumberOfMessagesMoved", static_cast<std::int64_t>(task->task.moved));
    }
    const auto& items = std::get<queue::tasks_answer>(last->what).items;
    const auto most = static_cast<std::size_t>(in_.results_max.value_or(1));
    to.begin_list("Results");
    for (std::size_t i = 0; i < std::min(items.size(), most); ++i) {
      to.begin_item("ListMessageMoveTasksResultEntry");
      answer_one(to, items[i]);
      to.end_item("ListMessageMoveTasksResultEntry");
    }
    to.end_list();
  }

 private:
  operation_ptr refuse_missing() {
    return refuse(fault::not_found, "The resource that you specified for the SourceArn or DestinationArn parameter "
                                    "doesn't exist.");
  }

  operation_ptr cancel() {
    const auto text = base64url_decoded(in_.task_handle).value_or(std::string{});
    const auto space = text.find(' ');
    const auto task = space == text.npos ? std::nullopt : queue::parse_task(text.substr(space + 1));
    if (!task || !is_queue_name(text.substr(0, space)))
      return refuse(fault::invalid_parameter, "Value for parameter TaskHandle is invalid.");
    queue_ = text.substr(0, space);
    return on_queue(queue::cancel_task{*task});
  }

  operation_ptr start() {
    if (in_.source_arn.empty())
      return refuse(fault::missing_parameter, "The request must contain the parameter SourceArn.");
    const auto most = in_.what == action::list_message_move_tasks ? tasks_shown_max : rate_max;
    const auto given = in_.what == action::list_message_move_tasks ? in_.results_max : in_.per_second_max;
    if (given && (*given < 1 || *given > most))
      return refuse(fault::invalid_parameter,
                    std::string{most == rate_max ? "MaxNumberOfMessagesPerSecond" : "MaxResults"} +
                        " must be between 1 and " + std::to_string(most) + ".");
    const auto source = by_.names.queue_in(in_.source_arn);
    if (!source) return refuse_missing();
    queue_ = *source;
    return on_queue(queue::get_settings{});
  }

  /// Only what some queue sends its dead letters to may be emptied so.
  operation_ptr look_for_source(const operation_result* last) {
    if (auto step = sources_->next(last)) return on(std::move(step->queue), std::move(step->what));
    if (!sources_->names().empty()) return begin();
    return refuse(fault::invalid_parameter, "Source queue must be configured as a Dead Letter Queue.");
  }

  operation_ptr begin() {
    queue::redrive what;
    if (!in_.destination_arn.empty()) {
      what.to = by_.names.queue_in(in_.destination_arn);
      if (!what.to) return refuse_missing();
      if (is_fifo(*what.to) != is_fifo(queue_))
        return refuse(fault::invalid_parameter,
                      "The source and the destination must both be FIFO queues or both be standard queues.");
      if (!std::exchange(looked_at_target_, true)) return on(*what.to, queue::get_settings{});
    }
    what.max_per_second = static_cast<std::uint32_t>(in_.per_second_max.value_or(limits::redrive_rate_max));
    what.fallback = with_.defaults;
    what.needs_queue = true;
    return on_queue(std::move(what));
  }

  void answer_one(reply& to, const queue::task_view& task) const {
    if (task.state == queue::task_state::running) to.text("TaskHandle", handle_of(queue_, task.id));
    to.text("Status", state_of(task.state));
    to.text("SourceArn", by_.names.arn_of(queue_));
    if (task.to) to.text("DestinationArn", by_.names.arn_of(*task.to));
    if (task.max_per_second > 0 && task.max_per_second <= rate_max)
      to.number("MaxNumberOfMessagesPerSecond", task.max_per_second);
    to.number("ApproximateNumberOfMessagesMoved", static_cast<std::int64_t>(task.moved));
    to.number("ApproximateNumberOfMessagesToMove",
              static_cast<std::int64_t>(task.moved + task.failed + task.remaining));
    if (task.interrupted)
      to.text("FailureReason", "The node that ran the task stopped. Start the task again.");
    else if (task.state == queue::task_state::failed && task.failed > 0)
      to.text("FailureReason", names_of(fault::queue_missing).code);
    to.number("StartedTimestamp", task.started.ms);
  }

  bool looked_at_target_ = false;
  std::optional<queue_walk> sources_; ///< once the source is known to be there
};

} // namespace

conversation_ptr talk_of_tasks(const tools& with, const caller& by, input& given) {
  switch (given.what) {
  case action::start_message_move_task:
  case action::cancel_message_move_task:
  case action::list_message_move_tasks: return std::make_unique<move_tasks>(with, by, given);
  default: return nullptr;
  }
}

} // namespace burrow::sqs
