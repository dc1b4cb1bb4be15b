#include "node/admin/messages/message_deletion.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/tasks/message_uuids.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Leaves most of an entry to the shard's other clients.
constexpr std::size_t deletion_batch_max = 100;

struct deletable_message {
  std::size_t partition;
  queue::message message;
};

/// Leaves out an id without a stamp that several partitions have, because the user may have chosen only one.
std::optional<std::vector<deletable_message>> find_deletable(const message_scanner& scanner,
                                                             const queue_partitions& partitions,
                                                             std::span<const std::string> ids,
                                                             std::optional<instant> newest) {
  std::vector<shard_read> queries;
  for (const auto& id : ids)
    for (std::size_t i = 0; i < partitions.size(); ++i)
      queries.push_back(partitions.query(i, queue::get_message{std::string(queue::chosen_id(id).id)}));
  std::vector<std::vector<deletable_message>> by_id(ids.size());
  const bool responded = scanner.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const found = std::get_if<queue::message_answer>(&*reply.outcome);
    if (found == nullptr || !found->item || (newest && found->item->created > *newest)) return;
    const auto index = i / partitions.size();
    if (queue::chosen_id(ids[index]).accepts(*found->item))
      by_id[index].push_back({i % partitions.size(), *found->item});
  });
  if (!responded) return std::nullopt;
  std::vector<deletable_message> deletable;
  for (auto& candidates : by_id)
    if (candidates.size() == 1) deletable.push_back(std::move(candidates.front()));
  return deletable;
}

/// It depends on the versions that were read, so a message that changes meanwhile stays.
queue::remove removal_in(std::size_t partition, const std::vector<deletable_message>& messages) {
  queue::remove removal;
  for (const auto& one : messages) {
    if (one.partition != partition) continue;
    auto& target = removal.targets.emplace_back();
    target.id = one.message.shown_id();
    target.guard.if_match = {one.message.version()};
  }
  return removal;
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
  if (const auto stamps = body.find("stamps"); stamps != body.end()) {
    if (!stamps->is_array() || stamps->size() != ids.size()) return std::nullopt;
    request.ids.clear();
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const auto* const stamp = stamps->at(i).get_ptr<const std::string*>();
      if (stamp == nullptr || !queue::is_stamp(*stamp)) return std::nullopt;
      request.ids.insert(queue::stamped_id(ids[i].get<std::string>(), *stamp));
    }
  }
  if (const auto newest = body.find("newest"); newest != body.end()) {
    if (!newest->is_number_integer() || newest->get<std::int64_t>() < 0) return std::nullopt;
    request.newest = instant{newest->get<std::int64_t>()};
  }
  return request;
}

result<deleted_messages> delete_chosen_messages(const message_scanner& scanner, const message_deletion& request,
                                                std::uint16_t version) {
  const auto partitions = scanner.partitions_of(request.queue);
  if (!partitions) return errc::not_leader;
  const auto ids = resolve_message_uuids({scanner.shards, *partitions}, {request.ids.begin(), request.ids.end()});
  if (!ids) return errc::not_leader;
  deleted_messages deleted;
  for (std::size_t first = 0; first < ids->size(); first += deletion_batch_max) {
    const auto batch = std::span(*ids).subspan(first, std::min(deletion_batch_max, ids->size() - first));
    const auto messages = find_deletable(scanner, *partitions, batch, request.newest);
    if (!messages) return errc::not_leader;
    if (request.dry_run) {
      for (const auto& one : *messages) deleted.preview.add(one.message);
      deleted.count += messages->size();
      continue;
    }
    for (std::size_t i = 0; i < partitions->size(); ++i) {
      auto removal = removal_in(i, *messages);
      if (removal.targets.empty()) continue;
      removal.is_purge = version >= queue::version_0_5;
      const auto removed = submit_removal(scanner, partitions->shards[i], partitions->command(std::move(removal)));
      if (!removed) return removed.error();
      deleted.count += *removed;
    }
  }
  return deleted;
}

} // namespace burrow
