// Changes a drawn command so that it often uses outcomes, back-off, rates or if_claimed. Only for queue_generator.cpp.
#pragma once

#include "cluster/base/random.hpp"
#include "test/support/queue/queue_model.hpp"

namespace burrow::test {

void use_jobs(queue::command& drawn, const queue_model& model, random& chance);

} // namespace burrow::test
