// Ports for tests that close a listener and then use its port again. The kernel could give an ephemeral port to an
// outgoing connection in between, so these lie below that range, and below those of test/support/ports.py.
#pragma once

#include <cstdint>

namespace burrow::test {

/// A free loopback port, different from the last 999 that this process got. 0 if none is free.
[[nodiscard]] std::uint16_t reusable_port();

} // namespace burrow::test
