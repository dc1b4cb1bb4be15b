#include "actors/gateway/access/keystone/grant.hpp"

namespace burrow::keystone {

const identity::table::credential_ptr& grant::credential_for(const identity::demand& what,
                                                             bool on_admin_listener) const {
  if (!manager || !member) return manager ? manager : member;
  const bool beyond_project =
      !may(identity::role::owner, what.need) || (!what.account.empty() && what.account != account);
  return on_admin_listener || beyond_project ? manager : member;
}

} // namespace burrow::keystone
