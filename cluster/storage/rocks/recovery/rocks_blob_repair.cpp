#include "cluster/storage/rocks/recovery/rocks_blob_repair.hpp"

#include "cluster/storage/rocks/blobs/blob_format.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <bit>
#include <fcntl.h>
#include <filesystem>
#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_reader.h>
#include <unistd.h>

namespace burrow {
namespace {

std::string set_aside_directory(const rocks_options& options) { return options.directory + "/repairing-blobs"; }

using reference_visitor = std::function<bool(const std::string& key, const blob_reference&)>;

/// Visits the references in the tables of bodies, newest table first, until `visit` returns false. It reads no blob.
/// A small body can look like a reference, so the visitor must confirm with a lookup.
void visit_blob_references(const rocks_store::implementation& store, const reference_visitor& visit) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  store.db->GetLiveFilesMetaData(&tables);
  std::ranges::sort(tables, std::greater{}, [](const auto& table) { return table.largest_seqno; });
  for (const auto& table : tables) {
    if (table.column_family_name != store.handle(family::body)->GetName()) continue;
    rocksdb::SstFileReader file{rocksdb::Options()};
    if (!file.Open(table.db_path + table.name).ok()) continue;
    const std::unique_ptr<rocksdb::Iterator> pair(file.NewIterator(rocks_whole_read()));
    for (pair->SeekToFirst(); pair->Valid(); pair->Next()) {
      const auto reference = parse_blob_reference(pair->value().ToStringView());
      if (reference && !visit(pair->key().ToString(), *reference)) return;
    }
  }
}

bool is_unreadable_body(const rocks_store::implementation& store, const std::string& key) {
  return store.holds(rocks_whole_read(), family::body, key).code() == errc::corrupt;
}

/// Returns whether the file differed from `expected` in exactly one bit, which is then corrected.
result<bool> mend_blob_bytes(const std::string& path, std::uint64_t offset, const std::string& expected) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false; // reads report it for the shards that need it
  std::string found(expected.size(), '\0');
  const auto at = static_cast<off_t>(offset);
  const bool is_read = std::cmp_equal(::pread(file, found.data(), found.size(), at), found.size());
  ::close(file);
  int flipped = 0;
  for (std::size_t i = 0; i < found.size(); ++i)
    flipped += std::popcount(static_cast<unsigned char>(found[i] ^ expected[i]));
  if (!is_read || flipped != 1) return false;
  const int writable = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  const bool is_written = writable >= 0 &&
                          std::cmp_equal(::pwrite(writable, expected.data(), expected.size(), at), expected.size()) &&
                          ::fsync(writable) == 0;
  if (writable >= 0) ::close(writable);
  if (!is_written) return error{errc::io_failed, "cannot write " + path};
  return true;
}

bool sync_blob_directory(const std::string& path) {
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return false;
  const bool synced = ::fsync(directory) == 0;
  ::close(directory);
  return synced;
}

} // namespace

std::vector<std::string> find_unreadable_blobs(const rocks_store::implementation& store, std::uint64_t last_file) {
  std::map<shard_id, std::string> first;
  visit_blob_references(store, [&](const std::string& key, const blob_reference& reference) {
    if (reference.file <= last_file && !first.contains(shard_of_key(key)) && is_unreadable_body(store, key))
      first.emplace(shard_of_key(key), key);
    return true;
  });
  std::vector<std::string> out;
  for (auto& one : first) out.push_back(std::move(one.second));
  return out;
}

result<std::vector<std::string>> mend_blob_files(const rocks_store::implementation& store) {
  rocksdb::ColumnFamilyMetaData files;
  store.db->GetColumnFamilyMetaData(store.handle(family::body), &files);
  const auto header = blob_file_header(store.handle(family::body)->GetID());
  std::vector<std::string> corrections;
  for (const auto& file : files.blob_files) {
    const auto path = file.blob_file_path + file.blob_file_name;
    const auto footer = blob_file_footer(file.total_blob_count);
    const auto in_header = mend_blob_bytes(path, 0, header);
    if (!in_header) return in_header.error();
    const auto in_footer = mend_blob_bytes(path, file.blob_file_size - footer.size(), footer);
    if (!in_footer) return in_footer.error();
    if (*in_header) corrections.push_back("a bit in the header of " + path + " was flipped and has been corrected");
    if (*in_footer) corrections.push_back("a bit in the footer of " + path + " was flipped and has been corrected");
  }
  return corrections;
}

result<void> set_blob_files_aside(const rocks_options& options) {
  const auto database = rocks_directory(options), aside = set_aside_directory(options);
  std::error_code failed;
  std::vector<std::filesystem::path> paths;
  std::filesystem::directory_iterator at(database, failed);
  for (const std::filesystem::directory_iterator end; !failed && at != end; at.increment(failed))
    if (at->path().extension() == ".blob") paths.push_back(at->path());
  if (paths.empty()) return {}; // if the database cannot be listed, its repair fails
  // The bodies of a file that cannot be opened would be taken for damaged, and erased.
  for (const auto& path : paths)
    if (::access(path.c_str(), R_OK) != 0)
      return error{errc::io_failed, "cannot read " + path.string() + "; check its owner and permissions"};
  if (!failed) std::filesystem::create_directory(aside, failed);
  for (const auto& path : paths)
    if (!failed) std::filesystem::rename(path, aside / path.filename(), failed);
  if (failed) return error{errc::io_failed, "cannot move blob files to " + aside + ": " + failed.message()};
  for (const auto& directory : {aside, options.directory, database})
    if (!sync_blob_directory(directory)) return error{errc::io_failed, "cannot sync " + directory};
  return {};
}

bool has_set_aside_blob_files(const rocks_options& options) {
  std::error_code unseen;
  return std::filesystem::exists(set_aside_directory(options), unseen);
}

result<void> restore_set_aside_blobs(const rocks_store::implementation& store) {
  const auto aside = set_aside_directory(store.options);
  auto* const bodies = store.handle(family::body);
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true; // a crash before the flush repeats the repair
  // Compactions have already begun, and must not delete a table before it is visited. The caller closes the database.
  auto status = store.db->DisableFileDeletions();
  visit_blob_references(store, [&](const std::string& key, const blob_reference& reference) {
    if (!is_unreadable_body(store, key)) return true; // erased, or restored from a newer table
    const auto body = read_blob(aside, key, reference);
    status = body ? store.db->Put(unlogged, bodies, key, *body) : store.db->Delete(unlogged, bodies, key);
    return status.ok();
  });
  if (!status.ok()) return rocks_error(errc::io_failed, "cannot restore bodies from blob files", status);
  return {};
}

result<void> remove_set_aside_blob_files(const rocks_options& options) {
  const auto aside = set_aside_directory(options);
  std::error_code failed;
  std::filesystem::remove_all(aside, failed);
  if (failed) return error{errc::io_failed, "cannot remove " + aside + ": " + failed.message()};
  if (!sync_blob_directory(options.directory)) return error{errc::io_failed, "cannot sync " + options.directory};
  return {};
}

} // namespace burrow
