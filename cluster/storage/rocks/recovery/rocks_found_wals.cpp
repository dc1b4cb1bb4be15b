#include "cluster/storage/rocks/recovery/rocks_found_wals.hpp"

#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <memory>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace burrow {

namespace {

constexpr std::size_t page_bytes = 4096, piece_bytes = 256 * page_bytes; // direct reads are of whole blocks

struct descriptor {
  int fd;
  ~descriptor() {
    if (fd >= 0) ::close(fd);
  }
};

error failed(const char* what, const std::string& path) {
  return {errc::io_failed, std::string(what) + ' ' + path + ": " + std::strerror(errno)};
}

/// In doubt yes: a kernel may keep to itself what it caches.
bool is_cached(int fd, std::size_t size) {
  void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) return true;
  std::vector<unsigned char> pages((size + page_bytes - 1) / page_bytes);
  const bool known = ::mincore(mapped, size, pages.data()) == 0;
  ::munmap(mapped, size);
  return !known || std::ranges::any_of(pages, [](unsigned char page) { return (page & 1U) != 0; });
}

} // namespace

result<void> compare_with_disk(const std::string& path) {
  const descriptor cached{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat info {};
  if (cached.fd < 0 || ::fstat(cached.fd, &info) != 0) return failed("open", path);
  const auto size = static_cast<std::size_t>(info.st_size);
  if (size == 0 || !is_cached(cached.fd, size)) return {};

  const descriptor direct{::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC)};
  if (direct.fd < 0 && errno == EINVAL) return {};
  if (direct.fd < 0) return failed("open", path);
  const std::unique_ptr<char, decltype(&std::free)> disk(
      static_cast<char*>(std::aligned_alloc(page_bytes, piece_bytes)), &std::free);
  std::vector<char> cache(piece_bytes);
  for (std::size_t at = 0; at < size; at += piece_bytes) {
    const auto here = static_cast<off_t>(at);
    const auto got = ::pread(direct.fd, disk.get(), piece_bytes, here);
    if (got < 0 && errno == EINVAL) return {};
    if (got < 0 || ::pread(cached.fd, cache.data(), piece_bytes, here) < 0) return failed("read", path);
    const auto wanted = std::min(piece_bytes, size - at);
    if (static_cast<std::size_t>(got) < wanted || std::memcmp(disk.get(), cache.data(), wanted) != 0)
      return error{errc::sync_failed, path +
                                          " differs between the disk and the page cache, so an earlier sync failed. " +
                                          "Check the disk, and reboot the machine before starting the node"};
  }
  return {};
}

result<void> settle_found_wals(rocksdb::FileSystem& disk, const std::string& directory) {
  const rocksdb::IOOptions plain;
  std::vector<std::string> names;
  rocksdb::Status status = disk.GetChildren(directory, plain, &names, nullptr);
  for (const auto& name : names) {
    if (!status.ok() || !name.ends_with(".log")) continue;
    const auto path = directory + "/" + name;
    std::unique_ptr<rocksdb::FSWritableFile> wal;
    status = disk.ReopenWritableFile(path, rocksdb::FileOptions(), &wal, nullptr);
    if (!status.ok()) continue;
    // After kill -9 the tail may be in the page cache only. RocksDB (7.8) syncs no log that it found, at its start or
    // with a later SyncWAL.
    if (const auto synced = wal->Fsync(plain, nullptr); !synced.ok())
      return rocks_error(errc::sync_failed, "cannot sync the store's existing files", synced);
    // After a sync that failed the kernel calls the pages clean that it could not write, and this one good.
    wal->InvalidateCache(0, 0).PermitUncheckedError();
    status = wal->Close(plain, nullptr);
    if (auto same = compare_with_disk(path); !same) return same;
  }
  std::unique_ptr<rocksdb::FSDirectory> entries;
  if (status.ok()) status = disk.NewDirectory(directory, plain, &entries, nullptr);
  if (!status.ok()) return rocks_error(errc::io_failed, "cannot open the store", status);
  if (const auto synced = entries->Fsync(plain, nullptr); !synced.ok())
    return rocks_error(errc::sync_failed, "cannot sync the store's directory", synced);
  return {};
}

} // namespace burrow
