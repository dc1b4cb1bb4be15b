#include "actors/gateway/api/subscription_rules.hpp"

#include "actors/filters/policy_text.hpp"
#include "actors/gateway/api/subscription_table.hpp"
#include "actors/text/json_write.hpp"
#include "actors/webhooks/rules/target.hpp"
#include "actors/webhooks/rules/url_credentials.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/routing/operation.hpp"

#include <algorithm>

namespace burrow {
namespace {

std::optional<invalid_option> invalid_option_in(std::string_view name, const result<void>& checked) {
  if (checked) return std::nullopt;
  return invalid_option{name, checked.error().context};
}

/// `role` begins the explanation.
std::optional<invalid_option> check_receiving_queue(std::string_view option, const std::string& role,
                                                    std::string_view name, std::string_view source) {
  if (name == source) return invalid_option{option, role + " must differ from the subscribed queue."};
  if (queue::looks_like_delivery_queue(name))
    return invalid_option{option, role + " cannot be the delivery queue of a subscription."};
  return std::nullopt;
}

std::optional<invalid_option> check_queue_target(std::string_view source, const queue::subscription_options& wanted) {
  if (!wanted.headers.empty()) return invalid_option{"headers", "Only a subscription to a URL can have headers."};
  if (wanted.post_data) return invalid_option{"post_data", "Only a subscription to a URL can have a body template."};
  if (!wanted.dead_letter.empty() && wanted.format != queue::delivery_format::sns)
    return invalid_option{"dead_letter", "Only a subscription to a URL can have a dead-letter queue."};
  if (auto why = check_receiving_queue("dead_letter", "The dead-letter queue", wanted.dead_letter, source)) return why;
  const queue::subscription_view view{.record = {.options = wanted}};
  for (const auto& row : subscription_rows)
    if (row.needs_url != nullptr && row.access.get(view) != row.default_value())
      return invalid_option{row.name, row.needs_url};
  return check_receiving_queue("queue", "The target queue", wanted.queue, source);
}

std::optional<invalid_option> check_topic_options(const queue::subscription_options& wanted) {
  if (wanted.needs_topic() && wanted.controls.copies_arrivals)
    return invalid_option{"copy_arrivals", "A topic receives only inserts, so it has no arrivals to copy."};
  if (wanted.topic.enveloped && wanted.format != queue::delivery_format::sns)
    return invalid_option{"envelope", "Only a subscription of the SNS API can have an envelope."};
  if (wanted.topic.filter.empty()) return std::nullopt;
  return invalid_option_in("filter", filters::check_policy(wanted.topic.filter, wanted.topic.scope));
}

std::string subscription_refusal_text(errc code, std::uint64_t per_account_max) {
  switch (code) {
  case errc::subscription_exists: return "The queue already has a subscription with this target.";
  case errc::too_many_subscriptions:
    return "A queue can have at most " + std::to_string(queue::subscriptions_per_queue_max) +
           " subscriptions, of which " + std::to_string(queue::arrival_subscriptions_max) + " can copy arrivals. " +
           topic_limit_text() + " Delete one first.";
  case errc::quota_exceeded:
    return "The account has reached its limit of " +
           (per_account_max > 0 ? std::to_string(per_account_max) + " subscriptions (limits.subscriptions), of "
                                : std::string{}) +
           "queues or of stored bytes. Each subscription counts as a queue.";
  case errc::invalid_name:
    return "A queue with subscriptions needs a name of at most " + std::to_string(queue::subscribed_name_bytes_max) +
           " bytes.";
  case errc::invalid_parameter: return "The delivery queue of a subscription cannot have subscriptions.";
  case errc::not_a_topic: return "Only a subscription of a topic can have a filter. Give the queue the setting topic.";
  case errc::partitioned: return "A queue with several partitions cannot have subscriptions.";
  case errc::etag_mismatch: return "Other clients keep changing the subscription. Retry.";
  case errc::already_exists: return "Another queue has the name that was chosen for the delivery queue. Retry.";
  default: return {};
  }
}

} // namespace

std::string topic_limit_text() {
  return "A topic can have at most " + std::to_string(queue::subscriptions_per_topic_max) + " subscriptions, with " +
         std::to_string(queue::topic_options_mib_max) + " MiB of filters and options in all.";
}

std::optional<invalid_option> subscription_rules::check(std::string_view source,
                                                        const queue::subscription_options& wanted,
                                                        const queue::subscription_options* stored) const {
  if (wanted.url.empty() == wanted.queue.empty())
    return invalid_option{"url", stored != nullptr ? "A subscription cannot switch between a URL and a queue, or "
                                                     "lose its target. Delete it and create another."
                                                   : "A subscription needs one target: either a URL or a queue."};
  if (stored != nullptr && stored->url.empty() != wanted.url.empty())
    return invalid_option{"url",
                          "A subscription cannot switch between a URL and a queue. Delete it and create another."};
  if (auto why = check_topic_options(wanted)) return why;
  if (wanted.url.empty()) return check_queue_target(source, wanted);
  if (stored == nullptr || stored->url != wanted.url) {
    if (stored != nullptr && stored->format == queue::delivery_format::sns)
      return invalid_option{"url", "The URL of an SNS subscription cannot change, because its receiver has to confirm "
                                   "it. Subscribe the new URL through the SNS API."};
    const bool is_mail = wanted.format == queue::delivery_format::zaqar && webhooks::is_mailto(wanted.url);
    if (auto why = invalid_option_in("url", is_mail ? policy->check_mailto(wanted.url) : policy->check_url(wanted.url)))
      return why;
  }
  if (auto why = invalid_option_in("headers", webhooks::check_headers(wanted.headers))) return why;
  if (wanted.post_data)
    if (auto why = invalid_option_in("post_data", webhooks::check_post_data(*wanted.post_data))) return why;
  return check_receiving_queue("dead_letter", "The dead-letter queue", wanted.dead_letter, source);
}

queue::subscribe subscription_rules::creation(queue::subscription_options options) const {
  policy->seal_headers(options);
  queue::subscribe out;
  out.options = std::move(options);
  out.fallback = defaults;
  out.subscriptions_max = per_account_max;
  return out;
}

queue::subscribe subscription_rules::change(std::string id) const {
  queue::subscribe out;
  out.action = queue::subscribe_action::change;
  out.id = std::move(id);
  out.fallback = defaults;
  return out;
}

queue::subscribe subscription_rules::change(const queue::subscription_view& read,
                                            queue::subscription_options options) const {
  auto out = change(read.record.id);
  // Sealing the same values again gives other bytes, which would count as new headers.
  const auto& stored = read.record.options;
  if (!stored.controls.sealed_headers.empty() && options.controls.sealed_headers.empty()) {
    auto opened = stored;
    const bool is_open = policy->open_headers(opened);
    if (is_open) webhooks::unmask_credentials(options, opened);
    if (is_open && opened.headers == options.headers) {
      options.headers = stored.headers;
      options.controls.sealed_headers = stored.controls.sealed_headers;
    }
  }
  policy->seal_headers(options);
  out.options = std::move(options);
  out.if_revision = read.revision;
  return out;
}

queue::subscription_view subscription_rules::shown(queue::subscription_view view) const {
  if (policy->open_headers(view.record.options)) webhooks::mask_credentials(view.record.options);
  // A secret whose key is lost does not sign. It stays stored, because the key may be missing only on this node.
  if (!policy->open_secret(view.record.previous_secret)) view.record.previous_secret.clear();
  return view;
}

problem subscription_rules::refusal(const queue::subscription_reply& reply) const {
  // The client named neither a revision nor the delivery queue, so these are races that a retry wins.
  const bool lost_race = reply.problem == errc::etag_mismatch || reply.problem == errc::already_exists;
  problem out{lost_race ? problem_type::overloaded : problem_of(reply.problem),
              subscription_refusal_text(reply.problem, per_account_max),
              {}};
  if (reply.problem == errc::subscription_exists && reply.item)
    out.members = json_object_with("id", reply.item->record.id);
  return out;
}

queue::subscribe subscription_deletion(std::string id) {
  queue::subscribe out;
  out.action = queue::subscribe_action::erase;
  out.id = std::move(id);
  return out;
}

bool is_subscription_id(std::string_view text) {
  const auto is_allowed = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'); };
  return text.size() == queue::subscription_id_bytes && std::ranges::all_of(text, is_allowed);
}

problem too_many_copies_problem() {
  return {problem_type::batch_too_large,
          "One atomic request can store at most " + std::to_string(queue::atomic_messages_max) +
              " messages, counting a copy for each subscription of the queue. Send fewer messages at a time.",
          {}};
}

} // namespace burrow
