// For a command that must outlast its node: repeats a request during an outage, and chooses the endpoint again.
#pragma once

#include "node/cli/client/client.hpp"

#include <chrono>
#include <memory>

namespace burrow {

class failover_client {
 public:
  using clock = std::chrono::steady_clock;
  enum class request_kind : std::uint8_t {
    read,
    keyed_insert, ///< it has an idempotency key
  };

  /// The context must outlive this object.
  explicit failover_client(const cli_context& context);

  /// Calls `request` until it returns. Throws its failure after the deadline, or if a retry cannot help. If no node has
  /// ever responded, the endpoint is more likely wrong than down, and there is no retry either.
  void run(request_kind kind, clock::time_point deadline, const std::function<void(cli_client&)>& request);

 private:
  [[nodiscard]] bool is_temporary(const cli_failure& failure, request_kind kind, bool is_retry) const;

  const cli_context& context_;
  std::unique_ptr<cli_client> client_;
  bool has_reached_node_ = false, has_succeeded_ = false;
};

} // namespace burrow
