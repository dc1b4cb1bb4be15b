// ~jobs (proto/api/jobs.md).
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/api/job_json.hpp"
#include "actors/text/uuid.hpp"

namespace burrow::native {
namespace {

/// Gets one item for each id.
using jobs_handler = std::function<step(const queue::jobs_answer&)>;

step read_jobs(const request& r, const queue::get_jobs& query, duration wait, const jobs_handler& then) {
  const auto check = [&r, query, wait, then](const queue::jobs_answer& found) -> step {
    if (found.items.size() == query.ids.size()) return then(found);
    if (wait == duration{0}) return error{errc::corrupt};
    return read_jobs(r, query, duration{0}, then); // a shutdown has ended the wait
  };
  step next = perform<queue::jobs_answer>(r.queue, query, check);
  next.operation->wait = wait;
  next.operation->client = std::make_shared<client_presence>();
  return next;
}

/// A UUID may be a job's name or an SQS MessageId. This tries the second meaning for the ids that were not found.
step read_by_message_ids(const request& r, const queue::get_jobs& query, const queue::jobs_answer& by_name,
                         const jobs_handler& then) {
  queue::get_jobs translated{{}, query.with_results};
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < query.ids.size(); ++i) {
    const auto id = parse_message_uuid(query.ids[i]);
    if (by_name.items[i] || !id) continue;
    translated.ids.push_back(id->text26());
    positions.push_back(i);
  }
  if (positions.empty()) return then(by_name);
  return read_jobs(r, translated, r.query.wait, [by_name, positions, then](queue::jobs_answer found) {
    auto by_message_id = std::exchange(found.items, by_name.items);
    for (std::size_t i = 0; i < positions.size(); ++i) found.items[positions[i]] = std::move(by_message_id[i]);
    return then(found);
  });
}

step look_up_jobs(const request& r, const queue::get_jobs& query, const jobs_handler& then) {
  return read_jobs(r, query, r.query.wait, [&r, query, then](const queue::jobs_answer& by_name) {
    return read_by_message_ids(r, query, by_name, then);
  });
}

void write_retention(json_writer& json, const queue::jobs_answer& found) {
  json.member("keep_finished", found.keep_finished_s);
  json.member("kept_since", found.kept_since);
}

http_response unknown_job_response(const request& r, const queue::jobs_answer& found) {
  json_writer members;
  write_retention(members.begin_object(), found);
  return problem_response(r.http,
                          {problem_type::job_not_found, unknown_job_detail(found), members.end_object().take()});
}

http_response known_job_response(const request& r, const queue::job_status& job) {
  json_writer json;
  write_job(json, r.id, job, true);
  return uncached_json(200, json.take());
}

http_response jobs_response(const queue::get_jobs& query, queue::jobs_answer found) {
  found.limit_results(); // each partition has limited only its own
  json_writer json;
  json.begin_object().begin_array("jobs");
  for (std::size_t i = 0; i < query.ids.size(); ++i) {
    const auto& job = found.items[i];
    const bool is_complete = query.with_results && !(job && job->lacks_result);
    json.begin_object();
    if (job)
      write_job_members(json, query.ids[i], *job, is_complete);
    else
      json.member("id", query.ids[i]).member("state", "unknown");
    if (query.with_results) json.member("result_included", is_complete);
    json.end_object();
  }
  write_retention(json.end_array(), found);
  auto response = uncached_json(200, json.end_object().take());
  add_keep_finished(response, found.keep_finished_s);
  return response;
}

} // namespace

step show_job(request& r) {
  return look_up_jobs(r, {.ids = {r.id}, .with_results = true}, [&r](const queue::jobs_answer& found) {
    const auto& job = found.items.front();
    auto response = job ? known_job_response(r, *job) : unknown_job_response(r, found);
    add_keep_finished(response, found.keep_finished_s);
    if (r.query.wait > duration{0} && found.keep_finished_s == 0)
      add_warning(response, warning_code::ignored_parameter,
                  "Parameter wait was ignored because keep_finished is off.");
    return response;
  });
}

step show_jobs(request& r) {
  const auto& ids = r.query.ids;
  if (ids.empty()) return bad_parameter("id", "is required; repeat it for each job.");
  if (ids.size() > queue::job_lookup_ids_max)
    return refusal(problem_type::batch_too_large, "A lookup can have at most 100 ids.");
  for (const auto& id : ids)
    if (const auto why = name_problem(id); !why.empty()) return refusal(problem_type::invalid_name, std::string{why});
  const queue::get_jobs query{.ids = ids, .with_results = r.detail() == detail_level::full};
  return look_up_jobs(r, query, [query](const queue::jobs_answer& found) { return jobs_response(query, found); });
}

} // namespace burrow::native
