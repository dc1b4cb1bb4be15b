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
  const bool is_claim = std::get<queue::take>(entry.command.what).action == queue::take_action::claim;
  const bool is_late = is_claim && history->applied_resends.contains({id.gateway, id.number});
  if (id.again) history->applied_resends.emplace(id.gateway, id.number);
  if (!entry.is_repeated()) {
    for (const auto& message : messages) history->taken.push_back({entry.shard, message, is_late});
    return;
  }
  const auto& stored = stored_.of(entry.command.queue, entry.shard).messages;
  for (auto& [shard, message, is_excused] : history->taken) {
    const auto now = stored.find(message.body.hash);
    const bool has_claim = now != stored.end() && now->second.message.claim == message.claim;
    is_excused = is_excused || (is_claim && shard == entry.shard && !has_claim);
  }
}

void deliveries::finished(const client_request& request, const operation_result& outcome) {
  take_history* const history = history_of(std::get_if<queue::take>(&request.what.what));
  if (history == nullptr) return;
  const auto* const reply = std::get_if<queue::take_reply>(&outcome.what);
  history->has_failed = history->has_failed || reply == nullptr || reply->problem != errc::ok;
  for (const auto& message : messages_of(outcome)) history->delivered.insert(message.body.hash);
  if (outcome.has_unknown_part) history->shown_despite_warning.emplace(outcome.shards.begin(), outcome.shards.end());
}

void deliveries::check() const {
  for (const auto& [hash, history] : takes_) {
    if (history.has_failed) continue;
    std::optional<shard_id> failed;
    for (const auto& [shard, message, is_excused] : history.taken) {
      if (is_excused || history.delivered.contains(message.body.hash) || undone_.contains({shard, message.claim}))
        continue;
      if (!failed && history.shown_despite_warning && !history.shown_despite_warning->contains(shard)) failed = shard;
      if (failed == shard) continue;
      world_.fail("deliveries", world_.name_of(message.body.hash) + " was taken, but is not in the take's response");
    }
  }
}

} // namespace burrow::partition_sim
