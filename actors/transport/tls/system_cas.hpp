// Finds the system's CA bundle. The libraries know only Debian's location, but the archive runs on other systems too.
#pragma once

namespace burrow {

/// The first of the usual files that exists, or else Debian's, which may be installed later. It is chosen once.
[[nodiscard]] const char* system_ca_bundle();

} // namespace burrow
