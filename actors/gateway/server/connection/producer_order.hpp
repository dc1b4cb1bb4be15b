// Keeps a producer's pipelined inserts from overtaking one that was refused. Otherwise the queue would store a higher
// sequence, and drop the retry as a duplicate. Within one operation the queue machine does the same. Pure.
//
// The server cannot tell which requests a client sent before it read a refusal. So higher sequences are refused until
// the client goes back and sends a refused one again, and new sequences until it has retried the last refused one.
#pragma once

#include "actors/gateway/api/dialect.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace burrow {

/// One per connection.
class producer_order {
 public:
  /// Whether it is an insert with a producer's sequence, and any of its items failed.
  [[nodiscard]] static bool has_refusals(const operation& request, const operation_result& outcome);

  /// Returns why the insert must wait for a retry. Otherwise it counts as sent.
  [[nodiscard]] std::optional<problem> admit(const operation& request);
  /// Records that all of the insert was refused, if a client may retry after that problem.
  void note_refusal(const operation& request, problem_type type);
  /// Records the items that a client may retry.
  void note_outcome(const operation& request, const operation_result& outcome);
  /// The connection must be closed, because further refusals would need too much memory, or because a client that
  /// never retries would be refused forever.
  [[nodiscard]] bool is_full() const { return refused_.size() >= producers_max || unretried_ >= unretried_max; }

 private:
  static constexpr std::size_t producers_max = 128, unretried_max = 1000;

  struct refusals {
    std::uint64_t last = 0, highest = 0; ///< sequences
    bool is_retrying = false;            ///< the client has gone back since the last refusal
    problem_type type = problem_type::overloaded;
  };
  using producer_key = std::pair<queue_ref, std::string>;

  void note_item(const queue_ref& queue, const queue::insert_item& item, problem_type type);

  std::map<producer_key, refusals> refused_;
  std::size_t unretried_ = 0; ///< messages refused since the last retry
};

} // namespace burrow
