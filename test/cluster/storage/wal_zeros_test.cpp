// Zeros in a WAL. RocksDB takes them for unwritten space; where synced records were, they are damage like any other.
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>
#include <fstream>
#include <iterator>

namespace burrow::test {
namespace {

constexpr std::size_t zeroed_block = std::size_t{32} << 10U;
constexpr int zeroed_records = 40;

std::string zeroed_value(int n) { return "value-" + std::to_string(n) + std::string(1500, static_cast<char>('A' + n)); }

/// The files of a killed store whose records are synced and marked. Each record has a pair in two families.
struct zeroed_store {
  /// `flushed`: one of the families is flushed at the end, so the WAL with the records is not the youngest.
  explicit zeroed_store(bool flushed) {
    const temp_directory living;
    const auto data = std::move(rocks_store::open(small_store(living.path())).value());
    for (int n = 0; n < zeroed_records; ++n) {
      write_batch batch;
      for (const auto where : {family::body, family::queue}) batch.put(where, std::to_string(n), zeroed_value(n));
      REQUIRE(data->write(batch).ok());
    }
    if (flushed) REQUIRE(data->internals().db->Flush({}, data->internals().handle(family::body)).ok());
    REQUIRE(data->sync().ok());
    REQUIRE(data->mark_synced(1).ok());
    copy_files(living.path(), files.path());
    std::ifstream file(files_with(files.database(), ".log").front(), std::ios::binary);
    wal.assign(std::istreambuf_iterator<char>(file), {});
  }
  /// Where record `n` ends in the WAL. Its last value may be split by a block header.
  [[nodiscard]] std::size_t end_of(int n) const {
    return n < 0 ? 0 : wal.rfind(std::string(4, zeroed_value(n).back())) + 4;
  }

  /// Overwrites a range in a copy. The store must refuse twice, and then keep every record outside the blocks hit.
  void check_damage(std::size_t offset, std::size_t length, char filler) const {
    CAPTURE(offset);
    CAPTURE(length);
    CAPTURE(static_cast<int>(filler));
    const temp_directory copy;
    copy_files(files.path(), copy.path());
    length = std::min(length, wal.size() - offset);
    std::ofstream(files_with(copy.database(), ".log").front(), std::ios::binary)
        << std::string(wal).replace(offset, length, length, filler);
    auto options = small_store(copy.path());
    for (int start = 0; start < 2; ++start) REQUIRE(rocks_store::open(options).code() == errc::lost_writes);
    options.accept_loss = true;
    const auto opened = rocks_store::open(options);
    REQUIRE(opened.ok());
    const auto intact_from = (offset + length + zeroed_block - 1) / zeroed_block * zeroed_block;
    for (int n = 0; n < zeroed_records; ++n) {
      CAPTURE(n);
      const auto got = (*opened)->get(family::queue, std::to_string(n), read_tier::disk).value();
      if (end_of(n) <= offset || end_of(n - 1) >= intact_from) CHECK(got.found);
      if (got.found) CHECK(got.value == zeroed_value(n));
    }
  }

  temp_directory files;
  std::string wal;
};

} // namespace

TEST_CASE("zeros in the WAL are refused as lost writes, and accepting the loss keeps the other blocks") {
  for (const bool flushed : {false, true}) {
    CAPTURE(flushed);
    const zeroed_store killed(flushed);
    const auto last_record = killed.end_of(zeroed_records - 2);
    for (const auto offset : {std::size_t{0}, zeroed_block, 2 * zeroed_block - 100, killed.end_of(4), last_record})
      for (const std::size_t length : {std::size_t{4096}, zeroed_block, killed.wal.size()})
        killed.check_damage(offset, length, '\0');
    killed.check_damage(zeroed_block + 4, 3, '\0'); // length and type of a header
    killed.check_damage(3 * zeroed_block, 4096, '\0');
  }
}

TEST_CASE("a refused start leaves the records behind a damaged first record of the WAL") {
  for (const bool flushed : {false, true}) {
    CAPTURE(flushed);
    zeroed_store(flushed).check_damage(0, 4096, '\xff');
  }
}

} // namespace burrow::test
