// Deadlines and tasks of the shard's state, as they were when it was last looked at.
#pragma once

#include "cluster/queue/machine.hpp"
#include "cluster/replica/context.hpp"

namespace burrow {

class due_work {
 public:
  explicit due_work(replica_context& with)
      : in_(with) {}

  /// Looks again if the state has changed and it is time to. True: it has found something new. Errors: of the store.
  [[nodiscard]] result<bool> look();
  [[nodiscard]] bool is_loading() const { return loads_.loading; }
  [[nodiscard]] const queue::pending_work& found() const { return found_; }
  [[nodiscard]] duration next_look() const;
  void drop_loads() { loads_ = {}; }
  /// The earliest time at which schedules_due may be emitted again.
  [[nodiscard]] duration next_schedule_report() const;
  void note_schedule_report() { schedules_reported_ = in_.now.steady; }
  /// When another clock entry may be proposed for deadlines that are due one by one.
  [[nodiscard]] duration next_clock() const;
  void note_clock() { clock_proposed_ = in_.now.steady; }

 private:
  replica_context& in_;
  queue::pending_work found_;
  load_holder loads_;
  duration looked_{-1'000'000}, schedules_reported_{-1'000'000}, clock_proposed_{-1'000'000};
};

} // namespace burrow
