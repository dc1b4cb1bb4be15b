// What is no loss must not pass for one: a node would throw a healthy copy away. A later version's files, and reads
// that fail, one after the other, wherever an opening does any.
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <fstream>
#include <functional>
#include <iterator>
#include <rocksdb/file_system.h>
#include <sys/resource.h>
#include <unistd.h>

namespace burrow::test {

namespace {

/// A file system of which one operation that reads fails, for a moment.
class flaky_file_system final : public rocksdb::FileSystemWrapper {
 public:
  using io = rocksdb::IOStatus;
  using debug = rocksdb::IODebugContext;

  flaky_file_system()
      : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  static const char* kClassName() { return "flaky_file_system"; }
  const char* Name() const override { return kClassName(); }

  void fail_at(int n) { left_ = n; }
  [[nodiscard]] bool failed() const { return left_ <= 0; }
  io step() { return --left_ == 0 ? io::IOError("Input/output error") : io::OK(); }

  io NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                       std::unique_ptr<rocksdb::FSSequentialFile>* file, debug* d) override {
    if (auto now = step(); !now.ok()) return now;
    auto made = target()->NewSequentialFile(path, options, file, d);
    if (made.ok()) *file = std::make_unique<sequential>(*this, std::move(*file));
    return made;
  }
  io NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                         std::unique_ptr<rocksdb::FSRandomAccessFile>* file, debug* d) override {
    if (auto now = step(); !now.ok()) return now;
    auto made = target()->NewRandomAccessFile(path, options, file, d);
    if (made.ok()) *file = std::make_unique<random_access>(*this, std::move(*file));
    return made;
  }
  io GetFileSize(const std::string& path, const rocksdb::IOOptions& options, std::uint64_t* size, debug* d) override {
    if (auto now = step(); !now.ok()) return now;
    return target()->GetFileSize(path, options, size, d);
  }
  io GetChildren(const std::string& path, const rocksdb::IOOptions& options, std::vector<std::string>* names,
                 debug* d) override {
    if (auto now = step(); !now.ok()) return now;
    return target()->GetChildren(path, options, names, d);
  }

 private:
  struct sequential final : rocksdb::FSSequentialFileOwnerWrapper {
    sequential(flaky_file_system& of, std::unique_ptr<rocksdb::FSSequentialFile> file)
        : FSSequentialFileOwnerWrapper(std::move(file))
        , disk(of) {}
    io Read(std::size_t n, const rocksdb::IOOptions& options, rocksdb::Slice* to, char* scratch, debug* d) override {
      if (auto now = disk.step(); !now.ok()) return now;
      return target()->Read(n, options, to, scratch, d);
    }
    flaky_file_system& disk;
  };
  struct random_access final : rocksdb::FSRandomAccessFileOwnerWrapper {
    random_access(flaky_file_system& of, std::unique_ptr<rocksdb::FSRandomAccessFile> file)
        : FSRandomAccessFileOwnerWrapper(std::move(file))
        , disk(of) {}
    io Read(std::uint64_t at, std::size_t n, const rocksdb::IOOptions& options, rocksdb::Slice* to, char* scratch,
            debug* d) const override {
      if (auto now = disk.step(); !now.ok()) return now;
      return target()->Read(at, n, options, to, scratch, d);
    }
    flaky_file_system& disk;
  };

  int left_ = 0;
};

/// CRC-32C, masked as RocksDB keeps it.
std::uint32_t masked_crc(std::string_view bytes) {
  std::uint32_t crc = ~0U;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1U) != 0 ? 0x82f63b78U : 0U);
  }
  crc = ~crc;
  return ((crc >> 15) | (crc << 17)) + 0xa282ead8U;
}

/// A killed store with a table, and a WAL of several blocks with what came later; all of it synced and marked.
struct healthy_store {
  temp_directory directory;
  static constexpr int records = 12;

