// Large bodies in blob files: their space returns, and damage detection, repair and checkpoints cover them.
#include "cluster/base/random.hpp"
#include "cluster/storage/rocks/recovery/rocks_blob_repair.hpp"
#include "cluster/storage/rocks/recovery/rocks_rescue.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <rocksdb/table.h>
#include <thread>

using namespace burrow;
using namespace burrow::test;

namespace {

constexpr std::uint32_t blob_body_bytes = 64 * 1024;
constexpr std::uint64_t bodies_per_mib = 16;

std::string blob_key(std::uint16_t shard, std::uint64_t n) { return keys::body({shard}, {1}, {n}, 0); }
std::string blob_label(std::uint16_t shard, std::uint64_t n) {
  return "<body " + std::to_string(shard) + "/" + std::to_string(n) + ">";
}
/// Begins with its label, and does not compress.
std::string blob_body(std::uint16_t shard, std::uint64_t n, std::uint32_t bytes = blob_body_bytes) {
  auto body = blob_label(shard, n);
  burrow::random chance(n * 1024 + shard);
  while (body.size() < bytes) byte_writer(body).u64(chance.next());
  body.resize(bytes);
  return body;
}

struct blob_store {
  temp_directory directory;
  rocks_options options = small_store(directory.path());
  std::unique_ptr<rocks_store> opened = rocks_store::open(options).value();
  std::uint32_t body_bytes = blob_body_bytes;

  /// Writes bodies [from, to) and flushes them.
  void fill(std::uint16_t shard, std::uint64_t from, std::uint64_t to) const {
    write_batch batch;
    for (auto n = from; n < to; ++n) batch.put(family::body, blob_key(shard, n), blob_body(shard, n, body_bytes));
    REQUIRE(opened->write(batch).ok());
    REQUIRE(opened->flush_idle().ok());
  }
  /// Fills shard 1 with the limit for blob files that an earlier release had.
  void fill_as_release(std::size_t blob_bytes_min, std::uint64_t count) {
    const auto current = std::exchange(options.blob_bytes_min, blob_bytes_min);
    reopen();
    fill(1, 0, count);
    options.blob_bytes_min = current;
    reopen();
  }
  /// Erases bodies [from, to), except the multiples of `kept_every`.
  void drain(std::uint16_t shard, std::uint64_t from, std::uint64_t to, std::uint64_t kept_every = 0) const {
    write_batch batch;
    for (auto n = from; n < to; ++n)
      if (kept_every == 0 || n % kept_every != 0) batch.erase(family::body, blob_key(shard, n), body_bytes);
    REQUIRE(opened->write(batch).ok());
  }
  [[nodiscard]] errc reclaim(int runs = 2) const {
    std::atomic<bool> cancelled{false};
    auto code = errc::ok;
    for (int run = 0; run < runs && code == errc::ok; ++run) code = opened->reclaim_space(cancelled).code();
    wait_for_background_jobs();
    return code;
  }
  /// A job of RocksDB deletes obsolete files after it has installed its result, so a compaction can return before that.
  void wait_for_background_jobs() const {
    const auto is_running = [this](const std::string& property) {
      std::uint64_t jobs = 0;
      return opened->internals().db->GetIntProperty(property, &jobs) && jobs > 0;
    };
    using properties = rocksdb::DB::Properties;
    for (int attempt = 0; attempt < 30'000; ++attempt) {
      if (!is_running(properties::kNumRunningFlushes) && !is_running(properties::kNumRunningCompactions)) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    FAIL("a flush or a compaction does not end");
  }
  void reopen() {
    opened.reset();
    opened = rocks_store::open(options).value();
  }
  [[nodiscard]] result<store::lookup> get(std::uint16_t shard, std::uint64_t n) const {
    return opened->get(family::body, blob_key(shard, n), read_tier::disk);
  }
  [[nodiscard]] bool has(std::uint16_t shard, std::uint64_t n) const {
    const auto found = get(shard, n);
    return found && found->value == blob_body(shard, n, body_bytes);
  }
  [[nodiscard]] std::vector<std::string> files() const { return files_with(directory.database(), ".blob"); }
  [[nodiscard]] std::uint64_t mib_on_disk() const { return opened->stats().table_bytes / limits::mib; }
  void flip(std::uint16_t shard, std::uint64_t n) const {
    REQUIRE(flip_in_any(directory.database(), ".blob", blob_label(shard, n)));
  }
  /// Reads these bodies of shard 1 in one call, and returns those that are damaged. The others must be intact.
  [[nodiscard]] std::vector<std::uint64_t> damaged_among(const std::vector<std::uint64_t>& numbers) const {
    std::vector<std::string> wanted;
    wanted.reserve(numbers.size());
    for (const auto n : numbers) wanted.push_back(blob_key(1, n));
    const auto found = opened->get_all(family::body, {wanted.begin(), wanted.end()});
    std::vector<std::uint64_t> damaged;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      if (found[i].code() == errc::corrupt)
        damaged.push_back(numbers[i]);
      else
        CHECK(found[i].value().value == blob_body(1, numbers[i], body_bytes));
    }
    return damaged;
  }
};

/// A counter of this thread's system calls.
std::uint64_t thread_io(std::string_view counter) {
  std::ifstream file("/proc/thread-self/io");
  std::string name;
  std::uint64_t value = 0;
  while (name != counter) REQUIRE(static_cast<bool>(file >> name >> value));
  return value;
}

} // namespace

