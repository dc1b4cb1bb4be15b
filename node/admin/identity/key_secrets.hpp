// The sealed secrets of tenants' keys, as an operator looks after them: moved to the last key, and what doctor says.
#pragma once

#include "actors/identity/identity_changes.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <cstdint>
#include <vector>

namespace burrow {

/// Seals with the last key what another one has sealed and can be opened here. Errors: those of change_keys().
[[nodiscard]] result<identity_changes::round> reseal(identity_changes table, const identity_store& known,
                                                     std::uint16_t from);

/// Keys whose secret this node cannot open, and what doctor says of them.
[[nodiscard]] std::size_t count_locked_secrets(const identity_store& known);
[[nodiscard]] std::vector<finding> secrets_locked(const identity_store& known);
/// Keys whose secret was sealed by a key that lies beside it on the disk, and so in each backup.
[[nodiscard]] std::size_t count_readable_secrets(const identity_store& known);
[[nodiscard]] std::vector<finding> secrets_readable(const identity_store& known);

} // namespace burrow
