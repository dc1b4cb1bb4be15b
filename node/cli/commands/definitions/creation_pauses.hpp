// The field `create_paused`, in which an export carries an operator's pause of a queue or schedule. `paused` cannot do
// that: the file would pause the object again after the operator has resumed it. No I/O.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

inline constexpr const char* creation_pause_field = "create_paused";

/// Removes the field from an item of the file. A value other than false goes into `to.creation_pauses`. Returns the
/// mistake, or an empty string.
[[nodiscard]] std::string read_queue_creation_pause(definitions::json& item, definitions& to);
[[nodiscard]] std::string read_schedule_creation_pause(definitions::json& item, definitions& to);

/// The values of the field for everything that an operator has paused in these definitions of a cluster.
[[nodiscard]] std::map<std::string, definitions::json> operator_pauses(const definitions& current);

/// Whether the file creates this queue with a pause of `direction`, which is insert or take.
[[nodiscard]] bool is_created_paused(const definitions& wanted, const std::string& queue_name,
                                     std::string_view direction);

/// Adds an operator's pause to the steps that create a queue or schedule with the field. `paused` takes precedence.
void plan_creation_pauses(const definitions& wanted, apply_plan& plan);

} // namespace burrow
