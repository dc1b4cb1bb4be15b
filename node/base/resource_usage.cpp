#include "node/base/resource_usage.hpp"

#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace burrow {
namespace {

std::uint64_t count_directory_entries(const char* path) {
  std::error_code failure;
  std::uint64_t count = 0;
  const std::filesystem::directory_iterator end;
  for (std::filesystem::directory_iterator entry(path, failure); !failure && entry != end; entry.increment(failure))
    ++count;
  return count;
}

} // namespace

process_usage read_process_usage() {
  process_usage out;
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  for (const auto& time : {used.ru_utime, used.ru_stime})
    out.cpu_seconds += static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  std::uint64_t virtual_pages = 0, resident_pages = 0;
  std::ifstream("/proc/self/statm") >> virtual_pages >> resident_pages;
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  out.virtual_bytes = virtual_pages * page_bytes;
  out.resident_bytes = resident_pages * page_bytes;
  return out;
}

std::uint64_t count_open_files() { return count_directory_entries("/proc/self/fd"); }
std::uint64_t count_threads() { return count_directory_entries("/proc/self/task"); }

std::uint64_t open_files_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

disk_usage read_disk_usage(const std::string& path) {
  struct statvfs space {};
  if (::statvfs(path.c_str(), &space) != 0) return {};
  const std::uint64_t block = space.f_frsize;
  return {space.f_blocks * block, (space.f_blocks - space.f_bfree) * block, space.f_bavail * block};
}

std::uint64_t used_per_cent(std::uint64_t used, std::uint64_t available) {
  const auto usable = used + available;
  return usable == 0 ? 0 : (100 * used + usable - 1) / usable;
}

} // namespace burrow
