// Crashes that lose what was not synced. Whatever is left must be a prefix of the batches written, and reach at least
// to the last sync. Both stores; and a store that does not sync must be caught, or this file proves nothing.
#include "cluster/storage/memory_store.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/lossy_file_system.hpp"
#include "test/support/storage/rocks_directory.hpp"
#include "test/support/seeds.hpp"

#include <algorithm>
#include <array>
#include <doctest/doctest.h>
#include <map>

namespace burrow::test {

namespace {

using model = std::array<std::map<std::string, std::string>, family_count>;

void apply_to(model& m, const write_batch& batch) {
  for (const auto& op : batch.operations) {
    auto& f = m[static_cast<std::size_t>(op.where)];
    switch (op.what) {
      case write_batch::kind::put: f[op.key] = op.value; break;
      case write_batch::kind::put_shared: f[op.key] = std::string(op.shared.view()); break;
      case write_batch::kind::erase: f.erase(op.key); break;
      case write_batch::kind::erase_range: f.erase(f.lower_bound(op.key), f.lower_bound(op.value)); break;
    }
  }
}

write_batch random_batch(random& chance) {
  write_batch batch;
  for (auto n = chance.between(1, 6); n > 0; --n) {
    const auto f = static_cast<family>(chance.below(family_count));
    const auto key = std::to_string(100 + chance.below(60));
    const auto what = chance.below(10);
    if (what == 0) {
      batch.erase_range(f, key, key + "~");
    } else if (what < 3) {
      batch.erase(f, key);
    } else if (what < 5) {
      batch.put_shared(f, key, shared_bytes(std::string(chance.below(20'000), static_cast<char>(chance.below(256)))));
    } else {
      batch.put(f, key, std::to_string(chance.next()));
    }
  }
  return batch;
}

model contents(const store& s) {
  model m;
  for (std::size_t f = 0; f < family_count; ++f) {
    const scan_request all{.from = "", .to = "", .items_max = 100'000};
    const auto page = s.scan(static_cast<family>(f), all, read_tier::disk);
    REQUIRE(page.ok());
    m[f].insert(page->items.begin(), page->items.end());
  }
  return m;
}

/// The batches ever written, and the number of operations after each.
struct history {
  std::vector<write_batch> batches;
  std::vector<std::uint64_t> ends{0};
  std::size_t synced = 0;

  void written(write_batch batch) {
    ends.push_back(ends.back() + batch.operations.size());
    batches.push_back(std::move(batch));
  }
  void forget_after(std::size_t count) {
    batches.resize(count);
    ends.resize(count + 1);
    synced = count;
  }
};

enum class verdict : std::uint8_t { prefix, lost_synced, not_a_prefix };

/// Compares what a crash left with the history, and cuts that to what is left.
verdict judge(const store& s, history& past) {
  const auto end = std::find(past.ends.begin(), past.ends.end(), s.sequence());
  if (end == past.ends.end()) return verdict::not_a_prefix;
  const auto count = static_cast<std::size_t>(end - past.ends.begin());
  model expected;
  for (std::size_t i = 0; i < count; ++i) apply_to(expected, past.batches[i]);
  if (contents(s) != expected) return verdict::not_a_prefix;
  const bool lost = count < past.synced;
  past.forget_after(count);
  return lost ? verdict::lost_synced : verdict::prefix;
}

enum class syncing : std::uint8_t { real, skipped, lied_about };

/// One store through several lives, each ended by a power cut or by kill -9. The latter loses and syncs nothing: what
/// the next opening finds counts as synced, so it must sync it. The mark is left out where losses shall be seen.
verdict run_rocks(std::uint64_t seed, syncing how, int lives) {
  random chance(seed);
  const temp_directory directory;
  const auto disk = std::make_shared<lossy_file_system>();
  disk->set_lying(how == syncing::lied_about);
  auto options = small_store(directory.path());
  options.file_system = disk;
  history past;
  for (int life = 0; life <= lives; ++life) {
    auto opened = rocks_store::open(options);
    if (!opened) MESSAGE("seed " << seed << ": " << opened.error().context);
    if (!opened) return verdict::lost_synced;
    if (const auto found = judge(**opened, past); found != verdict::prefix) return found;
    const auto s = std::move(opened).value();
    if (chance.chance(300)) disk->cut_power_at(chance.between(1, 60));
    for (auto n = chance.between(1, 25); n > 0; --n) {
      auto batch = random_batch(chance);
      const auto written = s->write(batch);
      past.written(std::move(batch)); // a write that failed may have landed or not
      if (!written) break;
      if (chance.chance(300)) {
        if (how != syncing::skipped && !s->sync().ok()) break;
        past.synced = past.batches.size();
        if (how == syncing::real && !s->mark_synced(life * 100'000 + static_cast<int>(n) * 300).ok()) break;
      }
      if (chance.chance(100)) {
        auto& db = s->internals();
        static_cast<void>(db.db->Flush(rocksdb::FlushOptions(), db.handle(static_cast<family>(chance.below(4)))));
      }
    }
    disk->cut_power();
    static_cast<void>(s->close()); // fails: there is no power
    if (chance.chance(400)) disk->give_power_back();
    else disk->lose(chance);
  }
  return verdict::prefix;
}

} // namespace

TEST_CASE("after a power cut the store is a prefix of what was written, at least up to the last sync") {
  // RocksDB sleeps for a second after a flush that failed, so a few seeds must do.
  for (const auto seed : burrow::test::seeds(8)) {
    CAPTURE(seed);
    CHECK(run_rocks(seed, syncing::real, 6) == verdict::prefix);
  }
}

TEST_CASE("a store that never syncs is caught losing what it acknowledged") {
  int caught = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const auto found = run_rocks(seed, syncing::skipped, 4);
    CHECK(found != verdict::not_a_prefix);
    caught += found == verdict::lost_synced ? 1 : 0;
  }
  CHECK(caught >= 5);
}

TEST_CASE("a disk that lies about syncs is told by the mark") {
  random chance(3);
  const temp_directory directory;
  const auto disk = std::make_shared<lossy_file_system>();
  disk->set_lying(true);
  auto options = small_store(directory.path());
  options.file_system = disk;
  {
    const auto s = std::move(rocks_store::open(options).value());
    for (int i = 0; i < 20; ++i) REQUIRE(s->write(random_batch(chance)).ok());
    REQUIRE(s->sync().ok());
    REQUIRE(s->mark_synced(1).ok());
    disk->cut_power();
  }
  disk->lose(chance);
  CHECK(rocks_store::open(options).code() == errc::lost_writes);
}

TEST_CASE("what a start found unsynced outlives whatever is acknowledged on top of it") {
  const auto put = [](rocks_store& s, const char* key) {
    write_batch batch;
    batch.put(family::queue, key, std::string(5000, 'v'));
    REQUIRE(s.write(batch).ok());
  };
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    random chance(seed);
    const temp_directory directory;
    const auto disk = std::make_shared<lossy_file_system>();
    auto options = small_store(directory.path());
    options.file_system = disk;
    {
      const auto s = std::move(rocks_store::open(options).value());
      put(*s, "found");
      disk->cut_power(); // kill -9: no close, no sync, and the page cache stays
    }
    disk->give_power_back();
    {
      const auto s = std::move(rocks_store::open(options).value());
      REQUIRE(s->get(family::queue, "found", read_tier::disk)->found);
      put(*s, "rests on it");
      REQUIRE(s->sync().ok());
      disk->cut_power();
    }
    disk->lose(chance);
    const auto s = rocks_store::open(options);
    REQUIRE(s.ok());
    CHECK((*s)->get(family::queue, "found", read_tier::disk)->found);
    CHECK((*s)->get(family::queue, "rests on it", read_tier::disk)->found);
  }
}

TEST_CASE("a start after a failed sync builds on what the disk holds, not on the page cache") {
  const temp_directory directory;
  const auto disk = std::make_shared<lossy_file_system>();
  auto options = small_store(directory.path());
  options.file_system = disk;
  random chance(5);
  const auto put = [](rocks_store& s, const char* key) {
    write_batch batch;
    batch.put(family::queue, key, "v");
    REQUIRE(s.write(batch).ok());
    return s.sync().code();
  };
  {
    const auto s = std::move(rocks_store::open(options).value());
    REQUIRE(put(*s, "acknowledged") == errc::ok);
    disk->fail_next_sync();
    REQUIRE(put(*s, "unwritten") == errc::sync_failed);
  }
  model served;
  {
    const auto s = std::move(rocks_store::open(options).value());
    served = contents(*s);
    CHECK(served[static_cast<std::size_t>(family::queue)].contains("acknowledged"));
    disk->cut_power();
  }
  disk->lose(chance);
  const auto s = rocks_store::open(options);
  REQUIRE(s.ok());
  CHECK(contents(**s) == served); // what was served before the cut was on the disk
}

TEST_CASE("a failed write or sync is failed for good") {
  const temp_directory directory;
  const auto disk = std::make_shared<lossy_file_system>();
  auto options = small_store(directory.path());
  options.file_system = disk;
  const auto s = std::move(rocks_store::open(options).value());
  random chance(1);
  REQUIRE(s->write(random_batch(chance)).ok());
  disk->cut_power();
  CHECK(s->sync().code() == errc::sync_failed);
  random any(1);
  disk->lose(any); // power is back, but nobody knows what landed
  CHECK(s->sync().code() == errc::io_failed);
  CHECK(s->write(random_batch(chance)).code() == errc::io_failed);
}

TEST_CASE("in memory: a crash leaves a prefix of what was written, at least up to the last sync") {
  std::array<int, 3> lost{};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random chance(seed);
    memory_store s({.seed = seed});
    history past;
    for (int life = 0; life < 5; ++life) {
      for (auto n = chance.between(1, 20); n > 0; --n) {
        auto batch = random_batch(chance);
        REQUIRE(s.write(batch).ok());
        past.written(std::move(batch));
        if (chance.chance(200)) {
          REQUIRE(s.sync().ok());
          past.synced = past.batches.size();
        }
      }
      const auto before = past.batches.size();
      s.crash(chance);
      REQUIRE(judge(s, past) == verdict::prefix);
      ++lost[past.batches.size() == before ? 0 : past.batches.size() == past.synced ? 1 : 2];
    }
  }
  CHECK(lost[0] > 10); // nothing was lost, and
  CHECK(lost[1] > 10); // something was
}

TEST_CASE("in memory: a sync that began before a batch does not cover it") {
  memory_store s;
  write_batch first, second;
  first.put(family::queue, "a", "1");
  second.put(family::queue, "b", "1");
  REQUIRE(s.write(first).ok());
  const auto began = s.sequence();
  REQUIRE(s.write(second).ok());
  REQUIRE(s.sync_to(began).ok());
  s.crash_keeping(0);
  CHECK(s.get(family::queue, "a", read_tier::disk)->found);
  CHECK_FALSE(s.get(family::queue, "b", read_tier::disk)->found);
}

TEST_CASE("in memory: a sync fails on demand, and then all fails") {
  memory_store s;
  s.fail_sync(2);
  write_batch batch;
  batch.put(family::queue, "a", "1");
  REQUIRE(s.write(batch).ok());
  CHECK(s.sync().ok());
  CHECK(s.sync().code() == errc::sync_failed);
  CHECK(s.sync().code() == errc::io_failed);
  CHECK(s.write(batch).code() == errc::io_failed);
}

TEST_CASE("in memory: what is not here is here once it was loaded, keys and ranges alike") {
  memory_store s({.not_here_per_mille = 1000});
  write_batch batch;
  for (const auto* key : {"a", "b", "c", "d"}) batch.put(family::queue, key, "v");
  REQUIRE(s.write(batch).ok());
  const auto get = [&](std::string_view key, read_tier tier) { return s.get(family::queue, key, tier).code(); };
  const auto scan = [&](const char* from, std::size_t items, read_tier tier) {
    return s.scan(family::queue, {.from = from, .to = "", .items_max = items}, tier).code();
  };
  CHECK(get("a", read_tier::memory) == errc::not_here);
  CHECK(get("a", read_tier::disk) == errc::ok);
  CHECK(get("a", read_tier::memory) == errc::ok);
  CHECK(scan("b", 2, read_tier::memory) == errc::not_here);
  CHECK(scan("b", 2, read_tier::disk) == errc::ok);
  CHECK(scan("b", 2, read_tier::memory) == errc::ok);
  CHECK(get("c", read_tier::memory) == errc::ok);
  CHECK(scan("a", 2, read_tier::memory) == errc::not_here);
  s.forget_loads();
  CHECK(get("a", read_tier::memory) == errc::not_here);
}

TEST_CASE("in memory: one border in so many is not here, again and again, and one that is damaged is met by pins too") {
  memory_store s;
  write_batch batch;
  for (int n = 100; n < 200; ++n) batch.put(family::queue, std::to_string(n), "v");
  REQUIRE(s.write(batch).ok());
  const scan_request ten{.from = "120", .to = "", .items_max = 10};
  const auto missed = [&](read_tier tier) {
    int out = 0;
    for (int i = 0; i < 1000; ++i) out += s.scan(family::queue, ten, tier).code() == errc::not_here ? 1 : 0;
    return out;
  };
  s.miss_borders(110); // eleven a scan
  const auto found = missed(read_tier::memory);
  CHECK(found > 70);
  CHECK(found < 130);
  CHECK(s.borders_missed() == static_cast<std::uint64_t>(found));
  CHECK(missed(read_tier::disk) == 0);
  s.miss_borders(0);
  CHECK(missed(read_tier::memory) == 0);

  const auto pinned = s.pin().value();
  s.rot_border(15);
  CHECK(pinned->scan(family::queue, ten).ok());
  CHECK(pinned->scan(family::queue, ten).code() == errc::corrupt);
  CHECK_FALSE(s.rot_waits());
}

} // namespace burrow::test
