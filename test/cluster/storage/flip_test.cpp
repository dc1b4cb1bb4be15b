// One flipped bit anywhere in any table. Whatever the store is asked to do then, what comes out is right, and what does
// not come out is reported: by the start, by the read, by the compaction, by the repair.
#include "cluster/base/random.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "cluster/storage/rocks/recovery/rocks_rescue.hpp"
#include "test/support/seeds.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <algorithm>
#include <doctest/doctest.h>
#include <filesystem>
#include <map>

namespace burrow::test {

namespace {

using pairs_of = std::map<std::string, std::string>;
constexpr family flipped_families[] = {family::raft_log, family::body, family::raft_state, family::queue};
constexpr std::uint16_t shards = 5;
constexpr std::uint64_t keys_of_a_shard = 80;

std::string key_of(std::uint16_t shard, std::uint64_t n) {
  std::string relative("\x10", 1);
  byte_writer(relative).u64(n);
  return keys::queue({shard}, {1}, relative);
}

/// Several small tables in each family, in the last level and above it, and a WAL.
struct whole_store {
  temp_directory directory;
  std::array<pairs_of, family_count> model;

  whole_store() {
    random chance(1);
    const auto s = std::move(rocks_store::open(small_store(directory.path())).value());
    auto& in = s->internals();
    for (const auto f : flipped_families)
      REQUIRE(in.db->SetOptions(in.handle(f), {{"target_file_size_base", "32768"}}).ok());
    for (int round = 0; round < 3; ++round) {
      for (std::uint16_t shard = 1; shard <= shards; ++shard) {
        write_batch batch;
        for (std::uint64_t n = round; n < keys_of_a_shard; n += round + 1) {
          for (const auto f : flipped_families) {
            std::string value(200 + chance.below(200), '\0');
            for (auto& c : value) c = static_cast<char>(chance.next()); // nothing to compress
            model[static_cast<std::size_t>(f)][key_of(shard, n)] = value;
            batch.put(f, key_of(shard, n), std::move(value));
          }
        }
        REQUIRE(s->write(batch).ok());
      }
      if (round == 2) break;
      REQUIRE(s->flush_idle().ok());
      if (round == 0)
        for (const auto f : flipped_families) REQUIRE(s->compact(f, "", "").ok());
    }
    REQUIRE(s->sync().ok());
    REQUIRE(s->mark_synced(1).ok());
    copy_files(directory.path(), killed.path());
  }
  temp_directory killed;
};

/// Everything, read in pages; or nothing, if the store says that something is damaged.
std::optional<pairs_of> read_all(const store& s, family f, direction order) {
  pairs_of out;
  scan_request request{"", "", order, 37};
  for (;;) {
    const auto page = s.scan(f, request, read_tier::disk);
    if (!page) {
      CHECK(page.code() == errc::corrupt);
      return std::nullopt;
    }
    for (const auto& [key, value] : page->items) out[key] = value;
    if (page->complete) return out;
    if (order == direction::ascending)
      request.from = page->items.back().first + '\0';
    else
      request.to = page->items.back().first;
  }
}

class flipped_store {
 public:
  explicit flipped_store(const whole_store& from, std::uint64_t seed)
      : from_(from) {
    copy_files(from.killed.path(), directory_.path());
    random chance(seed);
    const auto tables = files_with(directory_.database(), ".sst");
    const auto& path = tables[chance.below(tables.size())];
    const auto size = std::filesystem::file_size(path);
    // Half of them where little stands, and much hangs on it: filters, indexes, properties, the footer.
    const auto near_end = chance.below(std::min<std::uint64_t>(size, 4096));
    const auto offset = chance.chance(500) ? chance.below(size) : size - 1 - near_end;
    flip_byte(path, offset);
    where_ = std::filesystem::path(path).filename().string() + " at " + std::to_string(offset) + " of " +
             std::to_string(size);
  }
  [[nodiscard]] const std::string& where() const { return where_; }
  [[nodiscard]] auto open() const { return rocks_store::open(small_store(directory_.path())); }

  /// How many of the families say that they are damaged; what the others hold is right.
  std::size_t damaged(const store& s) const {
    std::size_t count = 0;
    for (const auto f : flipped_families) {
      const auto& right = from_.model[static_cast<std::size_t>(f)];
      bool whole = true;
      for (const auto order : {direction::ascending, direction::descending}) {
        const auto found = read_all(s, f, order);
        whole = whole && found;
        if (found) CHECK((*found == right));
      }
      for (const auto& [key, value] : right) {
        const auto got = s.get(f, key, read_tier::disk);
        if (got)
          CHECK((got->found && got->value == value));
        else
          CHECK(got.code() == errc::corrupt);
      }
      count += whole ? 0 : 1;
    }
    return count;
  }

