// Which tenants belong to a Keystone project, and how they follow its name. Pure.
//
// A tenant from before 0.3.0 does not say who created it. It is taken for a project's if its name has
// the form of a project's id, until a token or a lookup confirms that.
#pragma once

#include "cluster/identity/table.hpp"

namespace burrow::keystone {

/// Whether Keystone is asked about this tenant.
[[nodiscard]] bool may_be_project(const identity::tenant& tenant);
/// Whether the tenant has lost its project, given that Keystone has none with its name. An unconfirmed tenant with
/// keys may be an operator's own, so it has not.
[[nodiscard]] bool is_orphan(const identity::table& all, const identity::tenant& tenant);
/// Gives the tenant the project's current name, but keeps a label that an operator chose. Returns whether it changed.
bool follow_project_name(identity::tenant& tenant, const std::string& name);

} // namespace burrow::keystone
