#include "actors/gateway/aws/sns/webhook_format.hpp"

#include "actors/gateway/aws/common/arn_spelling.hpp"
#include "actors/gateway/aws/common/envelope.hpp"
#include "actors/gateway/aws/sns/url_subscription.hpp"
#include "actors/text/json_scan.hpp"

namespace burrow::webhooks {
namespace {

/// SNS accepts at most 1 MiB, but an import can give any body the record of a topic.
constexpr std::size_t enveloped_body_bytes_max = std::size_t{2} << 20U;

/// What the messages to a subscription of SNS have in common.
struct sns_target {
  const policy* rules = nullptr; ///< outlives the destination
  std::optional<sns_signer> signer{};
  std::string region{}, base_url{}, account{}, content_type{}, protocol{};
  std::string topic{}; ///< the name of its queue
  message_id subscription{};
};

bool has_envelope(const queue::message& message) {
  return message.attributes.topic && message.attributes.topic->has(queue::topic_flag::enveloped);
}

result<void> add_token(aws::notification& fields, const sns_target& target, const queue::message& message) {
  const auto sealed = message.attributes.meta.find(std::string{aws::sealed_token_name});
  if (sealed != message.attributes.meta.end()) fields.token = target.rules->open_token(sealed->second).value_or("");
  if (fields.token.empty())
    return error{errc::unavailable, "the token of the confirmation cannot be decrypted; subscribe again"};
  fields.subscribe_url =
      target.base_url + "/?Action=ConfirmSubscription&TopicArn=" + fields.topic_arn + "&Token=" + fields.token;
  return {};
}

result<void> add_envelope(outbound_request& request, const sns_target& target, aws::notification fields,
                          const std::vector<aws::typed_value>& attributes) {
  if (target.signer) {
    fields.signature = target.signer->sign(aws::text_to_sign(fields), fields.signature_version == "2");
    fields.certificate_url = target.base_url + aws::certificate_path(target.signer->certificate_id());
  }
  if (!target.signer || fields.signature.empty())
    return error{errc::unavailable, "the message cannot be signed; if OpenSSL forbids SHA-1, use SignatureVersion 2"};
  request.body = aws::render_envelope(fields, attributes);
  return {};
}

sns_target sns_target_of(const queue::subscription_view& view, const policy& rules, std::optional<sns_signer> signer) {
  const auto& options = view.record.options;
  const sns_site& site = rules.sns();
  sns_target out{.rules = &rules, .signer = std::move(signer), .region = site.region, .base_url = site.base_url};
  if (out.region == aws::client_region) out.region = aws::dialect_option(options, aws::region_option);
  if (!aws::is_region_name(out.region)) out.region = aws::default_region;
  // The stored number is out of date after a restore under another name, or once authentication is turned on.
  if (site.account_of) out.account = site.account_of(view.source.tenant);
  if (out.account.empty()) out.account = aws::dialect_option(options, aws::account_option);
  if (out.base_url.empty()) out.base_url = aws::dialect_option(options, aws::base_url_option);
  out.content_type = aws::dialect_option(options, aws::content_type_option);
  if (out.content_type.empty()) out.content_type = aws::content_type_default;
  out.protocol = options.url.substr(0, options.url.find(':'));
  out.topic = view.source.queue;
  out.subscription = message_id::parse26(view.record.id).value_or(message_id{});
  return out;
}

std::size_t envelope_bytes(const queue::message& message) {
  constexpr std::size_t escaped = 6, frame_bytes = 16'384;
  if (!has_envelope(message) || message.body.size > enveloped_body_bytes_max) return 0;
  std::size_t bytes = message.body.size;
  for (const auto& [name, value] : message.attributes.meta) bytes += name.size() + value.size();
  return escaped * bytes + frame_bytes;
}

result<void> add_sns_message(outbound_request& request, const sns_target& target, const queue::message& message,
                             std::string_view stored_body) {
  // The sample of `subscription test` was never published.
  auto origin = message.attributes.topic.value_or(queue::topic_origin{.publish = message.id});
  origin.topic = target.topic;
  origin.set(queue::topic_flag::sequenced, false); // which would leave out the signature
  const auto body = message.client_body(stored_body);
  const auto chosen =
      origin.has(queue::topic_flag::structured) ? aws::structured_text(body, target.protocol) : std::nullopt;
  const aws::arn_scope scope{target.region, target.account};
  auto fields = aws::notification_of(origin, chosen ? std::string_view{*chosen} : body, scope, target.base_url);
  const bool is_confirmation = origin.has(queue::topic_flag::confirmation);
  if (is_confirmation)
    if (auto added = add_token(fields, target, message); !added) return added;
  request.headers.emplace_back("x-amz-sns-message-type", fields.type());
  request.headers.emplace_back("x-amz-sns-message-id", fields.message_id);
  request.headers.emplace_back("x-amz-sns-topic-arn", fields.topic_arn);
  if (!is_confirmation)
    request.headers.emplace_back("x-amz-sns-subscription-arn",
                                 scope.subscription_arn(aws::topic_of_queue(target.topic), target.subscription));
  if (!has_envelope(message) || !utf8_is_valid(body)) {
    request.headers.emplace_back("x-amz-sns-rawdelivery", "true");
    request.body = fields.message;
    return {};
  }
  if (stored_body.size() > enveloped_body_bytes_max)
    return error{errc::too_large, "a message in an envelope can have at most 2 MiB"};
  if (is_confirmation) return add_envelope(request, target, std::move(fields), {});
  return add_envelope(request, target, std::move(fields), aws::attributes_of(message.attributes, stored_body).sent);
}

class sns_format final : public message_format {
 public:
  explicit sns_format(sns_target target)
      : target_(std::move(target)) {}

  [[nodiscard]] std::size_t extra_bytes(const queue::message& message) const override {
    return envelope_bytes(message);
  }
  [[nodiscard]] result<void> write(outbound_request& request, const queue::message& message,
                                   std::string_view stored_body) const override {
    if (auto added = add_sns_message(request, target_, message, stored_body); !added) return added;
    add_default_header(request, "content-type", target_.content_type);
    add_default_header(request, "user-agent", "Amazon Simple Notification Service Agent"); // some receivers require it
    return {};
  }

 private:
  const sns_target target_;
};

} // namespace

std::shared_ptr<const message_format> create_sns_format(const queue::subscription_view& view, const policy& rules,
                                                        const sns_signer* signer) {
  return std::make_shared<sns_format>(
      sns_target_of(view, rules, signer != nullptr ? std::optional(*signer) : std::nullopt));
}

} // namespace burrow::webhooks
