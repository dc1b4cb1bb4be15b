// Keeps the store within the process's limit of open files. It holds every table open, and every blob file that it has
// read, so a store that outgrew the limit could neither start nor be drained.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace burrow {

/// The number of tables and blob files in a data directory.
[[nodiscard]] std::uint64_t count_store_files(const std::string& data);
/// The number of them at which inserts are refused. The rest of the limit is for connections, and for the tables that
/// a drain writes.
[[nodiscard]] std::uint64_t store_files_max(std::uint64_t file_limit);
/// The blob files that this process has not opened yet, but will when their messages are taken.
[[nodiscard]] std::uint64_t count_unopened_blob_files(const std::string& data);

class file_guard {
 public:
  explicit file_guard(std::string data);

  /// Whether inserts must be refused. Most calls return the previous result. For one thread.
  [[nodiscard]] bool check_short(std::chrono::steady_clock::time_point now);

 private:
  std::string data_;
  std::chrono::steady_clock::time_point next_count_;
  bool is_short_ = false;
};

} // namespace burrow
