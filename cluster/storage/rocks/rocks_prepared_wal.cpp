#include "cluster/storage/rocks/rocks_prepared_wal.hpp"

#include <atomic>
#include <mutex>
#include <utility>

namespace burrow {
namespace {

/// The zeros behind one WAL. Nothing depends on them: where they cannot be written, the file grows as it would have.
class wal_space {
 public:
  wal_space(std::shared_ptr<rocksdb::FileSystem> disk, std::string path)
      : disk_(std::move(disk))
      , path_(std::move(path)) {
    disk_->NewRandomRWFile(path_, {}, &file_, nullptr).PermitUncheckedError();
  }
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::uint64_t used() const { return used_; }

  void appended(std::uint64_t bytes) {
    const std::scoped_lock lock(guard_);
    used_ += bytes;
    // Not before the first sync: a replay knows of a hole by the record before it (rocks_replay.hpp).
    if (!file_ || used_ < prepared_ || synced_ == 0 || sync_bytes_ > sync_bytes_max) return;
    static const std::string zeros(step_bytes, '\0');
    prepared_ = used_ + zeros.size();
    file_->Write(used_, zeros, {}, nullptr).PermitUncheckedError();
  }
  void synced() {
    const std::scoped_lock lock(guard_);
    sync_bytes_ = (7 * sync_bytes_ + used_ - synced_) / 8;
    synced_ = used_;
  }
  /// Nothing more is appended: the file ends with its last record.
  void end() {
    const std::scoped_lock lock(guard_);
    if (file_ && prepared_ > used_) disk_->Truncate(path_, used_, {}, nullptr).PermitUncheckedError();
    file_.reset();
  }

 private:
  static constexpr std::size_t step_bytes = std::size_t{256} << 10U; ///< one sync waits for them
  /// Zeros double what the disk writes. With larger syncs that is many bytes for a small gain in rate.
  static constexpr std::uint64_t sync_bytes_max = std::uint64_t{16} << 10U;

  const std::shared_ptr<rocksdb::FileSystem> disk_;
  const std::string path_;
  std::mutex guard_; ///< flushes and checkpoints sync and close, too
  std::unique_ptr<rocksdb::FSRandomRWFile> file_;
  std::atomic<std::uint64_t> used_{0};
  std::uint64_t prepared_ = 0, synced_ = 0;
  std::uint64_t sync_bytes_ = 0; ///< moving average
};

class prepared_wal final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  prepared_wal(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<wal_space> space)
      : FSWritableFileOwnerWrapper(std::move(file))
      , space_(std::move(space)) {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    auto done = target()->Append(data, options, debug);
    if (done.ok()) space_->appended(data.size());
    return done;
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo&, rocksdb::IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
    auto done = target()->Sync(options, debug);
    if (done.ok()) space_->synced();
    return done;
  }
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
    space_->end();
    return target()->Close(options, debug);
  }

 private:
  std::shared_ptr<wal_space> space_;
};

class preparing_file_system final : public rocksdb::FileSystemWrapper {
 public:
  preparing_file_system(const std::shared_ptr<rocksdb::FileSystem>& disk, std::string directory)
      : FileSystemWrapper(disk)
      , directory_(std::move(directory)) {}
  [[nodiscard]] const char* Name() const override { return "preparing_file_system"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    if (!path.starts_with(directory_) || !path.ends_with(".log"))
      return target()->NewWritableFile(path, options, file, debug);
    const std::scoped_lock lock(guard_);
    if (youngest_) youngest_->end();
    auto made = target()->NewWritableFile(path, options, file, debug);
    if (!made.ok()) return made;
    youngest_ = std::make_shared<wal_space>(target_, path);
    *file = std::make_unique<prepared_wal>(std::move(*file), youngest_);
    return made;
  }

  /// A checkpoint copies so many bytes, which must not change meanwhile.
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options, std::uint64_t* size,
                                rocksdb::IODebugContext* debug) override {
    const std::scoped_lock lock(guard_);
    auto found = target()->GetFileSize(path, options, size, debug);
    if (found.ok() && youngest_ && youngest_->path() == path) *size = youngest_->used();
    return found;
  }

 private:
  const std::string directory_;
  std::mutex guard_;
  std::shared_ptr<wal_space> youngest_;
};

} // namespace

std::shared_ptr<rocksdb::FileSystem> prepare_wals(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                                  std::string directory) {
  return std::make_shared<preparing_file_system>(disk, std::move(directory) + '/');
}

} // namespace burrow
