// The format of RocksDB's blob files. RocksDB reads a blob only through its manifest and has no repair for these files,
// so recovery and accounting decode them here.
//
//   file       header:30  record...  footer:32
//   record     key size:8  value size:8  expiry:8  CRC of these:4  CRC of key and value:4  key  value
//   reference  1  file:varint  offset of the value:varint  value size:varint  compression:1      (in a table)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// What a table stores in place of a large value.
struct blob_reference {
  std::uint64_t file = 0, offset = 0;
  std::uint64_t size = 0; ///< as stored, after compression
};

/// Returns nothing if the bytes are not a reference to an LZ4 blob, the only kind that the store writes.
[[nodiscard]] std::optional<blob_reference> parse_blob_reference(std::string_view bytes);

/// Returns the uncompressed value, or nothing if the record is damaged or belongs to another key.
[[nodiscard]] std::optional<std::string> decode_blob_record(std::string_view record, std::string_view key);

/// Reads and decodes one record from the blob files in `directory`.
[[nodiscard]] std::optional<std::string> read_blob(const std::string& directory, std::string_view key,
                                                   const blob_reference& reference);

/// The bytes with which an intact file begins and ends.
[[nodiscard]] std::string blob_file_header(std::uint32_t family_id);
[[nodiscard]] std::string blob_file_footer(std::uint64_t blob_count);

} // namespace burrow
