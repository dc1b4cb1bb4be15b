// Subscribing, and reading, changing and deleting a subscription (proto/api/sns.md section 3). The rules are those of
// all dialects: api/subscription_rules.hpp.
#include "actors/gateway/sqs/fifo.hpp"
#include "actors/gateway/sqs/sns/handlers.hpp"
#include "actors/gateway/sqs/sns/subscription_attributes.hpp"

#include <algorithm>
#include <array>

namespace burrow::sns {
namespace {

constexpr std::array<std::string_view, 8> protocols_not_offered = {"application", "email", "email-json", "firehose",
                                                                   "http",        "https", "lambda",     "sms"};

refusal refusal_of_subscribe(const request& r, const queue::subscription_reply& reply) {
  auto text = r.with.subscriptions.refusal(reply).detail;
  if (reply.problem == errc::too_many_subscriptions)
    text = "A topic can have at most " + std::to_string(queue::subscriptions_per_queue_max) + " subscriptions.";
  if (reply.problem == errc::too_many_subscriptions || reply.problem == errc::quota_exceeded)
    return {"SubscriptionLimitExceeded", 403, std::move(text)};
  return refusal_of(error{reply.problem, std::move(text)});
}

/// The options for the parameters Protocol and Endpoint.
checked<queue::subscription_options> endpoint_options(const request& r, std::string_view topic) {
  const auto protocol = r.form.text("Protocol");
  const auto endpoint = r.form.text("Endpoint");
  if (protocol.empty()) return missing_parameter("Protocol");
  if (sqs::is_fifo(topic) && (protocol == "http" || protocol == "https"))
    return invalid_parameter(std::string{"Invalid protocol type: "}.append(protocol));
  if (std::ranges::find(protocols_not_offered, protocol) != protocols_not_offered.end())
    return not_offered("Protocol", std::string{"the protocol "}.append(protocol));
  if (protocol != "sqs")
    return invalid_parameter(
        std::string{"Amazon SNS does not support this protocol string: "}.append(protocol.substr(0, 100)));
  if (is_foreign_queue(r, endpoint))
    return refusal{"AuthorizationError", 403, "The endpoint must be a queue in the account of the topic."};
  auto target = r.by.names.queue_in(endpoint);
  if (!target) return invalid_parameter("SQS endpoint ARN");
  // Amazon's message has the prefix twice.
  if (sqs::is_fifo(*target) && !sqs::is_fifo(topic))
    return invalid_parameter("Invalid parameter: Endpoint",
                             "FIFO SQS Queues can not be subscribed to standard SNS topics");
  queue::subscription_options options;
  options.queue = std::move(*target);
  options.format = queue::delivery_format::sns;
  options.topic.enveloped = true;
  return options;
}

/// Frameworks repeat Subscribe at every start. The shard finds the subscription with the same endpoint, so requests
/// that race get the same one.
step store_subscription(const request& r, const std::string& topic) {
  auto endpoint = endpoint_options(r, topic);
  if (auto* const why = std::get_if<refusal>(&endpoint)) return std::move(*why);
  auto& wanted = std::get<queue::subscription_options>(endpoint);
  auto given = r.form.attributes();
  if (auto why = apply_subscription_attributes(r, given, "Attributes Reason: ", wanted)) return std::move(*why);
  set_dialect_option(wanted, "SubscriptionPrincipal", r.user_arn());
  const auto source = r.queue_of(topic);
  if (const auto why = r.with.subscriptions.check(source.queue, wanted, nullptr))
    return invalid_parameter("Endpoint", why->explanation);
  for (auto& [name, value] : given) value = subscription_value(r, wanted, name);
  auto command = r.with.subscriptions.creation(std::move(wanted));
  command.confirmed = true;
  return perform<queue::subscription_reply>(
      source, std::move(command),
      [&r, topic, values = std::move(given)](const queue::subscription_reply& reply) -> step {
        const bool is_repeat = reply.problem == errc::subscription_exists;
        if ((reply.problem != errc::ok && !is_repeat) || !reply.item) return refusal_of_subscribe(r, reply);
        const auto& stored = reply.item->record;
        for (const auto& [name, value] : values)
          if (is_repeat && !is_same_value(value, subscription_value(r, stored.options, name)))
            return invalid_parameter("Attributes", "Subscription already exists with different attributes");
        return r.text_result("SubscriptionArn", subscription_arn(r, topic, stored));
      });
}

step read_subscription(const request& r, const subscription_name& name,
                       std::function<step(const queue::subscription_view&)> then) {
  if (name.id.empty()) return subscription_not_found();
  return perform<queue::subscriptions_answer>(r.queue_of(name.topic), queue::list_subscriptions{name.id},
                                              [next = std::move(then)](const queue::subscriptions_answer& found) {
                                                const bool exists = found.topic_revision != 0 && !found.items.empty();
                                                return exists ? next(found.items.front()) : subscription_not_found();
                                              });
}

struct subscription_change {
  const request& r;
  subscription_name name;
  unsigned attempt = 1;

