// Decides when an export has passed every message that existed at its start, so that producers cannot keep it running.
// No I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace burrow {

/// The messages that exist at the start come first in each partition. Each page begins with another partition, in turn.
/// In a round of as many pages as there are partitions, each partition therefore reaches its end, or advances by at
/// least the smallest page.
class export_limit {
 public:
  /// `deepest` is the number of messages in the fullest partition.
  export_limit(std::size_t partitions, std::uint64_t deepest)
      : partitions_(partitions)
      , left_(std::max<std::uint64_t>(deepest, 1)) {}

  void add_page(std::uint64_t messages) {
    smallest_ = pages_ == 0 ? messages : std::min(smallest_, messages);
    if (++pages_ < partitions_) return;
    left_ -= std::min(left_, smallest_);
    pages_ = 0;
  }
  /// False before the first page.
  [[nodiscard]] bool is_reached() const { return left_ == 0; }
  [[nodiscard]] std::size_t partitions() const { return partitions_; }

 private:
  std::size_t partitions_, pages_ = 0;
  std::uint64_t left_, smallest_ = 0;
};

} // namespace burrow
