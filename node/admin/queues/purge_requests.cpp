#include "node/admin/queues/purge_requests.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr int purge_pages_max = 200; ///< of one shard
constexpr std::size_t shard_digits = 5;

/// Task ids repeat between shards, and a request to cancel names no queue, so the name ends with the home's number.
std::string purge_name(queue::task_id id, shard_id home) {
  return fmt::format("p-{}{:0{}}", id.value & ~queue::purge_id_bit, home.value, shard_digits);
}

std::optional<std::uint64_t> home_in_name(std::string_view name) {
  if (!name.starts_with("p-") || name.size() <= 2 + shard_digits) return std::nullopt;
  std::string_view digits = name.substr(name.size() - shard_digits);
  digits.remove_prefix(std::min(digits.find_first_not_of('0'), shard_digits - 1));
  return parse_number(digits);
}

error purges_unavailable() { return {errc::not_leader, "A shard did not respond. Retry later."}; }

} // namespace

std::optional<purge_requests::forecast> purge_requests::survey(const queue_ref& name, duration older_than) const {
  auto partitions = shards_.partitions_of(name);
  if (!partitions) return std::nullopt;
  forecast purge{std::move(*partitions), older_than};
  auto found = task_source{shards_, purge.partitions}.survey({}, [&](const queue::messages_answer& page) {
    std::uint64_t selected = 0;
    for (const auto& message : page.items) {
      if (message.created + older_than > page.now) continue;
      ++selected;
      purge.claimed += message.claimed && !message.is_visible(page.now) ? 1 : 0;
    }
    return std::optional(selected);
  });
  if (!found) return std::nullopt;
  purge.survey = std::move(*found);
  return purge;
}

result<json> purge_requests::start(const forecast& purge) {
  queue::redrive request;
  request.max_per_second = limits::redrive_rate_max;
  request.plan.emplace().older_than = purge.older_than;
  purge.survey.plan(request);
  return submit(purge.partitions.name, std::move(request));
}

result<json> purge_requests::list(const queue_ref& of, const queue_test& visible) {
  auto stored = read(shards_of(of), of);
  if (!stored.complete && !of.queue.empty()) return purges_unavailable();
  std::ranges::sort(stored.items, std::greater{},
                    [](const auto& one) { return std::pair(one.task.started, one.task.id); });
  json tasks = json::array();
  std::size_t ended = 0;
  const auto has_room = [&](bool runs) { return runs || ++ended <= ended_listed_max; };
  for (const auto& [name, task] : stored.items)
    if (visible(name) && has_room(task.state == queue::task_state::running)) tasks.push_back(json_of(name, task));
  json page{{"tasks", std::move(tasks)}};
  if (!stored.complete) page["complete"] = false;
  return page;
}

result<json> purge_requests::cancel(const std::string& task, const queue_ref& of, const queue_test& visible) {
  const auto number = home_in_name(task);
  if (!number || *number > shards_.routing().shards) return errc::task_not_found;
  const shard_id home{static_cast<std::uint16_t>(*number)};
  const auto stored = read({home}, of);
  if (!stored.complete) return purges_unavailable();
  for (const auto& [name, view] : stored.items)
    if (purge_name(view.id, home) == task && visible(name)) return submit(name, queue::cancel_task{view.id});
  return errc::task_not_found;
}

std::vector<shard_id> purge_requests::shards_of(const queue_ref& of) const {
  if (!of.queue.empty()) return {shards_.home_of(of)};
  std::vector<shard_id> all;
  for (std::uint16_t n = 0; n <= shards_.routing().shards; ++n) all.push_back({n});
  return all;
}

purge_requests::stored_purges purge_requests::read(const std::vector<shard_id>& shards, const queue_ref& of) const {
  stored_purges purges;
  std::vector<shard_read> questions;
  questions.reserve(shards.size());
  for (const shard_id shard : shards) questions.push_back({shard, {{}, queue::list_purges{of, {}}}});
  for (int page = 0; page < purge_pages_max && !questions.empty(); ++page) {
    std::vector<shard_read> next;
    const bool complete = shards_.read(questions, [&](std::size_t i, answer_effect& response) {
      auto* const found = std::get_if<queue::purges_answer>(&*response.outcome);
      if (found == nullptr) return;
      std::ranges::move(found->items, std::back_inserter(purges.items));
      if (!found->next.empty()) next.push_back({questions[i].shard, {{}, queue::list_purges{of, found->next}}});
    });
    purges.complete = purges.complete && complete;
    questions = std::move(next);
  }
  purges.complete = purges.complete && questions.empty();
  return purges;
}

result<json> purge_requests::submit(const queue_ref& name, queue::action command) const {
  const auto outcome = shards_.propose_one(shards_.home_of(name), {name, {}, std::move(command), queue::any_revision});
  if (!outcome) return outcome.error() == errc::timed_out ? error{errc::unknown_outcome} : outcome.error();
  const auto* const reply = std::get_if<queue::task_reply>(&*outcome);
  if (reply == nullptr) return error{errc::busy, "The queue is being deleted. Retry in a moment."};
  if (reply->problem != errc::ok) return reply->problem;
  return json_of(name, reply->task);
}

json purge_requests::json_of(const queue_ref& name, const queue::task_view& task) const {
  return {{"task", purge_name(task.id, shards_.home_of(name))},
          {"account", name.tenant},
          {"queue", name.queue},
          {"older_than_s", task.older_than.value_or(duration{0}).count() / 1000},
          {"state", to_string(task.state)},
          {"removed", task.moved},
          {"skipped", task.skipped},
          {"remaining", task.remaining},
          {"started", at_text(task.started)},
          {"finished", task.finished == no_instant ? json() : json(at_text(task.finished))}};
}

} // namespace burrow
