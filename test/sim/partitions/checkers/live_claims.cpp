#include "test/sim/partitions/checkers/live_claims.hpp"

#include <algorithm>

namespace burrow::partition_sim {
namespace {

const std::vector<queue::target>* targets_of(const auto& body) {
  if (const auto* const remove = std::get_if<queue::remove>(&body)) return &remove->targets;
  if (const auto* const change = std::get_if<queue::change>(&body)) return &change->targets;
  return nullptr;
}

const std::string& group_or_name(const auto& item) {
  return item.attributes.group.empty() ? item.name : item.attributes.group;
}

} // namespace

void live_claims::undoing(const operation& unclaim) {
  world_.count("claims_undone");
  if (!claims_.contains({unclaim.shard, std::get<queue::unclaim>(unclaim.what).claim}))
    world_.fail("live_claims", "a claim of another shard is undone" + on_shard(unclaim.shard));
}

void live_claims::applied(const applied_entry& entry) {
  if (const auto* const insert = entry.ran<queue::insert>())
    for (const auto& item : insert->items) check_insert(entry, item);
  if (entry.ran<queue::take>() != nullptr) check_claim(entry, std::get<queue::take_reply>(entry.reply()));
  const auto* const targets = targets_of(entry.command.what);
  if (targets == nullptr) return;
  for (const auto& target : *targets) {
    if (target.guard.receipt && !claims_.contains({entry.shard, *target.guard.receipt}))
      world_.fail("live_claims", "a receipt of another shard is used" + on_shard(entry.shard));
  }
}

void live_claims::check_insert(const applied_entry& entry, const queue::insert_item& item) {
  const auto& key = group_or_name(item);
  const auto& messages = stored_.of(entry.command.queue, entry.shard).messages;
  const auto message = messages.find(item.body_hash);
  if (key.empty() || message == messages.end() || message->second.since != world_.now()) return;
  const auto* const elsewhere = stored_.find(entry.command.queue, [&](const ledger::stored_message& other) {
    return group_or_name(other.message) == key && !messages.contains(other.message.body.hash);
  });
  if (elsewhere != nullptr) world_.fail("live_claims", key + " is in two partitions");
}

void live_claims::check_claim(const applied_entry& entry, const queue::take_reply& reply) {
  const auto& here = stored_.of(entry.command.queue, entry.shard);
  const bool is_in_order = here.settings.rules.grouping() == queue::group_mode::fifo && !reply.replayed;
  for (const auto& taken : reply.items) {
    claims_[{entry.shard, taken.claim}].insert(taken.body.hash);
    world_.count("messages_claimed");
    for (const auto& [body, older] : here.messages) {
      const bool is_passed = older.message.attributes.group == taken.attributes.group &&
                             older.message.place < taken.place && older.message.claim != taken.claim;
      if (is_in_order && is_passed)
        world_.fail("live_claims", world_.name_of(taken.body.hash) + " is taken before " + world_.name_of(body));
    }
  }
}

void live_claims::finished(const client_request& request, const operation_result& outcome) {
  const auto* const targets = targets_of(request.what.what);
  const auto* const reply = std::get_if<queue::targets_reply>(&outcome.what);
  if (targets != nullptr && reply != nullptr) return check_receipts(request, *targets, *reply);
  if (!std::holds_alternative<queue::take_reply>(outcome.what)) return;
  const auto messages = messages_of(outcome);
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const shard_id named = outcome.shard_of(i);
    const auto claim =
        claims_.find({named.value != 0 ? named : world_.setup.home_of(request.what.queue), messages[i].claim});
    if (claim == claims_.end() || !claim->second.contains(messages[i].body.hash))
      world_.fail("live_claims", "the receipt of " + world_.name_of(messages[i].body.hash) + " names another shard");
  }
}

void live_claims::check_receipts(const client_request& request, const std::vector<queue::target>& targets,
                                 const queue::targets_reply& reply) {
  if (reply.items.size() != targets.size()) return world_.fail("live_claims", "not every receipt has a result");
  std::set<shard_id> shards;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto& guard = targets[i].guard;
    if (!guard.receipt) continue;
    const shard_id shard = guard.receipt_shard.value_or(world_.setup.home_of(request.what.queue));
    shards.insert(shard);
    const bool is_held = std::ranges::any_of(stored_.of(request.what.queue, shard).messages, [&](const auto& one) {
      const auto& message = one.second.message;
      return message.place == guard.receipt_place && message.claim == guard.receipt &&
             !message.is_visible(world_.now());
    });
    const errc problem = reply.items[i].problem;
    const bool is_removed = problem == errc::ok && std::holds_alternative<queue::remove>(request.what.what);
    if (is_held && (is_removed || problem == errc::message_not_found || problem == errc::receipt_stale))
      world_.fail("live_claims", "a valid receipt has no effect, and gets " + std::string(to_string(problem)));
  }
  if (shards.size() > 1) world_.count("split_receipts");
}

} // namespace burrow::partition_sim
