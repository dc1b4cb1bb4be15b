// An unreadable block or blob must not affect a shard whose keys were erased and written again afterwards.
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

namespace {

constexpr std::uint16_t replaced_shard = 3, kept_shard = 4;
constexpr std::uint64_t bodies_per_shard = 20;

std::string body_key(std::uint16_t shard, std::uint64_t n) { return keys::body({shard}, {0}, {n}, 0); }

scan_request whole_shard(std::uint16_t shard, direction order = direction::ascending) {
  const auto from = keys::raft_state({shard});
  return {from, keys::after_prefix(from), order, 1000, std::size_t{1} << 30};
}

void write_bodies(store& s, std::uint16_t shard, const std::string& text, std::uint64_t step = 1) {
  write_batch batch;
  for (std::uint64_t n = 0; n < bodies_per_shard; n += step) {
    const auto label = text + ' ' + std::to_string(shard) + '/' + std::to_string(n) + ' ';
    batch.put(family::body, body_key(shard, n), label + std::string(20'000, 'x'));
  }
  REQUIRE(s.write(batch).ok());
}

void erase_bodies(store& s, const std::string& from, const std::string& to) {
  write_batch batch;
  batch.erase_range(family::body, from, to);
  REQUIRE(s.write(batch).ok());
}

struct bodies_in_tables {
  static constexpr const char* extension = ".sst";
  static rocks_options options(const std::string& directory) { return store_without_blobs(directory); }
};
struct bodies_in_blob_files {
  static constexpr const char* extension = ".blob";
  static rocks_options options(const std::string& directory) { return small_store(directory); }
};

/// One file holds the bodies of both shards, with an unreadable one in each.
template <class Layout>
struct two_damaged_shards {
  temp_directory directory;
  std::unique_ptr<rocks_store> opened;

  two_damaged_shards() {
    reopen();
    write_bodies(*opened, replaced_shard, "old");
    write_bodies(*opened, kept_shard, "old");
    REQUIRE(opened->flush_idle().ok());
    opened.reset();
    REQUIRE(flip_in_any(directory.database(), Layout::extension, "old 3/11 "));
    REQUIRE(flip_in_any(directory.database(), Layout::extension, "old 4/11 "));
    reopen();
    REQUIRE(scan(replaced_shard).code() == errc::corrupt);
  }
  void reopen() {
    opened.reset();
    opened = rocks_store::open(Layout::options(directory.path())).value();
  }
  void replace_shard() const {
    erase_bodies(*opened, whole_shard(replaced_shard).from, whole_shard(replaced_shard).to);
    write_bodies(*opened, replaced_shard, "new", 2);
  }
  [[nodiscard]] result<scan_page> scan(std::uint16_t shard) const {
    return opened->scan(family::body, whole_shard(shard), read_tier::disk);
  }
};

void check_is_new_copy(const result<scan_page>& page) {
  REQUIRE(page.ok());
  CHECK(page->complete);
  CHECK(page->items.size() == bodies_per_shard / 2);
  for (const auto& [key, value] : page->items) CHECK(value.starts_with("new 3/"));
}

} // namespace

TEST_CASE_TEMPLATE("a shard that replaced a damaged one is readable, also after a restart", Layout, bodies_in_tables,
                   bodies_in_blob_files) {
  two_damaged_shards<Layout> s;
  s.replace_shard();
  for (int start = 0; start < 2; ++start) {
    check_is_new_copy(s.scan(replaced_shard));
    check_is_new_copy(
        s.opened->scan(family::body, whole_shard(replaced_shard, direction::descending), read_tier::disk));
    check_is_new_copy(s.opened->pin().value()->scan(family::body, whole_shard(replaced_shard)));
    CHECK_FALSE(s.opened->get(family::body, body_key(replaced_shard, 11), read_tier::disk).value().found);
    CHECK(s.scan(kept_shard).code() == errc::corrupt);
    s.reopen();
  }
}

TEST_CASE_TEMPLATE("a snapshot of the new shard is readable after another shard was erased", Layout, bodies_in_tables,
                   bodies_in_blob_files) {
  const two_damaged_shards<Layout> s;
  s.replace_shard();
  const auto snapshot = s.opened->pin().value();
  erase_bodies(*s.opened, whole_shard(9).from, whole_shard(9).to);
  check_is_new_copy(snapshot->scan(family::body, whole_shard(replaced_shard)));
}

TEST_CASE("a range deletion that was split between tables counts only within their bounds") {
  const temp_directory directory;
  auto s = rocks_store::open(store_without_blobs(directory.path())).value();
  auto& db = *s->internals().db;
  auto* const bodies = s->internals().handle(family::body);
  const auto compact_flushed_table = [&](int to_level) {
    rocksdb::ColumnFamilyMetaData found;
    db.GetColumnFamilyMetaData(bodies, &found);
    rocksdb::CompactionOptions small_tables;
    small_tables.compression = rocksdb::kNoCompression;
    small_tables.output_file_size_limit = 100'000;
    REQUIRE(db.CompactFiles(small_tables, bodies, {found.levels.front().files.at(0).name}, to_level).ok());
  };
  REQUIRE(db.SetOptions(bodies, {{"disable_auto_compactions", "true"}}).ok());
  write_bodies(*s, replaced_shard, "old");
  REQUIRE(s->flush_idle().ok());
  compact_flushed_table(6);
  erase_bodies(*s, whole_shard(replaced_shard).from, whole_shard(replaced_shard).to);
  write_bodies(*s, replaced_shard, "new");
  REQUIRE(s->flush_idle().ok());
  compact_flushed_table(5);
  // In the last level, the live keys of the last table lose their sequence numbers.
  REQUIRE(s->compact(family::body, body_key(replaced_shard, 19), "").ok());
  REQUIRE(flip_in_any(directory.database(), ".sst", "new 3/19 "));
  CHECK(s->scan(family::body, whole_shard(replaced_shard), read_tier::disk).code() == errc::corrupt);
}

TEST_CASE_TEMPLATE("an unreadable block is an error while a reader may need its keys", Layout, bodies_in_tables,
                   bodies_in_blob_files) {
  two_damaged_shards<Layout> s;
  SUBCASE("the reader's snapshot is older than the erasure") {
    const auto before = s.opened->pin().value();
    s.replace_shard();
    CHECK(before->scan(family::body, whole_shard(replaced_shard)).code() == errc::corrupt);
  }
  SUBCASE("only a part of the scanned range was erased") {
    erase_bodies(*s.opened, body_key(replaced_shard, 0), body_key(replaced_shard, 5));
    CHECK(s.scan(replaced_shard).code() == errc::corrupt);
  }
  SUBCASE("the erasure is older than the block") {
    s.replace_shard();
    REQUIRE(s.opened->flush_idle().ok());
    write_bodies(*s.opened, replaced_shard, "newest");
    REQUIRE(s.opened->flush_idle().ok());
    REQUIRE(s.opened->close().ok());
    REQUIRE(flip_in_any(s.directory.database(), Layout::extension, "newest 3/7 "));
    s.reopen();
    CHECK(s.scan(replaced_shard).code() == errc::corrupt);
  }
}

} // namespace burrow::test
