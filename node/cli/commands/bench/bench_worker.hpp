// One worker of `burrow bench`. It claims messages, then acknowledges them and claims the next ones in one request.
#pragma once

#include "node/cli/commands/bench/bench_requests.hpp"

#include <optional>

namespace burrow::bench {

class worker {
 public:
  /// What one response means.
  struct round {
    bool has_failed = false;            ///< the request, or a part of it
    std::size_t acknowledged = 0;       ///< messages
    std::optional<std::size_t> claimed; ///< messages, now held(); empty if the response has no claim
  };

  /// The numbers of the messages that the next request acknowledges.
  [[nodiscard]] const std::vector<std::uint64_t>& held() const { return held_.numbers; }
  /// Appends the next request. It claims with the query `claim` if `wants_more`, or if nothing is held.
  void ask(std::string& out, const workload& what, const std::string& queue, std::string_view claim, bool wants_more);
  /// Notes the acknowledged messages in `book`.
  [[nodiscard]] round answered(const answer& response, ledger& book);

 private:
  claimed held_;
};

} // namespace burrow::bench
