#include "node/base/resources/memory_guard.hpp"

#include "actors/common/thread_name.hpp"

#include <fcntl.h>
#include <unistd.h>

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
    : limit_bytes_(limit_bytes)
    , measure_(std::move(measure)) {}

bool memory_guard::check_short(clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (now - measured_at_ < memory_measured_every) return short_;
  measured_at_ = now;
  const auto threshold = limit_bytes_ / 100 * (short_ ? 55 : 65);
  short_ = measure_() > threshold;
  if (short_ && now - released_at_ >= memory_released_every) {
    released_at_ = now;
    release_free_memory();
    short_ = measure_() > threshold;
  }
  return short_;
}

void memory_guard::wait_for_room() {
  const auto until = clock::now() + memory_wait_max;
  while (check_short() && clock::now() < until) std::this_thread::sleep_for(memory_measured_every);
}

} // namespace burrow
