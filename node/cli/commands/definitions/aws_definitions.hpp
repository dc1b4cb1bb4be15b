// Translates the fields `sqs` and `sns` of a file for `burrow apply`, which have Amazon's attribute names, into the
// native fields. Both expansions remove those fields from the item, and return its mistake or an empty string. No I/O.
#pragma once

#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

[[nodiscard]] std::string expand_aws_queue(definitions::json& item);
/// Also lists in `named` the fields that the file has, directly or through an attribute.
[[nodiscard]] std::string expand_aws_subscription(definitions::json& item);

/// If the file belongs to ElasticMQ or CloudFormation, says so, and how to declare its queues. Otherwise empty.
[[nodiscard]] std::string foreign_file_advice(std::string_view text);

/// Removes the SQS attributes of a queue that a node for tests ignores in a request, with a warning for each.
void remove_ignorable_attributes(definitions::json& item, std::vector<std::string>& warnings);

} // namespace burrow
