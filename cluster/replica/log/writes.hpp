// What goes to the log writer: one batch a turn, and what each batch carried, until its ticket is told.
#pragma once

#include "cluster/raft/types.hpp"
#include "cluster/replica/effect.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <vector>

namespace burrow {

class log_writes {
 public:
  struct contents {
    persist_ticket ticket;
    raft::persist_ticket of_core;
    std::uint64_t deltas_up_to = 0; ///< as overlay::write_to() numbers them
    bool of_snapshot = false;       ///< a chunk of a state that is being received
    bool of_switch = false;         ///< from the old state and log to a received one
    bool sync = false;
  };

  [[nodiscard]] bool has_batch() const { return batch_ != nullptr; }
  /// The batch of this turn; the first call begins it.
  [[nodiscard]] write_batch& batch();
  /// What is known of the batch of this turn so far.
  [[nodiscard]] contents& next() { return next_; }
  void drop() { batch_.reset(); }
  void emit(std::vector<replica_effect>& to);

  /// The next batch that was written, up to this ticket.
  [[nodiscard]] std::optional<contents> take_written(persist_ticket up_to);
  void told(persist_ticket ticket) { told_ = std::max(told_, ticket); }
  [[nodiscard]] persist_ticket last_told() const { return told_; }
  [[nodiscard]] persist_ticket last_of_core() const { return last_of_core_; }

 private:
  std::shared_ptr<write_batch> batch_;
  contents next_;
  persist_ticket last_, last_of_core_, told_;
  std::deque<contents> outstanding_;
};

/// State and bodies of one generation.
void erase_generation(write_batch& batch, shard_id shard, generation g);

} // namespace burrow
