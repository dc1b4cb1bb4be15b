#include "node/admin/common/list_cursor.hpp"

#include "cluster/routing/accounts/paging.hpp"

#include <utility>

namespace burrow {

template <class List, class Page>
void list_cursor::continue_after(shard_id shard, List list, const Page& page) {
  if (advance_list(list, page)) add(shard, list);
}

void list_cursor::advance(const visitor& visit) {
  const auto round = std::exchange(pending_, {});
  std::vector<bool> was_read(round.size());
  shards_.read(round, [&](std::size_t i, answer_effect& page) {
    const shard_id shard = round[i].shard;
    if (const auto* const tenants = std::get_if<queue::tenants_answer>(&*page.outcome)) {
      visit.tenants(shard, *tenants);
      continue_after(shard, std::get<queue::list_tenants>(round[i].query.what), *tenants);
      was_read[i] = true;
    } else if (const auto* const queues = std::get_if<queue::queues_answer>(&*page.outcome)) {
      const auto& list = std::get<queue::list_queues>(round[i].query.what);
      visit.queues(shard, list.tenant, *queues);
      continue_after(shard, list, *queues);
      was_read[i] = true;
    }
  });
  for (std::size_t i = 0; i < round.size(); ++i)
    if (!was_read[i]) failed_.insert(round[i].shard);
  std::erase_if(pending_, [&](const shard_read& next) { return failed_.contains(next.shard); });
}

} // namespace burrow
