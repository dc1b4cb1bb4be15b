// The jobs, requests and responses that the parts of `burrow work` exchange. Times are those of the monotonic clock.
#pragma once

#include "cluster/base/time.hpp"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::work {

/// The longest `after` and `hide` that a node accepts.
inline constexpr std::uint64_t seconds_max = 1'209'600;
/// A node keeps this much of an error.
inline constexpr std::size_t error_bytes_max = 1024;
/// In one request.
inline constexpr std::size_t entries_max = 100;

struct claimed_message {
  std::string id, receipt, body, content_type, group, meta, traceparent;
  std::uint64_t attempt = 0;
  std::string content_encoding{}, tracestate{};
  std::uint64_t expired_claims = 0;
  std::string last_progress{}; ///< JSON, or empty
  bool keeps_reports = false;  ///< its queue keeps results and progress
  bool is_named = false;       ///< the node has stored the worker's name, and so accepts running times
};

enum class outcome : std::uint8_t { done, retry, reject, release };

constexpr std::string_view name_of(outcome kind) {
  constexpr std::array<std::string_view, 4> names{"done", "retry", "reject", "release"};
  return names.at(static_cast<std::size_t>(kind));
}

/// A result or a progress. At most one of the members is set.
struct reported_value {
  std::string json{};
  std::string_view omitted{}; ///< one of the reasons below
};
inline constexpr std::string_view omitted_too_large = "too_large", omitted_invalid = "invalid";

struct job_result {
  outcome kind = outcome::done;
  std::optional<std::uint64_t> after{}; ///< seconds
  std::string error{};
  bool never_started = false;   ///< the command or URL is at fault, not the job
  bool was_interrupted = false; ///< it was cancelled before it ended by itself; `error` is the end of its output
  reported_value value{};       ///< only with outcome::done
};

/// Each lane has its own connection and at most one request in flight.
enum class lane : std::uint8_t { poll, settle, extend };
inline constexpr std::size_t lane_count = 3;

struct request_entry {
  std::uint64_t job = 0;
  std::string id, receipt;
  job_result result;      ///< not used by lane::extend
  std::string progress{}; ///< only for lane::extend
  std::optional<duration> running{};
};

/// `~extend` on lane::extend, and otherwise `~settle`.
struct request {
  lane via = lane::poll;
  std::vector<request_entry> entries;
  std::size_t limit = 0; ///< messages to claim
  duration hide{}, wait{}, timeout{};
  std::string key;    ///< Idempotency-Key; may be empty
  std::string worker; ///< Burrow-Worker; may be empty
  std::size_t endpoint = 0;
};

/// The status of a request, of one entry or of a claim.
struct request_status {
  int code = 0; ///< 0 if there was no valid response
  std::string type{}, text{};

  [[nodiscard]] bool ok() const { return code >= 200 && code < 300; }
};

struct entry_result {
  request_status status;
  std::string state;
  std::uint64_t hide = 0;
};

struct response {
  request_status status;
  std::optional<duration> retry_after;
  bool is_misconfigured = false;     ///< a certificate was rejected
  bool is_key_replaceable = false;   ///< the key is read from a file again after a 401
  std::vector<entry_result> results; ///< one for each entry, if the status is ok
  std::vector<claimed_message> messages;
  std::optional<request_status> take_error;
  bool is_fifo = false;
  std::uint64_t max_claims = 0; ///< 0 if there is no limit, or it is unknown
};

/// The end of a job that ran.
struct job_report {
  std::string id;
  std::uint64_t attempt = 0;
  std::string_view result; ///< an outcome, or `lost`
  std::string state;       ///< of the message; empty if it is unknown
  std::uint64_t hide = 0;
  duration elapsed{};
  std::string error;
};

} // namespace burrow::work
