// The insert_allowance of a node, whose replicas run on several threads.
#pragma once

#include "cluster/replica/admission/insert_allowance.hpp"

#include <mutex>

namespace burrow {

class shared_insert_allowance {
 public:
  [[nodiscard]] bool take(const std::string& tenant, std::uint64_t bytes, duration now) {
    const std::scoped_lock lock(mutex_);
    return allowance_.take(tenant, bytes, now);
  }

 private:
  std::mutex mutex_;
  insert_allowance allowance_;
};

} // namespace burrow
