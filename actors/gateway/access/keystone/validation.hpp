// The result of validating a token or an EC2 signature, and how requests wait for one.
#pragma once

#include "actors/gateway/access/keystone/access_rules.hpp"
#include "cluster/identity/access.hpp"

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace burrow::keystone {

/// What a valid token or EC2 credential allows. At least one of the two credentials is set, except in the grant
/// for the pre-signed URLs of a project.
struct grant {
  std::string account;                       ///< the id of the project
  identity::table::credential_ptr member{};  ///< its role in that account
  identity::table::credential_ptr manager{}; ///< the role operator, for an admin of the project keystone.operators
  instant expires{};
  std::string ec2_secret{};                        ///< set only if Keystone lets Burrow read it
  std::optional<std::vector<access_rule>> rules{}; ///< if set, only requests that one of them allows

  /// The credential that counts for a request. An operator who uses the public API in their own project acts as its
  /// member, because OpenStack clients expect the token to select the project.
  [[nodiscard]] const identity::table::credential_ptr& credential_for(const identity::demand& what,
                                                                      bool on_admin_listener) const;
};

struct outcome {
  identity::refusal why = identity::refusal::keystone;
  std::shared_ptr<const grant> granted{}; ///< set if and only if `why` is none
  std::string cause{};                    ///< for the client; empty if the usual text for `why` says it all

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

} // namespace burrow::keystone
