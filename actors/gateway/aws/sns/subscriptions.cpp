// Subscribing, and reading, changing and deleting a subscription (proto/api/sns.md section 3). The rules are those of
// all dialects: api/subscription_rules.hpp.
#include "actors/gateway/api/registration.hpp"
#include "actors/gateway/aws/common/arn_spelling.hpp"
#include "actors/gateway/aws/common/leniency.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sns/confirmation.hpp"
#include "actors/gateway/aws/sns/delivery_policy.hpp"
#include "actors/gateway/aws/sns/handlers.hpp"
#include "actors/gateway/aws/sns/subscription_attributes.hpp"
#include "actors/gateway/aws/sns/topic_attributes.hpp"
#include "actors/webhooks/rules/url_credentials.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>
#include <array>

namespace burrow::sns {
namespace {

constexpr std::array<std::string_view, 6> protocols_not_offered = {"application", "email",  "email-json",
                                                                   "firehose",    "lambda", "sms"};
constexpr std::size_t base_url_bytes_max = 2048;

queue::subscription_options options_of_sns() {
  queue::subscription_options options;
  options.format = queue::delivery_format::sns;
  options.topic.enveloped = true;
  return options;
}

/// The receiver is told to confirm, and to fetch the certificate, at the address of this request.
void set_base_url(const request& r, queue::subscription_options& options) {
  aws::set_dialect_option(options, aws::base_url_option, r.by.base_url);
  aws::set_dialect_option(options, aws::account_option, r.by.names.account);
  aws::set_dialect_option(options, aws::region_option,
                          r.by.names.region == aws::default_region ? "" : r.by.names.region);
}

checked<queue::subscription_options> url_options(const request& r, std::string_view protocol) {
  if (!r.form.text("Endpoint").starts_with(std::string{protocol} + "://"))
    return invalid_parameter("Endpoint must match the specified protocol");
  if (r.by.base_url.size() > base_url_bytes_max || !aws::is_text(r.by.base_url))
    return invalid_parameter("Host", "The address of the request is too long, or is not text");
  auto options = options_of_sns();
  options.url = r.form.text("Endpoint");
  if (const auto credentials = webhooks::extract_credentials(options.url)) {
    if (const auto valid = webhooks::check_credentials(*credentials); !valid)
      return invalid_parameter("Endpoint", valid.error().context);
    webhooks::set_credentials(options, *credentials);
  }
  set_base_url(r, options);
  return options;
}

checked<queue::subscription_options> mail_or_sms_options(const std::string& protocol, std::string_view endpoint) {
  constexpr std::size_t address_bytes_max = 254;
  if (endpoint.empty() || endpoint.size() > address_bytes_max || !aws::is_text(endpoint))
    return invalid_parameter("Endpoint");
  aws::log_leniency("a subscription with the protocol " + protocol + " stays pending");
  auto options = options_of_sns();
  options.url = (protocol + ':').append(endpoint);
  return options;
}

/// The options for the parameters Protocol and Endpoint.
checked<queue::subscription_options> endpoint_options(const request& r, std::string_view topic) {
  const auto protocol = r.form.text("Protocol");
  const auto endpoint = r.form.text("Endpoint");
  if (protocol.empty()) return missing_parameter("Protocol");
  if (protocol == "http" || protocol == "https") {
    if (sqs::is_fifo(topic)) return invalid_parameter(std::string{"Invalid protocol type: "}.append(protocol));
    return url_options(r, protocol);
  }
  if (std::ranges::find(protocols_not_offered, protocol) != protocols_not_offered.end()) {
    if (r.with.is_lenient && aws::is_mail_or_sms(protocol) && !sqs::is_fifo(topic))
      return mail_or_sms_options(std::string{protocol}, endpoint);
    // A request that Amazon refuses too gets Amazon's error.
    auto unused = options_of_sns();
    return apply_subscription_attributes(r, r.form.attributes(), "Attributes Reason: ", unused)
        .value_or(not_offered("Protocol", std::string{"the protocol "}.append(protocol)));
  }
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
  auto options = options_of_sns();
  options.queue = std::move(*target);
  note_spelling(options, "Endpoint", endpoint, r.by.names.arn_of(options.queue));
  return options;
}

step keep_targets(const request& r, const queue::subscription_options& options, http_response response) {
  if (options.queue.empty()) return response;
  return register_queues(
      {r.by.names.tenant, {options.queue, options.dead_letter}, registration_scope::used, r.with.defaults},
      std::move(response));
}

/// Frameworks repeat Subscribe at every start. The shard finds the subscription with the same endpoint, so requests
/// that race get the same one.
struct subscription_creation {
  const request& r;
  std::string topic;
  bool uses_sha256 = false;
  sqs::pairs given{}; ///< the attributes, as they would be returned

