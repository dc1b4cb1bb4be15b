#include "node/base/resources/memory_guard.hpp"

#include "actors/common/thread_name.hpp"
#include "cluster/base/limits.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <thread>

namespace burrow {
namespace {

constexpr std::chrono::milliseconds memory_measured_every{5}, memory_released_every{50};
constexpr std::chrono::milliseconds wait_when_full{100}, wait_when_critical{1000}, burst_duration_max{3000};

/// Admitted work does not shrink with the limit: in a flood of 1 MiB bodies on three nodes it adds up to 85 MiB.
std::uint64_t reserve_bytes(std::uint64_t limit_bytes) {
  return std::max(limit_bytes / 100 * 35, std::min<std::uint64_t>(128 * limits::mib, limit_bytes / 2));
}

} // namespace

std::uint64_t anonymous_memory_bytes() {
  // It stays open, so that a node at its limit of open files can still measure.
  static const int file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  std::array<char, 128> text{};
  if (::pread(file, text.data(), text.size() - 1, 0) <= 0) return 0;
  std::uint64_t mapped = 0, resident = 0, in_files = 0;
  std::istringstream(text.data()) >> mapped >> resident >> in_files;
  return (resident - std::min(resident, in_files)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

memory_guard::memory_guard(std::uint64_t limit_bytes, std::function<std::uint64_t()> measure)
    : short_bytes_(limit_bytes - reserve_bytes(limit_bytes))
    , full_bytes_(short_bytes_ + limit_bytes / 20)
    , critical_bytes_(short_bytes_ + limit_bytes / 10)
    , measure_(std::move(measure)) {}

std::uint64_t memory_guard::used_bytes(clock::time_point now) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock() || now - measured_at_ < memory_measured_every) return used_bytes_;
  measured_at_ = now;
  if (used_bytes_ <= critical_bytes_) critical_since_ = now;
  used_bytes_ = measure_();
  if (used_bytes_ > short_bytes_ && now - released_at_ >= memory_released_every) {
    released_at_ = now;
    release_free_memory();
    used_bytes_ = measure_();
  }
  return used_bytes_;
}

bool memory_guard::check_short(clock::time_point now) { return used_bytes(now) > short_bytes_; }

memory_guard::clock::duration memory_guard::read_delay(clock::time_point now) {
  const auto used = used_bytes(now);
  if (used > critical_bytes_ && now - critical_since_.load() < burst_duration_max) return wait_when_critical;
  return used > full_bytes_ ? wait_when_full : clock::duration::zero();
}

void memory_guard::wait_for_room() {
  const auto begin = clock::now();
  for (auto now = begin; now - begin < read_delay(now); now = clock::now())
    std::this_thread::sleep_for(memory_measured_every);
}

} // namespace burrow
