#include "cluster/queue/records/frozen/rehash.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/records/records.hpp"

namespace burrow::queue {
namespace {

constexpr std::string_view rehash_key{&key::rehash_family, 1};

} // namespace

std::string encode(const rehash_record& x) {
  std::string bytes;
  byte_writer(bytes).hash(x.sum);
  return bytes + x.next;
}

std::optional<rehash_record> decode_rehash(std::string_view bytes) {
  byte_reader in(bytes);
  rehash_record x;
  x.sum = in.hash();
  x.next = in.rest();
  if (!in.ok() || x.next.empty()) return std::nullopt;
  return x;
}

bool is_rehashing(draft& state) { return state.get(rehash_key).has_value(); }

void begin_rehash(draft& state) {
  // The shard record has the lowest key of the state.
  if (!is_rehashing(state)) state.put(rehash_key, encode(rehash_record{{}, key::shard()}), std::nullopt);
}

std::optional<hash128> continue_rehash(draft& state, std::size_t pairs_max) {
  const auto stored = state.get(rehash_key);
  if (!stored) return std::nullopt;
  auto record = decode_rehash(*stored);
  BURROW_ASSERT(record);
  record->sum = record->sum + state.hash_change_below(record->next);
  draft::page page;
  if (pairs_max > 0)
    page = state.scan({.from = record->next, .to = {}, .order = direction::ascending, .items_max = pairs_max});
  if (!state.ok()) return std::nullopt;
  for (const auto& [key, value] : page.items)
    if (key != rehash_key) record->sum = record->sum + hash_of(key, value);
  if (page.complete) {
    state.erase(rehash_key, *stored);
    return record->sum;
  }
  if (!page.items.empty()) record->next = page.items.back().first + '\0';
  state.put(rehash_key, encode(*record), stored);
  return std::nullopt;
}

} // namespace burrow::queue
