// What to write in a definitions file instead of text that was pasted from a CloudFormation template.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

/// Empty unless the value is or contains a function such as Fn::GetAtt or Ref.
[[nodiscard]] std::string template_function_advice(const definitions::json& value);

/// Appends advice to the reason for which the attributes under `sqs` or `sns` were refused, if there is any.
[[nodiscard]] std::string with_template_advice(std::string reason, const definitions::json& attributes);

} // namespace burrow
