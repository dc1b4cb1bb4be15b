// A deep backlog: more tables in each family than the cache holds blocks of. Whatever a scan asks for, it gets all of
// it, or hears that it is not in memory; compared with a plain map.
#include "cluster/base/random.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <map>
#include <rocksdb/metadata.h>
#include <span>
#include <sys/uio.h>
#include <unistd.h>

namespace burrow::test {

namespace {

using pairs = std::vector<std::pair<std::string, std::string>>;
constexpr std::size_t kib = 1024;
constexpr std::uint64_t keys_in_all = 6'000;
constexpr std::uint64_t keys_per_flush = 750;

/// Keys as the state has them: of one shard and generation, numbered.
std::string key(std::uint64_t n) {
  std::string relative("\x10", 1);
  byte_writer(relative).u64(n);
  return keys::queue({1}, {1}, relative);
}

class deep_store {
 public:
  /// Below that directory, or in memory.
  explicit deep_store(const char* place = nullptr)
      : directory_(place != nullptr ? temp_directory(place) : temp_directory()) {
    options_.block_cache_bytes = 128 * kib;
    options_.wal_bytes_max = 256 * kib; // a table that a compaction writes is no larger
    reopen();
  }
  void reopen() {
    if (store_) REQUIRE(store_->close().ok());
    store_.reset();
    auto opened = rocks_store::open(options_);
    REQUIRE(opened.ok());
    store_ = std::move(opened).value();
  }
  /// As after kill -9: what was not flushed is replayed.
  void crash() {
    REQUIRE(store_->checkpoint(copy_.path()).ok());
    store_.reset();
    options_.directory = copy_.path();
    reopen();
  }

  void put(family f, std::uint64_t n) {
    std::string value(300, '\0');
    for (auto& c : value) c = static_cast<char>(chance.next()); // nothing to compress
    model[slot(f)][key(n)] = value;
    batch_.put(f, key(n), std::move(value));
    if (batch_.operations.size() >= 100) write();
  }
  /// Puts all keys, in several tables. The WAL's limit alone would make fewer tables on a disk with slower syncs.
  void fill(std::span<const family> families) {
    for (std::uint64_t n = 0; n < keys_in_all; ++n) {
      for (const auto f : families) put(f, n);
      if ((n + 1) % keys_per_flush == 0) flush();
    }
    compact();
  }
  void erase(family f, std::uint64_t n) {
    model[slot(f)].erase(key(n));
    batch_.erase(f, key(n));
  }
  /// The range begins with a key that is shorter than those of the family, as all that the product erases there do.
  void erase_range(family f, const std::string& from, const std::string& to) {
    auto& m = model[slot(f)];
    m.erase(m.lower_bound(from), m.lower_bound(to));
    batch_.erase_range(f, from, to);
  }
  void write() {
    REQUIRE(store_->write(batch_).ok());
    batch_ = {};
  }
  void flush() {
    write();
    REQUIRE(store_->flush_idle().ok());
  }
  void compact() {
    flush();
    for (std::size_t f = 0; f < family_count; ++f) REQUIRE(store_->compact(static_cast<family>(f), "", "").ok());
  }
  /// Has the kernel forget the tables. False: this file system cannot be read without waiting.
  [[nodiscard]] bool drop_page_cache() const {
    bool can_tell = true;
    for (const auto& path : files_with(directory_.database(), ".sst")) {
      const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
      if (fd < 0) continue; // a compaction has removed it
      char byte = 0;
      const iovec into{&byte, 1};
      can_tell = can_tell && (::preadv2(fd, &into, 1, 0, RWF_NOWAIT) >= 0 || errno == EAGAIN);
      ::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
      ::close(fd);
    }
    return can_tell;
  }
  [[nodiscard]] result<store::lookup> get(std::uint64_t n, read_tier tier) const {
    return store_->get(family::queue, key(n), tier);
  }
  [[nodiscard]] std::size_t tables(family f) {
    rocksdb::ColumnFamilyMetaData found;
    store_->internals().db->GetColumnFamilyMetaData(store_->internals().handle(f), &found);
    return found.file_count;
  }