  [[nodiscard]] step read() const {
    return read_subscription(r, name, [*this](const queue::subscription_view& current) { return store(current); });
  }

  [[nodiscard]] step store(const queue::subscription_view& current) const {
    auto options = current.record.options;
    if (options.format != queue::delivery_format::sns)
      return invalid_parameter("SubscriptionArn", "The subscription was created through another API. Change it there");
    const sqs::pairs given = {{std::string{r.form.text("AttributeName")}, std::string{r.form.text("AttributeValue")}}};
    if (auto why = apply_subscription_attributes(r, given, {}, options)) return std::move(*why);
    const auto& rules = r.with.subscriptions;
    const auto source = r.queue_of(name.topic);
    if (const auto why = rules.check(source.queue, options, &current.record.options))
      return invalid_parameter("AttributeValue", why->explanation);
    return perform<queue::subscription_reply>(
        source, rules.change(current, std::move(options)), [*this](const queue::subscription_reply& reply) -> step {
          if (reply.problem == errc::ok) return r.no_result();
          if (reply.problem != errc::etag_mismatch || attempt == subscription_change_attempts_max)
            return refusal_of_subscribe(r, reply);
          return subscription_change{r, name, attempt + 1}.read();
        });
  }
};

} // namespace

step subscribe(const request& r) {
  const auto topic = topic_in(r, "TopicArn");
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto& name = std::get<std::string>(topic);
  return read_topic(r, name, [&r, name](const queue::settings_answer&) { return store_subscription(r, name); });
}

step unsubscribe(const request& r) {
  const auto arn = subscription_in(r);
  if (const auto* const why = std::get_if<refusal>(&arn)) return *why;
  const auto& name = std::get<subscription_name>(arn);
  if (name.id.empty()) return invalid_parameter("SubscriptionId");
  return perform<queue::subscription_reply>(
      r.queue_of(name.topic), subscription_deletion(name.id), [&r](const queue::subscription_reply& reply) -> step {
        if (reply.problem == errc::ok || reply.problem == errc::subscription_not_found) return r.no_result();
        return refusal_of_subscribe(r, reply);
      });
}

step get_subscription_attributes(const request& r) {
  const auto arn = subscription_in(r);
  if (const auto* const why = std::get_if<refusal>(&arn)) return *why;
  const auto& name = std::get<subscription_name>(arn);
  return read_subscription(r, name, [&r, topic = name.topic](const queue::subscription_view& found) -> step {
    return r.attributes_result(subscription_attributes(r, topic, found.record));
  });
}

step set_subscription_attributes(const request& r) {
  const auto arn = subscription_in(r);
  if (const auto* const why = std::get_if<refusal>(&arn)) return *why;
  return subscription_change{r, std::get<subscription_name>(arn)}.read();
}

} // namespace burrow::sns
