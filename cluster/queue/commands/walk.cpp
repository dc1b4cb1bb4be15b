#include "cluster/queue/commands/walk.hpp"

namespace burrow::queue {

std::optional<held> find(work& txn, queue_state& queue, std::string_view id) {
  if (!queue.exists()) return std::nullopt;
  if (auto named = find_by_name(txn, queue, id)) {
    if (!txn.ok()) return std::nullopt;
    if (!named->item().is_gone(txn.now())) return named;
    expire(txn, queue, *named);
  }
  const auto parsed = message_id::parse26(id);
  if (!parsed || !txn.ok()) return std::nullopt;
  auto loaded = find_by_id(txn, queue, *parsed);
  if (!loaded || !loaded->item().is_gone(txn.now())) return loaded;
  expire(txn, queue, *loaded);
  return std::nullopt;
}

} // namespace burrow::queue