TEST_CASE("the space of erased results returns") {
  blob_store s;
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = queue::version_supported;
  direct_shard shard(*s.opened, options);
  const queue_ref name{"acme", "exports"};
  queue::configure keep;
  keep.to.named = bit_of(queue::setting::keep_finished);
  keep.to.values.rules.keep_finished_s = 1;
  shard.run({name, {}, keep});
  queue::insert send;
  send.items.emplace_back();
  queue::take claim;
  claim.hide = std::chrono::seconds(1);
  for (std::uint64_t n = 0; n < 6 * bodies_per_mib; ++n) {
    shard.run({name, {}, send}, {""});
    const auto job = std::get<queue::take_reply>(shard.run({name, {}, claim})).items.at(0);
    queue::settle_target report{.id = job.shown_id(), .guard = {}, .result = blob_body(1, n)};
    report.guard.receipt = job.claim;
    shard.run({name, {}, queue::settle{{report}}});
  }
  REQUIRE(s.opened->flush_idle().ok());
  const auto full = s.mib_on_disk();
  shard.pass(std::chrono::seconds(3));
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.mib_on_disk() + 5 <= full);
}

TEST_CASE("neighbouring blobs are read together, and little else is read") {
  blob_store s;
  s.body_bytes = 2048;
  s.fill(1, 0, 1000);
  for (std::uint64_t n = 0; n < 1000; ++n) REQUIRE(s.has(1, n)); // caches the table
  std::vector<std::uint64_t> numbers(100);
  std::uint64_t reads_max = 15;
  SUBCASE("in one run") {
    for (std::uint64_t i = 0; i < 100; ++i) numbers[i] = 900 + i;
  }
  SUBCASE("for ten takes from fifo groups") {
    for (std::uint64_t i = 0; i < 100; ++i) numbers[i] = i % 10 * 100 + i / 10;
  }
  SUBCASE("without neighbours") {
    for (std::uint64_t i = 0; i < 100; ++i) numbers[i] = i * 10;
    reads_max = 105;
  }
  const auto reads = thread_io("syscr:"), bytes = thread_io("rchar:");
  CHECK(s.damaged_among(numbers).empty());
  CHECK(thread_io("syscr:") - reads <= reads_max);
  CHECK(thread_io("rchar:") - bytes <= std::uint64_t{120} * s.body_bytes);
}

