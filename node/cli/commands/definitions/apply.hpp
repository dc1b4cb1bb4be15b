// The parts of `burrow apply` that `burrow serve --definitions` uses too.
#pragma once

#include "node/cli/client/client.hpp"
#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

/// `-` is standard input. An error names the file.
[[nodiscard]] definitions read_definitions_file(const std::string& path, bool is_for_dev = false);
/// Fails unless new secrets can be written to the directory.
void check_keys_directory(const std::string& directory);

/// Applies without asking or pruning, and writes the plan to the log. `keys_to` may be empty. A difference that remains
/// is only a warning. Errors: config_invalid if nothing was changed because a step would be refused, else unavailable.
[[nodiscard]] result<void> apply_unattended(cli_client& client, definitions wanted, const std::string& keys_to);

} // namespace burrow
