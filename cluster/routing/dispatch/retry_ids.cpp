#include "cluster/routing/dispatch/retry_ids.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/machine_limits.hpp"

#include <algorithm>

namespace burrow::dispatching {
namespace {

/// A shard limits its gateways per value of the highest byte. Lanes keep to the upper half, so that they can never
/// displace a sequence of ordinary commands. The lowest byte of a lane's gateway is its index.
constexpr std::uint64_t lane_bit = std::uint64_t{1} << 63U, lane_index_mask = 0xFF;
static_assert(retry_ids::lanes_max <= lane_index_mask + 1 && retry_ids::span_max < limits::gateway_replies_max);

} // namespace

retry_ids::retry_ids(std::uint64_t seed)
    : chance_(seed) {}

queue::request_id retry_ids::sequence::next() {
  open.insert(open.end(), ++last);
  return {gateway, last, *open.begin(), false};
}

retry_ids::sequence& retry_ids::add_sequence(std::vector<std::uint64_t>& gateways) {
  const std::uint64_t gateway = (chance_.next() & ~lane_bit) | 1U;
  gateways.push_back(gateway);
  return commands_.try_emplace(gateway, sequence{gateway}).first->second;
}

queue::request_id retry_ids::for_command(shard_id shard) {
  auto& gateways = gateways_of_[shard.value];
  sequence* shortest = nullptr;
  for (const std::uint64_t gateway : gateways) {
    sequence& one = commands_.at(gateway);
    if (one.span() < span_max) return one.next();
    if (shortest == nullptr || one.span() < shortest->span()) shortest = &one;
  }
  if (shortest != nullptr && gateways.size() >= sequences_per_shard_max) return shortest->next();
  return add_sequence(gateways).next();
}

queue::request_id retry_ids::for_poll(const queue_ref& name) {
  const std::size_t hash = std::hash<queue_ref>{}(name);
  sequence& lane = choose_lane(busy_queues_[hash % busy_queues_.size()] == hash ? hash : 0);
  return lane.span() < span_max ? lane.next() : queue::request_id{};
}

retry_ids::sequence& retry_ids::choose_lane(std::size_t busy_queue) {
  sequence* shortest = nullptr;
  for (sequence& lane : lanes_) {
    if (lane.busy_queue == busy_queue && lane.span() < span_preferred) return lane;
    if (shortest == nullptr || lane.span() < shortest->span()) shortest = &lane;
  }
  if (shortest == nullptr || (shortest->span() > 0 && lanes_.size() < lanes_max)) {
    lanes_.push_back({(chance_.next() & ~lane_index_mask) | lane_bit | lanes_.size()});
    shortest = &lanes_.back();
  }
  if (shortest->span() == 0) shortest->busy_queue = busy_queue;
  return *shortest;
}

void retry_ids::release(const queue::request_id& id) {
  if (id.gateway == 0) return;
  sequence& owner = (id.gateway & lane_bit) == 0 ? commands_.at(id.gateway) : lanes_.at(id.gateway & lane_index_mask);
  const bool was_open = owner.gateway == id.gateway && owner.open.erase(id.number) == 1;
  BURROW_ASSERT(was_open);
}

void retry_ids::note_poll(const queue_ref& name, bool was_quick) {
  const std::size_t hash = std::hash<queue_ref>{}(name);
  auto& cached = busy_queues_[hash % busy_queues_.size()];
  if (was_quick || cached == hash) cached = was_quick ? hash : 0;
}

} // namespace burrow::dispatching
