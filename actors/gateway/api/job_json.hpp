// How a job lookup is shown (proto/api/jobs.md).
#pragma once

#include "actors/text/json_write.hpp"
#include "cluster/queue/types/jobs/status.hpp"

namespace burrow {

void write_job(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result);
/// The same inside an open object.
void write_job_members(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result);
void write_job_error(json_writer& json, const std::optional<queue::job_error>& failure);
/// Says why a lookup may not have found a job.
[[nodiscard]] std::string unknown_job_detail(const queue::jobs_answer& found);

} // namespace burrow
