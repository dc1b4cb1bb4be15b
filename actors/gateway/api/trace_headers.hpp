// The W3C trace context in the headers of a request.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "cluster/queue/types/message.hpp"

namespace burrow {

/// Stores a valid trace. A repeated `traceparent` is invalid, and repeated `tracestate` headers form one list.
void keep_trace(queue::message_attributes& to, const http_request& from);

} // namespace burrow
