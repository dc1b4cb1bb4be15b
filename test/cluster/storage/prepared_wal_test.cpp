// Zeros ahead of the WAL, and what a power cut can leave between them.
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>
#include <fstream>
#include <set>

namespace burrow::test {
namespace {

struct wal_store {
  temp_directory directory;
  std::unique_ptr<rocks_store> data;

  wal_store() { REQUIRE(open() == errc::ok); }
  /// What kill -9 leaves of another; not open yet.
  explicit wal_store(const temp_directory& living) { copy_files(living.path(), directory.path()); }

  errc open() {
    auto opened = rocks_store::open(small_store(directory.path()));
    if (!opened) return opened.code();
    data = std::move(opened).value();
    return errc::ok;
  }
  void put(char key, std::size_t bytes, bool sync) const {
    write_batch batch;
    batch.put(family::body, {key}, std::string(bytes, key));
    REQUIRE(data->write(batch).ok());
    if (sync) REQUIRE(data->sync().ok());
  }
  [[nodiscard]] std::string keys() const {
    const auto page = data->scan(family::body, {"", "", direction::ascending, 100}, read_tier::disk);
    std::string out;
    for (const auto& [key, value] : page->items) out += key;
    return out;
  }
  [[nodiscard]] std::string wal() const { return files_with(directory.database(), ".log").back(); }
};

constexpr std::size_t wal_block_bytes = std::size_t{32} << 10U;
constexpr std::size_t fills_a_block = wal_block_bytes - 26; // headers of record, batch and pair

void zero_block(const std::string& path, std::size_t number) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(number * wal_block_bytes));
  file << std::string(wal_block_bytes, '\0');
}

} // namespace

TEST_CASE("small syncs seldom find the WAL grown, and large ones write no zeros") {
  const wal_store s;
  std::set<std::uintmax_t> sizes;
  for (int n = 0; n < 500; ++n) {
    s.put('a', 1000, true);
    sizes.insert(std::filesystem::file_size(s.wal()));
  }
  CHECK(sizes.size() <= 4);
  for (int n = 0; n < 5; ++n) s.put('b', 300'000, true);
  CHECK(std::filesystem::file_size(s.wal()) < 2'020'000);
}

TEST_CASE("the syncs of many clients write no zeros after the first step") {
  const wal_store s;
  constexpr std::size_t syncs = 18, sync_bytes = 32'000;
  for (std::size_t n = 0; n < syncs; ++n) s.put('a', sync_bytes, true);
  CHECK(std::filesystem::file_size(s.wal()) < syncs * sync_bytes + 2000);
}

TEST_CASE("a WAL that is copied or done with has no zeros behind it") {
  wal_store s;
  for (const char key : {'a', 'b', 'c'}) s.put(key, 1000, true);
  const auto first = s.wal();
  REQUIRE(std::filesystem::file_size(first) > 100'000);
  const temp_directory copy;
  REQUIRE(s.data->checkpoint(copy.path()).ok());
  CHECK(std::filesystem::file_size(files_with(copy.database(), ".log").back()) < 4000);
  REQUIRE(s.data->close().ok());
  CHECK(std::filesystem::file_size(first) < 4000);
}

TEST_CASE("a replay ends at a hole, also where whole records lie behind it") {
  const wal_store living;
  living.put('a', fills_a_block, true);
  REQUIRE(std::filesystem::file_size(living.wal()) == wal_block_bytes);
  REQUIRE(living.data->mark_synced(0).ok());
  for (const char key : {'b', 'c', 'd'}) living.put(key, fills_a_block, false);
  wal_store cut(living.directory);
  zero_block(cut.wal(), 2);
  REQUIRE(cut.open() == errc::ok);
  CHECK(cut.keys() == "ab");

  cut.put('e', 10, true); // the next start meets the hole again
  wal_store again(cut.directory);
  REQUIRE(again.open() == errc::ok);
  CHECK(again.keys() == "abe");

  REQUIRE(living.data->sync().ok()); // in what was synced it is a loss
  REQUIRE(living.data->mark_synced(60'000).ok());
  wal_store damaged(living.directory);
  zero_block(damaged.wal(), 2);
  CHECK(damaged.open() == errc::lost_writes);
}

} // namespace burrow::test
