#include "test/sim/partitions/checkers/cursors.hpp"

#include <algorithm>

namespace burrow::partition_sim {

void cursors::finished(const client_request& request, const operation_result& outcome) {
  const auto* const page = std::get_if<queue::messages_answer>(&outcome.what);
  if (page == nullptr) return;
  if (page->problem != errc::ok)
    return world_.fail("cursors", "a page is refused: " + std::string(to_string(page->problem)));
  if (page->items.size() > std::get<queue::list_messages>(request.what.what).limit)
    world_.fail("cursors", "a page is longer than its limit");
  if (outcome.cursor && !page->items.empty()) world_.count("cursor_pages");
  auto found = std::ranges::find(readers_, request.what.client, &reader::client);
  if (found == readers_.end()) found = readers_.insert(found, reader{request.what.client});
  for (const auto& message : page->items)
    if (!found->seen.insert(message.body.hash).second)
      world_.fail("cursors", "a reader sees " + world_.name_of(message.body.hash) + " twice");
  if (!page->items.empty() || page->more) return;
  found->at_end = request.started;
  const auto* const missed = stored_.find(request.what.queue, [&](const ledger::stored_message& m) {
    return m.since < request.started && !found->seen.contains(m.message.body.hash);
  });
  if (missed != nullptr) world_.fail("cursors", "a reader misses " + world_.name_of(missed->message.body.hash));
}

bool cursors::are_at_end(instant since) const {
  return std::ranges::all_of(readers_, [&](const reader& one) { return one.at_end >= since; });
}

} // namespace burrow::partition_sim
