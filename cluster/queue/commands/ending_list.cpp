#include "cluster/queue/commands/ending_list.hpp"

#include "cluster/queue/records/ending_records.hpp"
#include "cluster/queue/records/endings.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// One past the first key that the request examines.
std::string end_of_listed_endings(const work& txn, queue_number number, const list_endings& request) {
  if (!request.before) return key::everything({number.value + 1});
  const auto& [date, bytes, id] = *request.before;
  return key::ending_time(number, {std::max(date - date_offset(txn), no_instant), bytes, id});
}

} // namespace

endings_answer read_endings(work& txn, const queue_state& queue, const list_endings& request) {
  const queue_record& record = queue.record;
  endings_answer page;
  page.kept_since = totals_of_endings(record, txn.now()).kept_since;
  page.keep_finished_s = record.rules.keep_finished_s.value_or(0);
  if (record.endings.count == 0) return page;

  const std::size_t limit = std::max<std::size_t>(request.limit, 1);
  const std::size_t examined_max = request.state ? ending_page_examined_max : limit;
  const auto index = txn.state().scan({.from = key::ending_time(record.endings.number, {page.kept_since}),
                                       .to = end_of_listed_endings(txn, record.endings.number, request),
                                       .order = direction::descending,
                                       .items_max = examined_max + 1}); // the extra one shows that more follow
  std::size_t examined = 0, examined_bytes = 0;
  // After a failed read the loop continues, to request the other keys.
  for (const auto& [index_key, hash] : index.items) {
    if (examined == examined_max || examined_bytes >= ending_page_bytes_max || page.items.size() == limit) return page;
    const auto [ended, bytes, id] = key::split_ending_time(index_key);
    ++examined;
    examined_bytes += bytes;
    const ending_position& position = page.next.emplace(ending_position{ended, bytes, std::string(id)});
    auto job = find_ending(txn, queue, id);
    if (job && job->state == request.state.value_or(job->state)) page.items.push_back({position, *std::move(job)});
  }
  page.next.reset();
  return page;
}

} // namespace burrow::queue
