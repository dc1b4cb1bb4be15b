#include "node/server/queue_addresses.hpp"

#include "actors/text/percent.hpp"
#include "node/base/text.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

/// Empty if the API is off.
std::string api_base_url(const nlohmann::ordered_json& endpoints, const char* api) {
  std::string url = endpoints.contains("urls") ? endpoints.at("urls").value(api, "") : "";
  while (url.ends_with('/')) url.pop_back();
  return url;
}

std::string name_in_aws(const queue_ref& name, bool is_topic) {
  return name.queue.substr(0, name.queue.size() - (is_topic ? sns_topic_suffix().size() : 0));
}

} // namespace

std::string aws_obstacle(const nlohmann::ordered_json& endpoints, const queue_ref& name, bool is_topic) {
  if (api_base_url(endpoints, "sqs").empty()) return {};
  if (is_topic && !name.queue.ends_with(sns_topic_suffix())) return "it was created without --sns";
  const auto& shared_account = endpoints.at("sqs_account");
  if (shared_account.is_string() && shared_account.get<std::string>() != name.tenant)
    return fmt::format("without authentication they use the account {} (sqs.account)",
                       shared_account.get<std::string>());
  if (shared_account.is_null() && endpoints.at("account_number").is_null()) return "the account has no tenant";
  const auto accepted = settings_of_aws_attributes(name_in_aws(name, is_topic), is_topic, {});
  return accepted ? std::string{} : accepted.error().context;
}

nlohmann::ordered_json dialect_addresses(const nlohmann::ordered_json& endpoints, const queue_ref& name,
                                         bool is_topic) {
  auto addresses = nlohmann::ordered_json::object();
  if (const auto base = api_base_url(endpoints, "sqs");
      !base.empty() && aws_obstacle(endpoints, name, is_topic).empty()) {
    const auto& own_number = endpoints.at("account_number");
    const auto number =
        own_number.is_string() ? own_number.get<std::string>() : std::string(anonymous_account_number());
    if (!is_topic) addresses["sqs"] = fmt::format("{}/{}/{}", base, number, name.queue);
    addresses["arn"] = fmt::format("arn:aws:{}:{}:{}:{}", is_topic ? "sns" : "sqs",
                                   endpoints.at("region").get<std::string>(), number, name_in_aws(name, is_topic));
  }
  const bool fits_zaqar =
      name.queue.size() <= 64 &&
      lower_case(name.queue).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.") == std::string::npos;
  if (const auto base = api_base_url(endpoints, "zaqar"); !base.empty() && fits_zaqar)
    addresses["zaqar"] = base + "/v2/queues/" + name.queue;
  return addresses;
}

nlohmann::ordered_json describe_queue_access(const nlohmann::ordered_json& endpoints, const queue_ref& name,
                                             const std::optional<queue::settings>& stored) {
  auto addresses = nlohmann::ordered_json::object();
  if (const auto base = api_base_url(endpoints, "http"); !base.empty())
    addresses["native"] = fmt::format("{}/v1.0/{}/{}", base, percent_encoded(name.tenant), percent_encoded(name.queue));
  addresses.update(dialect_addresses(endpoints, name, stored && stored->rules.is_topic()));
  if (!stored) { // SQS knows only queues that have settings
    addresses.erase("sqs");
    addresses.erase("arn");
  }
  nlohmann::ordered_json members{{"addresses", addresses}};
  if (!stored || !addresses.contains("sqs")) return members;
  members["visibility_timeout"] = sqs_visibility_timeout_s(*stored);
  if (!stored->rules.default_ttl_s) members["sqs_ttl"] = sqs_retention_period_s(*stored);
  return members;
}

} // namespace burrow
