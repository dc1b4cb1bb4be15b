// Creating, changing and deleting topics, with their tags and permissions (proto/api/sns.md section 3).
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sqs/permissions.hpp"
#include "actors/gateway/aws/sns/handlers.hpp"
#include "actors/gateway/aws/sns/subscription_attributes.hpp"
#include "actors/gateway/aws/sns/topic_attributes.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace burrow::sns {
namespace {

constexpr std::array<std::string_view, 13> permitted_actions = {"AddPermission",
                                                                "DeleteTopic",
                                                                "GetDataProtectionPolicy",
                                                                "GetTopicAttributes",
                                                                "ListSubscriptionsByTopic",
                                                                "ListTagsForResource",
                                                                "Publish",
                                                                "PutDataProtectionPolicy",
                                                                "Receive",
                                                                "RemovePermission",
                                                                "SetTopicAttributes",
                                                                "Subscribe",
                                                                "*"};

refusal resource_not_found() { return {"ResourceNotFound", 404, "Resource does not exist"}; }

error topic_keeps_changing() { return {errc::busy, "Concurrent requests keep changing the topic. Try again."}; }

/// The topic of a tag action.
checked<std::string> tagged_topic(const request& r) {
  auto topic = topic_in(r, "ResourceArn");
  if (const auto* const why = std::get_if<refusal>(&topic); why != nullptr && why->status == 404)
    return resource_not_found();
  return topic;
}

sqs::pairs tags_in(const request& r) { return r.form.entries("Tags.member", "Key", "Value"); }

std::optional<refusal> add_topic_tags(const sqs::pairs& tags, const queue::settings& now, queue::settings_change& out) {
  std::set<std::string> keys;
  for (const auto& [key, value] : tags) {
    if (!keys.insert(key).second) return invalid_parameter("Duplicated keys are not allowed.");
    if (!aws::is_text(key) || !aws::is_text(value))
      return invalid_parameter("Tags", "A tag contains characters that are not allowed");
  }
  for (auto& stored : sqs::tags_of(now)) keys.insert(std::move(stored.first));
  if (keys.size() > sqs::tags_max)
    return refusal{"TagLimitExceeded", 400, "Could not complete request: tag quota of per resource exceeded"};
  if (const auto why = sqs::add_tags(tags, now, out)) return invalid_parameter("Tags", why->text);
  return std::nullopt;
}

queue::configure topic_change(const request& r, const queue::settings& now, queue::settings_change change) {
  sqs::fit_into_labels(now, change);
  queue::configure command;
  command.action = queue::configure_action::merge;
  command.to = std::move(change);
  command.fallback = r.with.defaults;
  return command;
}

/// Reads a topic's settings and stores what `edit` makes of them, unless they have changed in between.
struct topic_update {
  const request& r;
  std::string topic;
  std::function<std::optional<refusal>(const topic_view&, queue::settings_change&)> edit;
  bool is_tag_action = false;
  unsigned attempt = 1;

  [[nodiscard]] step read() const {
    return read_topic(
        r, topic, [*this](const queue::settings_answer& found) { return store(found); },
        is_tag_action ? resource_not_found() : topic_not_found());
  }

  [[nodiscard]] http_response success() const {
    // Clients look for the result element of a tag action, although it is empty.
    auto response = is_tag_action ? r.result().done(r.http.request_id) : r.no_result();
    sqs::warn_of_deny(response, r.form.text("AttributeName"), r.form.text("AttributeValue"));
    return response;
  }

  [[nodiscard]] step store(const queue::settings_answer& found) const {
    queue::settings_change change;
    if (auto why = edit({r, topic, found.value}, change)) return std::move(*why);
    auto command = topic_change(r, found.value, std::move(change));
    command.guard.if_match = {found.revision};
    return perform<queue::settings_reply>(r.queue_of(topic), std::move(command),
                                          [*this](const queue::settings_reply& reply) -> step {
                                            if (reply.problem == errc::ok) return success();
                                            if (reply.problem != errc::etag_mismatch) return error{reply.problem};
                                            if (attempt == step_attempts_max) return topic_keeps_changing();
                                            return topic_update{r, topic, edit, is_tag_action, attempt + 1}.read();
                                          });
  }
};

/// Frameworks repeat CreateTopic at every start, from several processes at once.
struct topic_creation {
  const request& r;
  std::string topic;
  sqs::pairs attributes, tags;
  unsigned attempt = 1;

  [[nodiscard]] step read() const {
    return perform<queue::settings_answer>(r.queue_of(topic), queue::get_settings{},
                                           [*this](const queue::settings_answer& found) { return decide(found); });
  }

