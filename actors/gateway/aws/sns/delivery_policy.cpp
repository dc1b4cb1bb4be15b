#include "actors/gateway/aws/sns/delivery_policy.hpp"

#include "actors/gateway/aws/sns/url_subscription.hpp"
#include "actors/text/json_document.hpp"
#include "actors/webhooks/rules/retry.hpp"

#include <algorithm>
#include <array>

namespace burrow::sns {
namespace {

using policy_json = nlohmann::ordered_json;

constexpr std::string_view inherited_policy_option = "TopicDeliveryPolicy";
constexpr std::uint32_t policy_retries_max = 100, policy_delay_s_max = 3600;
constexpr std::uint32_t policy_retries_default = 3, policy_delay_s_default = 20;
constexpr std::size_t policy_content_type_bytes_max = 256;
/// In the order of queue::backoff_function.
constexpr std::array<std::string_view, 4> backoff_function_names = {"linear", "arithmetic", "geometric", "exponential"};

struct policy_part_names {
  const char *retry, *throttle, *request;
};
constexpr policy_part_names parts_of_subscription{"healthyRetryPolicy", "throttlePolicy", "requestPolicy"};
constexpr policy_part_names parts_of_topic{"defaultHealthyRetryPolicy", "defaultThrottlePolicy",
                                           "defaultRequestPolicy"};

/// Each part is empty or 0 if the policy lacks it.
struct delivery_policy {
  std::optional<queue::retry_policy> retry;
  std::uint32_t rate = 0;
  std::string content_type;
  bool disables_overrides = false;
};

/// Null counts as absent, as it does in Amazon's effective policies. Unknown members are ignored.
class delivery_policy_reader {
 public:
  delivery_policy_reader(std::string_view text, policy_owner owner) {
    if (text.empty()) return;
    const auto root = parse_json(text, json_request_limits);
    if (!root.is_object()) refuse("failed to parse JSON.");
    const bool is_topic = owner == policy_owner::topic;
    const policy_json& parts = is_topic ? object(root, "http") : root;
    const policy_part_names& names = is_topic ? parts_of_topic : parts_of_subscription;
    if (const auto& retry = object(parts, names.retry); !retry.empty()) read_retry(retry);
    policy.rate = number(object(parts, names.throttle), "maxReceivesPerSecond", 1, queue::webhook_rate_max, 0);
    read_content_type(member(object(parts, names.request), "headerContentType"));
    const auto& disables = member(parts, "disableSubscriptionOverrides");
    if (!disables.is_null() && !disables.is_boolean()) refuse("disableSubscriptionOverrides must be true or false");
    policy.disables_overrides = disables == true;
  }

  delivery_policy policy;
  std::string mistake; ///< the first

 private:
  void refuse(std::string reason) {
    if (mistake.empty()) mistake = std::move(reason);
  }

  static const policy_json& member(const policy_json& parent, const char* name) {
    static const policy_json absent;
    const auto found = parent.find(name);
    return found == parent.end() ? absent : *found;
  }

  const policy_json& object(const policy_json& parent, const char* name) {
    const auto& value = member(parent, name);
    if (!value.is_null() && !value.is_object()) refuse(std::string{name} + " must be an object");
    return value;
  }

  std::uint32_t number(const policy_json& parent, const char* name, std::uint32_t low, std::uint32_t high,
                       std::uint32_t fallback) {
    const auto& value = member(parent, name);
    if (value.is_number_integer() && value.get<std::int64_t>() >= low && value.get<std::int64_t>() <= high)
      return value.get<std::uint32_t>();
    if (!value.is_null())
      refuse(std::string{name} + " must be an integer between " + std::to_string(low) + " and " + std::to_string(high));
    return fallback;
  }

  void read_retry(const policy_json& given) {
    queue::retry_policy& retry = policy.retry.emplace();
    const auto longest = number(given, "maxDelayTarget", 1, policy_delay_s_max, policy_delay_s_default);
    retry.min_delay_s =
        number(given, "minDelayTarget", 1, policy_delay_s_max, std::min(longest, policy_delay_s_default));
    retry.max_delay_s = member(given, "maxDelayTarget").is_null() ? std::max(longest, retry.min_delay_s) : longest;
    if (retry.min_delay_s > retry.max_delay_s) refuse("minDelayTarget must not be greater than maxDelayTarget");
    retry.no_delay_retries = number(given, "numNoDelayRetries", 0, policy_retries_max, 0);
    retry.min_delay_retries = number(given, "numMinDelayRetries", 0, policy_retries_max, 0);
    retry.max_delay_retries = number(given, "numMaxDelayRetries", 0, policy_retries_max, 0);
    const auto total = number(given, "numRetries", 0, policy_retries_max, policy_retries_default);
    const auto fixed = retry.no_delay_retries + retry.min_delay_retries + retry.max_delay_retries;
    if (fixed > total)
      refuse("numRetries must be at least the sum of numNoDelayRetries, numMinDelayRetries and numMaxDelayRetries");
    retry.backoff_retries = total - std::min(total, fixed);
    const auto& function = member(given, "backoffFunction");
    if (function.is_null()) return;
    const auto name = function.is_string() ? function.get<std::string>() : std::string{};
    const auto* const known = std::ranges::find(backoff_function_names, name);
    if (known == backoff_function_names.end())
      return refuse("backoffFunction must be linear, arithmetic, geometric or exponential");
    retry.backoff = static_cast<queue::backoff_function>(known - backoff_function_names.begin());
  }

