// The queue that most tests use.
#pragma once

#include "cluster/base/ids.hpp"

namespace burrow::test {

inline const queue_ref jobs{"acme", "jobs"};

} // namespace burrow::test
