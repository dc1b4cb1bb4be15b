// The jobs that serve one request each, and the helpers that all jobs share.
#pragma once

#include "cluster/routing/job.hpp"

#include <functional>

namespace burrow::partitioning {

/// How often one request is routed again after `moved`.
inline constexpr unsigned reroutes_max = 16;

/// Runs the request at the home.
[[nodiscard]] job_ptr make_home_job();
/// The same for a request that has been sent already. Do not start it.
[[nodiscard]] job_ptr adopt_home_job(request_number number, part_number sent);
/// Runs the request at one partition.
[[nodiscard]] job_ptr make_partition_job(shard_id shard);
/// Finishes the request with `refusal` if the home confirms the known layout, and restarts it otherwise. If the
/// home cannot be read, the request fails with that error.
[[nodiscard]] job_ptr make_refusal_job(result_ptr refusal);
/// For queue::change, queue::remove and queue::settle.
[[nodiscard]] job_ptr make_targets_job();
[[nodiscard]] job_ptr make_get_message_job();
[[nodiscard]] job_ptr make_get_jobs_job();
[[nodiscard]] job_ptr make_list_endings_job();
[[nodiscard]] job_ptr make_erase_ending_job();
[[nodiscard]] job_ptr make_stats_job();
[[nodiscard]] job_ptr make_purge_job();
[[nodiscard]] job_ptr make_retry_job();
[[nodiscard]] job_ptr make_group_retry_job();

using result_handler = std::function<void(queue_context&, const operation_result&)>;
/// Sends get_settings. If the shard is the home, the context has its layout by the time `then` is called.
void read_settings(queue_context& queue, shard_id shard, result_handler then);

/// The result of a part that was routed by an earlier layout, and did nothing.
[[nodiscard]] result_ptr moved_to(const queue::layout& layout);
/// Whether a part that failed with this code may have taken effect.
[[nodiscard]] bool is_unsure(errc code);
/// The error of a part whose result is not of the expected type.
[[nodiscard]] error error_of(const operation_result& outcome);
/// The same for a read, which cannot have taken effect.
[[nodiscard]] error read_error(const operation_result& outcome);

[[nodiscard]] error being_deleted();
[[nodiscard]] error changing_too_often();
[[nodiscard]] error not_copied_yet();

} // namespace burrow::partitioning
