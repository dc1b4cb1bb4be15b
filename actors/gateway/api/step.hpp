// How a handler describes a request of several operations without running any. It returns a step: a response, a
// refusal, or an operation together with a function that turns the operation's result into the next step.
#pragma once

#include "actors/gateway/api/dialect.hpp"

#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>

namespace burrow {

/// A request that loses a race reads again, this many times in all.
inline constexpr unsigned step_attempts_max = 8;

/// A dialect's own type for errors. Its namespace has the function that writes the response.
template <class Refusal>
concept dialect_refusal = requires(const Refusal& why, const http_request& request) {
  { refusal_response(why, request) } -> std::same_as<http_response>;
};

/// The constructors are implicit, so that a handler can return any kind of step.
struct step {
  step(http_response done) // NOLINT
      : response(std::move(done)) {}
  step(error why) // NOLINT
      : failure(std::move(why)) {}
  template <dialect_refusal Refusal>
  step(Refusal why) // NOLINT
      : refuse([why = std::move(why)](const http_request& request) { return refusal_response(why, request); }) {}
  step(std::shared_ptr<operation> first, std::function<step(const operation_result&)> rest)
      : what(std::move(first))
      , then(std::move(rest)) {}

  [[nodiscard]] bool is_refusal() const { return failure || refuse; }

  // Exactly one of these four is set.
  std::optional<http_response> response;
  std::optional<error> failure;
  std::function<http_response(const http_request&)> refuse;
  std::shared_ptr<operation> what;

  std::function<step(const operation_result&)> then;
  bool allow_cached_settings = false;
  std::shared_ptr<const queue::subscription_view> tested; ///< as in plan
  /// What this operation and the later ones need of the sender. For an unsigned request, not in the first step.
  std::optional<identity::demand> needs;
};

/// The outcome of an operation that asked for the bodies of its messages.
struct message_bodies {
  const operation_result& outcome;
};

/// Runs an operation. An error ends the request; otherwise `then` gets the result. If `then` also takes
/// message_bodies, the operation asks for them. It may instead take the whole operation_result.
template <class Result, class Then>
[[nodiscard]] step perform(std::shared_ptr<operation> what, Then then) {
  what->want_bodies = std::is_invocable_v<Then, const Result&, message_bodies>;
  if (std::holds_alternative<queue::take>(what->what)) what->client = std::make_shared<client_presence>();
  return {std::move(what), [next = std::move(then)](const operation_result& outcome) -> step {
            const auto* const found = std::get_if<Result>(&outcome.what);
            if (found == nullptr) return outcome.failed() ? *outcome.failed() : error{errc::corrupt};
            if constexpr (std::is_invocable_v<Then, const Result&, message_bodies>)
              return next(*found, message_bodies{outcome});
            else if constexpr (std::is_invocable_v<Then, const Result&, const operation_result&>)
              return next(*found, outcome);
            else
              return next(*found);
          }};
}

template <class Result, class Then>
[[nodiscard]] step perform(queue_ref target, operation_body body, Then then) {
  auto what = std::make_shared<operation>();
  what->queue = std::move(target);
  what->what = std::move(body);
  return perform<Result>(std::move(what), std::move(then));
}

/// If the operation of `first` fails, `recover` decides what follows.
[[nodiscard]] step on_failure(step first, std::function<step(const error&)> recover);

/// The progress of a request through its steps. A dialect derives from it to add what its handlers refer to, and calls
/// start(), resume() and finish() from its begin(), goes_on() and finish().
class step_sequence : public dialect_context {
 public:
  /// Puts the response into the plan, or else the first operation and the sequence.
  static void start(std::unique_ptr<step_sequence> sequence, step first, const http_request& request, plan& out);
  [[nodiscard]] static bool resume(const http_request& request, plan& current, const operation_result& outcome);
  [[nodiscard]] static http_response finish(const plan& current);

 private:
  [[nodiscard]] virtual http_response failure_response(const error& why, const http_request& request) const = 0;
  /// Puts the step's operation into the plan. False: the step was the last one.
  bool advance(step next, const http_request& request, plan& out);

  std::function<step(const operation_result&)> then_;
  http_response response_;
};

} // namespace burrow
