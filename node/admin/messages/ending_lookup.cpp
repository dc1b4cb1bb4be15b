#include "node/admin/messages/ending_lookup.hpp"

#include "actors/gateway/api/job_json.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/routing/jobs/job_lookup.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/messages/ending_pages.hpp"
#include "node/admin/messages/job_view.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

/// Has an item for the id as it was written, and then one for the id that it stands for as a MessageId.
std::optional<queue::jobs_answer> read_job_statuses(const shard_client& shards, const queue_partitions& partitions,
                                                    const lookup_request& request) {
  queue::get_jobs query{.ids = {request.id.text}, .with_results = request.access.shows_content};
  if (const auto& generated = request.id.generated) query.ids.push_back(generated->text26());
  std::vector<shard_read> reads;
  reads.reserve(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) reads.push_back(partitions.query(i, query));
  queue::jobs_answer total;
  const bool responded = shards.read(reads, [&](std::size_t, answer_effect& reply) {
    if (const auto* const jobs = std::get_if<queue::jobs_answer>(&*reply.outcome))
      partitioning::merge_jobs(total, *jobs);
  });
  return responded ? std::optional{std::move(total)} : std::nullopt;
}

ending_lookup describe_ending(queue::job_status job, const std::string& id, const lookup_request& request) {
  if (!job.has_ended())
    return {.summary = "A job with this id has just arrived, or is just ending; repeat the request."};
  request.access.redact(job);
  json_writer document;
  write_job(document, id, job, request.access.shows_content);
  auto ending = parse_job_view(document.take());
  ending["content_hidden"] = !request.access.shows_content;
  return {std::move(ending), fmt::format("The job ended as {} at {}.", name_of(job.state), at_text(job.ended))};
}

/// Endings are not indexed by Celery's id, so the newest are compared with it. Of a task's retries, this finds the
/// last.
result<ending_lookup> find_task_ending(const shard_client& shards, const queue_partitions& partitions,
                                       const lookup_request& request) {
  constexpr std::size_t task_pages_max = 100;
  bool may_have_task = parse_message_uuid(request.id.text).has_value(); // as the ids of tasks are by default
  queue::list_endings query;
  for (std::size_t pages = 0; pages < task_pages_max; pages += partitions.size()) {
    const auto page = read_ending_page(shards, partitions, query);
    if (!page) return errc::not_leader;
    for (const auto& [position, job] : page->items) {
      if (job.task_id == request.id.text) return describe_ending(job, position.id, request);
      may_have_task = may_have_task || !job.task_id.empty();
    }
    if (!page->next || !may_have_task) return ending_lookup{};
    query.before = page->next;
  }
  return ending_lookup{.summary = fmt::format("No finished job has it as its message id. Only those that have ended "
                                              "since {} were compared with it as Celery's id.",
                                              at_text(query.before.value().ended))};
}

} // namespace

result<ending_lookup> look_up_ending(const shard_client& shards, const lookup_request& request) {
  const auto stored =
      shards.read_one<queue::settings_answer>({shards.home_of(request.queue), {request.queue, queue::get_settings{}}});
  if (!stored) return errc::not_leader;
  // The setting also proves that every leader knows the query.
  if (!stored->value.rules.keeps_endings()) return ending_lookup{};
  const auto partitions = shards.partitions_of(request.queue);
  if (!partitions) return errc::not_leader;
  const auto jobs = read_job_statuses(shards, *partitions, request);
  if (!jobs) return errc::not_leader;
  for (const auto& job : jobs->items)
    if (job) return describe_ending(*job, request.id.text, request);
  if (request.access.shows_content) {
    auto task = find_task_ending(shards, *partitions, request);
    if (!task || !task->summary.empty()) return task;
  }
  return ending_lookup{.summary = unknown_job_detail(*jobs)};
}

} // namespace burrow
