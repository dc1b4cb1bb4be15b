#include "actors/webhooks/settlements.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {
namespace {

constexpr std::ptrdiff_t acknowledged_together_max = 256;

/// Without the number of claims, which the queue lowers when a claim expires: a late removal must still succeed.
queue::target receipt_of(const queue::message& message) {
  queue::target out;
  out.id = message.shown_id();
  out.guard.receipt = message.claim;
  out.guard.receipt_place = message.place;
  return out;
}

} // namespace

void settlements::acknowledge(const queue::message& message) { acknowledged_.push_back(receipt_of(message)); }

void settlements::give_up(const queue::message& message) {
  unsent_.emplace_back(queue::remove{{receipt_of(message)}, true});
}

void settlements::unclaim(const queue::message& message) {
  auto* const batch = unsent_.empty() ? nullptr : std::get_if<queue::unclaim>(&unsent_.back());
  if (batch != nullptr && batch->claim == message.claim) return batch->places.push_back(message.place);
  unsent_.emplace_back(queue::unclaim{message.claim, {message.place}});
  ++open_unclaims_;
}

void settlements::settle(const queue::message& message, queue::job_outcome outcome, duration delay, std::string error) {
  auto* batch = unsent_.empty() ? nullptr : std::get_if<queue::settle>(&unsent_.back());
  if (batch == nullptr || batch->targets.size() >= limits::batch_entries_max)
    batch = &std::get<queue::settle>(unsent_.emplace_back(queue::settle{}));
  queue::target receipt = receipt_of(message);
  batch->targets.push_back({std::move(receipt.id), std::move(receipt.guard), outcome, delay, std::move(error)});
}

void settlements::reject(const queue::message& message, const default_dead_letters& target, std::string error) {
  settle(message, queue::job_outcome::reject, duration{0}, std::move(error));
  auto& batch = std::get<queue::settle>(unsent_.back());
  batch.dead_letter_shard = target.shard;
  batch.fallback.ttl = target.ttl;
}

std::vector<queue::command> settlements::take_commands(const queue_ref& delivery_queue) {
  if (!acknowledged_.empty() && !is_acknowledging_) {
    is_acknowledging_ = true;
    const auto end = acknowledged_.begin() + std::min(std::ssize(acknowledged_), acknowledged_together_max);
    unsent_.emplace_back(queue::remove{std::vector<queue::target>(acknowledged_.begin(), end)});
    acknowledged_.erase(acknowledged_.begin(), end);
  }
  std::vector<queue::command> commands;
  for (auto& action : std::exchange(unsent_, {})) commands.push_back({delivery_queue, {}, std::move(action)});
  return commands;
}

void settlements::command_ended(const queue::command& command, const queue::targets_reply* reply) {
  if (const auto* const removal = std::get_if<queue::remove>(&command.what); removal != nullptr && !removal->gives_up) {
    BURROW_ASSERT(is_acknowledging_);
    is_acknowledging_ = false;
  } else if (std::holds_alternative<queue::unclaim>(command.what)) {
    BURROW_ASSERT(open_unclaims_ > 0);
    --open_unclaims_;
  } else if (const auto* const batch = std::get_if<queue::settle>(&command.what);
             batch != nullptr && reply != nullptr) {
    for (std::size_t i = 0; i < std::min(batch->targets.size(), reply->items.size()); ++i)
      if (reply->items[i].problem == errc::no_dead_letter)
        unsent_.emplace_back(queue::remove{{{batch->targets[i].id, batch->targets[i].guard}}, true});
  }
}

} // namespace burrow::webhooks
