// Subscriptions and redrives name other queues. The machine cannot look those up, so the dispatcher adds their shards.
//
// A topic cannot receive messages from other queues, because only a gateway can evaluate its filters. The dispatcher
// therefore refuses a subscription or a redrive that leads into one. If a target becomes a topic later, the machine
// keeps the messages (cluster/queue/commands/topics/README.md).
#include "actors/dispatch/steps/steps.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/queue/types/version.hpp"

#include <chrono>

namespace burrow::dispatch_steps {
namespace {

/// A failed read is no reason to refuse: a target may be unavailable, and the machine loses nothing either way.
step check_not_topic(const queue_ref& source, const std::string& target, const std::function<step()>& then) {
  if (target.empty() || target == source.queue) return then();
  return perform({source.tenant, target}, queue::get_settings{}, [target, then](operation_result& outcome) -> step {
    const auto* const found = std::get_if<queue::settings_answer>(&outcome.what);
    if (found != nullptr && found->value.rules.is_topic()) return topic_cannot_receive(target);
    return then();
  });
}

/// A new id starts with the time, so that ids ascend. The rest comes from the target, which is unique in its queue.
void place_subscription(const queue_ref& source, queue::subscribe& what, const placement::routing& how) {
  if (!what.options) return;
  auto& options = *what.options;
  options.shard = placement::shard_of({source.tenant, receiving_queue(options)}, how);
  const bool has_two_queues = options.url.empty() && !options.dead_letter.empty();
  options.topic.dead_letter_shard =
      has_two_queues ? placement::shard_of({source.tenant, options.dead_letter}, how) : shard_id{};
  if (what.action != queue::subscribe_action::create) return;
  const auto us =
      std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
          .count();
  auto start = message_id::make(us / 1000, {static_cast<std::uint16_t>(us % 1000)},
                                queue::subscription_id_seed(source.queue, options));
  start = with_uuid_mark(start);
  what.id = placement::colocated_id(source, queue::delivery_queue_name(source.queue, {}), start, how).text26();
}

} // namespace

error topic_cannot_receive(const std::string& name) {
  return {errc::is_topic, "The queue " + name +
                              " is a topic. It accepts only inserts, and no messages that come from " +
                              "another queue. Choose an ordinary queue."};
}

step store_subscription(const dispatch_request& request, const placement::routing& routing) {
  const queue_ref& source = request.operation->queue;
  auto& command = std::get<queue::subscribe>(request.operation->what);
  const auto& options = command.options.value();
  const auto store = [&]() -> step {
    place_subscription(source, command, routing);
    if (command.action == queue::subscribe_action::create) return create_with_room(source, command);
    return request.operation;
  };
  const auto check_loops = [&, store] {
    return options.controls.copies_arrivals ? check_copy_loops(source, receiving_queue(options), store) : store();
  };
  return check_not_topic(source, options.queue,
                         [&, check_loops] { return check_not_topic(source, options.dead_letter, check_loops); });
}

step redrive_to_target(const dispatch_request& request, const placement::routing& routing) {
  auto& command = std::get<queue::redrive>(request.operation->what);
  command.to_shard = placement::shard_of({request.operation->queue.tenant, command.to.value()}, routing);
  return check_not_topic(request.operation->queue, command.to.value(),
                         [&request]() -> step { return request.operation; });
}

} // namespace burrow::dispatch_steps
