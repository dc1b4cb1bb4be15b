// The check `keystone`: whether this node can validate tokens, and what to do if it cannot.
#pragma once

#include "actors/gateway/access/keystone/client.hpp"
#include "node/admin/doctor/doctor.hpp"

namespace burrow {

[[nodiscard]] finding diagnose_keystone(const settings& with, const keystone::service_health& health);

} // namespace burrow
