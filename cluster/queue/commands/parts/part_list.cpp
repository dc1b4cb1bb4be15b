#include "cluster/queue/commands/parts/part_list.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/job_lookup.hpp"
#include "cluster/queue/records/loaded_message.hpp"
#include "cluster/queue/records/tallies.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// About as many records as fill a response.
std::size_t parts_per_scan(const tally_record& tally) {
  constexpr std::size_t fewest = job_lookup_bytes_max / job_result_bytes_max;
  return std::clamp<std::size_t>(job_lookup_bytes_max * tally.parts() / tally.bytes, fewest, part_page_items_max);
}

void collect_parts(work& txn, const queue_state& queue, const tally_record& tally, const list_parts& request,
                   parts_answer& page) {
  std::size_t bytes = 0;
  std::uint32_t next = request.from;
  while (next < tally.end) {
    const auto records = txn.state().scan({.from = key::part(tally.number, next),
                                           .to = key::part(tally.number, tally.end),
                                           .order = direction::ascending,
                                           .items_max = parts_per_scan(tally)});
    if (!txn.ok()) return;
    for (const auto& [part_key, stored] : records.items) {
      const std::uint32_t number = key::part_of(part_key);
      next = number + 1;
      bytes += stored.size();
      job_status part = status_of_part(queue.record, stored);
      if (!request.state || request.state == part_state_of(part)) page.items.push_back({number, std::move(part)});
      if (page.items.size() < part_page_items_max && bytes < job_lookup_bytes_max && txn.spend()) continue;
      if (next < tally.end) page.next = next;
      return;
    }
    if (records.complete) return;
  }
}

bool has_parts_in_state(const tally_record& tally, std::optional<part_state> state) {
  if (state == part_state::live) return tally.live > 0;
  return state != part_state::failed || tally.failed > 0;
}

} // namespace

parts_answer read_parts(work& txn, const queue_state& queue, const list_parts& request) {
  const auto tally = read_tally(txn, queue, request.key);
  if (!tally) return {};
  parts_answer page{.is_found = true, .counts = tally->record.counts(), .live = tally->record.live};
  if (has_parts_in_state(tally->record, request.state)) collect_parts(txn, queue, tally->record, request, page);
  for (const listed_part& part : page.items)
    if (!part.job.has_ended()) request_message(txn, queue, part.job.id);
  for (listed_part& part : page.items) {
    if (part.job.has_ended() || !txn.ok()) continue;
    auto loaded = find_by_internal_id(txn, queue, part.job.id);
    BURROW_ASSERT(loaded || !txn.ok());
    if (loaded) part.job = status_of_live_job(txn, queue, std::move(loaded->item()));
  }
  return page;
}

} // namespace burrow::queue
