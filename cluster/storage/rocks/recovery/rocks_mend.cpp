#include "cluster/storage/rocks/recovery/rocks_mend.hpp"

#include "cluster/storage/rocks/rocks_encoding.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>
#include <unistd.h>
#include <utility>
#include <xxhash.h>

namespace burrow {

namespace {

namespace fs = std::filesystem;

// The format of tables (RocksDB wiki, "Rocksdb BlockBasedTable Format"): behind each block a byte for its compression
// and four for the checksum of both; at the end a footer of 53 bytes, without a checksum.
constexpr std::size_t trailer_bytes = 5, footer_bytes = 53;
/// Each bit costs a checksum of the whole block: at most half a minute.
constexpr std::size_t block_bytes_max = std::size_t{256} * 1024;
/// More do not break by a bit each: a later version wrote them, and its operator waits to hear that.
constexpr std::size_t tables_max = 8;

struct place {
  std::uint64_t offset = 0;
  unsigned bit = 0;
};

std::uint32_t little(const char* bytes) {
  std::uint32_t value = 0;
  for (int i = 3; i >= 0; --i) value = (value << 8) | static_cast<unsigned char>(bytes[i]);
  return value;
}

/// Of a block without its last five bytes, as RocksDB 7.8 makes it of XXH3.
std::uint32_t checksum(const std::string& block) {
  const auto size = block.size() - trailer_bytes;
  const auto compression = static_cast<unsigned char>(block[size]);
  return static_cast<std::uint32_t>(XXH3_64bits(block.data(), size)) ^ (compression * 0x6b9083d9U);
}

void turn(std::string& bytes, place at) {
  bytes[at.offset] = static_cast<char>(static_cast<unsigned char>(bytes[at.offset]) ^ (1U << at.bit));
}

/// The bit without which this block and its checksum fit together.
std::optional<place> wrong_bit(std::string block) {
  const auto size = block.size() - trailer_bytes;
  const auto stored = little(&block[size + 1]);
  const auto differs = checksum(block) ^ stored;
  if (std::has_single_bit(differs)) {
    const auto bit = static_cast<unsigned>(std::countr_zero(differs));
    return place{size + 1 + bit / 8, bit % 8};
  }
  for (place at; at.offset <= size; ++at.offset) {
    for (at.bit = 0; at.bit < 8; ++at.bit) {
      turn(block, at);
      if (checksum(block) == stored) return at;
      turn(block, at);
    }
  }
  return std::nullopt;
}

bool turn(const std::string& path, place at) {
  const int file = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) return false;
  std::string byte(1, '\0');
  const auto where = static_cast<off_t>(at.offset);
  bool done = ::pread(file, byte.data(), 1, where) == 1;
  turn(byte, {0, at.bit});
  done = done && ::pwrite(file, byte.data(), 1, where) == 1 && ::fsync(file) == 0;
  return ::close(file) == 0 && done;
}

std::string why_not_open(const std::string& path) {
  const auto status = rocksdb::SstFileReader(rocksdb::Options()).Open(path);
  return status.ok() ? std::string{} : status.ToString();
}

/// An index may be well formed and still lead to the wrong blocks: so each key is looked for, too.
bool is_whole(const std::string& path) {
  rocksdb::SstFileReader table{rocksdb::Options()};
  if (!table.Open(path).ok() || !table.VerifyChecksum().ok()) return false;
  const std::unique_ptr<rocksdb::Iterator> all(table.NewIterator({})), one(table.NewIterator({}));
  for (all->SeekToFirst(); all->Valid(); all->Next()) {
    one->Seek(all->key());
    if (!one->Valid() || one->key() != all->key()) return false;
  }
  return all->status().ok();
}

/// The number behind a word of an error: "... offset 12 size 34".
std::optional<std::uint64_t> number_behind(const std::string& text, const std::string& word) {
  const auto at = text.rfind(word);
  std::uint64_t number = 0;
  if (at == std::string::npos) return std::nullopt;
  const auto* const begin = text.data() + at + word.size();
  return std::from_chars(begin, text.data() + text.size(), number).ec == std::errc{} ? std::optional(number)
                                                                                     : std::nullopt;
}

/// The offset and size of the block that `why` names, or else of the properties: RocksDB 9 parses these before it
/// verifies their checksum, and then names no block. They are listed in the block just before the footer.
std::pair<std::optional<std::uint64_t>, std::optional<std::uint64_t>>
suspect_block(const std::string& path, std::uint64_t table_bytes, const std::string& why) {
  if (const auto offset = number_behind(why, " offset ")) return {offset, number_behind(why, " size ")};
  constexpr std::string_view name = "rocksdb.properties";
  std::string tail(std::min<std::uint64_t>(table_bytes, 512), '\0');
  std::ifstream file(path, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(table_bytes - tail.size()));
  file.read(tail.data(), static_cast<std::streamsize>(tail.size()));
  const auto listed = tail.rfind(name);
  if (!file || listed == std::string::npos) return {};
  auto handle = std::string_view(tail).substr(listed + name.size());
  const auto offset = take_varint(handle);
  return {offset, take_varint(handle)};
}

std::optional<place> find_wrong_bit(const std::string& path, const std::string& why, const std::string& scratch) {
  std::error_code failed;
  fs::copy_file(path, scratch, fs::copy_options::overwrite_existing, failed);
  const auto bytes = fs::file_size(path, failed);
  if (failed || bytes < footer_bytes) return std::nullopt;
  const auto helps = [&](place at) {
    if (!turn(scratch, at)) return false;
    if (why_not_open(scratch).empty() && is_whole(scratch)) return true;
    turn(scratch, at);
    return false;
  };
  const auto [offset, size] = suspect_block(path, bytes, why);
  if (offset && size && *size <= block_bytes_max && *offset + *size + trailer_bytes <= bytes) {
    std::string block(*size + trailer_bytes, '\0');
    std::ifstream file(path, std::ios::binary);
    file.seekg(static_cast<std::streamoff>(*offset));
    file.read(block.data(), static_cast<std::streamsize>(block.size()));
    if (auto found = file ? wrong_bit(std::move(block)) : std::nullopt) {
      found->offset += *offset;
      if (helps(*found)) return found;
    }
  }
  for (place at{bytes - footer_bytes}; at.offset < bytes; ++at.offset)
    for (at.bit = 0; at.bit < 8; ++at.bit)
      if (helps(at)) return at;
  return std::nullopt;
}

} // namespace

result<std::vector<std::string>> mend_tables(const std::string& database, const std::string& scratch) {
  std::vector<std::string> done;
  std::vector<std::pair<std::string, std::string>> closed; // and why they do not open
  std::error_code failed;
  fs::directory_iterator at(database, failed);
  for (const fs::directory_iterator end; !failed && at != end; at.increment(failed)) {
    if (at->path().extension() != ".sst") continue;
    if (auto why = why_not_open(at->path().string()); !why.empty()) closed.emplace_back(at->path().string(), why);
  }
  if (failed) return error{errc::io_failed, "cannot list " + database + ": " + failed.message()};
  if (closed.size() > tables_max) return done;
  for (const auto& [path, why] : closed) {
    const auto wrong = find_wrong_bit(path, why, scratch);
    std::error_code unseen;
    fs::remove(scratch, unseen);
    if (!wrong) continue;
    if (!turn(path, *wrong)) return error{errc::io_failed, "cannot write " + path};
    done.push_back(path + " could not be opened (" + why + "): bit " + std::to_string(wrong->bit) + " of byte " +
                   std::to_string(wrong->offset) + " was flipped and has been corrected");
  }
  return done;
}

} // namespace burrow
