// How a job lookup is shown (proto/api/jobs.md).
#pragma once

#include "actors/text/json_write.hpp"
#include "cluster/queue/types/jobs/parts.hpp"

namespace burrow {

void write_job(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result);
/// The same inside an open object.
void write_job_members(json_writer& json, std::string_view id, const queue::job_status& job, bool with_result);
void write_job_error(json_writer& json, const std::optional<queue::job_error>& failure);
/// Writes the members `total`, `done` and `failed`.
void write_part_counts(json_writer& json, const queue::part_counts& counts);
/// Writes the value of a parent's member `parts`.
void write_parent_link(json_writer& json, const queue::parent_link& link);
/// Writes an item of a list of parts.
void write_part(json_writer& json, const queue::listed_part& part, bool with_result);
[[nodiscard]] std::string parts_key_text(const queue::parts_key& key);
[[nodiscard]] std::optional<queue::parts_key> parse_parts_key(std::string_view text);
/// Says why a lookup may not have found a job.
[[nodiscard]] std::string unknown_job_detail(const queue::jobs_answer& found);

} // namespace burrow
