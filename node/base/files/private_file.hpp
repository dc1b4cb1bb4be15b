// Files that only their owner may read, such as keys, and what lies beside them.
#pragma once

#include "cluster/base/result.hpp"

#include <sys/types.h>

#include <string>
#include <string_view>

namespace burrow {

/// Puts the file in the place of the old one: whole or not at all, synced, and under the mode from its first moment on.
/// A link in that place is replaced, not followed. Error: io_failed.
[[nodiscard]] result<void> write_private_file(const std::string& path, std::string_view text, ::mode_t mode = 0600);

} // namespace burrow