  [[nodiscard]] step decide(const queue::settings_answer& found) const {
    if (found.revision != 0 && !found.value.rules.is_topic()) return name_is_taken();
    const topic_view stored{r, topic, found.value};
    queue::settings_change change;
    for (const auto& [name, value] : attributes)
      if (auto why = stored.set(name, value, change)) return std::move(*why);
    if (auto why = add_topic_tags(tags, {}, change)) return std::move(*why);
    return found.revision == 0 ? create(std::move(change)) : compare(stored, after_change(found.value, change));
  }

  [[nodiscard]] step compare(const topic_view& stored, const queue::settings& changed) const {
    const topic_view wanted{r, topic, changed};
    for (const auto& given : attributes)
      if (!is_same_value(stored.value_of(given.first), wanted.value_of(given.first)))
        return invalid_parameter("Attributes", "Topic already exists with different attributes");
    const auto stored_tags = sqs::tags_of(stored.settings);
    for (const auto& given : tags)
      if (std::ranges::find(stored_tags, given) == stored_tags.end())
        return invalid_parameter("Tags", "Topic already exists with different tags");
    return success();
  }

  [[nodiscard]] step create(queue::settings_change change) const {
    change.named |= bit_of(queue::setting::topic);
    change.values.rules.topic = true;
    if (sqs::is_fifo(topic)) {
      change.named |= bit_of(queue::setting::groups);
      change.values.rules.groups = queue::group_mode::fifo;
    }
    auto command = topic_change(r, {}, std::move(change));
    command.guard.if_none_match = true;
    auto next = perform<queue::settings_reply>(r.queue_of(topic), std::move(command),
                                               [*this](const queue::settings_reply& reply) { return respond(reply); });
    next.needs = identity::demand{identity::right::manage, r.by.names.tenant, aws::queue_of_topic(topic)};
    return next;
  }

  [[nodiscard]] step respond(const queue::settings_reply& reply) const {
    switch (reply.problem) {
    case errc::ok: return success();
    case errc::already_exists:
    case errc::etag_mismatch:
      if (attempt == step_attempts_max) return topic_keeps_changing();
      return topic_creation{r, topic, attributes, tags, attempt + 1}.read();
    case errc::queue_not_empty: return name_is_taken();
    case errc::quota_exceeded:
      return refusal{"TopicLimitExceeded", 403,
                     "The account has reached its limit of queues or stored bytes. Each topic counts as a queue."};
    default: return error{reply.problem};
    }
  }

  [[nodiscard]] http_response success() const {
    auto response = r.text_result("TopicArn", r.scope().topic_arn(topic));
    for (const auto& [name, value] : attributes) sqs::warn_of_deny(response, name, value);
    return response;
  }
  [[nodiscard]] refusal name_is_taken() const {
    return invalid_parameter("Topic Name", "The queue " + aws::queue_of_topic(topic) +
                                               " exists and is not a topic. Move its messages with burrow queue "
                                               "redrive --to, and delete its settings through the native API");
  }
};

/// An empty list of actions removes the statement.
step change_permission(const request& r, sqs::permission statement) {
  auto topic = topic_in(r, "TopicArn");
  if (auto* const why = std::get_if<refusal>(&topic)) return std::move(*why);
  statement.label = r.form.text("Label");
  if (statement.label.empty()) return missing_parameter("Label");
  statement.resource = r.scope().topic_arn(std::get<std::string>(topic));
  auto edit = [wanted = std::move(statement)](const topic_view& stored,
                                              queue::settings_change& change) -> std::optional<refusal> {
    const auto edited = sqs::edit_policy(stored.value_of("Policy"), wanted);
    if (edited.problem == sqs::policy_problem::label_missing) return std::nullopt;
    if (edited.problem == sqs::policy_problem::label_exists) return invalid_parameter("Statement already exists");
    if (edited.problem == sqs::policy_problem::not_editable)
      return invalid_parameter("Policy", "It cannot be edited. Replace it with SetTopicAttributes");
    return stored.set("Policy", edited.text, change);
  };
  return topic_update{r, std::get<std::string>(topic), std::move(edit)}.read();
}

step respond_with_topic(const request& r, const std::string& topic, const queue::settings& settings) {
  return perform<queue::subscriptions_answer>(
      r.queue_of(topic), queue::list_subscriptions{},
      [&r, stored = topic_view{r, topic, settings}.attributes()](const queue::subscriptions_answer& found) {
        const auto pending = std::ranges::count_if(found.items, is_pending, &queue::subscription_view::record);
        auto attributes = stored;
        attributes.emplace_back("SubscriptionsConfirmed", std::to_string(std::ssize(found.items) - pending));
        attributes.emplace_back("SubscriptionsPending", std::to_string(pending));
        attributes.emplace_back("SubscriptionsDeleted", "0");
        return r.attributes_result(attributes);
      });
}

} // namespace

