// The listeners of a node, as its settings name them, and the certificate that https clients see.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"
#include "node/base/settings/settings.hpp"

#include <string>
#include <vector>

namespace burrow {

/// Its URL as far as the port, which the system may choose.
struct shown_listener {
  std::string url;
  std::string_view setting; ///< that names its address: "admin", or the name of its dialect
};
/// Puts the dialects and listeners into `out`, and returns how each listener is shown. Errors: config_invalid.
[[nodiscard]] result<std::vector<shown_listener>> set_listeners(const settings& s, gateway_options& out);
/// Puts the defaults and limits of accounts into `out`.
void set_account_limits(const settings& s, gateway_options& out);
/// set_listeners() without effect, before anything else of a node starts: a certificate that cannot be used is told
/// then, and not when the node has become a member of a cluster.
[[nodiscard]] result<void> check_listeners(const settings& s);

} // namespace burrow