  [[nodiscard]] pairs expected(family f, const scan_request& r, bool& complete) const {
    const auto& m = model[slot(f)];
    const auto begin = m.lower_bound(r.from), end = r.to.empty() ? m.end() : m.lower_bound(r.to);
    pairs out;
    if (r.order == direction::ascending) {
      auto at = begin;
      for (; at != end && out.size() < r.items_max; ++at) out.emplace_back(*at);
      complete = at == end;
    } else {
      auto at = end;
      while (at != begin && out.size() < r.items_max) out.emplace_back(*--at);
      complete = at == begin;
    }
    return out;
  }
  /// One scan, which in the memory tier may be refused: then the disk is asked for the same, as apply does.
  void check(family f, const scan_request& r) {
    CAPTURE(static_cast<int>(f));
    bool complete = false;
    const auto wanted = expected(f, r, complete);
    auto page = store_->scan(f, r, read_tier::memory);
    if (page.ok())
      ++answered;
    else
      ++refused;
    if (!page.ok()) REQUIRE(page.code() == errc::not_here);
    if (!page.ok()) page = store_->scan(f, r, read_tier::disk);
    REQUIRE(page.ok());
    REQUIRE(page->items.size() == wanted.size());
    REQUIRE((page->items == wanted));
    REQUIRE(page->complete == complete);
  }
  /// Page by page over everything, as takes go through a queue.
  void walk(family f, direction order, std::size_t page_items) {
    scan_request r{keys::prefix({1}, {1}), keys::after_prefix(keys::prefix({1}, {1})), order, page_items};
    for (bool complete = false; !complete;) {
      const auto page = expected(f, r, complete);
      check(f, r);
      if (page.empty()) break;
      if (order == direction::ascending)
        r.from = page.back().first + '\0';
      else
        r.to = page.back().first;
    }
  }
  void look_everywhere() {
    for (const auto f : {family::queue, family::body, family::raft_log, family::raft_state}) {
      for (const auto order : {direction::ascending, direction::descending})
        for (const std::size_t page : {100, 10, 3, 1}) walk(f, order, page);
      for (int i = 0; i < 1000; ++i) {
        const auto from = chance.below(keys_in_all);
        const auto order = chance.chance(500) ? direction::ascending : direction::descending;
        check(f, {key(from), key(from + chance.below(200)), order, chance.between(1, 100)});
      }
    }
  }

  random chance{11};
  std::array<std::map<std::string, std::string>, family_count> model;
  int answered = 0, refused = 0;

 private:
  static std::size_t slot(family f) { return static_cast<std::size_t>(f); }
  temp_directory directory_, copy_;
  rocks_options options_ = small_store(directory_.path());
  std::unique_ptr<rocks_store> store_;
  write_batch batch_;
};

constexpr std::array all_families{family::queue, family::body, family::raft_log, family::raft_state};

} // namespace

TEST_CASE("a deep backlog comes out whole, whatever of it is in memory") {
  deep_store s;
  s.fill(all_families);
  for (const auto f : all_families) REQUIRE(s.tables(f) >= 4);
  s.look_everywhere();
  s.reopen();
  s.look_everywhere();
  CHECK(s.answered > 1000);
  CHECK(s.refused > 1000);
}

TEST_CASE("the state is read from the page cache, and what that lacks is not here") {
  deep_store s("/var/tmp");
  s.fill(std::array{family::queue});
  s.reopen();
  REQUIRE(s.tables(family::queue) >= 2);
  for (int round = 0; round < 100; ++round) {
    if (!s.drop_page_cache()) {
      MESSAGE("the file system of /var/tmp has no RWF_NOWAIT");
      return;
    }
    const auto n = s.chance.below(keys_in_all);
    const auto got = s.get(n, read_tier::memory);
    const auto& stored = s.model[static_cast<std::size_t>(family::queue)].at(key(n));
    REQUIRE((got.ok() ? got->value == stored : got.code() == errc::not_here));
    const auto from = s.chance.below(keys_in_all);
    REQUIRE(s.get(from, read_tier::disk)->found); // so the scan begins in memory, and leaves it on its way
    s.check(family::queue, {key(from), key(keys_in_all), direction::ascending, 2000});
    s.check(family::queue, {key(0), key(from + 1), direction::descending, 2000});
  }
  CHECK(s.refused > 0);

  s.walk(family::queue, direction::ascending, 100); // ten times what the block cache holds
  s.refused = 0;
  s.walk(family::queue, direction::ascending, 100);
  CHECK(s.refused == 0);
  CHECK(s.get(0, read_tier::memory).ok());
}

TEST_CASE("what a range erased stays away, and hides nothing that was written later") {
  deep_store s;
  const auto prefix = [](std::uint32_t g) { return keys::prefix({1}, {g}); };
  // An install that was given up, and another into the same generation.
  s.fill(all_families);
  for (const auto f : all_families) s.erase_range(f, prefix(1), prefix(2));
  for (std::uint64_t n = 0; n < keys_in_all; n += 2)
    for (const auto f : all_families) s.put(f, n);
  // Some are erased by themselves, then again with a range: what is left of them may show in a compaction's results.
  for (std::uint64_t n = 0; n < keys_in_all; n += 6)
    for (const auto f : all_families) s.erase(f, n);
  s.write();
  // The end of a log that was not committed, and its bodies.
  for (const auto f : {family::body, family::raft_log}) s.erase_range(f, key(keys_in_all - 1000), prefix(2));
  for (std::uint64_t n = keys_in_all - 1000; n < keys_in_all; n += 5)
    for (const auto f : {family::body, family::raft_log}) s.put(f, n);
  s.write();

  SUBCASE("at once") {}
  SUBCASE("after a crash") { s.crash(); }
  SUBCASE("after a restart with all of it in tables") {
    s.compact();
    s.reopen();
  }
  s.look_everywhere();
}

TEST_CASE("a range that only the WAL erases stays away after a crash") {
  deep_store s;
  for (std::uint64_t n = 0; n < 500; ++n)
    for (const auto f : all_families) s.put(f, n);
  s.compact();
  for (const auto f : all_families) s.erase_range(f, keys::prefix({1}, {1}), keys::prefix({1}, {2}));
  s.put(family::queue, 7);
  s.write();
  s.crash();
  for (const auto f : all_families)
    for (const auto order : {direction::ascending, direction::descending}) s.walk(f, order, 3);
}

} // namespace burrow::test