  [[nodiscard]] step store(std::string_view topic_policy) {
    auto endpoint = endpoint_options(r, topic);
    if (auto* const why = std::get_if<refusal>(&endpoint)) return std::move(*why);
    auto& wanted = std::get<queue::subscription_options>(endpoint);
    given = r.form.attributes();
    if (auto why = apply_subscription_attributes(r, given, "Attributes Reason: ", wanted)) return std::move(*why);
    aws::set_dialect_option(wanted, "SubscriptionPrincipal", r.user_arn());
    note_spelling(wanted, "TopicArn", r.form.text("TopicArn"), r.scope().topic_arn(topic));
    const auto source = r.queue_of(topic);
    const auto& rules = r.with.subscriptions;
    // A URL that counts as stored is not checked.
    if (const auto why = rules.check(source.queue, wanted, aws::is_mail_or_sms(wanted.url) ? &wanted : nullptr))
      return invalid_parameter("Endpoint", why->explanation);
    for (auto& [name, value] : given) value = subscription_value(r, wanted, name);
    const bool is_url = !wanted.url.empty();
    if (is_url) inherit_delivery_policy(topic_policy, wanted);
    const std::uint32_t rate = is_url ? apply_delivery_policy(wanted) : 0;
    auto command = rules.creation(std::move(wanted));
    command.confirmed = !is_url;
    if (rate > 0) command.rate = rate;
    if (is_url) {
      command.ttl = confirmation_ttl;
      command.secret = rules.policy->create_secret().sealed;
    }
    return perform<queue::subscription_reply>(
        source, std::move(command), [*this](const queue::subscription_reply& reply) { return respond(reply); });
  }

  [[nodiscard]] step respond(const queue::subscription_reply& reply) const {
    const bool is_repeat = reply.problem == errc::subscription_exists;
    if ((reply.problem != errc::ok && !is_repeat) || !reply.item) return refusal_of_subscribe(r, reply);
    const auto& stored = reply.item->record;
    for (const auto& [name, value] : given)
      if (is_repeat && !is_same_value(value, subscription_value(r, stored.options, name)))
        return invalid_parameter("Attributes", "Subscription already exists with different attributes");
    return is_repeat ? update_credentials(*reply.item) : finish(*reply.item, false);
  }

