// ~subscriptions (native.md section 12.1). A rotation, a retry, a test, and a change of more than `ttl` and `paused`
// first read the subscription.
#include "actors/gateway/api/registration.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/subscription_json.hpp"
#include "actors/text/json_write.hpp"
#include "actors/webhooks/rules/signature.hpp"

namespace burrow::native {
namespace {

struct subscription_edit {
  queue::subscribe command;
  std::string new_secret{}; ///< to be shown once
};
using change_or_problem = std::variant<subscription_edit, problem>;
using change_builder = std::function<change_or_problem(const queue::subscription_view& current)>;

const subscription_rules& rules_of(const request& r) { return r.with.options.subscriptions; }

problem unknown_subscription() { return refusal(problem_type::subscription_not_found); }

problem queue_target_has_no_attempts() {
  return invalid_request("Only a subscription to a URL can be tested or retried.");
}

problem queue_target_has_no_secret() {
  return invalid_subscription_field("secret", "Only a subscription to a URL has a secret.");
}

std::optional<problem> read_subscription_body(const request& r, subscription_fields& fields) {
  if (!r.has_json_type()) return refusal(problem_type::unsupported_media_type);
  auto parsed = read_subscription_fields(r.http.body);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  fields = std::get<subscription_fields>(std::move(parsed));
  return std::nullopt;
}

/// Applies the request's fields to `options`. `stored` is null for a new subscription.
std::optional<problem> apply_checked(const request& r, const subscription_fields& fields,
                                     queue::subscription_options& options, const queue::subscription_options* stored) {
  fields.apply_to(options);
  if (fields.dialect_data && (stored != nullptr || !options.url.empty()))
    return invalid_subscription_field("dialect_data", "Only a new subscription to a queue can have `dialect_data`.");
  if (auto why = rules_of(r).check(r.queue.queue, options, stored))
    return invalid_subscription_field(why->name, std::move(why->explanation));
  if (options.url.empty() && options.max_attempts != queue::subscription_options{}.max_attempts)
    return invalid_subscription_field("max_attempts", "Only a subscription to a URL can have `max_attempts`.");
  return std::nullopt;
}

std::optional<problem> set_new_secret(const request& r, const subscription_fields& fields, subscription_edit& change) {
  const auto& policy = *rules_of(r).policy;
  auto secret = fields.secret ? policy.import_secret(*fields.secret) : policy.create_secret();
  if (!secret) return invalid_subscription_field("secret", secret.error().context);
  change.new_secret = std::move(secret->text);
  change.command.secret = std::move(secret->sealed);
  return std::nullopt;
}

queue::subscribe with_ttl_and_pause(queue::subscribe command, const subscription_fields& fields) {
  command.ttl = fields.ttl;
  command.paused = fields.paused;
  return command;
}

/// Only a value that changes is sent.
queue::subscribe with_rate(queue::subscribe command, const subscription_fields& fields,
                           const queue::subscription_view& current) {
  if (fields.rate != current.rate) command.rate = fields.rate;
  if (fields.rate_period_s != current.rate_period_s) command.rate_period_s = fields.rate_period_s;
  return command;
}

/// `retry` is called if the subscription has changed since it was read.
step submit_subscription(const request& r, subscription_edit change, const std::function<step()>& retry = {}) {
  registration receivers{.tenant = r.queue.tenant, .defaults = r.with.options.defaults};
  if (const auto& options = change.command.options;
      options && options->format == queue::delivery_format::sns && options->url.empty())
    receivers.names = {options->queue, options->dead_letter};
  const auto respond = [&r, retry, receivers,
                        secret = change.new_secret](const queue::subscription_reply& reply) -> step {
    if (reply.problem == errc::etag_mismatch && retry) return retry();
    if (reply.problem != errc::ok) return rules_of(r).refusal(reply);
    if (!reply.item) return with_durability(empty_response());
    const bool is_new = r.id.empty();
    auto response =
        uncached_json(is_new ? 201 : 200, subscription_json(rules_of(r).shown(*reply.item), r.http.received, secret));
    if (is_new) response.fields.emplace_back("Location", r.http.public_path() + '/' + reply.item->record.id);
    return register_queues(receivers, with_durability(std::move(response)));
  };
  return perform<queue::subscription_reply>(r.queue, std::move(change.command), respond);
}

step with_subscription(const request& r, const std::function<step(const queue::subscription_view&)>& then) {
  if (!is_subscription_id(r.id)) return unknown_subscription();
  const auto pass_on = [then](const queue::subscriptions_answer& found) -> step {
    if (found.items.empty()) return unknown_subscription();
    return then(found.items.front());
  };
  return perform<queue::subscriptions_answer>(r.queue, queue::list_subscriptions{r.id}, pass_on);
}

step read_and_change(const request& r, const change_builder& build, unsigned attempt = 1) {
  return with_subscription(r, [&r, build, attempt](const queue::subscription_view& current) -> step {
    auto built = build(current);
    if (const auto* const invalid = std::get_if<problem>(&built)) return *invalid;
    std::function<step()> retry;
    if (attempt < subscription_change_attempts_max)
      retry = [&r, build, attempt] { return read_and_change(r, build, attempt + 1); };
    return submit_subscription(r, std::get<subscription_edit>(std::move(built)), retry);
  });
}

template <class Then>
step find_subscriptions(const request& r, Then then) {
  return perform<queue::subscriptions_answer>(r.queue, queue::list_subscriptions{r.id}, std::move(then));
}

} // namespace

step list_subscriptions(request& r) {
  return find_subscriptions(r, [&r](const queue::subscriptions_answer& found) {
    json_writer json;
    json.begin_array();
    for (const auto& item : found.items) json.raw(subscription_json(rules_of(r).shown(item), found.now));
    return uncached_json(200, json.end_array().take());
  });
}

step show_subscription(request& r) {
  if (!is_subscription_id(r.id)) return unknown_subscription();
  return find_subscriptions(r, [&r](const queue::subscriptions_answer& found) -> step {
    if (found.items.empty()) return unknown_subscription();
    return uncached_json(200, subscription_json(rules_of(r).shown(found.items.front()), found.now));
  });
}

step create_subscription(request& r) {
  subscription_fields fields;
  if (auto invalid = read_subscription_body(r, fields)) return *invalid;
  queue::subscription_options options;
  if (auto invalid = apply_checked(r, fields, options, nullptr)) return *invalid;
  const bool has_url = !options.url.empty();
  if (!has_url && fields.secret) return queue_target_has_no_secret();
  subscription_edit change{with_rate(with_ttl_and_pause(rules_of(r).creation(std::move(options)), fields), fields, {})};
  if (has_url)
    if (auto invalid = set_new_secret(r, fields, change)) return *invalid;
  return submit_subscription(r, std::move(change));
}

step patch_subscription(request& r) {
  subscription_fields fields;
  if (auto invalid = read_subscription_body(r, fields)) return *invalid;
  if (fields.secret) return invalid_subscription_field("secret", "To replace the secret, use ~rotate.");
  if (!is_subscription_id(r.id)) return unknown_subscription();
  if (!fields.sets_options() && !fields.rate && !fields.rate_period_s)
    return submit_subscription(r, {with_ttl_and_pause(rules_of(r).change(r.id), fields)});
  return read_and_change(r, [&r, fields](const queue::subscription_view& current) -> change_or_problem {
    auto options = current.record.options;
    if (auto invalid = apply_checked(r, fields, options, &current.record.options)) return *invalid;
    auto command = with_ttl_and_pause(rules_of(r).change(current, std::move(options)), fields);
    return subscription_edit{with_rate(std::move(command), fields, current)};
  });
}

step delete_subscription(request& r) {
  if (!is_subscription_id(r.id)) return unknown_subscription();
  const auto respond = [&r](const queue::subscription_reply& reply) -> step {
    if (reply.problem != errc::ok) return rules_of(r).refusal(reply);
    return with_durability(empty_response());
  };
  return perform<queue::subscription_reply>(r.queue, subscription_deletion(r.id), respond);
}

step rotate_secret(request& r) {
  subscription_fields fields;
  if (!r.http.body.empty())
    if (auto invalid = read_subscription_body(r, fields)) return *invalid;
  if (fields.sets_options() || fields.ttl || fields.paused || fields.rate || fields.rate_period_s)
    return refusal(problem_type::invalid_json, "The body of ~rotate can have only the field `secret`.");
  return read_and_change(r, [&r, fields](const queue::subscription_view& current) -> change_or_problem {
    if (current.record.options.url.empty()) return queue_target_has_no_secret();
    subscription_edit change{rules_of(r).change(r.id)};
    change.command.secret_overlap = webhooks::rotation_overlap;
    if (auto invalid = set_new_secret(r, fields, change)) return *invalid;
    // A repeated request must not displace the previous secret. Sealing the same secret again gives other bytes.
    const auto& policy = *rules_of(r).policy;
    if (policy.open_secret(change.command.secret.value()) == policy.open_secret(current.record.secret))
      change.command.secret = current.record.secret;
    return change;
  });
}

step retry_subscription(request& r) {
  return read_and_change(r, [&r](const queue::subscription_view& current) -> change_or_problem {
    if (current.record.options.url.empty()) return queue_target_has_no_attempts();
    if (current.paused)
      return invalid_request("The subscription is paused. Resume it, which also sends its backlog at once.");
    subscription_edit change{rules_of(r).change(r.id)};
    change.command.retries = true;
    return change;
  });
}

step test_subscription(request& r) {
  return with_subscription(r, [&r](const queue::subscription_view& current) -> step {
    if (current.record.options.url.empty()) return queue_target_has_no_attempts();
    const auto respond = [](const queue::subscription_reply& reply) {
      return uncached_json(200, attempt_json(reply.item.value().record.last_attempt.value()));
    };
    step sample = perform<queue::subscription_reply>(r.queue, queue::list_subscriptions{r.id}, respond);
    sample.tested_webhook = std::make_shared<queue::subscription_view>(current);
    return sample;
  });
}

} // namespace burrow::native
