// Queue attributes as settings (proto/api/sqs.md sections 4.2 and 6.1). An attribute that the native API also has is
// stored as that setting, and the others through queue_values.hpp.
#pragma once

#include "actors/gateway/aws/common/input.hpp"
#include "actors/gateway/aws/sqs/queue_values.hpp"
#include "cluster/queue/types/settings.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace burrow::sqs {

/// How an account's queues are called outside.
struct naming {
  tenant_id tenant;
  std::string account; ///< 12 digits
  std::string region;
  std::uint32_t body_bytes_max = 0; ///< where nobody has set MaximumMessageSize
  bool is_anonymous = false;        ///< auth = none: all clients share one account
  using alias_test = std::function<bool(std::string_view account, std::uint64_t number)>;
  const alias_test* has_alias = nullptr; ///< as in dialect_environment

  [[nodiscard]] std::string arn_of(std::string_view queue) const;
  /// The ARN as a client wrote it (common/arn_spelling.hpp), unless that no longer names this account.
  [[nodiscard]] std::string as_written(std::string arn, std::string_view spelling) const;
  /// Whether the account part of a URL or ARN refers to this account.
  [[nodiscard]] bool is_own(std::string_view owner) const;
  /// The queue of an ARN with any partition and region. Nothing if the ARN is malformed or names another account.
  [[nodiscard]] std::optional<std::string> queue_in(std::string_view arn) const;
  /// The queue of a URL, path, ARN or bare name. Nothing if it is malformed or names another account.
  [[nodiscard]] std::optional<std::string> queue_at(std::string_view url) const;
};

[[nodiscard]] bool is_account_number(std::string_view text);
/// 1 to 80 letters, digits, hyphens and underscores.
[[nodiscard]] bool is_plain_name(std::string_view name);
/// The same, but a FIFO queue's ends with `.fifo`, which counts.
[[nodiscard]] bool is_queue_name(std::string_view name);
/// What is wrong with the name of a new queue with these attributes.
[[nodiscard]] std::optional<refusal> check_new_name(std::string_view name, const pairs& attributes);

/// An attribute that somebody has set or that has a default; nothing: else, and for counters.
[[nodiscard]] std::optional<std::string> value_of(std::string_view attribute, const queue::settings& of,
                                                  const naming& names);
/// The same with ARNs as they were written, for responses. Compare only the results of value_of().
[[nodiscard]] std::optional<std::string> shown_value_of(std::string_view attribute, const queue::settings& of,
                                                        const naming& names);
/// Names of all attributes that value_of() and counters know.
[[nodiscard]] const std::vector<std::string_view>& attribute_names();
[[nodiscard]] bool is_counter(std::string_view attribute);

/// Whether a lenient node ignores this attribute of the queue, because it is unknown or cannot be set.
[[nodiscard]] bool is_ignorable_attribute(std::string_view queue, const std::string& name, const std::string& value);
/// Removes those attributes from a request.
void remove_unknown_attributes(std::string_view queue, input& request);

/// Adds the change of these attributes of a queue to `out`, which is to be merged into `now`.
[[nodiscard]] std::optional<refusal> change_attributes(const pairs& given, std::string_view queue,
                                                       const queue::settings& now, const naming& names,
                                                       queue::settings_change& out);

/// Notes when the attributes were changed, and the queue was made.
void note_times(const queue::settings& now, instant at, queue::settings_change& out);

/// Whether the RedriveAllowPolicy of a dead-letter queue lets this one send to it.
[[nodiscard]] bool allows_source(const queue::settings& target, std::string_view source, const naming& names);

/// The attribute Policy after an AddPermission or RemovePermission request. Empty if no statement is left.
[[nodiscard]] std::variant<std::string, refusal> policy_after(const input& request, std::string_view current,
                                                              const std::string& queue_arn);

/// Replaces the queue name in each source of the RedriveAllowPolicy with what `shown` returns for it.
void rename_allowed_sources(queue::settings& of, const std::function<std::string_view(std::string_view)>& shown);

[[nodiscard]] std::int64_t seconds_in(const queue::settings& of, std::string_view attribute);

} // namespace burrow::sqs
