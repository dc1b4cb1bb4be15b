#include "cluster/storage/rocks/recovery/rocks_refusal.hpp"

#include "cluster/storage/rocks/recovery/rocks_salvage.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <sys/stat.h>

namespace burrow {

namespace {

// RocksDB 7.8 has one code for damage and for what it does not know, so its text has to tell them apart.
// A record of the manifest that cannot be decoded ("VersionEdit") has passed its checksum: it is as it was written.
constexpr auto later_version =
    std::to_array<std::string_view>({"Column families not opened", "VersionEdit", "nknown", "nrecognized", "nsupported",
                                     "not supported", "newer version", "comparator"});
constexpr auto damage = std::to_array<std::string_view>(
    {"checksum mismatch", "Missing WAL", "ize mismatch", "not in directory list", "CURRENT", "truncated", "too short",
     "magic number", "bad block", "bad entry", "fragmented record"});

bool says(std::string_view text, std::string_view phrase) { return text.find(phrase) != std::string_view::npos; }

template <std::size_t N>
bool says_any(std::string_view text, const std::array<std::string_view, N>& phrases) {
  return std::ranges::any_of(phrases, [&](auto phrase) { return says(text, phrase); });
}

/// RocksDB says so, too, where it may not look.
bool is_gone(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) != 0 && errno == ENOENT;
}

/// RocksDB takes a read that fails, and a record that it does not know, for the end of the WAL.
bool is_replayable(const std::string& directory, std::uint64_t replayed, std::uint64_t synced) {
  const auto reached = last_whole_sequence(directory, replayed);
  return !reached || *reached >= synced;
}

errc code_of(const rocksdb::Status& status, const std::string& text, const std::string& directory,
             std::uint64_t synced) {
  if (status.IsNotSupported()) return errc::config_invalid;
  if (says(text, "does not exist (")) return is_gone(directory + "/CURRENT") ? errc::lost_writes : errc::io_failed;
  if (status.IsPathNotFound()) return errc::lost_writes;
  if (!status.IsCorruption() && !status.IsInvalidArgument()) return errc::io_failed;
  // That is what RocksDB says of a CURRENT that cannot be opened now; we ask for no direct reads.
  if (says(text, "Direct I/O")) return errc::io_failed;
  // A read that fails may come wrapped, as "can't access".
  if (says(text, "IO error")) return says(text, "No such file") ? errc::lost_writes : errc::io_failed;
  if (says_any(text, later_version)) return errc::config_invalid;
  if (status.IsInvalidArgument()) return errc::corrupt;
  if (says(text, "ahead of WALs")) return is_replayable(directory, 0, synced) ? errc::io_failed : errc::lost_writes;
  return says_any(text, damage) ? errc::lost_writes : errc::corrupt;
}

} // namespace

error open_refusal(const rocksdb::Status& status, const std::string& directory, std::uint64_t synced) {
  const auto text = status.ToString();
  const auto code = code_of(status, text, directory, synced);
  switch (code) {
  case errc::config_invalid:
    return {code, "data: a later version of burrow wrote the store in " + directory +
                      ", and this version cannot read it (" + text +
                      "). Nothing was changed; start the later version again"};
  case errc::lost_writes:
    return {code, "cannot open the store (" + text + "); " + std::to_string(synced) +
                      " sequence numbers were synced, and it is unknown how many remain"};
  case errc::corrupt: return {code, "cannot open the store, and cannot determine whether data was lost (" + text + ")"};
  default: return {code, "cannot open the store: " + text};
  }
}

error replay_refusal(const std::string& directory, std::uint64_t replayed, std::uint64_t synced) {
  const auto has = std::to_string(replayed), wanted = std::to_string(synced);
  if (is_replayable(directory, replayed, synced))
    return {errc::io_failed, "the WAL in " + directory + " is intact, but was replayed only to " + has + " of " +
                                 wanted + ": either a disk read failed, or a later version wrote it"};
  return {errc::lost_writes, std::to_string(synced - replayed) + " sequence numbers of synced data are gone: " +
                                 "the store has " + has + ", but SYNCED records " + wanted};
}

} // namespace burrow
