#include "cluster/storage/rocks/apply_marker.hpp"

#include "cluster/storage/format.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace burrow {

/// In host byte order: the file never leaves its machine, and a foreign one fails the check of the header.
struct apply_marker::slot {
  std::uint64_t applying;    ///< 0 = nothing
  std::uint64_t found_index; ///< of an earlier life; 0 = none
  std::uint64_t found_times;
  std::uint64_t unused;
};

namespace {

// One page of header, then a slot for every shard there can be: 2 MiB, of which only touched pages exist.
constexpr std::size_t marker_header_bytes = 4096, slot_bytes = 32, marker_slots = 65'536;
constexpr std::size_t file_bytes = marker_header_bytes + slot_bytes * marker_slots;
constexpr char magic[] = "burrow APPLYING 1";
/// Of a word in the header: keys::format_latest of the last program that opened the file. 0.1.0 left it zero.
constexpr std::size_t program_offset = 64;

error marker_failed(const char* what) {
  const auto code = errno == ENOSPC || errno == EDQUOT ? errc::no_space : errc::io_failed;
  return {code, std::string(what) + " APPLYING: " + std::strerror(errno)};
}

/// A mapped page that finds no room when it is first written ends the process with a signal.
bool allocate(int fd, std::size_t bytes) {
  errno = ::posix_fallocate(fd, 0, static_cast<off_t>(bytes));
  return errno == 0;
}

void put_number(std::uint64_t& word, std::uint64_t value) {
  std::atomic_ref(word).store(value, std::memory_order_relaxed);
}
std::uint64_t load(std::uint64_t& word) { return std::atomic_ref(word).load(std::memory_order_relaxed); }

} // namespace

result<apply_marker> apply_marker::open(const std::string& directory, std::size_t shard_count) {
  BURROW_ASSERT(shard_count <= marker_slots);
  static_assert(sizeof(slot) == slot_bytes);
  const auto path = directory + '/' + file_name;
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  if (fd < 0) return marker_failed("open");
  struct stat info {};
  char head[sizeof magic] = {};
  bool ours = ::fstat(fd, &info) == 0 && static_cast<std::size_t>(info.st_size) == file_bytes;
  ours = ours && ::pread(fd, head, sizeof head, 0) == sizeof head && std::memcmp(head, magic, sizeof magic) == 0;
  const bool sized = (ours || (::ftruncate(fd, 0) == 0 && ::ftruncate(fd, file_bytes) == 0)) &&
                     allocate(fd, marker_header_bytes + slot_bytes * shard_count);
  void* mapped = sized ? ::mmap(nullptr, file_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) : MAP_FAILED;
  const auto why = marker_failed("map");
  ::close(fd);
  if (mapped == MAP_FAILED) return why;
  if (!ours) std::memcpy(mapped, magic, sizeof magic);
  apply_marker marker(mapped);
  marker.count_findings(shard_count);
  // A program with another queue machine may be able to apply a quarantined entry, so it gets one attempt.
  auto& program = *reinterpret_cast<std::uint64_t*>(static_cast<std::byte*>(mapped) + program_offset);
  for (std::size_t n = 0; program != keys::format_latest && n < shard_count; ++n) {
    auto& s = marker.at(shard_id{static_cast<std::uint16_t>(n)});
    s.found_times = std::min<std::uint64_t>(s.found_times, 1);
  }
  program = keys::format_latest;
  return marker;
}

apply_marker::apply_marker(apply_marker&& other) noexcept : mapped_(std::exchange(other.mapped_, nullptr)) {}

apply_marker& apply_marker::operator=(apply_marker&& other) noexcept {
  std::swap(mapped_, other.mapped_);
  return *this;
}

apply_marker::~apply_marker() {
  if (mapped_ != nullptr) ::munmap(mapped_, file_bytes);
}

apply_marker::slot& apply_marker::at(shard_id shard) const noexcept {
  return *reinterpret_cast<slot*>(static_cast<std::byte*>(mapped_) + marker_header_bytes + slot_bytes * shard.value);
}

void apply_marker::count_findings(std::size_t shard_count) noexcept {
  for (std::size_t n = 0; n < shard_count; ++n) {
    auto& s = at(shard_id{static_cast<std::uint16_t>(n)});
    if (s.applying == 0) continue;
    s.found_times = s.applying == s.found_index ? s.found_times + 1 : 1;
    s.found_index = s.applying;
    s.applying = 0;
  }
}

void apply_marker::begin(shard_id shard, log_index index) noexcept { put_number(at(shard).applying, index.value); }

void apply_marker::end(shard_id shard) noexcept {
  auto& s = at(shard);
  // What lies before the found entry is applied again after a crash; only its own end clears the record.
  if (load(s.applying) == load(s.found_index)) forget(shard);
  put_number(s.applying, 0);
}

void apply_marker::abandoned(shard_id shard) noexcept { put_number(at(shard).applying, 0); }

apply_marker::finding apply_marker::found(shard_id shard) const noexcept {
  auto& s = at(shard);
  return {log_index{load(s.found_index)}, load(s.found_times)};
}

void apply_marker::forget(shard_id shard) noexcept {
  auto& s = at(shard);
  put_number(s.found_times, 0);
  put_number(s.found_index, 0);
}

} // namespace burrow
