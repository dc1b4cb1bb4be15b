#include "test/sim/partitions/checkers/deliveries.hpp"

#include <algorithm>

namespace burrow::partition_sim {

deliveries::take_history* deliveries::history_of(const queue::take* take) {
  return take != nullptr && take->request_hash != hash128{} ? &takes_[take->request_hash] : nullptr;
}

void deliveries::applied(const applied_entry& entry) {
  if (const auto* const undo = entry.ran<queue::unclaim>()) undone_.emplace(entry.shard, undo->claim);
  take_history* const history = history_of(std::get_if<queue::take>(&entry.command.what));
  if (history == nullptr) return;
  const auto* const reply = std::get_if<queue::take_reply>(&entry.reply());
  const auto messages = reply != nullptr ? std::span(reply->items) : std::span<const queue::message>{};
  const auto& id = entry.command.request;
  const bool is_late = history->was_resent && (history->responded_at != no_instant ||
                                               history->applied_resends.contains({id.gateway, id.number}));
  if (id.again) history->applied_resends.emplace(id.gateway, id.number);
  if (!entry.is_repeated()) {
    for (const auto& message : messages) history->taken.push_back({entry.shard, message, is_late});
    return;
  }
  for (auto& [shard, message, is_excused] : history->taken) {
    const bool is_kept = std::ranges::find(messages, message.place, &queue::message::place) != messages.end();
    is_excused = is_excused || (shard == entry.shard && message.claimed && !is_kept);
  }
}

void deliveries::resending(const operation& op) {
  if (take_history* const history = history_of(std::get_if<queue::take>(&op.what))) history->was_resent = true;
}

void deliveries::finished(const client_request& request, const operation_result& outcome) {
  take_history* const history = history_of(std::get_if<queue::take>(&request.what.what));
  if (history == nullptr) return;
  const auto* const reply = std::get_if<queue::take_reply>(&outcome.what);
  history->has_failed = history->has_failed || reply == nullptr || reply->problem != errc::ok;
  history->responded_at = world_.now();
  for (const auto& message : messages_of(outcome)) history->delivered.insert(message.body.hash);
  const auto limit = std::get<queue::take>(request.what.what).limit;
  const bool ended_early = reply != nullptr && reply->more && !outcome.shards.empty() && reply->items.size() < limit;
  for (auto& [shard, message, is_excused] : history->taken)
    is_excused = is_excused || (ended_early && std::ranges::count(outcome.shards, shard) == 0);
}

void deliveries::check() const {
  for (const auto& [hash, history] : takes_) {
    if (history.has_failed) continue;
    for (const auto& [shard, message, is_excused] : history.taken) {
      if (is_excused || history.delivered.contains(message.body.hash) || undone_.contains({shard, message.claim}))
        continue;
      world_.fail("deliveries", world_.name_of(message.body.hash) + " was taken, but is not in the take's response");
    }
  }
}

} // namespace burrow::partition_sim
