// ~finished, and DELETE on a job (proto/api/jobs.md).
#include "actors/gateway/api/job_json.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/text/uuid.hpp"

#include <algorithm>

namespace burrow::native {
namespace {

std::optional<queue::job_state> parse_ending_state(std::string_view name) {
  const auto& names = queue::job_state_names;
  for (auto i = static_cast<std::size_t>(queue::job_state::done); i < names.size(); ++i)
    if (names.at(i) == name) return static_cast<queue::job_state>(i);
  return std::nullopt;
}

http_response finished_jobs_response(const request& r, const queue::endings_answer& page) {
  const std::string cursor = page.next ? r.with.seals.seal_ending(r.queue, *page.next) : std::string{};
  json_writer json;
  json.begin_object().begin_array("jobs");
  for (const auto& [position, job] : page.items) write_job(json, position.id, job, true);
  json.end_array();
  json.member("next", null_unless(!cursor.empty(), cursor));
  json.member("keep_finished", page.keep_finished_s);
  json.member("kept_since", page.kept_since);
  auto response = uncached_json(200, json.end_object().take());
  add_keep_finished(response, page.keep_finished_s);
  if (!cursor.empty()) add_next_link(response, r.http, cursor);
  return response;
}

/// As in a lookup, a UUID is first a name, and then an SQS MessageId.
step erase_job_by_id(const request& r, const std::string& id) {
  return perform<queue::done_reply>(r.queue, queue::erase_job{id}, [&r, id](const queue::done_reply& reply) -> step {
    if (reply.problem == errc::ok) return with_durability(empty_response());
    if (reply.problem == errc::already_exists)
      return refusal(problem_type::job_not_finished,
                     "The job is still in the queue. Wait for its end, or delete its message; then erase it.");
    if (reply.problem != errc::message_not_found) return refusal(problem_of(reply.problem));
    if (const auto generated = parse_message_uuid(id)) return erase_job_by_id(r, generated->text26());
    return refusal(problem_type::job_not_found, "The queue keeps no finished job with this id.");
  });
}

} // namespace

step list_finished_jobs(request& r) {
  queue::list_endings query;
  query.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(r.query.limit.value_or(query.limit), query.limit));
  if (r.query.state) {
    query.state = parse_ending_state(*r.query.state);
    if (!query.state) return bad_parameter("state", "must be done, dead, deleted, expired or dropped.");
  }
  if (r.query.cursor) {
    query.before = r.with.seals.open_ending(r.queue, *r.query.cursor);
    if (!query.before) return refusal(problem_type::invalid_cursor);
  }
  return perform<queue::endings_answer>(
      r.queue, query, [&r](const queue::endings_answer& page) { return finished_jobs_response(r, page); });
}

step erase_finished_job(request& r) { return erase_job_by_id(r, r.id); }

} // namespace burrow::native
