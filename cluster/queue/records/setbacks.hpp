// The jobs of a queue that have failed or were released since a job last finished (version_0_6). They are part of the
// queue's record, so the verdict on a queue outlasts a long back-off, an election and a restart. The record of a queue
// whose jobs finish has none.
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/base/ids.hpp"
#include "cluster/queue/types/progress.hpp"

#include <optional>
#include <vector>

namespace burrow::queue {

class queue_setbacks {
 public:
  /// Of each kind. The earliest are kept, because they are also the first to be tried again.
  static constexpr std::size_t jobs_max = 8;

  void add_failure(place job);
  void add_release(place job, instant now);
  /// The job has left the queue.
  void erase(place job);

  [[nodiscard]] bool empty() const { return !jobs_; }
  [[nodiscard]] setback_counts counts() const;
  bool operator==(const queue_setbacks&) const = default;

  void write(byte_writer& out) const;
  /// Returns false if the bytes are malformed.
  [[nodiscard]] bool read(byte_reader& in);

 private:
  struct job_lists {
    std::vector<place> failed, released; ///< never both empty
    std::vector<place> failed_twice;     ///< a subset of `failed`
    instant first_release, last_release; ///< no_instant while `released` is empty
    bool operator==(const job_lists&) const = default;
  };
  [[nodiscard]] job_lists& edit();

  std::optional<job_lists> jobs_; ///< optional, because every entry copies the record of its queue
};

} // namespace burrow::queue
