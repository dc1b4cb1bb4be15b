// The rules for subscriptions that all dialects share: which options are valid, the commands that store them, and the
// problems that their replies mean. The dispatcher chooses ids, and access/queue_rights.hpp applies a key's patterns.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "actors/webhooks/rules/policy.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

struct operation_result;

/// A change that loses a race reads the subscription again, this many times in all.
inline constexpr unsigned subscription_change_attempts_max = 8;

/// An option that was refused. The explanation uses no dialect's field names.
struct invalid_option {
  std::string_view name; ///< the member of queue::subscription_options
  std::string explanation;
};

struct subscription_rules {
  std::shared_ptr<const webhooks::policy> policy = webhooks::policy::standard();
  queue::defaults defaults{};
  std::uint64_t per_account_max = queue::subscriptions_per_account_default; ///< 0 = no limit

  /// `stored` is null for a new subscription. A URL that stays the same is not checked again, so that a subscription
  /// can still be changed after webhooks.allow was narrowed. The sender checks each connection in any case.
  [[nodiscard]] std::optional<invalid_option> check(std::string_view source, const queue::subscription_options& wanted,
                                                    const queue::subscription_options* stored) const;
  /// This and change() encrypt the headers. The caller adds the secret of a URL.
  [[nodiscard]] queue::subscribe creation(queue::subscription_options options) const;
  /// A command that changes nothing until the caller sets members.
  [[nodiscard]] queue::subscribe change(std::string id) const;
  /// Replaces the options, unless the subscription has changed since it was read.
  [[nodiscard]] queue::subscribe change(const queue::subscription_view& read,
                                        queue::subscription_options options) const;
  /// With the values of its headers and its previous secret, if this node can decrypt them. A URL's password is masked.
  [[nodiscard]] queue::subscription_view shown(queue::subscription_view view) const;
  /// For a reply whose problem is not errc::ok.
  [[nodiscard]] problem refusal(const queue::subscription_reply& reply) const;
};

[[nodiscard]] queue::subscribe subscription_deletion(std::string id);
/// Whether a subscription could have this id.
[[nodiscard]] bool is_subscription_id(std::string_view text);
/// For errc::too_many_subscriptions.
[[nodiscard]] std::string topic_limit_text();
/// For errc::too_many_copies.
[[nodiscard]] problem too_many_copies_problem();

} // namespace burrow
