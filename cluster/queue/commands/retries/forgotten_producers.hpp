// The deletion of a queue forgets its producers. They can be too many to erase in one entry, so it stores a marker: a
// producer record with the empty name, which no client can use. Records that were last used no later than the marker
// are forgotten. They expire as usual, and so does the marker, which no forgotten record can outlast.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <optional>

namespace burrow::queue {

inline constexpr std::uint16_t version_forgets_producers = 6;

class forgotten_producers {
 public:
  /// Reads the marker. Check w.ok().
  forgotten_producers(work& w, queue_state& q);

  [[nodiscard]] bool includes(const remembered_producer& record) const;
  /// The number of producers that the queue still remembers.
  [[nodiscard]] std::uint64_t remembered_count() const;
  /// The current time, but always later than the marker, even in the millisecond of the deletion.
  [[nodiscard]] instant time_of_use() const;

  /// Call this when a record is erased or overwritten.
  void note_removed(const remembered_producer& record);
  /// Forgets every producer of the queue.
  void add_all();

 private:
  void store(remembered_producer marker);

  work& w_;
  queue_state& q_;
  std::optional<remembered_producer> marker_; ///< its `sequence` is the number of forgotten records
};

} // namespace burrow::queue
