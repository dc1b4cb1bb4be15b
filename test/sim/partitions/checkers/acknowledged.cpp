#include "test/sim/partitions/checkers/acknowledged.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

/// Reads no longer show a dead letter when its claim has ended. The ledger has it until an entry moves it.
bool has_dead_letters(const plan& setup, const queue_ref& name) {
  return setup.has_dead_letters && name == queue_of(role::jobs);
}

bool is_dead_letter(const context& world, const queue_ref& name, const queue::message& message) {
  return has_dead_letters(world.setup, name) && message.claimed && message.is_visible(world.now());
}

} // namespace

void acknowledged::applied(const applied_entry& entry) {
  const auto* const insert = entry.ran<queue::insert>();
  if (insert == nullptr) return;
  const auto& reply = std::get<queue::insert_reply>(entry.reply());
  if (reply.replayed) return;
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    const auto& item = insert->items.at(i);
    if (!is_stored(reply.items[i])) continue;
    if (refused_.contains(item.body_hash))
      world_.fail("acknowledged", world_.name_of(item.body_hash) + " is stored after it was refused");
    inserted_.emplace(item.body_hash, stored_insert{reply.items[i].id, entry.shard});
    items_.insert(item.attributes.sender);
  }
}

void acknowledged::changed(const queue_ref& name) {
  const shard_id home = world_.setup.home_of(name);
  for (const auto& [shard, partition] : stored_.of(name).partitions) {
    if (shard == home || partition.messages.empty()) continue;
    const auto message = [&, at = shard, body = partition.messages.begin()->first] {
      return world_.name_of(body) + on_shard(at);
    };
    if (partition.layout.is_tombstone()) world_.fail("acknowledged", message() + " is behind a tombstone");
    if (!stored_.layout_of(name).index_of(shard)) world_.fail("acknowledged", message() + " is outside the layout");
  }
}

void acknowledged::finished(const client_request& request, const operation_result& outcome) {
  if (const auto* const insert = std::get_if<queue::insert>(&request.what.what))
    return check_insert(request, *insert, outcome);
  if (const auto* const statistics = std::get_if<queue::stats_answer>(&outcome.what))
    return check_statistics(request, *statistics);
  check_lookup(request, outcome);
  check_removal(request, outcome);
  const auto messages = messages_of(outcome);
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (i >= outcome.bodies.size() || hash_of(outcome.bodies[i].view()) != messages[i].body.hash)
      world_.fail("acknowledged", world_.name_of(messages[i].body.hash) + " is delivered without its body");
  }
}

void acknowledged::note_refused(const queue::insert_item& item, errc problem) {
  if (item.refused != errc::ok) return;
  if (problem == errc::unknown_outcome || problem == errc::session_lost) return world_.count("unknown_inserts");
  refused_.insert(item.body_hash);
  if (inserted_.contains(item.body_hash))
    world_.fail("acknowledged", world_.name_of(item.body_hash) + " is stored, but " + std::string(to_string(problem)));
}

void acknowledged::check_insert(const client_request& request, const queue::insert& insert,
                                const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what);
  if (outcome.failed() != nullptr || (reply != nullptr && reply->problem != errc::ok)) {
    for (const auto& item : insert.items)
      note_refused(item, reply != nullptr ? reply->problem : outcome.failed()->code);
    return;
  }
  if (reply == nullptr || reply->items.size() != insert.items.size())
    return world_.fail("acknowledged", "an insert does not get one result per item");
  // A key outlives its queue. The batch may then be split in another way, and meet the result of other items.
  const bool may_meet_old_key = !insert.idempotency_key.empty() &&
                                stored_.of(request.what.queue).deleted + insert.bounds.window >= request.started;
  std::set<shard_id> shards;
  std::map<std::string, place> last_of_group;
  for (std::size_t i = 0; i < insert.items.size(); ++i) {
    const auto& item = insert.items[i];
    const auto& result = reply->items[i];
    if (result.status == queue::insert_status::failed) note_refused(item, result.problem);
    if (!is_stored(result)) continue;
    world_.count("messages_acknowledged");
    if (!items_.contains(item.attributes.sender) && !may_meet_old_key)
      return world_.fail("acknowledged", item.attributes.sender + " is acknowledged, but was never stored");
    const auto stored = inserted_.find(item.body_hash);
    if (stored == inserted_.end()) continue;
    if (stored->second.id != result.id)
      world_.fail("acknowledged", world_.name_of(item.body_hash) + " is acknowledged with the id of another");
    shards.insert(stored->second.shard);
    auto& previous = last_of_group[item.attributes.group];
    if (!item.attributes.group.empty() && std::exchange(previous, result.place) > result.place)
      world_.fail("acknowledged", world_.name_of(item.body_hash) + " overtakes an earlier item of its group");
  }
  if (shards.size() > 1) world_.count("split_batches");
}

void acknowledged::check_lookup(const client_request& request, const operation_result& outcome) {
  std::string missing;
  const auto* const answer = std::get_if<queue::message_answer>(&outcome.what);
  if (answer != nullptr && !answer->item) missing = std::get<queue::get_message>(request.what.what).id;
  const auto* const remove = std::get_if<queue::remove>(&request.what.what);
  const auto* const reply = std::get_if<queue::targets_reply>(&outcome.what);
  const bool is_by_id = remove != nullptr && reply != nullptr && !remove->targets.front().guard.receipt;
  if (is_by_id && reply->items.at(0).problem == errc::message_not_found) missing = remove->targets.front().id;
  if (missing.empty()) return;
  const auto* const overlooked = stored_.find(request.what.queue, [&](const ledger::stored_message& m) {
    return m.since < request.started && m.message.shown_id() == missing &&
           !is_dead_letter(world_, request.what.queue, m.message);
  });
  if (overlooked != nullptr)
    world_.fail("acknowledged", world_.name_of(overlooked->message.body.hash) + " is not found");
}

void acknowledged::check_removal(const client_request& request, const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
  const bool is_deleted = reply != nullptr && reply->problem == errc::ok && reply->layout.ending &&
                          std::get<queue::configure>(request.what.what).deletes_queue;
  const bool is_purged = std::holds_alternative<queue::purge_reply>(outcome.what);
  if (is_purged) world_.count("purges");
  if (!is_deleted && (!is_purged || stored_.layout_of(request.what.queue).ending)) return;
  for (const auto& [shard, partition] : stored_.of(request.what.queue).partitions) {
    for (const auto& [body, message] : partition.messages) {
      if (message.since < request.started && !is_dead_letter(world_, request.what.queue, message.message))
        return world_.fail("acknowledged", world_.name_of(body) + " survives a purge or deletion" + on_shard(shard));
    }
  }
}

void acknowledged::check_statistics(const client_request& request, const queue::stats_answer& statistics) {
  const auto& name = request.what.queue;
  const bool is_steady = stored_.of(name).changed < request.started && !stored_.layout_of(name).ending;
  if (!is_steady || has_dead_letters(world_.setup, name)) return;
  world_.count("statistics_compared");
  const auto counted = statistics.summary.visible + statistics.summary.delayed + statistics.summary.claimed;
  if (counted == stored_.count(name)) return;
  world_.fail("acknowledged", "the statistics of " + name.queue + " count " + std::to_string(counted) + " of " +
                                  std::to_string(stored_.count(name)) + " messages");
}

} // namespace burrow::partition_sim
