// The checks `oidc` and `issuers`: whether a node can verify tokens, and whether all nodes trust the same issuers.
#pragma once

#include "actors/gateway/access/oidc/access.hpp"
#include "node/admin/doctor/cluster_doctor.hpp"

namespace burrow {

[[nodiscard]] std::vector<finding> diagnose_oidc(const oidc::authenticator& tokens);
/// Compares what diagnose_oidc() has reported on each node. Empty if they agree.
[[nodiscard]] std::vector<finding> compare_issuers(const std::vector<node_report>& reports);

} // namespace burrow