TEST_CASE("reading ahead neither mixes up blob files, nor spreads or hides damage") {
  blob_store s;
  s.body_bytes = 2048;
  s.fill(1, 0, 4);
  s.fill(1, 4, 8);
  const std::vector<std::uint64_t> all{0, 1, 2, 3, 4, 5, 6, 7};
  CHECK(s.damaged_among(all).empty());
  CHECK(s.damaged_among(all).empty()); // now both files are open
  std::filesystem::resize_file(s.files().back(), std::filesystem::file_size(s.files().back()) - 1000);
  CHECK(s.damaged_among(all) == std::vector<std::uint64_t>{7});
  s.flip(1, 5);
  CHECK(s.damaged_among(all) == std::vector<std::uint64_t>{5, 7});
}

TEST_CASE("bodies from 1 KiB are in blob files, and count for their shard") {
  blob_store s;
  s.body_bytes = 1023;
  s.fill(1, 0, 10);
  CHECK(s.files().empty());
  s.body_bytes = 4096;
  s.fill(2, 0, 1000);
  CHECK(s.files().size() == 1);
  CHECK(s.has(2, 7));
  CHECK(s.opened->get(family::body, blob_key(2, 7), read_tier::memory).code() == errc::not_here);
  CHECK(s.opened->stats().blob_bytes > 4'096'000);
  CHECK(s.opened->stats().table_bytes > s.opened->stats().blob_bytes);
  CHECK(s.opened->bytes_of({2}) > 4'096'000);
  CHECK(s.opened->bytes_of({1}) < 100'000);
  const auto first = blob_key(2, 1), second = blob_key(2, 2), third = blob_key(2, 5), absent = blob_key(2, 1000);
  const auto found = s.opened->get_all(family::body, {first, second, third, absent});
  CHECK(found[1]->value == blob_body(2, 2, 4096));
  CHECK(found[2]->value == blob_body(2, 5, 4096));
  CHECK_FALSE(found[3]->found);
}

TEST_CASE("the space of a drained backlog returns") {
  blob_store s;
  constexpr auto count = 24 * bodies_per_mib;
  for (std::uint64_t from = 0; from < count; from += count / 3) s.fill(1, from, from + count / 3);
  REQUIRE(s.reclaim() == errc::ok);
  REQUIRE(s.mib_on_disk() == 24);
  SUBCASE("when every body is erased") { s.drain(1, 0, count); }
  SUBCASE("when the store was restarted in between") {
    s.drain(1, 0, count);
    s.reopen();
  }
  SUBCASE("when the replica is removed") {
    write_batch batch;
    batch.erase_range(family::body, keys::raft_state({1}), keys::raft_state({2}));
    REQUIRE(s.opened->write(batch).ok());
  }
  SUBCASE("when a body of each file remains") {
    s.drain(1, 0, count, count / 3);
    REQUIRE(s.reclaim() == errc::ok);
    for (std::uint64_t n = 0; n < count; n += count / 3) CHECK(s.has(1, n));
  }
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.mib_on_disk() == 0);
  CHECK(s.files().size() <= 1);
  CHECK_FALSE(s.get(1, 1).value().found);
}

TEST_CASE("the space of a drained backlog of small bodies returns") {
  blob_store s;
  std::uint64_t count = 8192;
  s.body_bytes = 1024;
  SUBCASE("from blob files") { s.fill(1, 0, count); }
  SUBCASE("from tables") {
    s.body_bytes = 500;
    count *= 2;
    s.fill(1, 0, count + 500);
  }
  SUBCASE("from the blob files of release 0.4.0") {
    s.body_bytes = 740;
    count = 11'000;
    s.fill_as_release(512, count);
  }
  SUBCASE("from the tables of release 0.3.0") { s.fill_as_release(4096, count); }
  REQUIRE(s.reclaim() == errc::ok);
  REQUIRE(s.mib_on_disk() == 8);
  s.drain(1, 0, count);
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.mib_on_disk() == 0);
}

