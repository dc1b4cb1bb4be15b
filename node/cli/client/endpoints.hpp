// An endpoint can be a comma-separated list of nodes. A command chooses one, and chooses again before a retry.
#pragma once

#include "node/cli/client/invocation.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// Never empty. An endpoint without a scheme gets https://, unless it is on this machine, so that no key travels in
/// clear.
[[nodiscard]] std::vector<std::string> split_endpoints(std::string_view list);

/// `endpoint` need not have a scheme.
[[nodiscard]] bool is_loopback_endpoint(std::string_view endpoint);

struct endpoint_list {
  std::string urls;
  std::string source; ///< as `burrow context show` prints it

  [[nodiscard]] bool is_default() const { return source == "default"; }
};

/// The first of --endpoint, --context, BURROW_ENDPOINT, BURROW_CONTEXT, the context in use, and this machine's node.
/// Passwords are masked, because no request uses them.
[[nodiscard]] endpoint_list endpoint_list_of(const cli_context& context);
/// A copy that names the selected endpoints and context, so that `burrow context use` cannot move a running command to
/// another cluster. Its `endpoint` is empty for the default.
[[nodiscard]] cli_context with_fixed_endpoints(cli_context context);
/// The first node of the list that is ready.
[[nodiscard]] std::string endpoint_of(const cli_context& context);

} // namespace burrow
