#include "cluster/routing/inserts/keys.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/layout.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace burrow::partitioning {
namespace {

shard_id shard_of_key(std::string_view key, const queue::layout& layout) {
  return layout.shards[queue::partition_of(key, layout.keyed)];
}

std::optional<shard_id> shard_by_own_key(const queue::insert_item& item, const queue::layout& layout) {
  if (item.refused != errc::ok) return std::nullopt;
  if (item.guard.receipt) return item.guard.receipt_shard.value_or(layout.shards.front());
  if (const auto keyed = queue::keyed_partition(layout, item.attributes.group, item.name)) return layout.shards[*keyed];
  if (item.sequence > 0 && !item.attributes.producer.empty()) return shard_of_key(item.attributes.producer, layout);
  return std::nullopt;
}

/// A replacement stays in the partition of its receipt, so it cannot join a group that lives in another.
bool leaves_its_group(const queue::insert_item& item, shard_id shard, const queue::layout& layout) {
  return item.guard.receipt && !item.attributes.group.empty() && shard_of_key(item.attributes.group, layout) != shard;
}

bool is_spread(const queue::insert& whole, const queue::layout& layout) {
  const auto has_own_key = [&](const queue::insert_item& item) { return shard_by_own_key(item, layout).has_value(); };
  if (whole.scheduled) return false; // it always goes to the home
  return layout.spreads != 0 && !whole.idempotency_key.empty() && std::ranges::none_of(whole.items, has_own_key);
}

std::size_t current_spread(const queue::layout& layout) {
  return static_cast<std::size_t>(std::bit_width(layout.spreads));
}

} // namespace

shard_id shard_of_name(std::string_view name, const queue::layout& layout) {
  return layout.shards[queue::keyed_partition(layout, {}, name).value_or(0)];
}

std::vector<insert_share> split_insert(const queue::insert& whole, const item_list& items,
                                       const queue::layout& layout) {
  if (whole.scheduled && !items.empty()) return {insert_share{layout.shards.front(), items}}; // the home has its record
  std::vector<std::optional<shard_id>> own;
  own.reserve(items.size());
  for (const std::size_t n : items) own.push_back(shard_by_own_key(whole.items[n], layout));
  const auto first = std::ranges::find_if(own, [](const auto& shard) { return shard.has_value(); });
  const bool are_free = layout.is_partitioned() && whole.idempotency_key.empty();
  const std::size_t spread = is_spread(whole, layout) ? current_spread(layout) : layout.keyed;
  const shard_id others = are_free ? shard_id{} : layout.shards[queue::partition_of(whole.idempotency_key, spread)];

  std::vector<insert_share> shares;
  for (std::size_t i = 0; i < items.size(); ++i) {
    // A refused item stores nothing, and is not worth a part of its own.
    const bool follows = first != own.end() && (whole.atomic || whole.items[items[i]].refused != errc::ok);
    const shard_id shard = own[i].value_or(follows ? **first : others);
    auto share = std::ranges::find(shares, shard, &insert_share::shard);
    if (share == shares.end()) share = shares.insert(share, insert_share{shard, {}});
    share->items.push_back(items[i]);
  }
  return shares;
}

std::set<shard_id> former_shards(const queue::insert& whole, const queue::layout& layout) {
  if (!is_spread(whole, layout)) return {};
  const auto shard_at = [&](std::size_t spread) {
    return layout.shards[queue::partition_of(whole.idempotency_key, spread)];
  };
  std::set<shard_id> shards{shard_at(layout.keyed)};
  for (std::size_t spread = 1; spread < current_spread(layout); ++spread)
    if ((layout.spreads >> (spread - 1) & 1U) != 0) shards.insert(shard_at(spread));
  shards.erase(shard_at(current_spread(layout)));
  return shards;
}

queue::insert without_items(const queue::insert& whole) {
  // The binding does not compile once the command has another field, so none can be left out.
  const auto& [items, atomic, key, hash, fallback, bounds, copies, skips_copies, waits, scheduled, audience, replays,
               waits_for_receipt, untraced_hash, sender] = whole;
  return {{},    atomic,    key,      hash,    fallback,          bounds,        copies, skips_copies,
          waits, scheduled, audience, replays, waits_for_receipt, untraced_hash, sender};
}

operation insert_part(const operation& whole, const item_list& items, shard_id shard, const queue::layout& layout) {
  const auto& all = std::get<queue::insert>(whole.what);
  operation part;
  part.client = whole.client;
  queue::insert some = without_items(all);
  some.items.reserve(items.size());
  for (const std::size_t n : items) {
    auto& item = some.items.emplace_back(all.items[n]);
    // The shard refuses it, and not the router, because only the shard knows whether this layout is current.
    if (item.refused == errc::ok && leaves_its_group(item, shard, layout)) item.refused = errc::receipt_stale;
    const std::size_t body = std::exchange(item.body, 0U);
    if (item.refused != errc::ok) continue;
    BURROW_ASSERT(n != items.back() || all.scheduled || shard_by_own_key(item, layout).value_or(shard) == shard);
    item.body = static_cast<std::uint32_t>(part.bodies.size());
    part.bodies.push_back(whole.bodies.at(body));
  }
  part.what = std::move(some);
  return part;
}

} // namespace burrow::partitioning
