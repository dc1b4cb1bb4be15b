#include "node/base/resources/memory_guard.hpp"

#include "actors/common/thread_name.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <thread>

namespace burrow {
namespace {

constexpr std::chrono::milliseconds memory_measured_every{5}, memory_released_every{50}, memory_wait_max{100};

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
    : short_bytes_(limit_bytes / 100 * 65)
    , full_bytes_(limit_bytes / 100 * 70)
    , measure_(std::move(measure)) {}

std::uint64_t memory_guard::used_bytes(clock::time_point now) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock() || now - measured_at_ < memory_measured_every) return used_bytes_;
  measured_at_ = now;
  used_bytes_ = measure_();
  if (used_bytes_ > short_bytes_ && now - released_at_ >= memory_released_every) {
    released_at_ = now;
    release_free_memory();
    used_bytes_ = measure_();
  }
  return used_bytes_;
}

bool memory_guard::check_short(clock::time_point now) { return used_bytes(now) > short_bytes_; }

void memory_guard::wait_for_room() {
  const auto until = clock::now() + memory_wait_max;
  for (auto now = clock::now(); now < until && used_bytes(now) > full_bytes_; now = clock::now())
    std::this_thread::sleep_for(memory_measured_every);
}

} // namespace burrow
