#include "test/sim/partitions/checkers/repeats.hpp"

namespace burrow::partition_sim {

void repeats::started(const client_request& request) {
  const auto* const insert = std::get_if<queue::insert>(&request.what.what);
  if (insert == nullptr) return;
  for (const auto& item : insert->items) {
    const bool expires = !insert->idempotency_key.empty() || item.once != queue::once_in::always;
    const sent_item first{expires ? request.started + insert->bounds.window : no_instant};
    const auto [known, is_new] = items_.try_emplace(item.attributes.sender, first);
    if (!is_new && known->second.stored != no_instant) world_.count("inserts_repeated");
  }
}

void repeats::check_claim(const applied_entry& entry, const queue::take& take) {
  const bool is_plain = take.request_hash != hash128{} && take.idempotency_key.empty() && !take.match_hidden;
  if (!is_plain) return;
  // A delayed copy of a claim may run after its resend has found nothing (deploy/manual/concepts.md). A delete may not.
  const bool is_claim = take.action == queue::take_action::claim;
  const auto& id = entry.command.request;
  const bool is_empty = std::get<queue::take_reply>(entry.reply()).count == 0;
  if (is_claim && is_empty && id.again) resent_in_vain_.emplace(id.gateway, id.number);
  if (is_empty || resent_in_vain_.contains({id.gateway, id.number})) return;
  // Without a revision, such a copy can also run in a new queue of the same name.
  const bool is_new_queue = is_claim && stored_.of(entry.command.queue).deleted + 5s > world_.now();
  if (!claimed_by_.insert(take.request_hash).second && !is_new_queue)
    world_.fail("repeats", "one request takes messages twice" + on_shard(entry.shard));
}

void repeats::applied(const applied_entry& entry) {
  if (const auto* const take = entry.ran<queue::take>()) return check_claim(entry, *take);
  // If the first claim has ended by the time of the resend, the take goes on.
  const auto* const retold = entry.is_repeated() ? std::get_if<queue::take_reply>(&entry.reply()) : nullptr;
  if (retold != nullptr && retold->count == 0)
    claimed_by_.erase(std::get<queue::take>(entry.command.what).request_hash);
  const auto* const insert = entry.ran<queue::insert>();
  if (insert == nullptr) return;
  const auto& name = entry.command.queue;
  const queue::layout layout = stored_.layout_of(name);
  if (insert->only_replays) world_.count("replays_across_growth");
  if (!insert->idempotency_key.empty() && layout.index_of(entry.shard).value_or(0) >= layout.keyed)
    world_.count("inserts_spread");
  const auto& messages = stored_.of(name, entry.shard).messages;
  for (const auto& item : insert->items) {
    const auto message = messages.find(item.body_hash);
    if (message == messages.end() || message->second.since != world_.now()) continue;
    if (!bodies_.insert(item.body_hash).second)
      world_.fail("repeats", world_.name_of(item.body_hash) + " is stored again" + on_shard(entry.shard));
    auto& known = items_.at(item.attributes.sender);
    const bool is_remembered = known.stored != no_instant && stored_.of(name).deleted < known.stored &&
                               (known.remembered_until == no_instant || world_.now() < known.remembered_until);
    if (is_remembered) world_.fail("repeats", item.attributes.sender + " is stored again" + on_shard(entry.shard));
    known.stored = world_.now();
  }
}

void repeats::finished(const client_request& request, const operation_result& outcome) {
  const auto* const take = std::get_if<queue::take>(&request.what.what);
  const auto* const reply = std::get_if<queue::take_reply>(&outcome.what);
  if (take == nullptr || take->idempotency_key.empty() || reply == nullptr || reply->problem != errc::ok) return;
  const std::pair key{request.what.queue, take->idempotency_key};
  const auto first = claims_.find(key);
  if (first == claims_.end()) {
    if (reply->count > 0) claims_.emplace(key, request.started);
    return;
  }
  if (reply->replayed) return world_.count("claims_replayed");
  const bool is_remembered = world_.now() < first->second + take->bounds.window &&
                             stored_.of(key.first).deleted < first->second && !stored_.layout_of(key.first).ending;
  if (is_remembered) world_.fail("repeats", "the claim with key " + key.second + " is not replayed");
}

} // namespace burrow::partition_sim
