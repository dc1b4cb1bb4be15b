#include "cluster/storage/rocks/rocks_write_watch.hpp"

#include "cluster/storage/rocks/rocks_internal.hpp"

#include <array>
#include <atomic>
#include <cstdarg>
#include <cstdio>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace burrow {

namespace {

using io = rocksdb::IOStatus;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;

/// A quota has no code of its own in RocksDB.
bool is_full(const io& status) {
  return status.IsNoSpace() || status.ToString().find("quota exceeded") != std::string::npos;
}

struct listener {
  std::string directory;
  std::function<void(const error&)> failed;
  std::atomic<std::uint64_t>* syncs;

  [[nodiscard]] bool concerns(const std::string& path) const { return path.starts_with(directory); }
  io pass(io status, errc code = errc::io_failed) const {
    if (status.ok() || status.IsNotSupported()) return status;
    failed(rocks_error(is_full(status) ? errc::no_space : code, "cannot write to the store", status));
    return status;
  }
  io pass_sync(io status) const {
    ++*syncs;
    return pass(std::move(status), errc::sync_failed);
  }
};

class watched_file final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  watched_file(std::shared_ptr<const listener> to, std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file))
      , to_(std::move(to)) {}

  io Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return to_->pass(target()->Append(data, options, debug));
  }
  io Append(const rocksdb::Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo& check,
            IODebugContext* debug) override {
    return to_->pass(target()->Append(data, options, check, debug));
  }
  io Flush(const IOOptions& options, IODebugContext* debug) override {
    return to_->pass(target()->Flush(options, debug));
  }
  io Sync(const IOOptions& options, IODebugContext* debug) override {
    return to_->pass_sync(target()->Sync(options, debug));
  }
  io Fsync(const IOOptions& options, IODebugContext* debug) override {
    return to_->pass_sync(target()->Fsync(options, debug));
  }
  io RangeSync(std::uint64_t from, std::uint64_t bytes, const IOOptions& options, IODebugContext* debug) override {
    return to_->pass(target()->RangeSync(from, bytes, options, debug), errc::sync_failed);
  }
  io Close(const IOOptions& options, IODebugContext* debug) override {
    return to_->pass(target()->Close(options, debug));
  }

 private:
  std::shared_ptr<const listener> to_;
};

class watched_directory final : public rocksdb::FSDirectoryWrapper {
 public:
  watched_directory(std::shared_ptr<const listener> to, std::unique_ptr<rocksdb::FSDirectory> directory)
      : FSDirectoryWrapper(std::move(directory))
      , to_(std::move(to)) {}
  io Fsync(const IOOptions& options, IODebugContext* debug) override {
    return to_->pass_sync(FSDirectoryWrapper::Fsync(options, debug));
  }
  io FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                         const rocksdb::DirFsyncOptions& how) override {
    return to_->pass_sync(FSDirectoryWrapper::FsyncWithDirOptions(options, debug, how));
  }

 private:
  std::shared_ptr<const listener> to_;
};

/// RocksDB's own log is written by what asserts, too. Here a line that finds no room is lost. RocksDB's clock stamps
/// them, as it does by itself; nothing is decided by that time.
class careless_log final : public rocksdb::Logger {
 public:
  explicit careless_log(int fd)
      : fd_(fd) {}
  ~careless_log() override { ::close(fd_); }
  using Logger::Logv;
  __attribute__((format(printf, 2, 0))) void Logv(const char* format, va_list values) override {
    std::array<char, 4096> text{};
    std::vsnprintf(text.data(), text.size(), format, values);
    std::string line = env_->TimeToString(env_->NowMicros() / 1'000'000) + text.data();
    if (!line.ends_with('\n')) line += '\n';
    if (const auto wrote = ::write(fd_, line.data(), line.size()); wrote > 0) size_ += static_cast<std::size_t>(wrote);
  }
  [[nodiscard]] std::size_t GetLogFileSize() const override { return size_; }

 private:
  rocksdb::Status CloseImpl() override { return rocksdb::Status::OK(); }
  rocksdb::Env* env_ = rocksdb::Env::Default();
  int fd_;
  std::atomic<std::size_t> size_{0};
};

class watched_file_system final : public rocksdb::FileSystemWrapper {
 public:
  watched_file_system(const std::shared_ptr<rocksdb::FileSystem>& disk, listener to)
      : FileSystemWrapper(disk)
      , to_(std::make_shared<const listener>(std::move(to))) {}
  static const char* kClassName() { return "watched_file_system"; }
  const char* Name() const override { return kClassName(); }

  io NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                     std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    return watched(path, target()->NewWritableFile(path, options, file, debug), file);
  }
  io ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                        std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    return watched(path, target()->ReopenWritableFile(path, options, file, debug), file);
  }
  io NewDirectory(const std::string& path, const IOOptions& options, std::unique_ptr<rocksdb::FSDirectory>* directory,
                  IODebugContext* debug) override {
    auto made = target()->NewDirectory(path, options, directory, debug);
    if (made.ok() && to_->concerns(path)) *directory = std::make_unique<watched_directory>(to_, std::move(*directory));
    return made;
  }

  io NewLogger(const std::string& path, const IOOptions&, std::shared_ptr<rocksdb::Logger>* made,
               IODebugContext*) override {
    const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0640);
    if (fd < 0) return io::IOError("open " + path);
    *made = std::make_shared<careless_log>(fd);
    return io::OK();
  }

 private:
  io watched(const std::string& path, io made, std::unique_ptr<rocksdb::FSWritableFile>* file) const {
    if (!to_->concerns(path)) return made;
    if (made.ok()) *file = std::make_unique<watched_file>(to_, std::move(*file));
    // A file that could not even be opened does no harm, and an opening can say more of it.
    return is_full(made) ? to_->pass(std::move(made)) : made;
  }

  std::shared_ptr<const listener> to_;
};

} // namespace

std::shared_ptr<rocksdb::FileSystem> watch_writes(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                                  std::string directory, std::function<void(const error&)> failed,
                                                  std::atomic<std::uint64_t>& syncs) {
  return std::make_shared<watched_file_system>(disk, listener{std::move(directory), std::move(failed), &syncs});
}

} // namespace burrow
