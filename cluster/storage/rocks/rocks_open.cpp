// Opening, and telling a torn tail from lost data; closing.
#include "cluster/storage/rocks/recovery/rocks_blob_repair.hpp"
#include "cluster/storage/rocks/recovery/rocks_found_wals.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "cluster/storage/rocks/recovery/rocks_mend.hpp"
#include "cluster/storage/rocks/rocks_page_cache.hpp"
#include "cluster/storage/rocks/rocks_prepared_wal.hpp"
#include "cluster/storage/rocks/recovery/rocks_refusal.hpp"
#include "cluster/storage/rocks/recovery/rocks_salvage.hpp"
#include "cluster/storage/rocks/rocks_write_watch.hpp"

#include <algorithm>
#include <filesystem>
#include <rocksdb/cache.h>

namespace burrow {

namespace {

/// RocksDB writes a log of its own, which would be a change of a directory that is only read.
class no_log final : public rocksdb::Logger {
public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

/// Nothing was ever stored here, as far as the directory tells.
bool holds_no_database(const std::string& directory) {
  std::error_code failed;
  const bool there = std::filesystem::exists(directory, failed);
  return !failed && (!there || std::filesystem::is_empty(directory, failed)) && !failed;
}

/// The highest sequence number in any table.
std::uint64_t flushed_sequence(rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  std::uint64_t highest = 0;
  for (const auto& table : tables) highest = std::max(highest, table.largest_seqno);
  return highest;
}

/// Checks that a strict replay reached everything that is known to have been synced. RocksDB takes zeros for unwritten
/// space, so it does not notice when they end a WAL file that only some families were flushed from.
result<void> check_replay(rocksdb::DB& db, const gapless_replay& replay, const std::string& directory,
                          std::uint64_t marked) {
  const auto reached = db.GetLatestSequenceNumber();
  if (replay.flushed_past_zeros() || (replay.begins_with_zeros() && reached < marked))
    return error{errc::lost_writes, "the WAL in " + directory + " begins with zeros; " + std::to_string(marked) +
                                        " sequence numbers were synced, and it is unknown how many remain"};
  if (reached < marked) return replay_refusal(directory, reached, marked);
  const auto last = replay.last();
  const auto flushed = flushed_sequence(db);
  if (!last || *last >= flushed) return {};
  auto refusal = replay_refusal(directory, *last, flushed);
  if (refusal.code == errc::lost_writes)
    refusal.context = std::to_string(flushed - *last) + " sequence numbers of synced data were lost: the WAL ends at " +
                      std::to_string(*last) + ", but a table has " + std::to_string(flushed);
  return refusal;
}

} // namespace

error rocks_error(errc code, const char* what, const rocksdb::Status& status) {
  return {code, std::string(what) + ": " + status.ToString()};
}

bool rocks_unreadable(const rocksdb::Status& status) {
  if (!status.IsIOError()) return status.IsCorruption();
  const auto text = status.ToString();
  // Tables are opened at the start, but a blob file only when it is first read.
  const bool is_missing_blob_file = status.IsPathNotFound() && text.find(".blob") != std::string::npos;
  return is_missing_blob_file || text.find("While pread") != std::string::npos;
}

rocks_store::implementation::~implementation() { close_database(); }

void rocks_store::implementation::close_database() {
  if (!db) return;
  for (auto*& h : families)
    if (h != nullptr) db->DestroyColumnFamilyHandle(std::exchange(h, nullptr));
  if (unused_family != nullptr) db->DestroyColumnFamilyHandle(std::exchange(unused_family, nullptr));
  // Everything promised was synced before; an error of closing has nobody to hear it.
  db->Close().PermitUncheckedError();
  db.reset();
}

result<void> rocks_store::implementation::open_database(recovery mode, bool create) {
  auto settings = rocks_db_options(options, mode);
  settings.create_if_missing = create;
  settings.env = env.get();
  settings.write_buffer_manager = memtables;
  settings.listeners.push_back(listener);
  settings.wal_filter = &replayed;
  if (mode == recovery::to_a_point) settings.wal_filter = &gapless.emplace(replayed, rocks_directory(options));
  settings.listeners.push_back(damage);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  if (options.read_only) settings.info_log = std::make_shared<no_log>();
  const auto families_wanted = rocks_families(options, cache, mode);
  if (!options.read_only && !holds_no_database(rocks_directory(options)))
    if (auto settled = settle_found_wals(*settings.env->GetFileSystem(), rocks_directory(options)); !settled)
      return settled;
  const auto status =
    options.read_only
      ? rocksdb::DB::OpenForReadOnly(settings, rocks_directory(options), families_wanted, &handles, &opened)
      : rocksdb::DB::Open(settings, rocks_directory(options), families_wanted, &handles, &opened);
  if (!status.ok()) return open_refusal(status, rocks_directory(options), marker ? marker->number() : 0);
  BURROW_ASSERT(handles.size() == family_count + 1);
  db.reset(opened);
  unused_family = handles[0];
  for (std::size_t i = 0; i < family_count; ++i) {
    families[i] = handles[i + 1];
    erased[i].add(erased_by_tables(*db, families[i]));
    erased[i].add(replayed.found[families[i]->GetID()]);
  }
  synced = db->GetLatestSequenceNumber();
  return {};
}

result<void> rocks_store::implementation::open_strict() {
  if (has_set_aside_blob_files(options))
    return error{errc::corrupt, "a repair of the store in " + options.directory + " was interrupted"};
  auto found = synced_marker::open(options.directory);
  if (!options.read_only && !found && found.error() == errc::corrupt && holds_no_database(rocks_directory(options)))
    found = synced_marker::create(options.directory, 0); // before the store, so that a store always has one
  if (!found) return found.error();
  marker.emplace(std::move(found).value());
  const auto number = marker->number();

  const auto check = [&] {
    BURROW_ASSERT(gapless.has_value());
    return check_replay(*db, *gapless, rocks_directory(options), number);
  };
  // An open for writing marks the WAL as obsolete for each family that had no record before the damage, and deletes it
  // if none had. accept_loss needs those records, so a store that may be refused is opened read-only first.
  if (!options.read_only && wals_end_before(rocks_directory(options), number)) {
    options.read_only = true;
    const auto trial = open_database(recovery::to_a_point, false) ? check() : result<void>{};
    options.read_only = false;
    close_database();
    if (!trial) return trial.error();
  }

  auto opened = open_database(recovery::to_a_point, number == 0);
  // One flipped bit may look like a later format, too.
  const bool now = opened.code() != errc::io_failed && opened.code() != errc::sync_failed;
  if (!opened && now && !options.read_only && !options.file_system) {
    auto done = mend_tables(rocks_directory(options), options.directory + "/mending.sst");
    if (!done) return done.error();
    for (auto& text : *done) mended.push_back(std::move(text));
    if (!done->empty()) opened = open_database(recovery::to_a_point, number == 0);
  }
  if (!opened) return opened;
  auto checked = check();
  if (!checked) close_database();
  return checked;
}

result<void> rocks_store::implementation::settle(bool repair) {
  close_database();
  rocksdb::Status status;
  if (repair) {
    if (auto moved = set_blob_files_aside(options); !moved) return moved;
    auto settings = rocks_db_options(options, recovery::past_gaps);
    settings.env = env.get();
    status = rocksdb::RepairDB(rocks_directory(options), settings, rocks_families(options, cache, recovery::past_gaps));
  }
  if (!status.ok()) return rocks_error(errc::io_failed, "cannot repair the store", status);
  if (auto opened = open_database(recovery::past_gaps, true); !opened) return opened;
  if (repair)
    if (auto restored = restore_set_aside_blobs(*this); !restored) return restored;
  // The damaged WAL must not be met again by the next start, which is strict.
  const std::vector<rocksdb::ColumnFamilyHandle*> all(families.begin(), families.end());
  status = db->Flush(rocksdb::FlushOptions(), all);
  // A repair leaves tables that overlap in ways that a strict start refuses.
  for (auto* handle : all)
    if (repair && status.ok()) status = db->CompactRange(rocksdb::CompactRangeOptions(), handle, nullptr, nullptr);
  if (!status.ok())
    return rocks_error(status.IsCorruption() ? errc::corrupt : errc::io_failed,
                       "cannot save the remaining contents of the store", status);
  close_database();
  if (auto removed = remove_set_aside_blob_files(options); !removed) return removed;
  // Opened strictly at once, so that what runs has been checked as any other start is.
  if (auto made = synced_marker::create(options.directory, 0); !made) return made.error();
  if (auto opened = open_strict(); !opened) return opened;
  return marker->advance(synced);
}

result<void> rocks_store::implementation::open_what_is_left() {
  if (auto done = salvage_wals(rocks_directory(options), options.directory + "/lost"); !done) return done;
  if (has_set_aside_blob_files(options)) return settle(true);
  // Only when files are missing too is the database put together anew from the tables there are: RocksDB's repair
  // drops what the WAL holds of a family without tables, so what could be flushed was flushed before.
  auto settled = settle(false);
  const bool damaged = settled.code() == errc::lost_writes || settled.code() == errc::corrupt;
  return damaged ? settle(true) : settled;
}

result<std::unique_ptr<rocks_store>> rocks_store::open(const rocks_options& options) {
  std::error_code failed;
  if (!options.read_only) std::filesystem::create_directories(options.directory, failed);
  if (failed) return error{errc::io_failed, "cannot create " + options.directory + ": " + failed.message()};
  auto self = std::make_unique<implementation>();
  self->options = options;
  auto disk = options.file_system ? options.file_system : read_page_cache(rocksdb::FileSystem::Default());
  if (options.write_failed) disk = watch_writes(disk, rocks_directory(options), options.write_failed, self->file_syncs);
  self->env = rocksdb::NewCompositeEnv(prepare_wals(disk, rocks_directory(options)));
  self->cache = rocksdb::NewLRUCache(options.block_cache_bytes);
  self->memtables = std::make_shared<rocksdb::WriteBufferManager>(options.write_buffer_bytes);
  auto opened = self->open_strict();
  const bool damaged = opened.code() == errc::lost_writes || opened.code() == errc::corrupt;
  if (damaged && options.accept_loss) opened = self->open_what_is_left();
  if (!opened) return opened.error();
  if (!options.read_only && !options.file_system) {
    auto corrections = mend_blob_files(*self);
    if (!corrections) return corrections.error();
    self->mended.insert(self->mended.end(), corrections->begin(), corrections->end());
  }
  self->note_files();
  return std::unique_ptr<rocks_store>(new rocks_store(std::move(self)));
}

rocks_store::rocks_store(std::unique_ptr<implementation> self) : self_(std::move(self)) {}

rocks_store::~rocks_store() {
  if (self_) static_cast<void>(close());
}

result<void> rocks_store::close() {
  BURROW_ASSERT(self_ != nullptr);
  result<void> done;
  if (!self_->failed && !self_->options.read_only) {
    const auto saved = !self_->options.file_system && is_in_place() ? save_deleted_wals() : result<bool>(false);
    done = saved ? sync() : result<void>(saved.error());
    if (done) done = self_->marker->advance(self_->synced);
  }
  self_.reset();
  return done;
}

} // namespace burrow
