// How a handler describes its work without doing any. It returns a step: a response, or an operation together with a
// function that turns the operation's result into the next step.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/zaqar/query_string.hpp"
#include "actors/gateway/zaqar/signed_url.hpp"
#include "cluster/identity/credential.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>

namespace burrow::zaqar {

/// What all requests of a thread share.
struct tools {
  queue::defaults defaults;
  queue::dedupe_bounds claim_bounds;
  const sealer& seals;
  url_signer urls;
  bool authenticates = false;
  subscription_rules subscriptions;
};

/// A request whose headers have passed the checks. It lives until the response, so steps may refer to it.
struct request {
  const tools& with;
  const http_request& http;
  query_string query;
  std::string account{}, client{};
  std::string queue{};   ///< empty if the path names none
  std::string_view id{}; ///< the path's message, claim or subscription, not decoded

  [[nodiscard]] std::string queue_path() const { return "/v2/queues/" + queue; }
  [[nodiscard]] queue_ref ref() const { return {account, queue}; }
};

struct step {
  step(http_response done) // NOLINT: implicit, so that handlers can return either
      : response(std::move(done)) {}
  step(const refusal& why) // NOLINT
      : response(error_response(why)) {}
  step(std::shared_ptr<operation> first, std::function<step(const operation_result&)> rest)
      : what(std::move(first))
      , then(std::move(rest)) {}

  std::optional<http_response> response;
  std::shared_ptr<operation> what;
  std::function<step(const operation_result&)> then;
  bool allow_cached_settings = false;
  /// A right that this operation needs beyond that of its route. Not for the first step.
  std::optional<identity::right> need;
};

using handler = step (*)(request&);
/// The outcome of an operation that asked for the bodies of its messages.
struct message_bodies {
  const operation_result& outcome;
};

/// A request that loses a race reads again, this many times in all.
inline constexpr unsigned attempts_max = 8;

/// Runs an operation. An error ends the request; otherwise `then` gets the result. If `then` also takes
/// message_bodies, the operation asks for them. It may instead take the whole operation_result.
template <class Result, class Then>
[[nodiscard]] step perform(queue_ref target, operation_body body, Then then) {
  constexpr bool wants_bodies = std::is_invocable_v<Then, const Result&, message_bodies>;
  auto what = std::make_shared<operation>();
  what->queue = std::move(target);
  what->what = std::move(body);
  what->want_bodies = wants_bodies;
  if (std::holds_alternative<queue::take>(what->what)) what->client = std::make_shared<client_presence>();
  return {std::move(what), [next = std::move(then)](const operation_result& outcome) -> step {
            const auto* const found = std::get_if<Result>(&outcome.what);
            if (found == nullptr) return refusal_of(outcome.failed() ? *outcome.failed() : error{errc::corrupt});
            if constexpr (std::is_invocable_v<Then, const Result&, message_bodies>)
              return next(*found, message_bodies{outcome});
            else if constexpr (std::is_invocable_v<Then, const Result&, const operation_result&>)
              return next(*found, outcome);
            else
              return next(*found);
          }};
}

} // namespace burrow::zaqar
