// A topic cannot receive messages from other queues, because only a gateway can evaluate its filters. The dispatcher
// therefore refuses a subscription or a redrive that leads into one. If a target becomes a topic later, the machine
// keeps the messages (cluster/queue/commands/topics/README.md).
#include "actors/dispatch/dispatcher_state.hpp"

namespace burrow {
namespace {

std::vector<std::string> receiving_queues_of(const operation& op) {
  std::vector<std::string> names;
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&op.what); subscribe != nullptr && subscribe->options)
    names = {subscribe->options->dead_letter, subscribe->options->queue};
  if (const auto* const redrive = std::get_if<queue::redrive>(&op.what); redrive != nullptr && redrive->to)
    names = {*redrive->to};
  std::erase_if(names, [&](const std::string& name) { return name.empty() || name == op.queue.queue; });
  return names;
}

class topic_target_check final : public dispatcher_job {
 public:
  topic_target_check(call_ptr owner, std::vector<std::string> names)
      : owner_(std::move(owner))
      , names_(std::move(names)) {}

  void read_next(dispatcher_state& dispatcher) {
    if (names_.empty()) return dispatcher.begin_checked(owner_);
    auto read = std::make_shared<operation>();
    read->queue = {owner_->made.what->queue.tenant, names_.back()};
    read->what = queue::get_settings{};
    dispatcher.send(std::move(read), shared_from_this());
  }

  /// A failed read is no reason to refuse: a target may be unavailable, and the machine loses nothing either way.
  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    const auto* const settings = std::get_if<queue::settings_answer>(&outcome->what);
    if (settings != nullptr && settings->value.rules.is_topic())
      return dispatcher.finish(owner_, failed_result(topic_cannot_receive(names_.back())));
    names_.pop_back();
    read_next(dispatcher);
  }

 private:
  call_ptr owner_;
  std::vector<std::string> names_; ///< the last one is being read
};

} // namespace

error topic_cannot_receive(const std::string& name) {
  return {errc::is_topic, "The queue " + name +
                              " is a topic. It accepts only inserts, and no messages that come from " +
                              "another queue. Choose an ordinary queue."};
}

bool start_topic_target_check(dispatcher_state& dispatcher, const call_ptr& call) {
  auto names = receiving_queues_of(*call->made.what);
  if (names.empty()) return false;
  std::make_shared<topic_target_check>(call, std::move(names))->read_next(dispatcher);
  return true;
}

} // namespace burrow
