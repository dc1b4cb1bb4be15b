#include "node/admin/messages/message_deletion.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Leaves most of an entry to the shard's other clients.
constexpr std::size_t deletion_batch_max = 100;

/// A removal for each partition. It depends on the versions that were read, so a message that changes meanwhile stays.
/// So do messages that have the same id in several partitions, because the user may have chosen only one.
std::optional<std::vector<queue::remove>> plan_removals(const message_scanner& scanner,
                                                        const queue_partitions& partitions,
                                                        std::span<const std::string> ids,
                                                        std::optional<instant> newest) {
  std::vector<shard_read> queries;
  for (const auto& id : ids)
    for (std::size_t i = 0; i < partitions.size(); ++i) queries.push_back(partitions.query(i, queue::get_message{id}));
  std::vector<queue::remove> removals(partitions.size());
  std::multiset<std::string> found_ids;
  const bool responded = scanner.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const found = std::get_if<queue::message_answer>(&*reply.outcome);
    if (found == nullptr || !found->item || (newest && found->item->created > *newest)) return;
    auto& target = removals[i % partitions.size()].targets.emplace_back();
    target.id = found->item->shown_id();
    target.guard.if_match = {found->item->version()};
    found_ids.insert(target.id);
  });
  if (!responded) return std::nullopt;
  for (auto& removal : removals)
    std::erase_if(removal.targets, [&](const queue::target& one) { return found_ids.count(one.id) > 1; });
  return removals;
}

result<std::size_t> submit_removal(const message_scanner& scanner, shard_id shard, queue::command command) {
  const error unfinished{errc::not_leader, "The queue's shard did not delete all messages. Repeat the request."};
  const auto reply = scanner.shards.propose_one(shard, std::move(command));
  const auto* const outcomes = reply ? std::get_if<queue::targets_reply>(&*reply) : nullptr;
  if (outcomes == nullptr) return unfinished;
  std::size_t removed = 0;
  for (const auto& item : outcomes->items) {
    if (item.problem == errc::receipt_required) return queue::upgrade_required(queue::version_0_5);
    if (item.problem == errc::ok)
      ++removed;
    else if (item.problem != errc::message_not_found && item.problem != errc::etag_mismatch)
      return unfinished;
  }
  return removed;
}

} // namespace

std::optional<message_deletion> parse_message_deletion(const nlohmann::ordered_json& body, const std::string& account) {
  using nlohmann::ordered_json;
  const auto is_valid_name = [](const ordered_json& value) {
    return value.is_string() && queue::is_name(value.get_ref<const std::string&>());
  };
  const auto tenant = body.value("account", ordered_json(account)), name = body.value("queue", ordered_json());
  const auto ids = body.value("ids", ordered_json()), dry_run = body.value("dry_run", ordered_json(false));
  if (!is_valid_name(tenant) || !is_valid_name(name) || !dry_run.is_boolean()) return std::nullopt;
  if (!ids.is_array() || ids.empty() || ids.size() > limits::redrive_ids_max) return std::nullopt;
  if (!std::all_of(ids.begin(), ids.end(), is_valid_name)) return std::nullopt;
  message_deletion request{.queue = {tenant.get<std::string>(), name.get<std::string>()},
                           .ids = ids.get<std::set<std::string>>(),
                           .dry_run = dry_run.get<bool>()};
  if (const auto newest = body.find("newest"); newest != body.end()) {
    if (!newest->is_number_integer() || newest->get<std::int64_t>() < 0) return std::nullopt;
    request.newest = instant{newest->get<std::int64_t>()};
  }
  return request;
}

result<std::size_t> delete_chosen_messages(const message_scanner& scanner, const message_deletion& request,
                                           std::uint16_t version) {
  const auto partitions = scanner.partitions_of(request.queue);
  if (!partitions) return errc::not_leader;
  const std::vector<std::string> ids(request.ids.begin(), request.ids.end());
  std::size_t total = 0;
  for (std::size_t first = 0; first < ids.size(); first += deletion_batch_max) {
    const auto batch = std::span(ids).subspan(first, std::min(deletion_batch_max, ids.size() - first));
    auto removals = plan_removals(scanner, *partitions, batch, request.newest);
    if (!removals) return errc::not_leader;
    for (std::size_t i = 0; i < removals->size(); ++i) {
      auto& removal = (*removals)[i];
      if (request.dry_run || removal.targets.empty()) {
        total += removal.targets.size();
        continue;
      }
      removal.is_purge = version >= queue::version_0_5;
      const auto removed = submit_removal(scanner, partitions->shards[i], partitions->command(std::move(removal)));
      if (!removed) return removed.error();
      total += *removed;
    }
  }
  return total;
}

} // namespace burrow
