// Most parts go to their shard at once. Shared reads and the limit gate delay some, and use this to continue them.
#pragma once

#include "cluster/routing/job.hpp"

#include <functional>

namespace burrow::partitioning {

class part_control {
 public:
  virtual ~part_control() = default;
  /// Sends a delayed part. It keeps the layout revision by which its job routed it.
  virtual void dispatch(part_number number) = 0;
  /// Passes a result to the part's job, after the current call into the router's jobs has returned.
  virtual void respond(part_number number, result_ptr outcome) = 0;
  /// Runs `call` at that time too.
  virtual void defer(std::function<void()> call) = 0;
};

} // namespace burrow::partitioning