  explicit healthy_store(const std::function<void(rocks_store&)>& then = [](rocks_store&) {}) {
    const temp_directory living;
    const auto s = std::move(rocks_store::open(small_store(living.path())).value());
    for (int n = 0; n < records; ++n) {
      write_batch batch;
      batch.put(family::queue, "key" + std::to_string(n), std::string(9'000, 'v'));
      REQUIRE(s->write(batch).ok());
      if (n == records / 2) REQUIRE(s->flush_idle().ok());
    }
    REQUIRE(s->sync().ok());
    REQUIRE(s->mark_synced(1).ok());
    then(*s);
    copy_files(living.path(), directory.path());
  }
  [[nodiscard]] auto open(std::shared_ptr<rocksdb::FileSystem> disk = nullptr) const {
    auto options = small_store(directory.path());
    options.file_system = std::move(disk);
    return rocks_store::open(options);
  }
  [[nodiscard]] bool is_whole() const {
    const auto opened = open();
    if (!opened) return false;
    const auto page = (*opened)->scan(family::queue, {.from = "", .to = "", .items_max = 99}, read_tier::disk);
    return page.ok() && page->items.size() == records;
  }
};

} // namespace

TEST_CASE("a family of a later version is refused by that name, and nothing is touched") {
  rocksdb::ColumnFamilyHandle* later = nullptr;
  const healthy_store rolled_back([&](rocks_store& s) {
    auto& db = *s.internals().db;
    REQUIRE(db.CreateColumnFamily({}, "outbox", &later).ok());
    REQUIRE(db.DestroyColumnFamilyHandle(later).ok());
  });
  const auto before = files_with(rolled_back.directory.database(), ".sst");
  for (int round = 0; round < 2; ++round) {
    const auto opened = rolled_back.open();
    REQUIRE_FALSE(opened.ok());
    CHECK(opened.error() == errc::config_invalid);
    CHECK(opened.error().context.find("later version") != std::string::npos);
    CHECK(opened.error().context.find("outbox") != std::string::npos);
  }
  auto options = small_store(rolled_back.directory.path());
  options.accept_loss = true;
  CHECK(rocks_store::open(options).code() == errc::config_invalid); // that is no loss to accept
  CHECK(files_with(rolled_back.directory.database(), ".sst") == before);
}

TEST_CASE("a table in a later format is a later version's, not damage") {
  const healthy_store rolled_back;
  const auto tables = files_with(rolled_back.directory.database(), ".sst");
  REQUIRE(tables.size() == 1);
  const auto set_format = [&](char version) {
    std::fstream table(tables.front(), std::ios::in | std::ios::out | std::ios::binary);
    table.seekp(-12, std::ios::end); // the version's four bytes, before the magic number
    table.put(version);
  };
  set_format('\xff'); // no bit away from one that there is
  CHECK(rolled_back.open().code() == errc::config_invalid);
  set_format(5);
  CHECK(rolled_back.is_whole());
}

TEST_CASE("records of the WAL that a later version wrote are not lost") {
  const healthy_store rolled_back([](rocks_store& s) {
    write_batch batch;
    batch.put(family::queue, "later-record", "v");
    REQUIRE(s.write(batch).ok());
    REQUIRE(s.close().ok());
  });
  // Checksum (4), length (2), type; then the batch: sequence (8), count (4), kind, family, length of the key.
  const auto set = [&](std::size_t before_key, char to) {
    for (const auto& path : files_with(rolled_back.directory.database(), ".log")) {
      std::ifstream file(path, std::ios::binary);
      std::string wal((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
      const auto key = wal.find("later-record");
      if (key == std::string::npos) continue;
      wal[key - before_key] = to;
      const auto type = key - 16;
      const auto crc = masked_crc(std::string_view(wal).substr(type, 1U + static_cast<unsigned char>(wal[type - 2])));
      for (unsigned i = 0; i < 4; ++i) wal[type - 6 + i] = static_cast<char>(crc >> (8 * i));
      std::ofstream(path, std::ios::binary | std::ios::trunc) << wal;
      return true;
    }
    return false;
  };
  REQUIRE(set(3, '\x7e')); // RocksDB names an operation that it does not know
  CHECK(rolled_back.open().code() == errc::config_invalid);
  REQUIRE(set(3, '\x05'));
  REQUIRE(set(16, '\x0c')); // and takes an unknown type for the end of the WAL
  for (int round = 0; round < 2; ++round) CHECK(rolled_back.open().code() == errc::io_failed);
  REQUIRE(set(16, '\x01'));
  const auto opened = rolled_back.open();
  REQUIRE(opened.ok());
  CHECK((*opened)->get(family::queue, "later-record", read_tier::disk)->found);
}

TEST_CASE("a read that fails for a moment is no loss, wherever it happens") {
  const auto disk = std::make_shared<flaky_file_system>();
  const healthy_store healthy;
  int refused = 0;
  for (int n = 1; n < 1'000; ++n) {
    CAPTURE(n);
    const temp_directory copy; // each opening adds a file, and so steps
    copy_files(healthy.directory.path(), copy.path());
    auto options = small_store(copy.path());
    options.file_system = disk;
    disk->fail_at(n);
    auto code = errc::ok;
    std::string why;
    {
      const auto opened = rocks_store::open(options);
      code = opened.code();
      if (!opened) why = opened.error().context;
    }
    if (!disk->failed()) break; // an opening does no more than that
    CAPTURE(why);
    CHECK((code == errc::ok || code == errc::io_failed));
    if (code == errc::ok) continue;
    ++refused;
    CHECK(rocks_store::open(small_store(copy.path())).ok());
  }
  CHECK(refused > 5);
}

TEST_CASE("too few file descriptors are no loss") {
  const healthy_store healthy;
  REQUIRE(healthy.is_whole()); // UBSan needs a pipe for each type that it meets for the first time
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const int next = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  ::close(next);
  int refused = 0;
  for (int more = 0; more < 12; ++more) {
    rlimit few = before;
    few.rlim_cur = static_cast<rlim_t>(next) + static_cast<rlim_t>(more);
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
    const auto code = healthy.open().code();
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
    CAPTURE(more);
    CHECK((code == errc::ok || code == errc::io_failed));
    refused += code == errc::io_failed ? 1 : 0;
  }
  CHECK(refused > 2);
  CHECK(healthy.is_whole());
}

} // namespace burrow::test
