// A disk that fills up, at any write of the store: its owner hears of it first, and ends the process before RocksDB's
// assertions do. Each try is a process of its own, this program with BURROW_DISK_BYTES set.
#include "cluster/storage/rocks/rocks_store.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <doctest/doctest.h>
#include <filesystem>
#include <rocksdb/file_system.h>
#include <sys/wait.h>
#include <unistd.h>

namespace burrow::test {

namespace {

/// Takes so many bytes, and no more.
class small_disk final : public rocksdb::FileSystemWrapper {
 public:
  using io = rocksdb::IOStatus;
  explicit small_disk(std::int64_t bytes)
      : FileSystemWrapper(rocksdb::FileSystem::Default())
      , left_(bytes) {}
  static const char* kClassName() { return "small_disk"; }
  const char* Name() const override { return kClassName(); }
  io take(std::size_t bytes) {
    left_ -= static_cast<std::int64_t>(bytes);
    return left_ < 0 ? io::NoSpace("no room") : io::OK();
  }
  io NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                     std::unique_ptr<rocksdb::FSWritableFile>* made, rocksdb::IODebugContext* debug) override {
    auto done = target()->NewWritableFile(path, options, made, debug);
    if (done.ok()) *made = std::make_unique<file>(*this, std::move(*made));
    return done;
  }

 private:
  struct file final : rocksdb::FSWritableFileOwnerWrapper {
    file(small_disk& of, std::unique_ptr<rocksdb::FSWritableFile> made)
        : FSWritableFileOwnerWrapper(std::move(made))
        , disk(of) {}
    io Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
      auto room = disk.take(data.size());
      return room.ok() ? target()->Append(data, options, debug) : room;
    }
    io Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options, const rocksdb::DataVerificationInfo&,
              rocksdb::IODebugContext* debug) override {
      return Append(data, options, debug);
    }
    small_disk& disk;
  };
  std::atomic<std::int64_t> left_;
};

constexpr int status_full = 9, status_other = 8;

} // namespace

TEST_CASE("filling a small disk" * doctest::skip()) {
  const char* const bytes = std::getenv("BURROW_DISK_BYTES");
  const char* const directory = std::getenv("BURROW_DISK_DIRECTORY");
  if (bytes == nullptr || directory == nullptr) return;
  auto options = small_store(directory);
  options.write_buffer_bytes = options.wal_bytes_max = std::size_t{1} << 20; // so that it flushes and compacts
  options.file_system = std::make_shared<small_disk>(std::stoll(bytes));
  options.write_failed = [](const error& why) { std::_Exit(why == errc::no_space ? status_full : status_other); };
  const auto s = rocks_store::open(options);
  for (int n = 0; s.ok(); ++n) {
    write_batch batch;
    for (const auto f : {family::raft_log, family::queue})
      batch.put(f, "key" + std::to_string(n % 300), std::string(4'000, static_cast<char>('a' + n % 20)));
    if (!(*s)->write(batch).ok() || !(*s)->sync().ok()) break;
  }
  std::_Exit(status_other); // RocksDB was the first to know
}

TEST_CASE("whoever owns the store hears first that its disk is full, whatever was being written") {
  const auto self = std::filesystem::read_symlink("/proc/self/exe").string();
  for (const int kib : {0, 1, 2, 40, 900, 1'030, 1'500, 2'100, 3'000, 4'200, 6'000, 9'000}) {
    const temp_directory directory;
    const auto command = "BURROW_DISK_BYTES=" + std::to_string(kib * 1024) +
                         " BURROW_DISK_DIRECTORY=" + directory.path() + " '" + self +
                         "' --no-skip --test-case='filling a small disk' >/dev/null 2>&1";
    const int ended = std::system(command.c_str());
    CAPTURE(kib);
    CHECK(WIFEXITED(ended));
    CHECK(WEXITSTATUS(ended) == status_full);
  }
}

} // namespace burrow::test
