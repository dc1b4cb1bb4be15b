// OpenTelemetry carries a W3C trace context through SQS and SNS in the message attributes `traceparent` and
// `tracestate`. These functions connect them with the trace of the native API.
#pragma once

#include "actors/text/typed_attributes.hpp"

namespace burrow::aws {

/// Sets the message's trace, if the attributes have a valid one.
void read_trace_attributes(const std::vector<typed_value>& attributes, queue::message_attributes& to);

/// Adds the message's trace to its sorted attributes, unless they have their own. A consumer may pass on all that it
/// receives, so this adds only what `requested` names exactly, and stays within the ten attributes of a send.
void add_trace_attributes(const queue::message_attributes& from, const std::vector<std::string>& requested,
                          std::vector<typed_value>& attributes);

} // namespace burrow::aws
