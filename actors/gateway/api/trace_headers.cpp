#include "actors/gateway/api/trace_headers.hpp"

#include "actors/text/ascii.hpp"
#include "actors/text/trace_context.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow {

void keep_trace(queue::message_attributes& to, const http_request& from) {
  std::string_view parent;
  std::string state;
  for (const auto& [name, value] : from.fields) {
    if (equal_ignoring_case(name, "traceparent")) {
      if (!parent.empty()) return;
      parent = value;
    } else if (equal_ignoring_case(name, "tracestate") && state.size() <= limits::tracestate_bytes_max) {
      if (!state.empty()) state += ',';
      state += value;
    }
  }
  keep_trace(to, parent, state);
}

} // namespace burrow
