// What a handler of the native API gets, and what all handlers use. A handler returns a step (api/step.hpp).
#pragma once

#include "actors/common/node_limits.hpp"
#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/api/step.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/api/warning.hpp"
#include "actors/gateway/native/native_routes.hpp"
#include "actors/gateway/native/parameters.hpp"
#include "cluster/queue/types/version.hpp"

#include <array>

namespace burrow {

/// The dialect's own settings, and what it uses of the dialect_environment.
struct native_options {
  std::string zone;
  std::vector<seal_key> seal_keys;
  queue::defaults defaults;
  bool public_metrics = false;
  queue::dedupe_bounds dedupe{};
  bool unknown_parameters = false; ///< compat.unknown_parameters
  bool identity = false;           ///< auth is on: the document says what is asked for
  sealer::life_of account_life{};
  bool rates = false; ///< accounts have rates, and answers tell of them
  std::size_t waiters_max = limits::waiters_per_tenant_max;
  bool partial_redrives = false; ///< somebody carries them out
  subscription_rules subscriptions{};
  std::function<std::uint16_t()> machine_version{};
  std::uint64_t schedules_max = queue::schedules_per_account_default; ///< of an account; 0 = no limit
};

/// Lets a problem be a step. For invalid_json it adds the position of a syntax error.
[[nodiscard]] http_response refusal_response(problem why, const http_request& http);

} // namespace burrow

namespace burrow::native {

/// What all requests of a thread share.
struct tools {
  std::uint16_t version; ///< of the machine; `options` has the defaults that go with it
  native_options options;
  sealer seals;
  std::string settings_tag; ///< stands for the server's defaults in each ETag of settings
  /// /openapi.json without and with /metrics. Each is empty until it is first requested.
  mutable std::array<std::string, 2> openapi_documents{};
};

/// A request whose path and query are valid. It lives until the response, so steps may refer to it.
struct request final : step_context {
  request(const tools& shared, http_request& received)
      : with(shared)
      , http(received) {}

  [[nodiscard]] http_response failure_response(const error& why, const http_request& /*http*/) const override;
  void add_headers(http_response& response, const operation_result& last) const override;
  void add_warnings(http_response& response) const;

  /// The parameter, or else `all` for a read and `none` for a change.
  [[nodiscard]] detail_level detail() const {
    return query.detail.value_or(is_safe(http.method) ? detail_level::all : detail_level::none);
  }
  [[nodiscard]] bool shows_bodies() const { return detail() >= detail_level::body; }
  [[nodiscard]] bool prefers(std::string_view preference) const { return http.prefers(preference); }
  /// Whether the Content-Type is absent or JSON, or for a PATCH a merge patch.
  [[nodiscard]] bool has_json_type() const;

  const tools& with;
  http_request& http;
  queue_ref queue; ///< as far as the path names one
  std::string id;  ///< as in target_path
  parameters query;

  // Set by handlers.
  std::optional<bool> is_for_topic; ///< only if an insert has had to find out
  std::vector<warning> warnings;
  event_source next_events; ///< as in plan
};

/// Fills in `r.query`, and refuses the parts of the request that its row in the route table would not read.
[[nodiscard]] std::optional<problem> read_request(request& r, place_kind place, const native_method& row);

/// Whether a Content-Type says application/json, with or without parameters.
[[nodiscard]] bool is_json(std::string_view content_type);

[[nodiscard]] inline problem refusal(problem_type type, std::string detail = {}) {
  return {type, std::move(detail), {}};
}
[[nodiscard]] inline problem invalid_request(std::string detail) {
  return refusal(problem_type::invalid_parameter, std::move(detail));
}
/// In a queue without messages, a message is missing as in any other.
[[nodiscard]] inline problem_type problem_of_message(errc code) {
  return code == errc::queue_not_found ? problem_type::message_not_found : problem_of(code);
}

[[nodiscard]] http_response empty_response(int status = 204);
[[nodiscard]] http_response json_response(int status, std::string body);
/// With Cache-Control: no-store.
[[nodiscard]] http_response uncached_json(int status, std::string body);
/// Adds Burrow-Durability to the response to a change, if that has succeeded.
[[nodiscard]] http_response with_durability(http_response response);
void add_replayed(http_response& response);
/// Adds Burrow-Keep-Finished, unless the setting is off.
void add_keep_finished(http_response& response, std::uint32_t seconds);
/// Adds the Link to the same list from `cursor` on.
void add_next_link(http_response& response, const http_request& http, std::string_view cursor);

[[nodiscard]] inline std::string_view body_at(const operation_result& outcome, std::size_t index) {
  return index < outcome.bodies.size() ? outcome.bodies[index].view() : std::string_view{};
}

} // namespace burrow::native
