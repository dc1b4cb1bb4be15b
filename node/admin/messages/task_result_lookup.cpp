#include "node/admin/messages/task_result_lookup.hpp"

#include "actors/text/uuid.hpp"
#include "cluster/base/name_patterns.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

/// Celery's option `prefix` starts the names of all its queues. The node does not know it, so it tries those that end
/// at a separator or before the default queue's name.
std::vector<std::string> result_queues_beside(const std::string& name) {
  constexpr std::size_t queues_max = 6;
  std::vector<std::string> queues{"celery.results", "django.results"};
  for (std::size_t length = 1; length < name.size() && queues.size() < queues_max; ++length) {
    const bool follows_separator = std::string_view(".-_:").find(name[length - 1]) != std::string_view::npos;
    if (follows_separator || std::string_view(name).substr(length).starts_with("celery"))
      queues.push_back(name.substr(0, length) + "celery.results");
  }
  return queues;
}

/// Empty if the queue has no such result. Nothing if a shard did not respond.
std::optional<std::string> read_result_state(const shard_client& shards, const queue_ref& holder,
                                             const std::string& id) {
  const auto partitions = shards.partitions_of(holder);
  if (!partitions) return std::nullopt;
  std::vector<shard_read> reads;
  reads.reserve(partitions->size());
  for (std::size_t i = 0; i < partitions->size(); ++i) reads.push_back(partitions->query(i, queue::get_message{id}));
  std::string state;
  const bool responded = shards.read(reads, [&](std::size_t, answer_effect& reply) {
    const auto* const found = std::get_if<queue::message_answer>(&*reply.outcome);
    if (found != nullptr && found->item) state = meta_value(*found->item, "state").value_or("");
  });
  return responded ? std::optional{state} : std::nullopt;
}

} // namespace

task_result_lookup look_up_task_result(const shard_client& shards, const lookup_request& request) {
  // The ids of tasks are UUIDs by default.
  const auto advice = [&](std::string_view finding) {
    if (!parse_message_uuid(request.id.text)) return task_result_lookup{};
    return task_result_lookup{.summary = fmt::format("If it is a task of Celery or Django: {}; ask the application's "
                                                     "result backend, as with AsyncResult(ID).state.",
                                                     finding)};
  };
  if (!request.access.shows_content) return advice("dashboard.bodies hides the results in Burrow");
  bool is_restricted = false;
  for (const auto& name : result_queues_beside(request.queue.queue)) {
    if (!queue::is_name(name)) continue;
    if (!matches_patterns(request.access.patterns, name)) {
      is_restricted = true;
      continue;
    }
    const auto state = read_result_state(shards, {request.queue.tenant, name}, request.id.text);
    if (!state) return {.summary = fmt::format("{} did not respond, and may have a task's result.", name)};
    if (!state->empty())
      return {{{"queue", name}, {"state", *state}},
              fmt::format("The task's result in {} has the state {}.", name, one_line(*state, 100))};
  }
  return advice(is_restricted ? "the key's patterns may hide its result"
                              : "no result was found in celery.results or django.results");
}

} // namespace burrow
