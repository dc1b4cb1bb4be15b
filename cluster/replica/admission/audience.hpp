// A publish names all subscriptions of its topic, although filters may have left it few recipients.
#pragma once

#include "cluster/queue/types/command.hpp"

namespace burrow {

/// Replaces the subscriptions that get no copy by their number, so that they do not enter the log. The insert has the
/// same result, but needs version_0_10. An audience that was read during the request stays whole, because the machine
/// may compare it with later subscriptions.
void shorten_audience(queue::insert& command);

} // namespace burrow
