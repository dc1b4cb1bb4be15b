#include "cluster/queue/records/parent_trails.hpp"

#include "cluster/base/assert.hpp"

namespace burrow::queue {
namespace {

/// No name has this byte. The other deadlines start with 0 to 2.
constexpr char trail_marker = 3;
/// A tally whose shard is down for longer loses its parent, which then sends all its parts again.
constexpr duration trail_kept_for = std::chrono::hours(1);

parent_trail decoded_trail(std::string_view stored) {
  auto trail = decode_trail(stored);
  BURROW_ASSERT(trail);
  return *std::move(trail);
}

} // namespace

void leave_trail(work& txn, const moved_message& moved, shard_id to) {
  const message& item = moved.what;
  if (!item.parent) return;
  const std::string trail_key = key::trail(item.parent->key);
  const auto stored = txn.state().get(trail_key);
  const parent_trail trail{{moved.to.queue, to, item.id, item.revision + 1}, txn.now() + trail_kept_for};
  // A move ends here only after its target has stored the message, which may have returned and left again by then.
  if (!txn.ok() || (stored && decoded_trail(*stored).moved_to.revision > trail.moved_to.revision)) return;
  txn.state().put(trail_key, encode(trail), stored);
  txn.state().put(key::due(trail.expires, {txn.number()}), trail_marker + trail_key, std::nullopt);
  txn.note_due(trail.expires);
}

std::optional<parent_address> follow_trail(work& txn, const parts_key& name, const parent_address& from) {
  const auto stored = txn.state().get(key::trail(name));
  if (!stored) return std::nullopt;
  parent_address to = decoded_trail(*stored).moved_to;
  if (to.revision <= from.revision) return std::nullopt;
  return to;
}

bool is_trail_deadline(std::string_view value) { return value.starts_with(trail_marker); }

void expire_trail(work& txn, std::string_view deadline_key, std::string_view deadline_value) {
  const std::string_view trail_key = deadline_value.substr(1);
  const auto stored = txn.state().get(trail_key);
  if (stored && decoded_trail(*stored).expires <= txn.now()) txn.state().erase(trail_key, *stored);
  txn.state().erase(deadline_key, deadline_value);
}

} // namespace burrow::queue
