#include "node/cli/client/failover_client.hpp"

#include <algorithm>
#include <thread>

namespace burrow {

failover_client::failover_client(const cli_context& context)
    : context_(context)
    , client_(std::make_unique<cli_client>(context)) {}

bool failover_client::is_temporary(const cli_failure& failure, request_kind kind, bool is_retry) const {
  if (failure.code == exit_unreachable || failure.http_status == 502) return true;
  // An earlier attempt with the same key may still be running. A 429 can mean that the queue is full.
  if (kind == request_kind::keyed_insert) return is_retry && failure.http_status == 409;
  // An ingress responds with 404 while its node restarts. Callers expect the 404 of a node.
  return failure.http_status == 429 || (failure.http_status == 404 && has_succeeded_);
}

void failover_client::run(request_kind kind, clock::time_point deadline,
                          const std::function<void(cli_client&)>& request) {
  constexpr std::chrono::milliseconds first_pause{200}, pause_max{2000};
  constexpr double last_response_s = 5;
  for (auto pause = first_pause;; pause = std::min(2 * pause, pause_max)) {
    const bool is_retry = pause != first_pause;
    const std::chrono::duration<double> left = deadline - clock::now();
    client_->set_timeout(std::min(context_.timeout_s, std::max(left.count(), last_response_s)));
    try {
      request(*client_);
      has_succeeded_ = true;
      return;
    } catch (const cli_failure& failure) {
      has_reached_node_ = has_reached_node_ || client_->has_reached_node();
      if (!has_reached_node_ || clock::now() >= deadline || !is_temporary(failure, kind, is_retry)) throw;
      if (!is_retry && !context_.quiet) fmt::print(stderr, "warning: retrying after this error: {}\n", failure.what());
    }
    std::this_thread::sleep_until(std::min(clock::now() + pause, deadline));
    client_ = std::make_unique<cli_client>(context_);
  }
}

} // namespace burrow
