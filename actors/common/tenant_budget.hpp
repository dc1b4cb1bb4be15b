// What the queue actors of one tenant share: how many operations and held requests they may have at a time. Counted by
// several threads, so the bound is exact and the order of those who come at once is not.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace burrow {

/// How many turns a tenant has where others have one. Any thread.
using tenant_weight = std::function<std::uint32_t(const std::string& tenant)>;

struct tenant_budget {
  std::size_t inflight_max = 1000, waiters_max = 1000, job_waiters_max = 1000;
  std::atomic<std::size_t> inflight{0}, waiters{0};
  std::atomic<std::size_t> job_waiters{0}, job_reads{0}; ///< job lookups with and without a wait
  std::atomic<std::size_t> remote_watches{0}; ///< reads that its dispatchers have waiting at partitions on other nodes
  std::atomic<std::size_t> partition_reads{
      0}; ///< reads without bodies, of which one request sends one to each partition
};

/// One place in a counter, given back when it goes out of scope: also when its actor dies.
class budget_share {
public:
  budget_share() = default;
  /// Holds nothing if the counter has reached `max`.
  budget_share(std::shared_ptr<tenant_budget> of, std::atomic<std::size_t> tenant_budget::*which, std::size_t max) {
    if (((*of).*which).fetch_add(1, std::memory_order_relaxed) >= max) {
      ((*of).*which).fetch_sub(1, std::memory_order_relaxed);
      return;
    }
    of_ = std::move(of);
    which_ = which;
  }
  budget_share(budget_share&& other) noexcept : of_(std::move(other.of_)), which_(other.which_) {}
  budget_share& operator=(budget_share&& other) noexcept {
    std::swap(of_, other.of_);
    std::swap(which_, other.which_);
    return *this;
  }
  ~budget_share() {
    if (of_) ((*of_).*which_).fetch_sub(1, std::memory_order_relaxed);
  }
  [[nodiscard]] bool held() const { return of_ != nullptr; }

private:
  std::shared_ptr<tenant_budget> of_;
  std::atomic<std::size_t> tenant_budget::*which_ = nullptr;
};

} // namespace burrow