step create_topic(const request& r) {
  topic_creation creation{r, std::string{r.form.text("Name")}, {}, tags_in(r)};
  bool is_fifo = false;
  for (auto& given : r.form.attributes()) {
    if (given.first != "FifoTopic") {
      creation.attributes.push_back(std::move(given));
      continue;
    }
    is_fifo = equal_ignoring_case(given.second, "true");
    if (!is_fifo && !equal_ignoring_case(given.second, "false"))
      return invalid_parameter("Attributes", "FifoTopic: Must be true or false");
  }
  if (!aws::is_topic_name(creation.topic) || is_fifo != sqs::is_fifo(creation.topic))
    return invalid_parameter("Topic Name");
  if (!is_no_policy(r.form.text("DataProtectionPolicy")))
    return not_offered("DataProtectionPolicy", "DataProtectionPolicy");
  return creation.read();
}

step delete_topic(const request& r) {
  const auto topic = topic_in(r, "TopicArn");
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto stored = r.queue_of(std::get<std::string>(topic));
  // The name may belong to an ordinary queue of the native API, whose messages must stay.
  return perform<queue::settings_answer>(
      stored, queue::get_settings{}, [&r, stored](const queue::settings_answer& found) -> step {
        if (!found.value.rules.is_topic()) return r.no_result();
        queue::configure command;
        command.action = queue::configure_action::forget;
        command.deletes_queue = command.applies_retention = true; // see configure::holds_copies()
        command.fallback = r.with.defaults;
        return perform<queue::settings_reply>(stored, std::move(command), [&r](const queue::settings_reply& reply) {
          return reply.problem == errc::ok ? step{r.no_result()} : step{error{reply.problem}};
        });
      });
}

step get_topic_attributes(const request& r) {
  const auto topic = topic_in(r, "TopicArn");
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto& name = std::get<std::string>(topic);
  return read_topic(
      r, name, [&r, name](const queue::settings_answer& found) { return respond_with_topic(r, name, found.value); });
}

step set_topic_attributes(const request& r) {
  const auto topic = topic_in(r, "TopicArn");
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto edit = [&r](const topic_view& stored, queue::settings_change& change) {
    return stored.set(r.form.text("AttributeName"), r.form.text("AttributeValue"), change);
  };
  return topic_update{r, std::get<std::string>(topic), edit}.read();
}

step tag_resource(const request& r) {
  const auto topic = tagged_topic(r);
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  if (!r.form.find("Tags") && tags_in(r).empty()) return missing_parameter("Tags");
  const auto edit = [&r](const topic_view& stored, queue::settings_change& change) {
    return add_topic_tags(tags_in(r), stored.settings, change);
  };
  return topic_update{r, std::get<std::string>(topic), edit, true}.read();
}

step untag_resource(const request& r) {
  const auto topic = tagged_topic(r);
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto keys = r.form.texts("TagKeys.member");
  if (!r.form.find("TagKeys") && keys.empty()) return missing_parameter("TagKeys");
  const auto edit = [keys](const topic_view& /*stored*/, queue::settings_change& change) {
    sqs::remove_tags(keys, change);
    return std::optional<refusal>{};
  };
  return topic_update{r, std::get<std::string>(topic), edit, true}.read();
}

step list_tags_for_resource(const request& r) {
  const auto topic = tagged_topic(r);
  if (const auto* const why = std::get_if<refusal>(&topic)) return *why;
  const auto respond = [&r](const queue::settings_answer& found) -> step {
    auto out = r.result();
    out.begin_object("Tags");
    for (const auto& [key, value] : sqs::tags_of(found.value)) {
      out.begin_item("member");
      out.text("Key", key);
      out.text("Value", value);
      out.end_item("member");
    }
    out.end_object("Tags");
    return out.done(r.http.request_id);
  };
  return read_topic(r, std::get<std::string>(topic), respond, resource_not_found());
}

step add_permission(const request& r) {
  sqs::permission statement{{}, r.form.texts("AWSAccountId.member"), r.form.texts("ActionName.member"), "SNS:", {}};
  if (statement.account_ids.empty()) return missing_parameter("AWSAccountId");
  if (statement.actions.empty()) return missing_parameter("ActionName");
  if (!std::ranges::all_of(statement.account_ids, sqs::is_account_number))
    return invalid_parameter("AWSAccountId", "Must be an account number");
  for (const auto& action : statement.actions)
    if (std::ranges::find(permitted_actions, action) == permitted_actions.end())
      return invalid_parameter("Policy statement action out of service scope!");
  return change_permission(r, std::move(statement));
}

step remove_permission(const request& r) { return change_permission(r, {}); }

} // namespace burrow::sns
