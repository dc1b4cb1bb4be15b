#include "node/base/resources/file_guard.hpp"

#include "node/base/resource_usage.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace burrow {
namespace {

template <class Predicate>
std::uint64_t count_paths(const std::string& directory, Predicate matches) {
  std::uint64_t count = 0;
  std::error_code cause;
  for (std::filesystem::directory_iterator file(directory, cause), end; !cause && file != end; file.increment(cause))
    if (matches(file->path())) ++count;
  return count;
}

bool is_blob_path(const std::filesystem::path& path) { return path.native().ends_with(".blob"); }

} // namespace

std::uint64_t count_store_files(const std::string& data) {
  return count_paths(data + "/rocks",
                     [](const auto& path) { return path.native().ends_with(".sst") || is_blob_path(path); });
}

std::uint64_t count_unopened_blob_files(const std::string& data) {
  const auto all = count_paths(data + "/rocks", is_blob_path);
  if (all == 0) return 0;
  const auto opened = count_paths("/proc/self/fd", [](const auto& descriptor) {
    std::error_code closed;
    return is_blob_path(std::filesystem::read_symlink(descriptor, closed));
  });
  return all - std::min(all, opened);
}

std::uint64_t store_files_max(std::uint64_t file_limit) {
  constexpr std::uint64_t reserved_min = 192;
  return file_limit - std::clamp(reserved_min, file_limit / 4, file_limit - file_limit / 4);
}

file_guard::file_guard(std::string data)
    : data_(std::move(data)) {}

bool file_guard::check_short(std::chrono::steady_clock::time_point now) {
  if (now < next_count_) return is_short_;
  const auto limit = open_files_limit();
  if (limit == 0) return false;
  const auto stored = count_store_files(data_), stored_max = store_files_max(limit);
  // Connections that were accepted while the store was smaller may hold the files that it would grow into.
  const auto open = count_open_files(), open_max = limit - limit / 32;
  const auto room = std::min(stored_max - std::min(stored, stored_max), open_max - std::min(open, open_max));
  is_short_ = room == 0;
  // Counting takes time, so wait as long as the store needs at least to use up the room.
  constexpr std::uint64_t ms_per_file = 5, pause_ms_max = 60'000;
  const auto pause_ms = std::min(100 + (stored + open) / 10 + room * ms_per_file, pause_ms_max);
  next_count_ = now + std::chrono::milliseconds(static_cast<std::int64_t>(pause_ms));
  return is_short_;
}

} // namespace burrow
