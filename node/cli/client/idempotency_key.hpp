// The idempotency keys that the CLI generates.
#pragma once

#include <string>

namespace burrow {

/// The time and 80 random bits, as 32 hexadecimal digits. A node stores keys in order, and writes neighbouring ones
/// with less work.
[[nodiscard]] std::string new_idempotency_key();

} // namespace burrow
