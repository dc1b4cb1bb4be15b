// A change of settings: applied at the home, then copied to every other partition, and only then answered. This
// includes adding partitions, raising `keyed`, and deleting the queue.
#pragma once

#include "cluster/routing/job.hpp"

namespace burrow::partitioning {

[[nodiscard]] job_ptr make_settings_job();
/// For a change that has been sent to the home already, and whose result is due. Do not start it.
[[nodiscard]] job_ptr adopt_settings_job(request_number number);

} // namespace burrow::partitioning