  void read_content_type(const policy_json& given) {
    if (given.is_null()) return;
    const auto type = given.is_string() ? given.get<std::string>() : std::string{};
    const bool is_printable = std::ranges::all_of(type, [](char c) { return c >= 0x20 && c < 0x7F; });
    if (!is_printable || type.size() > policy_content_type_bytes_max || type.find('/') == std::string::npos)
      return refuse("headerContentType must be a media type");
    policy.content_type = type;
  }
};

/// The schedule of webhooks::retry_delay() without a policy, which doubles ten times from 5 s and then stays at 1 h.
queue::retry_policy own_retry_schedule(std::uint32_t attempts) {
  const std::uint32_t doubling = std::min(attempts - 1, 10U);
  return {0, 0, 5, policy_delay_s_max, attempts - 1 - doubling, queue::backoff_function::exponential, doubling};
}

policy_json retry_policy_json(const queue::retry_policy& retry, std::uint32_t attempts) {
  return {{"minDelayTarget", retry.min_delay_s},
          {"maxDelayTarget", retry.max_delay_s},
          {"numRetries", attempts - 1},
          {"numMaxDelayRetries", retry.max_delay_retries},
          {"numNoDelayRetries", retry.no_delay_retries},
          {"numMinDelayRetries", retry.min_delay_retries},
          {"backoffFunction", std::string{backoff_function_names.at(static_cast<std::size_t>(retry.backoff))}}};
}

policy_json request_policy_json(const std::string& content_type) {
  return {{"headerContentType", content_type.empty() ? std::string{aws::content_type_default} : content_type}};
}

std::uint32_t attempts_under(const delivery_policy& policy) {
  return policy.retry ? webhooks::attempts_of(*policy.retry) : webhooks::attempts_default;
}

policy_json topic_policy_json(const delivery_policy& policy) {
  const auto attempts = attempts_under(policy);
  auto http = policy_json::object();
  if (policy.retry) http[parts_of_topic.retry] = retry_policy_json(*policy.retry, attempts);
  http["disableSubscriptionOverrides"] = policy.disables_overrides;
  if (policy.rate > 0) http[parts_of_topic.throttle]["maxReceivesPerSecond"] = policy.rate;
  if (!policy.content_type.empty()) http[parts_of_topic.request] = request_policy_json(policy.content_type);
  return {{"http", std::move(http)}};
}

} // namespace

std::string delivery_policy_mistake(std::string_view text, policy_owner owner) {
  return delivery_policy_reader{text, owner}.mistake;
}

void inherit_delivery_policy(std::string_view topic_policy, queue::subscription_options& options) {
  if (topic_policy.empty()) return;
  const delivery_policy_reader topic{topic_policy, policy_owner::topic};
  aws::set_dialect_option(options, inherited_policy_option, topic_policy_json(topic.policy).dump());
}

std::uint32_t apply_delivery_policy(queue::subscription_options& options) {
  auto policy =
      delivery_policy_reader{aws::dialect_option(options, inherited_policy_option), policy_owner::topic}.policy;
  if (!policy.disables_overrides) {
    auto own =
        delivery_policy_reader{aws::dialect_option(options, "DeliveryPolicy"), policy_owner::subscription}.policy;
    if (own.retry) policy.retry = own.retry;
    if (own.rate > 0) policy.rate = own.rate;
    if (!own.content_type.empty()) policy.content_type = std::move(own.content_type);
  }
  options.retry = policy.retry;
  options.max_attempts = static_cast<std::uint16_t>(attempts_under(policy));
  aws::set_dialect_option(options, aws::content_type_option, policy.content_type);
  return policy.rate;
}

std::string effective_policy_of_topic(std::string_view topic_policy) {
  auto policy = delivery_policy_reader{topic_policy, policy_owner::topic}.policy;
  if (!policy.retry) policy.retry = own_retry_schedule(webhooks::attempts_default);
  if (policy.content_type.empty()) policy.content_type = aws::content_type_default;
  return topic_policy_json(policy).dump();
}

std::string effective_policy_of_url(const queue::subscription_view& view) {
  const auto& options = view.record.options;
  auto out = policy_json::object();
  out[parts_of_subscription.retry] =
      retry_policy_json(options.retry.value_or(own_retry_schedule(options.max_attempts)), options.max_attempts);
  out["sicklyRetryPolicy"] = nullptr;
  out[parts_of_subscription.throttle] = nullptr;
  if (view.rate > 0)
    out[parts_of_subscription.throttle]["maxReceivesPerSecond"] = std::max(view.rate / view.rate_period_s, 1U);
  out[parts_of_subscription.request] = request_policy_json(aws::dialect_option(options, aws::content_type_option));
  out["guaranteed"] = false;
  return out.dump();
}

} // namespace burrow::sns
