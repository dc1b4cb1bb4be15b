// The queues that a node has to trim (trim_job.hpp). One trim of a queue runs at a time, and one more follows if copies
// arrived meanwhile.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <map>

namespace burrow::partitioning {

class pending_trims {
 public:
  /// Enough for an election. A trim that comes much later would also drop for what was redriven meanwhile.
  static constexpr unsigned attempts_max = 30;
  static constexpr duration retry_delay{1'000};

  enum class next_trim : std::uint8_t { none, now, after_delay };

  /// Copies have entered the queue. The caller starts a trim as the result says, and passes its outcome to completed().
  [[nodiscard]] next_trim add(const queue_ref& queue);
  [[nodiscard]] next_trim completed(const queue_ref& queue, bool succeeded);

 private:
  struct running_trim {
    bool is_outdated = false; ///< copies arrived after it began
    unsigned failures = 0;
  };
  std::map<queue_ref, running_trim> running_;
};

} // namespace burrow::partitioning
