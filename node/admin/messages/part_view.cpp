#include "node/admin/messages/part_view.hpp"

#include "actors/gateway/api/job_json.hpp"
#include "cluster/base/name_patterns.hpp"
#include "node/admin/health/part_texts.hpp"
#include "node/admin/messages/job_view.hpp"

namespace burrow {
namespace {

/// With a state, one query may find nothing. A request continues with at most this many.
constexpr std::size_t part_queries_max = 100;

nlohmann::ordered_json part_counts_json(const std::string& holder, const queue::part_counts& counts) {
  return {{"queue", holder},
          {"total", counts.total ? nlohmann::ordered_json(*counts.total) : nlohmann::ordered_json()},
          {"done", counts.done},
          {"failed", counts.failed},
          {"summary", part_counts_text(counts)}};
}

nlohmann::ordered_json listed_part_json(queue::listed_part part, const message_access& access) {
  access.redact(part.job);
  const auto& link = part.job.parts;
  if (link && link->state == queue::parent_state::waiting) part.job.due = no_instant;
  json_writer document;
  write_part(document, part, false);
  auto view = parse_job_view(document.take());
  if (link) view["parts"] = parent_link_json(*link);
  return view;
}

/// Returns the partition that has the tally, or nothing if the queue's home did not respond.
std::optional<queue_partitions> partition_of_tally(const shard_client& shards, const queue_ref& name,
                                                   const queue::parts_key& key) {
  auto partitions = shards.partitions_of(name);
  if (!partitions || partitions->size() == 1) return partitions;
  const auto stored = shards.read_one<queue::settings_answer>(partitions->query(0, queue::get_settings{}));
  if (!stored || stored->layout.shards != partitions->shards) return std::nullopt;
  return queue_partitions{name, {partitions->shards[queue::partition_of_hash(key.group_hash, stored->layout.keyed)]}};
}

/// Joins the results of several queries. Errors: not_leader.
result<queue::parts_answer> read_chosen_parts(const shard_client& shards, const queue::parent_link& link,
                                              const part_choice& choice) {
  const auto holder = partition_of_tally(shards, {choice.parent.queue.tenant, link.queue}, link.key);
  if (!holder) return errc::not_leader;
  queue::parts_answer joined{.next = choice.from};
  for (std::size_t i = 0; i < part_queries_max && joined.next && joined.items.size() < choice.limit; ++i) {
    const queue::list_parts query{link.key, *joined.next, choice.state};
    auto page = shards.read_one<queue::parts_answer>(holder->query(0, query));
    if (!page) return errc::not_leader;
    for (auto& part : page->items) part.job.result.clear();
    page->items.insert(page->items.begin(), joined.items.begin(), joined.items.end());
    joined = std::move(*page);
  }
  if (joined.items.size() > choice.limit) {
    joined.next = joined.items[choice.limit].number;
    joined.items.resize(choice.limit);
  }
  return joined;
}

} // namespace

nlohmann::ordered_json parent_link_json(const queue::parent_link& link) {
  auto view = part_counts_json(link.queue, link.counts);
  view["key"] = parts_key_text(link.key);
  view["waiting"] = link.state == queue::parent_state::waiting;
  return view;
}

std::variant<nlohmann::ordered_json, problem> part_view(const message_scanner& scanner, const part_choice& choice) {
  const auto lookup = look_up_message(scanner, choice.parent);
  if (!lookup) return problem_from(lookup.error());
  if (lookup->found.empty())
    return problem{problem_type::message_not_found,
                   "The job was not found. The list of its parts is erased when it has ended.",
                   {}};
  const auto& link = lookup->found.front().message.parent;
  if (!link) return problem{problem_type::parts_not_found, "The job has sent no parts.", {}};
  const message_access& access = choice.parent.access;
  if (!matches_patterns(access.patterns, link->queue))
    return problem{problem_type::forbidden, "The key's patterns do not cover the queue of this job's parts.", {}};
  auto parts = read_chosen_parts(scanner.shards, *link, choice);
  if (!parts) return problem_from(parts.error());
  if (!parts->is_found)
    return problem{problem_type::parts_not_found,
                   "The queue of this job's parts has no record of them. None has arrived, or that queue was deleted.",
                   {}};
  auto view = part_counts_json(link->queue, parts->counts);
  view["live"] = parts->live;
  view["content_hidden"] = !access.shows_content;
  view["next"] = parts->next ? nlohmann::ordered_json(std::to_string(*parts->next)) : nlohmann::ordered_json();
  view["parts"] = nlohmann::ordered_json::array();
  for (auto& part : parts->items) view["parts"].push_back(listed_part_json(std::move(part), access));
  return view;
}

} // namespace burrow
