// Writes to a deleted file succeed, and so do its syncs. WAL files are named *.log, so clean-up jobs delete them.
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <sys/stat.h>

namespace burrow {
namespace {

/// Nothing if the directory cannot be read, for example for lack of file descriptors.
std::optional<std::set<std::uint64_t>> list_wal_numbers(const std::string& directory) {
  std::set<std::uint64_t> numbers;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed)) {
    const std::string name = at->path().filename().string();
    std::uint64_t number = 0;
    if (std::string_view(std::from_chars(name.data(), name.data() + name.size(), number).ptr) == ".log")
      numbers.insert(number);
  }
  return failed ? std::nullopt : std::optional(std::move(numbers));
}

} // namespace

void rocks_store::implementation::note_files() {
  struct stat found {};
  if (::stat(rocks_directory(options).c_str(), &found) == 0) directory_inode = found.st_ino;
  wals_seen = list_wal_numbers(rocks_directory(options)).value_or(wals_seen);
}

bool rocks_store::is_in_place() const {
  const std::string directory = rocks_directory(self_->options);
  struct stat found {};
  if (::stat((directory + "/CURRENT").c_str(), &found) != 0 || ::stat(directory.c_str(), &found) != 0)
    return errno != ENOENT && errno != ENOTDIR;
  return self_->directory_inode == 0 || found.st_ino == self_->directory_inode;
}

result<bool> rocks_store::save_deleted_wals() {
  auto& self = *self_;
  const auto present = list_wal_numbers(rocks_directory(self.options));
  if (!present) return false;
  // Read after the listing, so that it covers every file which RocksDB itself had deleted by then.
  std::uint64_t first_needed = 0;
  self.db->GetIntProperty(rocksdb::DB::Properties::kMinLogNumberToKeep, &first_needed);
  const bool is_missing =
      present->empty() || std::any_of(self.wals_seen.lower_bound(first_needed), self.wals_seen.end(),
                                      [&](std::uint64_t wal) { return !present->contains(wal); });
  self.wals_seen = *present;
  if (!is_missing) return false;
  // A flush starts a new WAL only if something was written to the current one. This key never exists.
  write_batch batch;
  batch.erase(family::raft_state, keys::node_wide("deleted-wal"));
  if (auto written = write(batch); !written) return written.error();
  if (auto flushed = flush_idle(); !flushed) return flushed.error();
  self.note_files();
  return true;
}

} // namespace burrow
