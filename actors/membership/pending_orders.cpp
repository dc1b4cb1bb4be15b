#include "actors/membership/pending_orders.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

constexpr duration confirmation_timeout{4'000};

bool shows(const placement::map_order& known, const placement::node_order& order) {
  using placement::node_state;
  const auto* const node = placement::find(known.nodes, order.node);
  if (node == nullptr) return false;
  return node->state == order.wanted || (order.wanted == node_state::leaving && node->state == node_state::gone);
}

bool shows(const placement::map_order& known, const placement::move_order& order) {
  if (order.shard.value >= known.map.shards.size()) return false;
  const auto& place = known.map.shards[order.shard.value];
  return std::ranges::count(place.voters, order.to, &raft::member::node) > 0 ||
         std::ranges::any_of(place.newcomers, [&](const placement::newcomer& one) { return one.who.node == order.to; });
}

bool shows(const placement::map_order& known, const placement::pin_order& order) {
  return order.shard.value < known.map.shards.size() && known.map.shards[order.shard.value].pinned_to() == order.to;
}

bool is_confirmed(const placement::map_order& known, const placement::admin_message& order) {
  if (const auto* const node = std::get_if<placement::node_order>(&order)) return shows(known, *node);
  if (const auto* const move = std::get_if<placement::move_order>(&order)) return shows(known, *move);
  return shows(known, std::get<placement::pin_order>(order));
}

} // namespace

void pending_orders::settle(const placement::map_order& known, instant now) {
  for (auto& one : std::exchange(waiting_, {})) {
    one.reply.begun = is_confirmed(known, one.order);
    if (!one.reply.begun && now < one.since + confirmation_timeout) {
      waiting_.push_back(std::move(one));
      continue;
    }
    if (!one.reply.begun) one.reply.problem = errc::unknown_outcome;
    caf::anon_send(one.from, std::move(one.reply));
  }
}

std::vector<placement::admin_message> pending_orders::unconfirmed() const {
  std::vector<placement::admin_message> out;
  out.reserve(waiting_.size());
  for (const auto& one : waiting_) out.push_back(one.order);
  return out;
}

} // namespace burrow
