#include "actors/dispatch/steps/steps.hpp"

#include "actors/gateway/api/subscription_rules.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t searched_queues_max = 128;

const std::string& receiving_queue(const queue::subscription_options& options) {
  return options.url.empty() ? options.queue : options.dead_letter;
}

/// Breadth first. It reads the settings of each queue, and then its subscriptions.
class copy_loop_search final : public dispatcher_job {
 public:
  copy_loop_search(call_ptr owner, std::function<void(dispatcher_state&)> proceed)
      : owner_(std::move(owner))
      , proceed_(std::move(proceed))
      , found_{{owner_->made.what->queue.queue, 0, 0}} {}

  void begin(dispatcher_state& dispatcher, const std::string& first) {
    if (follow(dispatcher, first)) read_next_queue(dispatcher);
  }

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    if (const auto* const settings = std::get_if<queue::settings_answer>(&outcome->what)) {
      const auto& rule = settings->value.rules.dead_letter;
      if (rule && !follow(dispatcher, rule->queue)) return;
      if (settings->layout.is_partitioned()) return read_next_queue(dispatcher); // it has no subscriptions
      return read(dispatcher, queue::list_subscriptions{});
    }
    const auto* const subscriptions = subscriptions_in(*outcome);
    if (subscriptions == nullptr) return dispatcher.finish(owner_, std::move(outcome));
    for (const auto& one : subscriptions->items) {
      const auto& options = one.record.options;
      if (options.controls.copies_arrivals && !follow(dispatcher, receiving_queue(options))) return;
    }
    read_next_queue(dispatcher);
  }

 private:
  struct reached_queue {
    std::string name;
    std::size_t from = 0, depth = 0;
  };

  /// Adds a queue that the current one leads to. False if that has ended the call.
  bool follow(dispatcher_state& dispatcher, const std::string& name) {
    if (name == found_.front().name) {
      std::string path = name;
      for (std::size_t at = current_; at != 0; at = found_[at].from) path.insert(0, found_[at].name + " -> ");
      return refuse(dispatcher, "Copies and dead letters would form a loop: " + name + " -> " + path + ".");
    }
    if (name.empty() || std::ranges::count(found_, name, &reached_queue::name) > 0) return true;
    const std::size_t depth = found_[current_].depth + 1;
    if (found_.size() > searched_queues_max || depth > queue::copy_hops_max)
      return refuse(dispatcher, "Copies and dead letters would pass through too many queues.");
    found_.push_back({name, current_, depth});
    return true;
  }

  bool refuse(dispatcher_state& dispatcher, std::string text) {
    dispatcher.finish(owner_, failed_result({errc::dead_letter_loop, std::move(text)}));
    return false;
  }

  void read_next_queue(dispatcher_state& dispatcher) {
    if (++current_ == found_.size()) return proceed_(dispatcher);
    read(dispatcher, queue::get_settings{});
  }

  void read(dispatcher_state& dispatcher, operation_body query) {
    auto next = std::make_shared<operation>();
    next->queue = {owner_->made.what->queue.tenant, found_[current_].name};
    next->what = std::move(query);
    dispatcher.send(std::move(next), shared_from_this());
  }

  call_ptr owner_;
  std::function<void(dispatcher_state&)> proceed_;
  std::vector<reached_queue> found_; ///< the first is the queue that is being changed
  std::size_t current_ = 0;
};

class checked_subscription final : public dispatcher_job {
 public:
  explicit checked_subscription(call_ptr owner)
      : owner_(std::move(owner)) {}
  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    dispatcher.finish(owner_, std::move(outcome));
  }

 private:
  call_ptr owner_;
};

} // namespace

void check_copy_loops(dispatcher_state& dispatcher, const call_ptr& owner, const std::string& first,
                      std::function<void(dispatcher_state&)> proceed) {
  std::make_shared<copy_loop_search>(owner, std::move(proceed))->begin(dispatcher, first);
}

bool start_arrival_subscription(dispatcher_state& dispatcher, const call_ptr& call) {
  const auto* const command = std::get_if<queue::subscribe>(&call->made.what->what);
  if (command == nullptr || !command->options || !command->options->controls.copies_arrivals) return false;
  check_copy_loops(dispatcher, call, receiving_queue(*command->options), [call](dispatcher_state& state) {
    auto placed = std::make_shared<operation>(*call->made.what);
    place_target(*placed, state.routing());
    state.send(std::move(placed), std::make_shared<checked_subscription>(call));
  });
  return true;
}

} // namespace burrow
