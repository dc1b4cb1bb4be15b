// The checksum of RocksDB's WAL and blob files, for the code that reads them without RocksDB.
#pragma once

#include <cstdint>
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

} // namespace burrow
