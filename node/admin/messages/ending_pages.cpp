#include "node/admin/messages/ending_pages.hpp"

#include "cluster/routing/jobs/job_lookup.hpp"

namespace burrow {

std::optional<queue::endings_answer> read_ending_page(const shard_client& shards, const queue_partitions& partitions,
                                                      const queue::list_endings& query) {
  constexpr std::size_t merged_endings_max = 1000;
  std::vector<shard_read> queries;
  queries.reserve(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) queries.push_back(partitions.query(i, query));
  queue::endings_answer total;
  const bool responded = shards.read(queries, [&](std::size_t, answer_effect& reply) {
    if (const auto* const page = std::get_if<queue::endings_answer>(&*reply.outcome))
      partitioning::merge_endings(total, *page, merged_endings_max);
  });
  return responded ? std::optional{std::move(total)} : std::nullopt;
}

} // namespace burrow
