// Where log lines go: standard error, one line an event, never one a message. Bodies, receipts and secrets do not
// occur. The access log is another matter: off as shipped, a line a request, written by a thread of its own.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

enum class log_format : std::uint8_t { text, json };

/// `level`: debug, info, warn or error. Call once, before anything logs.
void start_logging(const std::string& level, log_format format);

/// Logs a line whatever the level is.
void log_always(std::string_view message);

/// Writes the access log; any thread. Never waits: where standard error is slower than the requests, the oldest lines
/// that wait are dropped, and how many is said at the end.
[[nodiscard]] answered_sink access_log();

} // namespace burrow
