// Any bytes as the content of a backup's manifest, as an object, and as a record in the registry: never a crash, and a
// manifest that is accepted encodes to an equal one.
#include "cluster/backup/objects.hpp"
#include "cluster/backup/registry.hpp"

#include <cstdint>
#include <cstdlib>

using namespace burrow;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  static_cast<void>(backup::decode_lease(bytes));
  static_cast<void>(backup::decode_restore_record(bytes));
  static_cast<void>(backup::for_each_pair(bytes, [](std::string_view key, std::string_view value) {
    static_cast<void>(backup::decode_body_key(key));
    static_cast<void>(backup::body_named_by(key, value));
    return result<void>{};
  }));
  static_cast<void>(backup::decode_manifest(bytes));
  const auto manifest =
      backup::decode_manifest(R"({"checksum":")" + backup::hex_of(hash_of(bytes)) + R"(","backup":)" + bytes + "}\n");
  if (!manifest) return 0;
  const auto again = backup::decode_manifest(backup::encode(*manifest));
  if (!again || again->shards != manifest->shards || again->objects() != manifest->objects()) std::abort();
  return 0;
}
