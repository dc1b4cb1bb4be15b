#include "cluster/storage/rocks/blobs/blob_format.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/storage/rocks/rocks_encoding.hpp"

#include <algorithm>
#include <fstream>
#include <lz4.h>
#include <rocksdb/compression_type.h>

namespace burrow {
namespace {

constexpr std::uint32_t blob_magic = 2'395'959, blob_format_version = 1;
constexpr std::size_t record_header_bytes = 32, expiry_range_bytes = 16;
constexpr char plain_reference = 1; ///< the other kinds have an expiry
/// Bounds what a damaged size can allocate.
constexpr std::uint64_t blob_bytes_max = 2 * limits::entry_bytes_max;

void append_fixed(std::string& out, std::uint64_t value, std::size_t bytes) {
  for (; bytes > 0; --bytes, value >>= 8U) out.push_back(static_cast<char>(value & 0xFFU));
}

std::string record_header(std::string_view key, std::string_view stored) {
  std::string out;
  append_fixed(out, key.size(), 8);
  append_fixed(out, stored.size(), 8);
  append_fixed(out, 0, 8);
  append_fixed(out, masked_crc32c(out), 4);
  append_fixed(out, masked_crc32c(key, stored), 4);
  return out;
}

/// An LZ4 block after its uncompressed size.
std::optional<std::string> uncompress_blob(std::string_view stored) {
  const auto size = take_varint(stored);
  if (!size || *size > blob_bytes_max || stored.size() > blob_bytes_max) return std::nullopt;
  std::string value(*size, '\0');
  const auto capacity = static_cast<int>(value.size());
  if (LZ4_decompress_safe(stored.data(), value.data(), static_cast<int>(stored.size()), capacity) != capacity)
    return std::nullopt;
  return value;
}

} // namespace

std::optional<blob_reference> parse_blob_reference(std::string_view bytes) {
  if (!bytes.starts_with(plain_reference)) return std::nullopt;
  bytes.remove_prefix(1);
  const auto file = take_varint(bytes), offset = take_varint(bytes), size = take_varint(bytes);
  if (!file || !offset || !size || *size > blob_bytes_max) return std::nullopt;
  if (bytes.size() != 1 || bytes.front() != static_cast<char>(rocksdb::kLZ4Compression)) return std::nullopt;
  return blob_reference{*file, *offset, *size};
}

std::optional<std::string> decode_blob_record(std::string_view record, std::string_view key) {
  if (record.size() < record_header_bytes + key.size()) return std::nullopt;
  const auto stored = record.substr(record_header_bytes + key.size());
  if (!record.starts_with(record_header(key, stored))) return std::nullopt;
  return uncompress_blob(stored);
}

std::optional<std::string> read_blob(const std::string& directory, std::string_view key,
                                     const blob_reference& reference) {
  const auto before_value = record_header_bytes + key.size();
  if (reference.offset < before_value) return std::nullopt;
  auto name = std::to_string(reference.file);
  name.insert(0, 6 - std::min<std::size_t>(6, name.size()), '0');
  std::ifstream file(directory + '/' + name + ".blob", std::ios::binary);
  file.seekg(static_cast<std::streamoff>(reference.offset - before_value));
  std::string record(before_value + reference.size, '\0');
  if (!file.read(record.data(), static_cast<std::streamsize>(record.size()))) return std::nullopt;
  return decode_blob_record(record, key);
}

std::string blob_file_header(std::uint32_t family_id) {
  std::string out;
  append_fixed(out, blob_magic, 4);
  append_fixed(out, blob_format_version, 4);
  append_fixed(out, family_id, 4);
  out.push_back('\0'); // flags
  out.push_back(static_cast<char>(rocksdb::kLZ4Compression));
  out.append(expiry_range_bytes, '\0');
  return out;
}

std::string blob_file_footer(std::uint64_t blob_count) {
  std::string out;
  append_fixed(out, blob_magic, 4);
  append_fixed(out, blob_count, 8);
  out.append(expiry_range_bytes, '\0');
  append_fixed(out, masked_crc32c(out), 4);
  return out;
}

} // namespace burrow
