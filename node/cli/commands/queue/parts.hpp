// `burrow queue parts`, and how other commands lead to it.
#pragma once

#include "node/cli/commands/command.hpp"

namespace burrow {

[[nodiscard]] cli_command part_list_verb();

/// Prints the commands that list the parts of a job. `job` may have the member `parts`.
void print_part_advice(const named_queue& holder, const std::string& id, const cli_json& job);

} // namespace burrow
