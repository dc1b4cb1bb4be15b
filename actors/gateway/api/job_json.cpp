#include "actors/gateway/api/job_json.hpp"

#include "actors/text/hex.hpp"
#include "cluster/base/time_format.hpp"

namespace burrow {
namespace {

std::string_view stored_json_or_null(std::string_view text) { return text.empty() ? "null" : text; }

} // namespace

void write_job(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result) {
  write_job_members(json.begin_object(), id, job, with_result);
  json.end_object();
}

void write_job_members(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result) {
  json.member("id", id);
  json.member("state", queue::name_of(job.state));
  json.member("attempts", job.attempts);
  json.member("created", job.created);
  json.member("ended", job.ended);
  const bool waits_for_parts = job.parts && job.parts->state == queue::parent_state::waiting;
  if (job.state == queue::job_state::delayed && job.due != no_instant && !waits_for_parts) json.member("due", job.due);
  if (job.state == queue::job_state::claimed && job.first_claimed != no_instant)
    json.member("first_claimed", job.first_claimed);
  if (job.state == queue::job_state::dead)
    json.begin_object("dead_letter").member("queue", job.dead_queue).member("reason", job.dead_reason).end_object();
  if (!job.kind.empty()) json.member("kind", job.kind);
  if (!job.task_id.empty()) json.member("task_id", job.task_id);
  if (job.running) json.member("running_ms", job.running->count());
  if (job.parts) write_parent_link(json.key("parts"), *job.parts);
  json.key("progress").raw(stored_json_or_null(job.progress));
  write_job_error(json.key("last_error"), job.last_error);
  if (job.result_omitted != queue::result_omission::none)
    json.member("result_omitted", queue::name_of(job.result_omitted));
  if (with_result) json.key("result").raw(stored_json_or_null(job.result));
}

void write_job_error(json_writer& json, const std::optional<queue::job_error>& failure) {
  if (failure)
    json.begin_object().member("text", failure->text).member("at", failure->at).end_object();
  else
    json.null();
}

void write_part_counts(json_writer& json, const queue::part_counts& counts) {
  json.member("total", counts.total).member("done", counts.done).member("failed", counts.failed);
}

void write_parent_link(json_writer& json, const queue::parent_link& link) {
  json.begin_object().member("queue", link.queue).member("key", parts_key_text(link.key));
  write_part_counts(json, link.counts);
  json.end_object();
}

void write_part(json_writer& json, const queue::listed_part& part, bool with_result) {
  json.begin_object().member("part", part.number);
  write_job_members(json, part.job.id.text26(), part.job, with_result);
  json.end_object();
}

std::string parts_key_text(const queue::parts_key& key) {
  constexpr int word_digits = 16;
  std::string text;
  for (const std::uint64_t word : {key.serial, key.group_hash}) append_hex(text, word, word_digits);
  return text;
}

std::optional<queue::parts_key> parse_parts_key(std::string_view text) {
  const auto bytes = hex_decoded(text);
  if (!bytes || bytes->size() != sizeof(queue::parts_key)) return std::nullopt;
  byte_reader in(*bytes);
  return queue::parts_key{in.u64(), in.u64()};
}

std::string unknown_job_detail(const queue::jobs_answer& found) {
  if (found.keep_finished_s == 0)
    return "The queue holds no job with this id. It does not remember jobs that have ended, because keep_finished is "
           "off or the queue does not exist.";
  const std::string absence =
      "The queue holds no job with this id, and no job with this id has ended since " + format_time(found.kept_since);
  if (found.kept_since + std::chrono::seconds(found.keep_finished_s) <= found.now)
    return absence + ". Earlier endings, and purged or erased jobs, are not kept.";
  return absence + ". Earlier endings were evicted at the limit keep_finished_bytes, unless keep_finished was set or "
                   "raised after them. Purged or erased jobs are not kept.";
}

} // namespace burrow
