// Receipts and cursors from clients: none opens that was not sealed here, and paths and queries are decoded safely.
#include "actors/common/http_limits.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/native/parameters.hpp"
#include "actors/gateway/api/seal.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace {

/// Tokens of a partitioned queue, built from the input, open to what was sealed.
void round_trip_partitioned(const burrow::sealer& seals, const burrow::queue_ref& queue, std::string_view text) {
  using namespace burrow;
  byte_reader from{text};
  const auto any_shard = [&] { return shard_id{static_cast<std::uint16_t>(from.varint())}; };
  const receipt held{claim_id{from.varint()}, from.u8(), place{from.varint()}, any_shard()};
  BURROW_ASSERT(seals.open_receipt(queue, seals.seal(queue, held)) == held);
  const claim_ref claim{held.claim, held.shard};
  BURROW_ASSERT(seals.open_claim(queue, seals.seal_claim(queue, claim)) == claim);
  place_cursor cursor{.place = {}, .lifo = from.u8() % 2 == 1, .partitions = partition_cursor{{}, any_shard()}};
  auto& places = cursor.partitions->places;
  while (from.ok() && places.size() < limits::partitions_max) places.push_back({any_shard(), place{from.varint()}});
  BURROW_ASSERT(seals.open_cursor(queue, seals.seal(queue, cursor)) == cursor);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  static const sealer seals{{{1, std::string(32, 'a')}, {7, std::string(32, 'b')}}};
  static const queue_ref queue{"a", "q"};
  const std::string text{reinterpret_cast<const char*>(data), size};
  // A forgery would take 2^128 tries: what opens, the corpus has from us.
  const auto receipt = seals.open_receipt(queue, text);
  if (receipt) BURROW_ASSERT(seals.open_receipt(queue, seals.seal(queue, *receipt)) == receipt);
  const auto cursor = seals.open_cursor(queue, text);
  if (cursor) BURROW_ASSERT(seals.open_cursor(queue, seals.seal(queue, *cursor)) == cursor);
  const auto claim = seals.open_claim(queue, text);
  if (claim) BURROW_ASSERT(seals.open_claim(queue, seals.seal_claim(queue, *claim)) == claim);
  round_trip_partitioned(seals, queue, text);
  if (const auto n = seals.open_name("a", text)) BURROW_ASSERT(seals.open_name("a", seals.seal_name("a", *n)) == n);
  BURROW_ASSERT(seals.open_name(text, seals.seal_name(text, "x")).has_value());
  std::string escaped;
  percent_append(escaped, text);
  BURROW_ASSERT(percent_decoded(escaped) == text);
  parameters given;
  if (!read_parameters(text, {(with_match_meta * 2 - 1) | with_take | with_purge}, given)) {
    BURROW_ASSERT(!given.ttl || (*given.ttl >= 0 && *given.ttl <= limits::ttl_s_max));
    BURROW_ASSERT(!given.limit || *given.limit > 0);
    BURROW_ASSERT(given.wait <= limits::http_wait_max && !(given.marker && given.cursor));
  }
  return 0;
}
