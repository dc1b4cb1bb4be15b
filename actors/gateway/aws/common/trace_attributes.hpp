// OpenTelemetry carries a W3C trace context through SQS and SNS in the message attributes `traceparent` and
// `tracestate`. This returns the trace of the native API in them; message_trace() reads it from them.
#pragma once

#include "actors/text/typed_attributes.hpp"

namespace burrow::aws {

/// Adds the message's trace to its sorted attributes, unless they have their own. A consumer may pass on all that it
/// receives, so this adds only what `requested` names exactly, and stays within the ten attributes of a send.
void add_trace_attributes(const queue::message_attributes& from, const std::vector<std::string>& requested,
                          std::vector<typed_value>& attributes);

} // namespace burrow::aws
