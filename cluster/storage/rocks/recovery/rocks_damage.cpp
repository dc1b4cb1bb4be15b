// Blocks that compactions cannot read: they harm no write, must not stop the store, and must not be read over and over.
#include "cluster/base/limits.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <charconv>

namespace burrow {

namespace {

/// So many young tables are merged; RocksDB would begin to slow down writes at twenty.
constexpr std::size_t young_tables_max = 8;
constexpr std::size_t merged_at_least = 4;
/// A merge is not to be interrupted, and the end of a node waits for it.
constexpr std::uint64_t merged_bytes_max = std::uint64_t{512} << 20;

/// Another compaction may fail at the same time. The last phrase is about the header of a blob file.
bool is_about_blob(const std::string& text) {
  return text.find("blob") != std::string::npos || text.find("Blob") != std::string::npos ||
         text.find("Column family ID mismatch") != std::string::npos;
}

} // namespace

std::optional<std::uint64_t> table_named_in(const std::string& text) {
  const auto end = text.find(".sst");
  if (end == std::string::npos) return std::nullopt;
  const auto begin = text.find_last_not_of("0123456789", end - 1) + 1;
  std::uint64_t number = 0;
  const auto read = std::from_chars(text.data() + begin, text.data() + end, number);
  if (read.ec != std::errc{} || read.ptr != text.data() + end) return std::nullopt;
  return number;
}

std::pair<shard_id, shard_id> unreadable_range::shards() const {
  const auto last = before.empty() ? limits::shards_max : std::min(byte_reader(before).u16(), limits::shards_max);
  return {shard_id{byte_reader(after).u16()}, shard_id{last}};
}

void damage_listener::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) {
  if (reason != rocksdb::BackgroundErrorReason::kCompaction || !rocks_unreadable(*error)) return;
  auto text = error->ToString();
  const auto table = table_named_in(text);
  if (!table && expects_blob_errors_ && is_about_blob(text)) *error = rocksdb::Status::OK(); // the reclaimer finds it
  if (!table) return; // not of a block: something is wrong with the order of keys or tables
  *error = rocksdb::Status::OK();
  const std::lock_guard lock(mutex_);
  met_.emplace(*table, std::move(text));
  if (told_) told_();
}

void damage_listener::tell(std::function<void()> told) {
  const std::lock_guard lock(mutex_);
  told_ = std::move(told);
  if (told_ && !(met_.empty() && blob_damage_.empty())) told_();
}

std::map<std::uint64_t, std::string> damage_listener::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(met_, {});
}

void damage_listener::add_blob_damage(damaged_table found) {
  const std::lock_guard lock(mutex_);
  blob_damage_.push_back(std::move(found));
  if (told_) told_();
}

std::vector<damaged_table> damage_listener::take_blob_damage() {
  const std::lock_guard lock(mutex_);
  return std::exchange(blob_damage_, {});
}

const std::vector<std::string>& rocks_store::mended() const { return self_->mended; }

void rocks_store::on_damage(std::function<void()> told) { self_->damage->tell(std::move(told)); }

result<std::vector<damaged_table>> rocks_store::contain_damage() {
  auto& self = *self_;
  auto out = self.damage->take_blob_damage();
  std::vector<rocksdb::LiveFileMetaData> tables;
  const auto met = self.damage->take();
  if (!met.empty()) self.db->GetLiveFilesMetaData(&tables);
  for (const auto& [number, why] : met) {
    const auto table = std::ranges::find(tables, number, &rocksdb::LiveFileMetaData::file_number);
    if (table == tables.end()) continue; // what the compaction itself had written: it is tried again
    const auto at = std::ranges::find(self.families, table->column_family_name, &rocksdb::ColumnFamilyHandle::GetName);
    if (at == self.families.end() || !self.broken_tables.insert(number).second) continue;
    const auto where = static_cast<family>(at - self.families.begin());
    self.uncompacted.insert(where);
    if (where == family::body) self.bodies_uncompacted = true;
    if (where == family::queue) self.state_uncompacted = true;
    const auto status = self.db->SetOptions(*at, {{"disable_auto_compactions", "true"}});
    if (!status.ok()) return rocks_error(errc::io_failed, "cannot stop compactions", status);
    out.push_back({why, find_unreadable(table->db_path + table->name, where)});
    for (auto& range : out.back().ranges) {
      if (range.after.empty()) range.after = table->smallestkey;
      if (range.before.empty()) range.before = table->largestkey + '\0';
    }
  }
  for (const auto where : self.uncompacted) self.merge_young_tables(where);
  return out;
}

bool rocks_store::implementation::is_superseded(std::uint64_t table, family f, const scan_request& request,
                                                const rocksdb::ReadOptions& reader) const {
  const auto is_covered = [&] { return erased_after_table(*db, handle(f), table).cover(request.from, request.to); };
  // Only tables list their range deletions, and a recent one is still in the memtable.
  rocksdb::FlushOptions now;
  now.allow_write_stall = true; // or the flush would wait for compactions, which the damage has stopped
  if (!is_covered() && !(db->Flush(now, handle(f)).ok() && is_covered())) return false;
  // A snapshot that is older than some erasure may be older than the one that was found.
  const auto last_erasure = erased_at[static_cast<std::size_t>(f)].in(request.from, request.to);
  return reader.snapshot == nullptr || reader.snapshot->GetSequenceNumber() >= last_erasure;
}

// A table is taken along if it is no larger than all younger ones together: so each byte is written a few times only,
// and the tables that stay grow in size, not in number.
void rocks_store::implementation::merge_young_tables(family f) {
  rocksdb::ColumnFamilyMetaData found;
  db->GetColumnFamilyMetaData(handle(f), &found);
  std::vector<std::string> merged;
  std::uint64_t bytes = 0;
  std::size_t young = 0;
  bool taking = true;
  for (const auto& table : found.levels.front().files) { // the youngest first
    if (table.being_compacted || broken_tables.contains(table.file_number)) break;
    ++young;
    taking =
        taking && bytes + table.size <= merged_bytes_max && (merged.size() < merged_at_least || table.size <= bytes);
    if (!taking) continue;
    merged.push_back(table.name);
    bytes += table.size;
  }
  if (young < young_tables_max || merged.size() < 2) return;
  rocksdb::CompactionOptions how;
  how.compression = rocksdb::kNoCompression;
  // A block that cannot be read here is heard of as any other; what else fails is tried again.
  db->CompactFiles(how, handle(f), merged, 0).PermitUncheckedError();
}

} // namespace burrow
