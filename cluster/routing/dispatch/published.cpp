// Connects the dispatcher to the publisher. An insert into a topic waits in `publishes_`. Each of its reads and
// attempts is an ordinary request, with its own retry id and leader search.
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"

#include <utility>

namespace burrow::dispatching {

void dispatcher::start_publish(request_number number, operation_ptr op, requester client) {
  publishes_.emplace(number, std::move(client));
  publisher_.start(number, std::move(op), now_);
}

void dispatcher::respond(finish_request finished, const operation_ptr& adoptable) {
  if (!publish_steps_.empty()) {
    if (const auto step = publish_steps_.extract(finished.number))
      return publisher_.completed(step.mapped(), std::move(finished.outcome), now_);
  }
  if (adoptable && publishing::needs_recipients(*finished.outcome))
    return start_publish(finished.number, adoptable, std::move(finished.to));
  effects_.emplace_back(std::move(finished));
}

bool dispatcher::withdraw_publish(request_number number, const void* handle) {
  const auto found = publishes_.find(number);
  if (found == publishes_.end()) return false;
  if (found->second.handle.get() != handle) return true;
  publishes_.erase(found);
  publisher_.withdraw(number);
  effects_.emplace_back(finish_request{number, {}, partitioning::failure(errc::timed_out)});
  return true;
}

void dispatcher::carry_out(const publishing::send_step& step) {
  const request_number number = ++last_number_;
  publish_steps_.emplace(number, step.step);
  route(number, step.op, {}, {});
}

void dispatcher::carry_out(const publishing::finish_publish& finished) {
  // Its client may have left since the publisher finished it.
  if (auto client = publishes_.extract(finished.request))
    effects_.emplace_back(finish_request{finished.request, std::move(client.mapped()), finished.outcome});
}

} // namespace burrow::dispatching
