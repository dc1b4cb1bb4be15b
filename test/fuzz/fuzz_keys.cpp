// Keys, records, marks and WAL files as a damaged disk might hand them out: parsed or refused, and what is parsed is
// written back equal.
#include "cluster/base/assert.hpp"
#include "cluster/queue/records/ending_records.hpp"
#include "cluster/queue/records/idempotency_records.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_marker.hpp"
#include "cluster/storage/rocks/recovery/rocks_salvage.hpp"
#include "test/support/queue/tagged_sample.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace {

using namespace burrow;
using namespace burrow::queue;

template <class Decode>
void check_record(std::string_view bytes, Decode decode) {
  const auto record = decode(bytes);
  if (!record) return;
  const auto written = encode(*record);
  const auto again = decode(written);
  BURROW_ASSERT(again && encode(*again) == written);
}

void check_records(std::string_view bytes) {
  byte_reader in(bytes);
  if (test::tagged_sample sample; test::sample_section::read(in, sample))
    BURROW_ASSERT(test::section_of(sample).append(in.rest()) == bytes);

  const queue_ref name{"shop", "orders"};
  const auto subscription_key = key::subscription(name, std::string(26, '0'));
  check_record(bytes, decode_shard);
  check_record(bytes, decode_tenant);
  check_record(bytes, decode_ending);
  check_record(bytes, decode_pair);
  check_record(bytes, decode_memory);
  check_record(bytes, decode_id);
  check_record(bytes, [](std::string_view value) { return decode_queue(value); });
  check_record(bytes, [](std::string_view value) { return decode_task({}, value); });
  check_record(bytes, [](std::string_view value) { return decode_leaving({}, value); });
  check_record(bytes, [&](std::string_view value) { return decode_schedule(key::schedule(name, "daily"), value); });
  check_record(bytes, [&](std::string_view value) { return decode_subscription(subscription_key, value); });
  settings more;
  static_cast<void>(decode_more(bytes, more));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto key = burrow::keys::parse_raft_log(bytes))
    BURROW_ASSERT(burrow::keys::raft_log(key->first, key->second) == bytes);
  if (const auto number = burrow::synced_marker::parse_slot(bytes))
    BURROW_ASSERT(burrow::synced_marker::format_slot(*number) == bytes);
  const auto after = burrow::keys::after_prefix(std::string(bytes));
  BURROW_ASSERT(after.empty() || after > bytes);
  const auto salvaged = burrow::salvage_wal(bytes);
  BURROW_ASSERT(burrow::salvage_wal(salvaged) == salvaged);
  check_records(bytes);
  return 0;
}
