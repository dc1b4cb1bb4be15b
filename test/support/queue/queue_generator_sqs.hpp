// Changes a drawn command so that it often uses what the SQS dialect uses. Only for queue_generator.cpp.
#pragma once

#include "cluster/base/random.hpp"
#include "test/support/queue/queue_model.hpp"

namespace burrow::test {

void make_like_sqs(queue::command& c, const queue_model& model, random& chance);

} // namespace burrow::test
