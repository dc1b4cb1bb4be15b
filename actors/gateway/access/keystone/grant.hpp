// What Keystone grants to a token or an EC2 signature.
#pragma once

#include "actors/gateway/access/keystone/access_rules.hpp"
#include "actors/gateway/access/validation.hpp"

namespace burrow::keystone {

using authn::check_result;
using authn::outcome;
using authn::validation;

/// What a valid token or EC2 credential allows. At least one of the two credentials is set, except in the grant
/// for the pre-signed URLs of a project.
struct grant {
  std::string account;                       ///< the id of the project
  identity::table::credential_ptr member{};  ///< its role in that account
  identity::table::credential_ptr manager{}; ///< the role operator, for an admin of the project keystone.operators
  instant expires{};
  std::string ec2_secret{};                        ///< set only if Keystone lets Burrow read it
  std::optional<std::vector<access_rule>> rules{}; ///< if set, only requests that one of them allows

  /// The credential that counts for a request. An operator who uses the public API in their own project acts as its
  /// member, because OpenStack clients expect the token to select the project.
  [[nodiscard]] const identity::table::credential_ptr& credential_for(const identity::demand& what,
                                                                      bool on_admin_listener) const;
};

} // namespace burrow::keystone
