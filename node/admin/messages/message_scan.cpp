#include "node/admin/messages/message_scan.hpp"

#include "actors/gateway/access/queue_rights.hpp"

#include <algorithm>
#include <numeric>

namespace burrow {

std::vector<std::size_t> scan_shares(std::span<const std::uint64_t> sizes, std::size_t limit) {
  std::vector<std::size_t> shortest_first(sizes.size()), shares(sizes.size());
  std::iota(shortest_first.begin(), shortest_first.end(), std::size_t{0});
  std::ranges::stable_sort(shortest_first, {}, [&](std::size_t i) { return sizes[i]; });
  std::size_t queues_left = sizes.size();
  for (const auto i : shortest_first) {
    shares[i] = std::max<std::size_t>(1, std::min<std::size_t>(sizes[i], limit / queues_left--));
    limit -= std::min(limit, shares[i]);
  }
  // The queues may have grown since they were counted.
  for (auto& share : shares) share += limit / shares.size();
  return shares;
}

void message_access::redact(queue::message& message) const {
  hide_origin(patterns, message);
  if (shows_content) return;
  message.attributes.meta.clear();
  message.last_error.reset();
  message.notes.progress.clear();
  message.notes.release_reason.clear();
  message.notes.holder.reset();
}

void message_access::redact(queue::job_status& job) const {
  hide_dead_letter_queue(patterns, job);
  if (shows_content) return;
  job.progress.clear();
  job.last_error.reset();
  job.kind.clear();
  job.task_id.clear();
}

std::optional<queue_partitions> message_scanner::partitions_of(const queue_ref& name) const {
  return shards.partitions_of(name);
}

std::optional<message_counts> message_scanner::counts(const queue_partitions& partitions) const {
  std::vector<shard_read> queries;
  queries.reserve(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) queries.push_back(partitions.query(i, queue::queue_stats{}));
  message_counts sum;
  const bool responded = shards.read(queries, [&](std::size_t, answer_effect& reply) {
    const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome);
    if (stats == nullptr) return;
    sum.total += stats->summary.visible + stats->summary.delayed + stats->summary.claimed;
    sum.claimed += stats->summary.claimed;
  });
  return responded ? std::optional{sum} : std::nullopt;
}

std::optional<std::uint64_t> message_scanner::count(const queue_partitions& partitions) const {
  const auto sum = counts(partitions);
  return sum ? std::optional{sum->total} : std::nullopt;
}

std::optional<scan_result> message_scanner::scan(const queue_partitions& partitions, const read_options& options,
                                                 const message_access& access, const visitor& visit) const {
  message_reader reader(shards, partitions, options);
  std::size_t examined = 0;
  std::uint64_t bytes = 0;
  while (examined < options.messages_max && (options.bytes_max == 0 || bytes < options.bytes_max)) {
    const auto next = reader.peek();
    if (!next) return std::nullopt;
    const auto& item = *next;
    if (!item) break;
    access.redact(*item->message);
    if (!visit(*item)) break;
    ++examined;
    bytes += item->stored_body.size();
    reader.pop(item->partition);
  }
  return scan_result{examined, reader.bytes_read(), reader.position(), reader.has_more()};
}

} // namespace burrow
