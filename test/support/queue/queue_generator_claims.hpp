// Changes a drawn command so that it often uses named claims. Only for queue_generator.cpp.
#pragma once

#include "cluster/base/random.hpp"
#include "test/support/queue/queue_model.hpp"

namespace burrow::test {

void use_named_claims(queue::command& c, const queue_model& model, random& chance);

} // namespace burrow::test
