#include "node/admin/messages/chosen_messages.hpp"

#include "cluster/queue/records/loaded_message.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/admin/tasks/message_uuids.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Leaves most of an entry to the shard's other clients.
constexpr std::size_t chosen_batch_max = 100;

struct chosen_message {
  std::size_t partition;
  queue::message message;
  instant now;
};

/// Leaves out an id without a stamp that several partitions have, because the user may have chosen only one.
std::optional<std::vector<chosen_message>> find_chosen(const message_scanner& scanner,
                                                       const queue_partitions& partitions,
                                                       std::span<const std::string> ids,
                                                       std::optional<instant> newest) {
  std::vector<shard_read> queries;
  for (const auto& id : ids)
    for (std::size_t i = 0; i < partitions.size(); ++i)
      queries.push_back(partitions.query(i, queue::get_message{std::string(queue::chosen_id(id).id)}));
  std::vector<std::vector<chosen_message>> by_id(ids.size());
  const bool responded = scanner.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const found = std::get_if<queue::message_answer>(&*reply.outcome);
    if (found == nullptr || !found->item || (newest && found->item->created > *newest)) return;
    const auto index = i / partitions.size();
    if (queue::chosen_id(ids[index]).accepts(*found->item))
      by_id[index].push_back({i % partitions.size(), *found->item, found->now});
  });
  if (!responded) return std::nullopt;
  std::vector<chosen_message> chosen;
  for (auto& candidates : by_id)
    if (candidates.size() == 1) chosen.push_back(std::move(candidates.front()));
  return chosen;
}

/// Calls `handle` with the chosen messages in batches, until it fails.
template <class Handle>
result<void> for_chosen_messages(const message_scanner& scanner, const chosen_messages& request, Handle handle) {
  const auto partitions = scanner.partitions_of(request.queue);
  if (!partitions) return errc::not_leader;
  const auto ids = resolve_message_uuids({scanner.shards, *partitions}, {request.ids.begin(), request.ids.end()});
  if (!ids) return errc::not_leader;
  for (std::size_t first = 0; first < ids->size(); first += chosen_batch_max) {
    const auto batch = std::span(*ids).subspan(first, std::min(chosen_batch_max, ids->size() - first));
    auto messages = find_chosen(scanner, *partitions, batch, request.newest);
    if (!messages) return errc::not_leader;
    if (auto handled = handle(*partitions, std::move(*messages)); !handled) return handled;
  }
  return {};
}

struct target_counts {
  std::size_t changed = 0, receipt_required = 0, copies_remain = 0;
};

/// Submits `command` to each partition, with the messages there as its targets. They depend on the versions that were
/// read, so a message that changes meanwhile stays as it is.
template <class Command>
result<target_counts> submit_to_chosen(const message_scanner& scanner, const queue_partitions& partitions,
                                       const std::vector<chosen_message>& messages, const Command& command) {
  const error unfinished{errc::not_leader, "The queue's shard did not handle all messages. Repeat the request."};
  target_counts counts;
  for (std::size_t partition = 0; partition < partitions.size(); ++partition) {
    Command part = command;
    for (const auto& one : messages) {
      if (one.partition != partition) continue;
      auto& target = part.targets.emplace_back();
      target.id = one.message.shown_id();
      target.guard.if_match = {one.message.version()};
    }
    // An entry has a budget for the copies of delayed messages. Each round handles at least one message.
    while (!part.targets.empty()) {
      const auto reply = scanner.shards.propose_one(partitions.shards[partition], partitions.command(part));
      const auto* const outcomes = reply ? std::get_if<queue::targets_reply>(&*reply) : nullptr;
      if (outcomes == nullptr || outcomes->items.size() != part.targets.size()) return unfinished;
      std::vector<queue::target> busy;
      for (std::size_t i = 0; i < part.targets.size(); ++i) {
        const errc problem = outcomes->items[i].problem;
        if ((outcomes->items[i].caveats & queue::caveat::copies_remain) != 0) ++counts.copies_remain;
        if (problem == errc::ok)
          ++counts.changed;
        else if (problem == errc::receipt_required)
          ++counts.receipt_required;
        else if (problem == errc::busy)
          busy.push_back(part.targets[i]);
        else if (problem != errc::message_not_found && problem != errc::etag_mismatch &&
                 problem != errc::message_claimed)
          return unfinished;
      }
      if (busy.size() == part.targets.size()) return unfinished;
      part.targets = std::move(busy);
    }
  }
  return counts;
}

