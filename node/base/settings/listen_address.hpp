// Turns the host of a listener setting into a numeric address of this machine.
#pragma once

#include "cluster/base/result.hpp"

#include <chrono>
#include <string>
#include <string_view>

namespace burrow {

/// How long a starting node waits for its address. A DNS record or a network interface may appear after it starts.
inline constexpr std::chrono::seconds own_name_patience{30};

/// Returns an address of the host, which may be numeric, that belongs to this machine; loopback only if there is no
/// other. Blocks on the resolver. Errors: config_invalid.
[[nodiscard]] result<std::string> listen_address(const std::string& host);

/// The same, but retries for own_name_patience or until the process is asked to stop. Errors name `setting`.
[[nodiscard]] result<std::string> await_listen_address(std::string_view setting, const std::string& host);

/// The errno with which a listener on this numeric address would fail, or 0.
[[nodiscard]] int bind_error(const std::string& address, std::uint16_t port);

} // namespace burrow
