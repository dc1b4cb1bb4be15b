// Any bytes as a blob reference or a blob record: refused or decoded, never a crash.
#include "cluster/base/limits.hpp"
#include "cluster/storage/rocks/blobs/blob_format.hpp"
#include "cluster/storage/rocks/rocks_encoding.hpp"

#include <cstdlib>

using namespace burrow;

namespace {

void append_little(std::string& out, std::uint64_t value, int bytes) {
  for (; bytes > 0; --bytes, value >>= 8U) out.push_back(static_cast<char>(value & 0xFFU));
}

/// A record with valid checksums, so that the bytes reach the decompressor.
std::string record_of(std::string_view key, std::string_view stored) {
  std::string out;
  for (const std::uint64_t field : {key.size(), stored.size(), std::size_t{0}}) append_little(out, field, 8);
  append_little(out, masked_crc32c(out), 4);
  append_little(out, masked_crc32c(key, stored), 4);
  return out.append(key).append(stored);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto reference = parse_blob_reference(bytes); reference && reference->size > 2 * limits::entry_bytes_max)
    std::abort();
  (void)decode_blob_record(bytes, "key");
  const auto record = record_of("key", bytes);
  if (decode_blob_record(record, "key") && decode_blob_record(record, "kez")) std::abort();
  return 0;
}
