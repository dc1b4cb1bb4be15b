#include "cluster/routing/reads/shared_reads.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace burrow::partitioning {
namespace {

/// Further reads of a partition are sent unshared, so that the search for an equal one stays short.
constexpr std::size_t read_groups_max = 32;

auto fields_of(const queue::list_messages& list) {
  return std::tie(list.limit, list.bytes_max, list.match_hidden, list.lifo, list.from, list.match_meta,
                  list.examine_max, list.taking, list.order, list.idempotency_key, list.filter);
}

bool is_same_read(const operation& a, const operation& b) {
  if (a.layout_revision != b.layout_revision || a.what.index() != b.what.index()) return false;
  if (const auto* const look = std::get_if<queue::look>(&a.what)) {
    const auto& other = std::get<queue::look>(b.what);
    return look->match_hidden == other.match_hidden && look->idempotency_key == other.idempotency_key;
  }
  const auto* const list = std::get_if<queue::list_messages>(&a.what);
  return list == nullptr || fields_of(*list) == fields_of(std::get<queue::list_messages>(b.what));
}

} // namespace

bool shared_reads::is_shareable(const operation& read) {
  if (read.wait > duration{0}) return false;
  if (const auto* const list = std::get_if<queue::list_messages>(&read.what))
    return list->limit == 1 && !read.want_bodies;
  return std::holds_alternative<queue::look>(read.what) || std::holds_alternative<queue::queue_stats>(read.what);
}

void shared_reads::submit(queue_context& queue, part_number number, operation_ptr read) {
  auto& groups = groups_[read->shard];
  bool is_in_flight = false;
  for (group& other : groups) {
    if (!is_same_read(*other.read, *read)) continue;
    if (!other.is_sent) return other.members.push_back(number);
    is_in_flight = true;
  }
  if (groups.size() >= read_groups_max) return parts_.dispatch(number);
  groups.push_back({std::move(read), {number}, !is_in_flight});
  if (!is_in_flight) return parts_.dispatch(number);
  if (waiting_++ == 0) queue.wake_at(*this, queue.now() + wait_max);
}

std::vector<part_number> shared_reads::returned(queue_context& queue, shard_id shard, part_number number) {
  const auto of_shard = groups_.find(shard);
  if (of_shard == groups_.end()) return {};
  auto& groups = of_shard->second;
  const auto found = std::ranges::find_if(groups, [&](const group& one) { return one.members.front() == number; });
  if (found == groups.end()) return {};
  group finished = std::move(*found);
  groups.erase(found);
  const auto next = std::ranges::find_if(
      groups, [&](const group& one) { return !one.is_sent && is_same_read(*one.read, *finished.read); });
  if (next != groups.end()) {
    send_waiting(*next);
    if (waiting_ == 0) queue.wake_at(*this, no_instant);
  }
  finished.members.erase(finished.members.begin());
  return std::move(finished.members);
}

void shared_reads::wake(queue_context&) {
  for (auto& [shard, groups] : groups_)
    for (group& one : groups)
      if (!one.is_sent) send_waiting(one);
}

void shared_reads::send_waiting(group& waiting) {
  waiting.is_sent = true;
  --waiting_;
  parts_.dispatch(waiting.members.front());
}

} // namespace burrow::partitioning
