// Lets requests share the small reads that each of them sends to every partition: looks, probes and statistics.
//
// A read never joins one that is in flight, because that may have run before its request began. It waits for that one
// to return, and is then sent once for all equal reads that have arrived meanwhile.
#pragma once

#include "cluster/routing/part_control.hpp"

#include <map>
#include <vector>

namespace burrow::partitioning {

class shared_reads final : public job {
 public:
  /// A read waits no longer for an earlier one, which may have gone to a leader that does not respond.
  static constexpr duration wait_max{250};

  explicit shared_reads(part_control& parts)
      : parts_(parts) {}

  [[nodiscard]] static bool is_shareable(const operation& read);
  void submit(queue_context& queue, part_number number, operation_ptr read);
  /// Call it for every part that returns. Returns the other parts that get the same result.
  [[nodiscard]] std::vector<part_number> returned(queue_context& queue, shard_id shard, part_number number);

  void start(queue_context&, request) override {}
  void completed(queue_context&, const part&, result_ptr) override {}
  void wake(queue_context& queue) override;

 private:
  struct group {
    operation_ptr read;
    std::vector<part_number> members; ///< the first is the one that is sent
    bool is_sent = false;
  };
  void send_waiting(group& waiting);

  part_control& parts_;
  std::map<shard_id, std::vector<group>> groups_;
  std::size_t waiting_ = 0; ///< groups that are not sent
};

} // namespace burrow::partitioning
