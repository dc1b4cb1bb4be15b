#include "actors/membership/pin_requests.hpp"

#include <caf/all.hpp>

#include <utility>

namespace burrow {
namespace {

constexpr duration pin_patience{3'000};

} // namespace

void pin_requests::settle(const placement::shard_map& map, instant now) {
  for (auto& pin : std::exchange(waiting_, {})) {
    const auto shard = pin.order.shard.value;
    pin.reply.begun = shard < map.shards.size() && map.shards[shard].pinned_to() == pin.order.to;
    if (!pin.reply.begun && now < pin.since + pin_patience) {
      waiting_.push_back(std::move(pin));
      continue;
    }
    if (!pin.reply.begun) pin.reply.problem = errc::not_leader;
    caf::anon_send(pin.from, std::move(pin.reply));
  }
}

std::vector<placement::pin_order> pin_requests::unconfirmed() const {
  std::vector<placement::pin_order> out;
  out.reserve(waiting_.size());
  for (const auto& pin : waiting_) out.push_back(pin.order);
  return out;
}

} // namespace burrow
