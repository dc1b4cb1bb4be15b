// The request loop of one connection. It has one operation in flight at a time. Pipelined inserts or acknowledgements
// that have already arrived join that operation (merged_operation.hpp), so they share its sync and keep their order.
#pragma once

#include "actors/gateway/server/connection/http_exchange.hpp"
#include "actors/gateway/server/connection/producer_order.hpp"

#include <memory>
#include <string>
#include <vector>

namespace burrow {

class http_pipeline {
 public:
  /// All three outlive this object.
  http_pipeline(io_thread& home, connection& owner, const connection_peer& peer);

  // For the connection.
  /// Returns after the last response, or when the connection has ended.
  io_task<void> serve();
  /// The oldest request that has no response yet.
  [[nodiscard]] http_exchange& current() const { return *current_; }
  [[nodiscard]] call_runner& calls() const { return current_->calls(); }
  /// Whether any request holds buffers of an account that is over its share.
  [[nodiscard]] bool is_over_share() const;

  // For the current exchange, in this order.
  /// Merges into its operation the requests that have arrived behind it, up to the first that cannot join. Never waits.
  void gather(operation& first);
  /// Gives each merged request its part of the outcome, and leaves that of the current one. Records the
  /// sequences that were refused.
  void distribute(const http_request& current, const operation& merged, operation_result& outcome);
  [[nodiscard]] bool has_merged() const { return !merged_.empty(); }
  /// Appends the responses of the merged requests. Returns whether the connection stays open, which needs `keep`.
  [[nodiscard]] bool append_responses(std::string& out, bool keep);
  /// Whether the client has ever sent a request without waiting for the previous response. May read from the socket.
  /// A client that writes more slowly than the node responds cannot be noticed, so a request can also declare it.
  [[nodiscard]] bool detect_pipelining(const http_request& current);
  [[nodiscard]] producer_order& producers() { return producers_; }

 private:
  struct merged_request {
    std::unique_ptr<http_exchange> exchange;
    std::size_t items = 0;
  };
  /// Whether a part of a later request has been read.
  [[nodiscard]] bool has_next() const;
  /// Reads what the socket holds, and deducts it from `budget`. False: nothing was read.
  [[nodiscard]] bool read_more(std::size_t& budget);
  /// Reads `next_`. False: it has to wait for its own turn.
  [[nodiscard]] bool read_next(std::size_t& budget);

  io_thread& home_;
  connection& connection_;
  const connection_peer& peer_;
  std::unique_ptr<http_exchange> current_; ///< never null
  std::vector<merged_request> merged_;
  std::unique_ptr<http_exchange> next_; ///< read in part or in full, but not carried out
  producer_order producers_;
  bool has_pipelined_ = false;
};

} // namespace burrow
