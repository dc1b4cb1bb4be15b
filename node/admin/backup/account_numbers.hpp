// Keeps the ARNs and queue URLs of a restored tenant valid: its account numbers in the backup become aliases.
#pragma once

#include "actors/identity/identity_changes.hpp"
#include "cluster/backup/read.hpp"

namespace burrow {

/// The tenant's number and aliases; none if the account had no tenant. Errors: those of backup::read_shard().
[[nodiscard]] result<std::vector<std::uint64_t>>
read_account_numbers(backup::target& from, const backup::manifest& contents, const tenant_id& account);

/// Errors: account_not_found, too_large, and those of identity_changes::change().
[[nodiscard]] result<void> add_account_aliases(identity_changes table, const tenant_id& account,
                                               const std::vector<std::uint64_t>& numbers);

} // namespace burrow
