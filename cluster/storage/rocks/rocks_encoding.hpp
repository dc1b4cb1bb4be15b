// The checksum and the integers of RocksDB's files, for the code that reads them without RocksDB.
#pragma once

#include <cstdint>
#include <optional>
#include <rocksdb/file_checksum.h>
#include <string_view>

namespace burrow {

/// The CRC-32C of both parts in a row, masked as RocksDB stores it.
[[nodiscard]] inline std::uint32_t masked_crc32c(std::string_view first, std::string_view second = {}) {
  const auto generator = rocksdb::GetFileChecksumGenCrc32cFactory()->CreateFileChecksumGenerator({});
  for (const auto part : {first, second})
    if (!part.empty()) generator->Update(part.data(), part.size());
  generator->Finalize();
  std::uint32_t crc = 0;
  for (const char byte : generator->GetChecksum()) crc = crc << 8U | static_cast<std::uint8_t>(byte); // big endian
  return ((crc >> 15U) | (crc << 17U)) + 0xa282ead8U;
}

/// Removes a variable-length integer from the front of `in`.
[[nodiscard]] inline std::optional<std::uint64_t> take_varint(std::string_view& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

} // namespace burrow
