#include "node/cli/commands/work/group_guard.hpp"

#include "node/base/files/data_directory.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <memory>

namespace burrow::work {
namespace {

[[noreturn]] void guard_groups(int pipe, std::span<guarded_job> jobs) {
  // Signals for the worker's process group or name must not end the guard first.
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::setsid();
  ::prctl(PR_SET_NAME, "burrow-guard");
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(stream);
  char unused = 0;
  while (::read(pipe, &unused, 1) < 0 && errno == EINTR) {
  }
  for (const auto& job : jobs)
    if (const pid_t leader = job.group.load(); leader > 0) ::kill(-leader, SIGKILL);
  for (auto& job : jobs) job.remove_directory();
  ::_exit(0);
}

error guard_error() {
  return {errc::unavailable, fmt::format("cannot start the process that guards the jobs: {}", std::strerror(errno))};
}

} // namespace

bool guarded_job::create_directory(const std::string& parent) {
  const auto path = fmt::format("{}/burrow-job-{:016x}", parent, random_number());
  if (path.size() >= directory_.size()) return false;
  std::memcpy(directory_.data(), path.c_str(), path.size() + 1);
  has_directory_ = true; // before it exists, because the worker can be killed at any time
  if (::mkdir(path.c_str(), S_IRWXU) != 0) has_directory_ = false;
  return has_directory_;
}

void guarded_job::remove_directory() {
  std::error_code ignored;
  if (has_directory_ && ::rmdir(directory_.data()) != 0) std::filesystem::remove_all(directory_.data(), ignored);
  has_directory_ = false;
}

result<void> group_guard::start(std::size_t slots) {
  void* const memory =
      ::mmap(nullptr, slots * sizeof(guarded_job), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return guard_error();
  jobs_ = {static_cast<guarded_job*>(memory), slots};
  std::uninitialized_value_construct(jobs_.begin(), jobs_.end());
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return guard_error();
  const descriptor reader(ends[0]);
  pipe_.reset(ends[1]);
  process_ = ::fork();
  if (process_ < 0) return guard_error();
  if (process_ > 0) return {};
  pipe_.reset();
  guard_groups(reader.get(), jobs_);
}

group_guard::~group_guard() {
  pipe_.reset();
  if (process_ > 0) ::waitpid(process_, nullptr, 0);
  if (!jobs_.empty()) ::munmap(jobs_.data(), jobs_.size_bytes());
}

} // namespace burrow::work
