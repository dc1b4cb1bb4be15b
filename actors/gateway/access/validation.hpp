// The result of validating a credential of Keystone or of an OpenID Connect issuer, and how requests wait for one.
#pragma once

#include "cluster/identity/claims.hpp"

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace burrow::keystone {
struct grant;
}

namespace burrow::authn {

struct outcome {
  identity::refusal why = identity::refusal::keystone;
  std::shared_ptr<const keystone::grant> granted{}; ///< if `why` is none, either this or `keys` is set
  std::string cause{};                              ///< for the client; empty if the usual text for `why` says it all
  std::shared_ptr<const identity::key_list> keys{}; ///< those that match an OpenID Connect token; may be empty

  /// The outcome for one request, which access rules may refuse.
  [[nodiscard]] outcome for_request(std::string_view method, std::string_view path) const;
  /// Whether no decision was possible: Keystone failed, or the project's tenant could not be created.
  [[nodiscard]] bool is_failure() const {
    return why == identity::refusal::keystone || why == identity::refusal::stale;
  }
};

/// A validation in progress, shared by all requests that wait for it. Thread-safe.
class validation {
 public:
  /// Calls `wake` once when the validation has finished, unless it is destroyed first. `wake` runs on any thread while
  /// a lock is held, so it may only pass the news on.
  class waiter {
   public:
    waiter(std::shared_ptr<validation> on, std::function<void()> wake);
    ~waiter();
    waiter(const waiter&) = delete;
    waiter& operator=(const waiter&) = delete;

   private:
    const std::shared_ptr<validation> on_;
    std::list<std::function<void()>>::iterator entry_;
  };

  void finish(outcome with);
  /// From now on only the creation of a tenant can delay it.
  void note_keystone_finished();
  /// While it is in progress: `known`, or else the cause of the delay.
  [[nodiscard]] outcome outcome_or(outcome known) const;

 private:
  mutable std::mutex mutex_;
  std::optional<outcome> outcome_;
  bool has_keystone_finished_ = false;
  std::list<std::function<void()>> waiters_;
};

/// What is known about a credential without waiting.
struct check_result {
  outcome known{};                       ///< with `pending`: what counts if the caller cannot wait, or waits too long
  std::shared_ptr<validation> pending{}; ///< null: `known` is final
};

} // namespace burrow::authn