  /// The rest of the store without the broken block: each key is there and right, or in a range that is named.
  void rescue(rocks_store& s) const {
    const temp_directory scratch;
    auto to = small_store(scratch.path());
    const auto gaps = rescue_tables(s, to, [](family, std::string_view) { return false; });
    REQUIRE(gaps.ok());
    CHECK(gaps->size() <= 1);
    const auto made = rocks_store::open(to);
    REQUIRE(made.ok());
    CHECK(check_tables(**made).ok());
    for (const auto f : flipped_families) {
      const auto found = read_all(**made, f, direction::ascending);
      REQUIRE(found);
      std::size_t missing = 0;
      for (const auto& [key, value] : from_.model[static_cast<std::size_t>(f)]) {
        const auto at = found->find(key);
        if (at != found->end()) {
          CHECK(at->second == value);
          continue;
        }
        ++missing;
        CHECK(std::ranges::any_of(*gaps, [&, &key = key](const unreadable_range& g) {
          return g.where == f && key > g.after && (g.before.empty() || key < g.before);
        }));
      }
      CHECK(missing < 70); // what a block holds, and one in a hundred of the keys between them
    }
  }

 private:
  const whole_store& from_;
  temp_directory directory_;
  std::string where_;
};

} // namespace

TEST_CASE("one flipped bit in any table is reported by whatever meets it, and takes nothing else along") {
  const whole_store whole;
  std::size_t mended = 0, met = 0;
  const auto seeds = burrow::test::seeds(40);
  for (const auto seed : seeds) {
    const flipped_store flipped(whole, seed);
    CAPTURE(seed);
    CAPTURE(flipped.where());
    const auto opened = flipped.open();
    REQUIRE(opened.ok());
    auto& s = **opened;
    const auto damaged = flipped.damaged(s);
    CHECK(damaged <= 1);
    CHECK(s.mended().size() + damaged <= 1);
    mended += s.mended().size();
    const bool sound = check_tables(s).ok();
    if (damaged > 0) CHECK_FALSE(sound);

    // A compaction does not lose what it cannot read, and harms no write.
    std::size_t failed = 0;
    for (const auto f : flipped_families) failed += s.compact(f, "", "").ok() ? 0 : 1;
    CHECK(failed == damaged);
    CHECK(flipped.damaged(s) == damaged);
    write_batch batch;
    batch.put(family::raft_state, "later", "goes on");
    CHECK(s.write(batch).ok());
    CHECK(s.sync().ok());
    batch = {};
    batch.erase(family::raft_state, "later");
    CHECK(s.write(batch).ok());
    const auto contained = s.contain_damage();
    REQUIRE(contained.ok());
    CHECK(contained->size() == damaged);
    for (const auto& table : *contained) {
      REQUIRE(table.ranges.size() == 1);
      const auto [first, last] = table.ranges.front().shards();
      CHECK(last.value - first.value <= 2);
    }
    if (damaged == 0) continue;
    ++met;
    flipped.rescue(s);
  }
  if (seeds.size() > 10) CHECK(met > 0);
  if (seeds.size() < 40) return;
  CHECK(mended > 3);
  CHECK(met > 10);
}

TEST_CASE("only what a compaction cannot read is taken back") {
  using rocksdb::Status;
  using why = rocksdb::BackgroundErrorReason;
  damage_listener listener;
  const auto stands = [&](why reason, Status error) {
    listener.OnBackgroundError(reason, &error);
    return !error.ok();
  };
  const auto flipped = Status::Corruption("block checksum mismatch in /data/rocks/000012.sst offset 1 size 2");
  const auto unread = Status::IOError("While pread offset 1 len 2: /data/rocks/000013.sst", "Input/output error");
  CHECK_FALSE(stands(why::kCompaction, flipped));
  CHECK_FALSE(stands(why::kCompaction, unread));
  CHECK(listener.take().size() == 2);
  CHECK(stands(why::kFlush, flipped));
  CHECK(stands(why::kManifestWrite, flipped));
  CHECK(stands(why::kWriteCallback, flipped));
  CHECK(stands(why::kCompaction, Status::IOError("While appending to file: /data/rocks/000014.sst", "I/O error")));
  CHECK(stands(why::kCompaction, Status::NoSpace("While appending to file: /data/rocks/000014.sst")));
  CHECK(stands(why::kCompaction, Status::Corruption("files overlap in level 1")));
  CHECK(listener.take().empty());
}

TEST_CASE("while a family cannot be compacted its young tables are merged, and stay few") {
  const whole_store whole;
  const temp_directory directory;
  copy_files(whole.killed.path(), directory.path());
  const auto tables = files_with(directory.database(), ".sst");
  const auto s = std::move(rocks_store::open(small_store(directory.path())).value());
  auto& in = s->internals();
  rocksdb::ColumnFamilyMetaData found;
  in.db->GetColumnFamilyMetaData(in.handle(family::queue), &found);
  flip_byte(directory.database() + found.levels.back().files.front().name, 300);
  int told = 0;
  s->on_damage([&] { ++told; });
  pairs_of later;
  for (int n = 0; n < 60; ++n) {
    write_batch batch;
    const auto key = key_of(shards, 1000 + static_cast<std::uint64_t>(n));
    batch.put(family::queue, key, later[key] = "value " + std::to_string(n));
    REQUIRE(s->write(batch).ok());
    REQUIRE(s->flush_idle().ok());
    if (n == 0) CHECK_FALSE(s->compact(family::queue, "", "").ok());
    REQUIRE(s->contain_damage().ok());
    in.db->GetColumnFamilyMetaData(in.handle(family::queue), &found);
    CHECK(found.levels.front().files.size() < 14);
  }
  CHECK(told > 0);
  s->on_damage({});
  for (const auto& [key, value] : later) CHECK(s->get(family::queue, key, read_tier::disk)->value == value);
}

} // namespace burrow::test
