// W3C Trace Context, level 1: what of it is kept with a message (native.md section 16). Invalid ones are ignored, never
// refused: a message is worth more than its trace.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <string_view>

namespace burrow {

/// version-trace id-parent id-flags in lower-case hexadecimal; any version but ff, no id all zeros.
[[nodiscard]] bool is_traceparent(std::string_view text);
/// At most 32 members `key=value` with different keys, 512 bytes in all.
[[nodiscard]] bool is_tracestate(std::string_view text);
/// Keeps them as far as they are valid; without a valid traceparent nothing.
void keep_trace(queue::message_attributes& to, std::string_view traceparent, std::string_view tracestate);

/// Refers to a message's attributes. Both parts are empty if it has no trace.
struct trace_context {
  std::string_view parent, state;
};

/// The stored trace, or else a valid one in `meta`, where the attributes of SQS and SNS are. Storing that one twice
/// would fill the quota of an account with small messages much sooner.
[[nodiscard]] trace_context message_trace(const queue::message_attributes& from);
/// Clears the stored trace if `meta` has the same one, as in a message of SQS that was read and is inserted again.
/// The result of message_trace() does not change.
void remove_duplicate_trace(queue::message_attributes& attributes);

} // namespace burrow
