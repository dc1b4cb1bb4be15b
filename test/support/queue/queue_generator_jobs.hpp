// Changes a drawn command so that it often uses outcomes, back-off, rates or if_claimed.
#pragma once

#include "cluster/base/random.hpp"
#include "test/support/queue/queue_model.hpp"

namespace burrow::test {

void use_jobs(queue::command& drawn, const queue_model& model, random& chance);
/// Often gives an insert or a change a due time: in the past, soon, or too far ahead.
void use_due_times(queue::command& drawn, instant now, random& chance);
/// Keeps most queues with groups, holds and group rates, and often releases jobs with a delay.
void use_group_limits(queue::command& drawn, const queue_model& model, random& chance);
/// Keeps endings in most queues, reports progress and results, and stamps the ids of redrives. It lifts the quota of
/// bytes, because the model does not know when the sweep frees those of endings.
void use_endings(queue::command& drawn, const queue_model& model, random& chance);

} // namespace burrow::test
