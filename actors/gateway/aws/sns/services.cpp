#include "actors/gateway/aws/sns/services.hpp"

#include "actors/gateway/aws/common/sigv4_canonical.hpp"
#include "actors/gateway/aws/sns/handlers.hpp"

#include <algorithm>

namespace burrow::sns {
namespace {

constexpr std::string_view sns_version = "2010-03-31", sts_version = "2011-06-15";
constexpr std::string_view caller_identity_action = "GetCallerIdentity";
/// SDKs send Action and Version first, or else sort the parameters.
constexpr std::size_t guessed_parameters_max = 4000;

struct action_row {
  std::string_view name;
  identity::required_right need;
  step (*handle)(const request&);
  std::string_view metric = metric_routes[0];
};

/// Frameworks list topics and read their attributes before they publish, so every role may do that. CreateTopic needs
/// more than its row says once it turns out that the topic is new.
constexpr std::array action_rows = {
    action_row{"Publish", identity::right::insert, publish, metric_routes[1]},
    action_row{"PublishBatch", identity::right::insert, publish_batch, metric_routes[1]},
    action_row{"AddPermission", identity::right::manage, add_permission},
    action_row{"ConfirmSubscription", identity::right::known, confirm_subscription},
    action_row{"CreateTopic", identity::right::known, create_topic},
    action_row{"DeleteTopic", identity::right::manage, delete_topic},
    action_row{"GetSubscriptionAttributes", identity::right::manage, get_subscription_attributes},
    action_row{"GetTopicAttributes", identity::right::known, get_topic_attributes},
    action_row{"ListSubscriptions", identity::right::manage, list_subscriptions},
    action_row{"ListSubscriptionsByTopic", identity::right::manage, list_subscriptions_by_topic},
    action_row{"ListTagsForResource", identity::right::read, list_tags_for_resource},
    action_row{"ListTopics", identity::right::known, list_topics},
    action_row{"RemovePermission", identity::right::manage, remove_permission},
    action_row{"SetSubscriptionAttributes", identity::right::manage, set_subscription_attributes},
    action_row{"SetTopicAttributes", identity::right::manage, set_topic_attributes},
    action_row{"Subscribe", identity::right::manage, subscribe},
    action_row{"TagResource", identity::right::manage, tag_resource},
    action_row{"Unsubscribe", identity::right::manage, unsubscribe},
    action_row{"UntagResource", identity::right::manage, untag_resource},
};

const action_row* action_row_of(std::string_view name) {
  const auto row = std::ranges::find(action_rows, name, &action_row::name);
  return row == action_rows.end() ? nullptr : &*row;
}

/// The parameters that decide on the service.
struct service_clues {
  void add(std::string_view name, std::string_view value) {
    if (name == "Version") version = value;
    if (name == "Action") action = value;
    has_topic = has_topic || name == "TopicArn";
  }

  [[nodiscard]] service decide() const {
    if (version == sns_version) return service::sns;
    if (version == sts_version) return service::sts;
    if (!version.empty()) return service::sqs;
    if (action == caller_identity_action) return service::sts;
    // Both services have AddPermission and RemovePermission.
    return action_row_of(action) != nullptr && (has_topic || !sqs::action_named(action)) ? service::sns : service::sqs;
  }

  std::string_view version, action;
  bool has_topic = false;
};

struct request_steps final : step_context {
  request_steps(const sqs::tools& with, const http_request& http, sqs::caller by, sqs::pairs decoded)
      : form(std::move(decoded))
      , asked{with, http, std::move(by), parameters{form}} {}

  [[nodiscard]] http_response failure_response(const error& why, const http_request& http) const override {
    return refusal_response(refusal_of(why), http);
  }

  sqs::pairs form;
  request asked;
};

sqs::refusal unknown_action(const request& r, std::string_view service_name) {
  const auto action = r.form.text("Action");
  if (action.empty()) return {sqs::fault::missing_action, "The request must contain the parameter Action."};
  std::string text{"Burrow does not offer the "};
  text.append(service_name).append(" action ").append(action.substr(0, 100)).append(".");
  return {sqs::fault::unknown_action, std::move(text)};
}

http_response respond_to_sts(const request& r) {
  if (r.form.text("Action") != caller_identity_action)
    return common_refusal(service::sts, unknown_action(r, "STS"), r.http);
  sqs::reply out{caller_identity_action, sts_namespace, true};
  out.text("Arn", r.user_arn());
  out.text("UserId", r.user_id());
  out.text("Account", r.by.names.account);
  return out.done(r.http.request_id);
}

step first_step_of(const request& r, const action_row* row) {
  if (row == nullptr) return refusal_of(unknown_action(r, "SNS"));
  auto first = row->handle(r);
  // The token of a confirmation takes the place of a key.
  const bool needs_key = row->handle != confirm_subscription || has_signature(r.http);
  if (first.operation && needs_key)
    first.needs = identity::demand{row->need, r.by.names.tenant, first.operation->queue.queue};
  return first;
}

} // namespace

service service_of(const sqs::pairs& form) {
  service_clues clues;
  for (const auto& [name, value] : form) clues.add(name, value);
  return clues.decide();
}

service guess_service(const http_request& http) {
  service_clues clues;
  for (auto form : {http.query, std::string_view{http.body}}) {
    for (std::size_t count = 0; !form.empty() && count < guessed_parameters_max; ++count) {
      auto value = sqs::take_until(form, '&');
      const auto name = sqs::take_until(value, '=');
      clues.add(name, value);
    }
  }
  if (!clues.version.empty() || !clues.action.empty()) return clues.decide();
  const auto credential = http.field("authorization");
  if (credential.find("/sns/aws4_request") != std::string_view::npos) return service::sns;
  return credential.find("/sts/aws4_request") != std::string_view::npos ? service::sts : service::sqs;
}

plan begin_request(service which, const sqs::tools& with, const http_request& http, sqs::caller by, sqs::pairs form) {
  plan out;
  auto steps = std::make_unique<request_steps>(with, http, std::move(by), std::move(form));
  const request& r = steps->asked;
  if (which == service::sts) {
    out.route = metric_routes[2];
    out.response = respond_to_sts(r);
    return out;
  }
  const auto* const row = action_row_of(r.form.text("Action"));
  out.route = row != nullptr ? row->metric : metric_routes[0];
  auto first = first_step_of(r, row);
  out.start(std::move(steps), std::move(first), http);
  return out;
}

http_response common_refusal(service which, const sqs::refusal& why, const http_request& http) {
  const auto own = refusal_of(why);
  if (which != service::sts) return refusal_response(own, http);
  const auto code = why.why == sqs::fault::throttled ? own.code : sqs::names_of(why.why).code;
  return sqs::error_document({sts_namespace, code, own.status, why.text, why.refusal_status}, http.request_id);
}

} // namespace burrow::sns
