// What other handlers of the admin API need to know about OpenID Connect.
#pragma once

#include <string>
#include <vector>

namespace burrow {

struct admin_context;

/// The names of the issuers through which people can sign in to the dashboard.
[[nodiscard]] std::vector<std::string> sign_in_issuers(const admin_context& admin);
[[nodiscard]] bool has_issuer(const admin_context& admin, const std::string& name);

} // namespace burrow
