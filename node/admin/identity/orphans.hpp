// Finds the tenants whose project was deleted in Keystone.
#pragma once

#include "node/admin/identity/identity_api.hpp"
#include "node/base/settings/settings.hpp"

namespace burrow {
namespace keystone {
class authenticator;
}

/// Asks Keystone about the tenants after the name `after`, for about two seconds. Any error of Keystone fails the whole
/// page. `tokens` is null if auth does not include keystone. Blocks its caller.
[[nodiscard]] identity_api::answer list_orphans(const keystone::authenticator* tokens, const identity_store& known,
                                                const settings& with, const std::string& after);

} // namespace burrow