bool read_retry_mode(const nlohmann::ordered_json& body, chosen_messages& request) {
  if (const auto runs_now = body.find("run_now"); runs_now != body.end()) {
    if (!runs_now->is_boolean()) return false;
    request.runs_now = runs_now->get<bool>();
  }
  const auto worker = body.find("worker");
  if (worker == body.end()) return true;
  if (worker->is_string()) request.worker = worker->get<std::string>();
  return !request.worker.empty() && !request.runs_now;
}

bool is_retried(const chosen_messages& request, const chosen_message& one) {
  if (!request.worker.empty()) return is_held_by(one.message, one.now, request.worker);
  if (is_waiting_parent(one.message, one.now)) return false; // it would send its parts again
  return is_in_state(one.message, one.now, request.runs_now ? "delayed" : "backoff");
}

} // namespace

std::optional<chosen_messages> parse_chosen_messages(const nlohmann::ordered_json& body, const std::string& account) {
  using nlohmann::ordered_json;
  const auto is_valid_name = [](const ordered_json& value) {
    return value.is_string() && queue::is_name(value.get_ref<const std::string&>());
  };
  const auto tenant = body.value("account", ordered_json(account)), name = body.value("queue", ordered_json());
  const auto ids = body.value("ids", ordered_json()), dry_run = body.value("dry_run", ordered_json(false));
  if (!is_valid_name(tenant) || !is_valid_name(name) || !dry_run.is_boolean()) return std::nullopt;
  if (!ids.is_array() || ids.empty() || ids.size() > limits::redrive_ids_max) return std::nullopt;
  if (!std::all_of(ids.begin(), ids.end(), is_valid_name)) return std::nullopt;
  chosen_messages request{.queue = {tenant.get<std::string>(), name.get<std::string>()},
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
  if (!read_retry_mode(body, request)) return std::nullopt;
  return request;
}

result<deleted_messages> delete_chosen_messages(const message_scanner& scanner, const chosen_messages& request) {
  deleted_messages deleted;
  const auto remove = [&](const queue_partitions& partitions, std::vector<chosen_message> batch) -> result<void> {
    if (request.dry_run) {
      for (const auto& one : batch) deleted.preview.add(one.message);
      deleted.count += batch.size();
      return {};
    }
    const queue::remove removal{.targets = {}, .is_purge = true};
    const auto counts = submit_to_chosen(scanner, partitions, batch, removal);
    if (!counts) return counts.error();
    deleted.count += counts->changed;
    deleted.copies_remain += counts->copies_remain;
    return {};
  };
  if (const auto done = for_chosen_messages(scanner, request, remove); !done) return done.error();
  return deleted;
}

result<retried_jobs> retry_chosen_jobs(const message_scanner& scanner, const chosen_messages& request) {
  const auto stored = scanner.shards.read_one<queue::settings_answer>(
      {scanner.shards.home_of(request.queue), {request.queue, queue::get_settings{}}});
  if (!stored) return errc::not_leader;
  queue::queue_record record;
  record.rules = stored->value.rules;
  const queue::change release{.targets = {}, .ttl = {}, .hide = duration{0}, .runs_now = request.runs_now};
  retried_jobs retried;
  const auto retry = [&](const queue_partitions& partitions, std::vector<chosen_message> batch) -> result<void> {
    std::vector<chosen_message> continuing, doomed;
    for (auto& one : batch)
      if (is_retried(request, one))
        (queue::is_doomed(record, one.message) ? doomed : continuing).push_back(std::move(one));
    for (const auto* const jobs : {&continuing, &doomed}) {
      const auto counts = request.dry_run ? result<target_counts>{target_counts{.changed = jobs->size()}}
                                          : submit_to_chosen(scanner, partitions, *jobs, release);
      if (!counts) return counts.error();
      retried.count += counts->changed;
      retried.refused += counts->receipt_required;
      if (jobs == &doomed) retried.last_attempts += counts->changed;
    }
    return {};
  };
  if (const auto done = for_chosen_messages(scanner, request, retry); !done) return done.error();
  return retried;
}

} // namespace burrow
