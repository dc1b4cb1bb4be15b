// What to write in a definitions file instead of text that was pasted from a CloudFormation template.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

/// Empty unless a function such as Fn::GetAtt stands for a subscription's dead-letter queue. That is no error, because
/// releases have accepted it, and nodes start with such files.
[[nodiscard]] std::string function_target_warning(const definitions::json& item);

/// Appends advice to the reason for which the attributes under `sqs` or `sns` were refused, if there is any.
[[nodiscard]] std::string with_template_advice(std::string reason, const definitions::json& attributes);

} // namespace burrow
