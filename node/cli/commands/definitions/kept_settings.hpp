// What `burrow apply` keeps of a queue or subscription although the file omits it: the values that the SQS, SNS and
// Zaqar APIs manage, the limits of endings, and a pause that an operator has set. No I/O.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

/// The settings of the file with the values of those APIs and those limits. Adds notes about them to the plan.
[[nodiscard]] definitions::json with_kept_settings(const std::string& name, const definitions::json& current,
                                                   definitions::json wanted, apply_plan& plan);
/// Likewise for a subscription.
[[nodiscard]] definitions::json with_kept_fields(const definitions::json& current, definitions::json wanted);

/// The queues that the file refers to, and that would stop working without their settings: SQS and SNS take such a
/// queue or topic for deleted. Each maps to the name of an item that refers to it.
[[nodiscard]] std::map<std::string, std::string> queues_needing_settings(const definitions& current,
                                                                         const definitions& wanted);

/// Those of them that `apply` creates again if they were deleted. An export also lists the subscriptions that
/// applications have left behind, and their queues would only collect copies.
[[nodiscard]] std::map<std::string, std::string> receivers_to_restore(const definitions& current, definitions wanted);

/// The directions in which an operator has paused the queue: insert, take, both or none.
[[nodiscard]] std::vector<std::string> held_directions(const definitions::json& settings);
/// Adds those pauses to the settings of the file, unless it ends them, and reports them in the plan.
void keep_holds(const definitions& file, const std::string& name, const definitions::json& current,
                definitions::json& wanted, apply_plan& plan);
/// Only with the pauses that were declared. An export must neither repeat an operator's pause nor end a later one.
[[nodiscard]] definitions::json exported_settings(definitions::json settings);
/// Without the properties that mark a pause as an operator's.
[[nodiscard]] definitions::json without_holds(definitions::json settings);

/// Drops or caps the settings that a node would refuse because they could not take effect, with a warning for each.
/// Exports contain them. Those that the queue already has stay.
void correct_idle_settings(const std::string& name, const definitions::json& current, definitions::json& wanted,
                           apply_plan& plan);

/// Before 0.4.0, Zaqar stored a default ttl or delay exactly as the native API does. Adds a note if `wanted` resets one
/// that could have come from there.
void note_unmarked_zaqar_defaults(const std::string& name, const definitions::json& current,
                                  const definitions::json& wanted, apply_plan& plan);

} // namespace burrow
