// Makes room in a full topic. Processes that subscribe a queue of their own often delete only the queue when they stop.
// Such a subscription discards every copy, so a new one may take its place. The machine cannot decide that, because the
// queue may be on another shard.
#include "actors/dispatch/steps/steps.hpp"

#include <spdlog/spdlog.h>

#include <deque>
#include <optional>
#include <utility>

namespace burrow::dispatch_steps {
namespace {

/// Requests that race delete the same subscriptions, so one round makes room for several of them.
constexpr unsigned evictions_per_round = 16, eviction_rounds_max = 32;

bool may_be_abandoned(const queue::subscription_view& view) {
  const auto& options = view.record.options;
  return options.format == queue::delivery_format::sns && options.url.empty() && options.dead_letter.empty() &&
         view.visible + view.delayed + view.claimed == 0;
}

class creation_with_room : public std::enable_shared_from_this<creation_with_room> {
 public:
  creation_with_room(queue_ref source, queue::subscribe command)
      : source_(std::move(source))
      , command_(std::move(command)) {}

  step create() { return perform(source_, command_, resume(&creation_with_room::on_created)); }

 private:
  step::continuation resume(step (creation_with_room::*handler)(operation_result&)) {
    return [self = shared_from_this(), handler](operation_result& outcome) { return ((*self).*handler)(outcome); };
  }

  step on_created(operation_result& outcome) {
    const auto* const reply = std::get_if<queue::subscription_reply>(&outcome.what);
    refusal_ = reply != nullptr ? reply->problem : errc::ok;
    if (refusal_ != errc::too_many_subscriptions && refusal_ != errc::quota_exceeded) return std::move(outcome);
    if (rounds_ > 0 && evicted_ == 0) return read_failure_ ? step(*read_failure_) : step(std::move(outcome));
    if (++rounds_ > eviction_rounds_max)
      return error{errc::busy, "Other new subscriptions keep filling the topic. Retry the request."};
    return perform(source_, queue::list_subscriptions{}, resume(&creation_with_room::on_listed));
  }

  step on_listed(operation_result& outcome) {
    auto* const listed = std::get_if<queue::subscriptions_answer>(&outcome.what);
    if (listed == nullptr) return std::move(outcome);
    evicted_ = 0;
    candidates_.clear();
    for (auto& view : listed->items)
      if (may_be_abandoned(view)) candidates_.push_back(std::move(view));
    return examine_next();
  }

  /// It tries again even if it has deleted nothing, because another request may have.
  step examine_next() {
    if (candidates_.empty() || evicted_ == evictions_per_round) return create();
    current_ = std::move(candidates_.front());
    candidates_.pop_front();
    return perform({source_.tenant, current_.record.options.queue}, queue::get_settings{},
                   resume(&creation_with_room::on_target_read));
  }

  step on_target_read(operation_result& outcome) {
    if (const error* const why = outcome.failed()) {
      read_failure_ = *why;
      // Each further read of that shard would wait just as long.
      const shard_id failed = current_.record.options.shard;
      std::erase_if(candidates_, [failed](const auto& view) { return view.record.options.shard == failed; });
    }
    const auto* const target = std::get_if<queue::settings_answer>(&outcome.what);
    if (target == nullptr || !target->is_deleted) return examine_next();
    queue::subscribe deletion{
        .action = queue::subscribe_action::erase, .id = current_.record.id, .if_revision = current_.revision};
    return perform(source_, std::move(deletion), resume(&creation_with_room::on_deleted));
  }

  step on_deleted(operation_result& outcome) {
    const auto* const reply = std::get_if<queue::subscription_reply>(&outcome.what);
    if (reply == nullptr) return std::move(outcome);
    if (reply->problem == errc::ok)
      spdlog::info("topic {}/{}: deleted subscription {} to make room, because its queue {} was deleted",
                   source_.tenant, source_.queue, current_.record.id, current_.record.options.queue);
    if (reply->problem == errc::ok || reply->problem == errc::subscription_not_found) ++evicted_;
    return examine_next();
  }

  const queue_ref source_;
  const queue::subscribe command_;
  errc refusal_ = errc::ok;
  unsigned rounds_ = 0;
  unsigned evicted_ = 0;                            ///< in this round, also by other requests
  std::deque<queue::subscription_view> candidates_; ///< oldest first
  queue::subscription_view current_;
  std::optional<error> read_failure_;
};

} // namespace

step create_with_room(const queue_ref& source, const queue::subscribe& command) {
  return std::make_shared<creation_with_room>(source, command)->create();
}

} // namespace burrow::dispatch_steps