  /// A repeat can change the password. Another user may be another receiver, which has not confirmed.
  [[nodiscard]] step update_credentials(const queue::subscription_view& current) const {
    std::string url{r.form.text("Endpoint")};
    const auto credentials = current.record.options.url.empty() ? std::nullopt : webhooks::extract_credentials(url);
    if (!credentials) return finish(current, true);
    auto options = current.record.options;
    const auto user = webhooks::url_user(options);
    if (user && user != credentials->user && !is_pending(current.record))
      return invalid_parameter("Endpoint",
                               "The URL is already subscribed with another user name. Unsubscribe it first");
    if (credentials->password == webhooks::password_mask) return finish(current, true); // copied from a list
    const auto& rules = r.with.subscriptions;
    if (!rules.policy->open_headers(options))
      return error{errc::unavailable, "This node lacks the key for the stored password. Unsubscribe the URL first."};
    const auto previous = options;
    webhooks::set_credentials(options, *credentials);
    if (options == previous) return finish(current, true);
    if (const auto why = rules.check(current.source.queue, options, &previous))
      return invalid_parameter("Endpoint", why->explanation);
    return perform<queue::subscription_reply>(r.queue_of(topic), rules.change(current, std::move(options)),
                                              [*this](const queue::subscription_reply& reply) -> step {
                                                if (reply.problem != errc::ok || !reply.item)
                                                  return refusal_of_subscribe(r, reply);
                                                return finish(*reply.item, true);
                                              });
  }

  [[nodiscard]] step finish(const queue::subscription_view& current, bool is_repeat) const {
    const auto& stored = current.record;
    if (!is_pending(stored))
      return keep_targets(r, stored.options, r.text_result("SubscriptionArn", subscription_arn(r, topic, stored)));
    return is_repeat ? renew(current) : ask_for_confirmation(stored);
  }

  /// The node through which the first request came may be gone, and the new token must last two days, too.
  [[nodiscard]] step renew(const queue::subscription_view& pending) const {
    auto options = pending.record.options;
    set_base_url(r, options);
    // Its revision keeps the ttl from reaching a subscription that is confirmed meanwhile.
    auto command = r.with.subscriptions.change(pending, std::move(options));
    command.ttl = confirmation_ttl;
    if (pending.health.is_gone) command.paused = false;
    return perform<queue::subscription_reply>(
        r.queue_of(topic), std::move(command),
        [*this, record = pending.record](const queue::subscription_reply& reply) -> step {
          if (reply.problem != errc::ok && reply.problem != errc::etag_mismatch) return refusal_of_subscribe(r, reply);
          return ask_for_confirmation(record);
        });
  }

  [[nodiscard]] step ask_for_confirmation(const queue::subscription& record) const {
    const bool returns_arn = equal_ignoring_case(r.form.text("ReturnSubscriptionArn"), "true");
    const auto shown = returns_arn ? subscription_arn(r, topic, record) : "pending confirmation";
    if (aws::is_mail_or_sms(record.options.url)) return r.text_result("SubscriptionArn", shown);
    return request_confirmation(r, topic, record, uses_sha256, r.text_result("SubscriptionArn", shown));
  }
};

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
    const bool changes_policy = !options.url.empty() && given.front().first == "DeliveryPolicy";
    const std::uint32_t rate = changes_policy ? apply_delivery_policy(options) : 0;
    auto command = rules.change(current, std::move(options));
    if (changes_policy) {
      command.rate = rate;
      command.rate_period_s = 1;
    }
    return perform<queue::subscription_reply>(
        source, std::move(command), [*this](const queue::subscription_reply& reply) -> step {
          if (reply.problem == errc::ok && reply.item)
            return keep_targets(r, reply.item->record.options, r.no_result());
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
  return read_topic(r, name, [&r, name](const queue::settings_answer& found) {
    const topic_view stored{r, name, found.value};
    subscription_creation creation{r, name, stored.value_of("SignatureVersion") == "2"};
    return creation.store(stored.value_of("DeliveryPolicy"));
  });
}

step unsubscribe(const request& r) {
  const auto arn = subscription_in(r);
  if (const auto* const why = std::get_if<refusal>(&arn)) return *why;
  const auto& name = std::get<subscription_name>(arn);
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
    return r.attributes_result(subscription_attributes(r, topic, found));
  });
}

step set_subscription_attributes(const request& r) {
  const auto arn = subscription_in(r);
  if (const auto* const why = std::get_if<refusal>(&arn)) return *why;
  return subscription_change{r, std::get<subscription_name>(arn)}.read();
}

} // namespace burrow::sns
