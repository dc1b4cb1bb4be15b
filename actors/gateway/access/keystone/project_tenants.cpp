#include "actors/gateway/access/keystone/project_tenants.hpp"

#include "actors/gateway/access/keystone/wire.hpp"

namespace burrow::keystone {

bool may_be_project(const identity::tenant& tenant) {
  return !tenant.project_name.empty() || (!tenant.is_local && is_generated_id(tenant.name));
}

bool is_orphan(const identity::table& all, const identity::tenant& tenant) {
  if (!tenant.project_name.empty()) return true;
  return may_be_project(tenant) && !all.has_keys(tenant.number);
}

bool follow_project_name(identity::tenant& tenant, const std::string& name) {
  const auto before = tenant;
  const bool is_chosen = tenant.project_name.empty() ? tenant.is_local : tenant.label != tenant.project_name;
  if (!is_chosen || tenant.label.empty()) tenant.label = name;
  tenant.project_name = name;
  return tenant != before;
}

} // namespace burrow::keystone
