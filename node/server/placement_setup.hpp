// The options of the placement actor that follow from a node's settings and identity alone.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "cluster/codec/log_records.hpp"
#include "node/base/settings/settings.hpp"

namespace burrow {

[[nodiscard]] placement_options placement_options_of(const settings& with, const codec::node_record& identity);

} // namespace burrow