TEST_CASE("draining the head of a backlog frees its space, and leaves the other tables alone") {
  blob_store s;
  s.body_bytes = 500;
  REQUIRE(s.reclaim() == errc::ok);
  s.fill(1, 0, 24'000);
  s.fill(1, 30'000, 40'000);
  const auto tail = files_with(s.directory.database(), ".sst").back();
  s.drain(1, 0, 24'000);
  REQUIRE(s.reclaim(1) == errc::ok);
  CHECK(s.mib_on_disk() <= 5);
  CHECK(std::filesystem::exists(tail));
  CHECK(s.has(1, 30'000));
}

TEST_CASE("the blob files of many small flushes are merged") {
  blob_store s;
  s.body_bytes = 4096;
  for (std::uint64_t n = 0; n < 260; ++n) s.fill(1, n, n + 1);
  REQUIRE(s.files().size() == 260);
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.files().size() < 10);
  for (std::uint64_t n = 0; n < 260; ++n) CHECK(s.has(1, n));
}

TEST_CASE("reclaiming space does not copy a younger backlog") {
  blob_store s;
  s.fill(1, 0, 8 * bodies_per_mib);
  s.fill(2, 0, 8 * bodies_per_mib);
  const auto younger = s.files().back();
  s.drain(1, 0, 8 * bodies_per_mib, 100);
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.mib_on_disk() == 8);
  CHECK(s.files().front() == younger);
  CHECK(s.has(1, 100));
}

TEST_CASE("a damaged blob is an error for its key only, and for nobody once it is erased") {
  blob_store s;
  s.fill(1, 0, 8);
  s.flip(1, 3);
  const scan_request all{keys::raft_state({1}), keys::raft_state({2}), direction::ascending, 100};
  CHECK(s.get(1, 3).code() == errc::corrupt);
  CHECK(s.opened->scan(family::body, all, read_tier::disk).code() == errc::corrupt);
  CHECK(s.has(1, 2));
  CHECK(s.has(1, 4));

  write_batch replaced;
  replaced.erase_range(family::body, all.from, all.to);
  replaced.put(family::body, blob_key(1, 5), "new");
  REQUIRE(s.opened->write(replaced).ok());
  const auto page = s.opened->scan(family::body, all, read_tier::disk);
  REQUIRE(page.ok());
  CHECK(page->items == std::vector{std::pair{blob_key(1, 5), std::string("new")}});
}

TEST_CASE("a missing blob file is damage for the bodies in it") {
  blob_store s;
  s.fill(1, 0, 4);
  s.fill(2, 0, 4);
  std::filesystem::remove(s.files().front());
  s.reopen();
  CHECK(s.get(1, 0).code() == errc::corrupt);
  CHECK(s.has(2, 0));
}

TEST_CASE("a damaged blob that cannot be copied is reported for its shard, and writes go on") {
  blob_store s;
  constexpr auto count = 8 * bodies_per_mib;
  s.fill(3, 0, count);
  s.flip(3, 100);
  s.drain(3, 0, count, 100);
  CHECK(s.reclaim() == errc::corrupt);
  const auto found = s.opened->contain_damage().value();
  REQUIRE(found.size() == 1);
  REQUIRE(found[0].ranges.size() == 1);
  const auto& range = found[0].ranges[0];
  CHECK(range.shards() == std::pair{shard_id{3}, shard_id{3}});
  CHECK(s.opened->scan(family::body, {range.after + '\0', range.before}, read_tier::disk).code() == errc::corrupt);
  CHECK(s.reclaim() == errc::ok); // it does not try again

  write_batch repaired;
  repaired.erase_range(family::body, keys::raft_state({3}), keys::raft_state({4}));
  REQUIRE(s.opened->write(repaired).ok());
  REQUIRE(s.reclaim() == errc::ok);
  CHECK(s.files().empty());
}

TEST_CASE("a flipped bit in the header or footer of a blob file is corrected at the start") {
  blob_store s;
  s.fill(1, 0, 2);
  s.reopen();
  CHECK(s.opened->mended().empty());
  const auto path = s.files().at(0);
  const auto size = std::filesystem::file_size(path);
  for (const auto offset : std::vector<std::uint64_t>{0, 4, 8, 13, 29, size - 32, size - 28, size - 1}) {
    CAPTURE(offset);
    flip_byte(path, offset);
    s.reopen();
    CHECK(s.opened->mended().size() == 1);
    CHECK(s.has(1, 1));
  }
}

TEST_CASE("accepting the loss of the manifest keeps the readable bodies of blob files") {
  blob_store s;
  s.fill(1, 0, 8);
  s.fill(2, 0, 8);
  s.drain(1, 0, 2);
  REQUIRE(s.opened->flush_idle().ok());
  s.opened.reset();
  s.flip(2, 3);
  SUBCASE("in one go") { std::filesystem::remove(s.directory.database() + "/CURRENT"); }
  SUBCASE("after an interrupted repair") { REQUIRE(set_blob_files_aside(s.options).ok()); }
  REQUIRE_FALSE(rocks_store::open(s.options).ok());
  s.options.accept_loss = true;
  s.reopen();
  s.options.accept_loss = false;
  s.reopen();
  for (std::uint64_t n = 0; n < 8; ++n) {
    CHECK((n < 2 ? !s.get(1, n).value().found : s.has(1, n)));
    CHECK((n == 3 ? !s.get(2, n).value().found : s.has(2, n)));
  }
  s.fill(1, 8, 16);
  s.drain(2, 0, 8);
  REQUIRE(s.opened->compact(family::body, "", "").ok());
  CHECK(s.has(1, 7));
}

TEST_CASE("a rescue copies every body but the damaged ones") {
  blob_store s;
  s.fill(1, 0, 20);
  for (const std::uint64_t n : {3U, 4U, 11U}) s.flip(1, n);
  const temp_directory copy;
  s.options.directory = copy.path();
  const auto gaps = rescue_tables(*s.opened, s.options, [](family, std::string_view) { return true; });
  REQUIRE(gaps.ok());
  CHECK_FALSE(gaps->empty());
  s.reopen();
  for (std::uint64_t n = 0; n < 20; ++n)
    CHECK_MESSAGE((n == 3 || n == 4 || n == 11 ? !s.get(1, n).value().found : s.has(1, n)), "body " << n);
  s.opened.reset();
}

TEST_CASE("a checkpoint keeps its blob files after the store has freed them") {
  blob_store s;
  s.fill(1, 0, 8 * bodies_per_mib);
  const temp_directory copy;
  REQUIRE(s.opened->checkpoint(copy.path()).ok());
  s.drain(1, 0, 8 * bodies_per_mib);
  REQUIRE(s.reclaim() == errc::ok);
  REQUIRE(s.files().empty());
  s.options.directory = copy.path();
  s.options.read_only = true;
  s.reopen();
  CHECK(s.has(1, 100));
  s.opened.reset();
}

TEST_CASE("tables are written in the format that RocksDB 7.8 reads") {
  blob_store s;
  s.fill(1, 0, 1);
  auto& in = s.opened->internals();
  for (auto* const handle : in.families) {
    const auto factory = in.db->GetOptions(handle).table_factory;
    CHECK(factory->GetOptions<rocksdb::BlockBasedTableOptions>()->format_version == 5);
    CHECK(factory->GetOptions<rocksdb::BlockBasedTableOptions>()->checksum == rocksdb::kXXH3);
  }
}

TEST_CASE("flushes that fall behind are reported as a stall before they block writes") {
  blob_store s;
  auto& in = s.opened->internals();
  REQUIRE(in.db->PauseBackgroundWork().ok());
  rocksdb::FlushOptions queued;
  queued.wait = false;
  queued.allow_write_stall = true;
  write_batch batch;
  batch.put(family::body, blob_key(1, 0), "body");
  for (int memtable = 0; memtable < 3; ++memtable) {
    CHECK_FALSE(s.opened->stalled());
    REQUIRE(s.opened->write(batch).ok());
    REQUIRE(in.db->Flush(queued, in.handle(family::body)).ok());
  }
  CHECK(s.opened->stalled());
  s.drain(1, 0, 1);
  REQUIRE(in.db->ContinueBackgroundWork().ok());
  REQUIRE(s.opened->flush_idle().ok());
  REQUIRE(in.db->PauseBackgroundWork().ok()); // waits until the flush has told its listeners
  CHECK_FALSE(s.opened->stalled());
  REQUIRE(in.db->ContinueBackgroundWork().ok());
}
