// Subscriptions (proto/api/zaqar.md section 7). The rules are those of all dialects: api/subscription_rules.hpp.
#include "actors/text/json_write.hpp"
#include "actors/gateway/zaqar/document.hpp"
#include "actors/gateway/zaqar/handlers/handlers.hpp"
#include "actors/gateway/zaqar/headers.hpp"
#include "actors/gateway/zaqar/metadata.hpp"
#include "actors/gateway/zaqar/subscription_json.hpp"

namespace burrow::zaqar {
namespace {

constexpr std::chrono::seconds subscription_ttl_default{3600};

refusal no_such_subscription() { return not_found("The subscription does not exist or has expired."); }

std::string subscriptions_path(const request& r) { return r.queue_path() + "/subscriptions"; }

refusal refusal_of_reply(const request& r, const queue::subscription_reply& reply) {
  if (reply.problem == errc::subscription_not_found) return no_such_subscription();
  auto why = r.with.subscriptions.refusal(reply);
  if (reply.problem == errc::too_many_subscriptions) return invalid_request(std::move(why.detail)); // no retry helps
  return refusal_of(why);
}

/// The holder of a pre-signed URL has no key, and the key that created it may be confined to some queues. So it sees
/// only the subscriptions of this API, without their options, and it reaches no other queue.
bool uses_signed_url(const request& r) { return has_header(r.http, "url-signature"); }

/// An empty `id` reads all that the request may see. `then` gets the subscriptions_answer.
template <class Then>
step read_subscriptions(const request& r, std::string_view id, Then then) {
  auto what = std::make_shared<operation>();
  what->queue = r.ref();
  what->what = queue::list_subscriptions{std::string{id}};
  return {std::move(what), [&r, next = std::move(then)](const operation_result& outcome) -> step {
            const auto* const found = std::get_if<queue::subscriptions_answer>(&outcome.what);
            if (found == nullptr) return refusal_of(outcome.failed() ? *outcome.failed() : error{errc::corrupt});
            if (!uses_signed_url(r)) return next(*found);
            auto visible = *found;
            std::erase_if(visible.items, [](const queue::subscription_view& one) {
              return one.record.options.format != queue::delivery_format::zaqar;
            });
            return next(visible);
          }};
}

/// Returns `change`, or `absent` if the path names a subscription that the request may not see.
step if_visible(const request& r, step change, step absent) {
  if (!is_subscription_id(r.id)) return absent;
  if (!uses_signed_url(r)) return change;
  return read_subscriptions(r, r.id, [change, absent](const queue::subscriptions_answer& found) {
    return found.items.empty() ? absent : change;
  });
}

std::string shown_subscription(const request& r, queue::subscription_view view, instant now) {
  auto& target = view.record.options.queue;
  if (!target.empty() && uses_signed_url(r)) target = "~hidden";
  return subscription_object(r.with.subscriptions.shown(std::move(view)), now, !uses_signed_url(r));
}

/// `stored` is null for a new subscription.
checked<queue::subscription_options> options_for(const request& r, const subscription_body& body,
                                                 const queue::subscription_options* stored,
                                                 const queue::settings& settings) {
  // A new subscriber would get the stored headers and the backlog.
  if (uses_signed_url(r) && body.subscriber && (stored != nullptr || body.subscriber->starts_with(queue_scheme)))
    return refusal{403, "403 Forbidden", "A pre-signed URL cannot change a subscriber, or subscribe a queue."};
  auto of_queue = metadata_of(settings);
  auto wanted =
      with_changes(stored != nullptr ? *stored : queue::subscription_options{.format = queue::delivery_format::zaqar},
                   body, of_queue["_retry_policy"]);
  if (const auto* const options = std::get_if<queue::subscription_options>(&wanted))
    if (auto why = r.with.subscriptions.check(r.queue, *options, stored))
      return invalid_request(std::move(why->explanation));
  return wanted;
}

/// The queue is created last, so that a refused request stores nothing.
step respond_to_creation(const request& r, const queue::subscription_reply& reply, bool has_settings) {
  const bool is_repeated = reply.problem == errc::subscription_exists && reply.item && !reply.item->record.confirmed;
  if ((reply.problem != errc::ok && !is_repeated) || !reply.item) return refusal_of_reply(r, reply);
  const auto body = json_object_with("subscription_id", reply.item->record.id);
  auto response = with_location(json_response(201, body), subscriptions_path(r));
  if (has_settings) return response;
  return perform<queue::settings_reply>(r.ref(), creation(r),
                                        [success = std::move(response)](const queue::settings_reply& created) -> step {
                                          if (created.problem == errc::ok || created.problem == errc::already_exists)
                                            return success;
                                          return refusal_of(error{created.problem});
                                        });
}

step respond_to_change(const request& r, const queue::subscription_reply& reply) {
  if (reply.problem != errc::ok) return refusal_of_reply(r, reply);
  return with_location(empty_response(), std::string{r.http.path});
}

step change_and_respond(const request& r, queue::subscribe command) {
  const auto respond = [&r](const queue::subscription_reply& reply) { return respond_to_change(r, reply); };
  return if_visible(r, perform<queue::subscription_reply>(r.ref(), std::move(command), respond),
                    no_such_subscription());
}

/// A PATCH of the subscriber or the options.
struct subscription_update {
  const request& r;
  subscription_body body;
  queue::settings settings;
  unsigned attempt = 1;

  [[nodiscard]] step read() const {
    return read_subscriptions(r, r.id, [*this](const queue::subscriptions_answer& found) -> step {
      if (found.items.empty()) return no_such_subscription();
      return store(found.items.front());
    });
  }

  [[nodiscard]] step store(const queue::subscription_view& current) const {
    auto options = options_for(r, body, &current.record.options, settings);
    if (const auto* const why = std::get_if<refusal>(&options)) return *why;
    auto command = r.with.subscriptions.change(current, std::move(std::get<queue::subscription_options>(options)));
    command.ttl = body.ttl;
    return perform<queue::subscription_reply>(
        r.ref(), std::move(command), [*this](const queue::subscription_reply& reply) -> step {
          if (reply.problem != errc::etag_mismatch || attempt == subscription_change_attempts_max)
            return respond_to_change(r, reply);
          return subscription_update{r, body, settings, attempt + 1}.read();
        });
  }
};

} // namespace

step create_subscription(request& r) {
  auto read = r.http.body.empty() ? checked<subscription_body>{} : read_subscription(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&read)) return *why;
  if (!std::get<subscription_body>(read).subscriber) return invalid_request("Missing parameter subscriber in body.");
  return perform<queue::settings_answer>(
      r.ref(), queue::get_settings{},
      [&r, body = std::move(std::get<subscription_body>(read))](const queue::settings_answer& found) -> step {
        auto options = options_for(r, body, nullptr, found.value);
        if (const auto* const why = std::get_if<refusal>(&options)) return *why;
        const auto& rules = r.with.subscriptions;
        auto command = rules.creation(std::move(std::get<queue::subscription_options>(options)));
        command.ttl = body.ttl.value_or(subscription_ttl_default);
        if (!command.options->url.empty()) command.secret = rules.policy->create_secret().sealed;
        return perform<queue::subscription_reply>(
            r.ref(), std::move(command), [&r, exists = found.revision != 0](const queue::subscription_reply& reply) {
              return respond_to_creation(r, reply, exists);
            });
      });
}

step show_subscriptions(request& r) {
  const auto limit = r.query.count("limit");
  if (const auto& why = r.query.failure()) return *why;
  return read_subscriptions(r, {}, [&r, limit](const queue::subscriptions_answer& found) -> step {
    json_writer items;
    items.begin_array();
    std::string marker;
    std::uint32_t shown = 0;
    for (const auto& one : found.items) {
      if (shown == limit || one.record.id <= r.query.text("marker")) continue;
      items.raw(shown_subscription(r, one, found.now));
      ++shown;
      marker = one.record.id;
    }
    return page_response("subscriptions", items.end_array().take(),
                         shown == 0 ? marker : r.query.link(subscriptions_path(r), marker));
  });
}

step show_subscription(request& r) {
  if (!is_subscription_id(r.id)) return no_such_subscription();
  return read_subscriptions(r, r.id, [&r](const queue::subscriptions_answer& found) -> step {
    if (found.items.empty()) return no_such_subscription();
    return json_response(200, shown_subscription(r, found.items.front(), found.now));
  });
}

step patch_subscription(request& r) {
  auto read = read_subscription(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&read)) return *why;
  if (!is_subscription_id(r.id)) return no_such_subscription();
  auto& wanted = std::get<subscription_body>(read);
  if (!wanted.subscriber && !wanted.options) {
    auto command = r.with.subscriptions.change(std::string{r.id});
    command.ttl = wanted.ttl;
    return change_and_respond(r, std::move(command));
  }
  return perform<queue::settings_answer>(r.ref(), queue::get_settings{},
                                         [&r, body = std::move(wanted)](const queue::settings_answer& found) {
                                           return subscription_update{r, body, found.value}.read();
                                         });
}

step confirm_subscription(request& r) {
  const auto document = read_object(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&document)) return *why;
  const auto confirmed = std::get<json_fields>(document)["confirmed"];
  if (confirmed != "true" && confirmed != "false") return invalid_request("The 'confirmed' should be boolean.");
  auto command = r.with.subscriptions.change(std::string{r.id});
  command.confirmed = confirmed == "true";
  return change_and_respond(r, std::move(command));
}

step delete_subscription(request& r) {
  auto deletion = perform<queue::subscription_reply>(
      r.ref(), subscription_deletion(std::string{r.id}), [&r](const queue::subscription_reply& reply) -> step {
        if (reply.problem == errc::ok || reply.problem == errc::subscription_not_found) return empty_response();
        return refusal_of_reply(r, reply);
      });
  return if_visible(r, std::move(deletion), empty_response());
}

step purge_subscriptions(const request& r, step (*then)(const request&)) {
  // Most queues have none, and then the purge needs no second log entry.
  return read_subscriptions(r, {}, [&r, then](const queue::subscriptions_answer& found) -> step {
    if (found.items.empty()) return then(r);
    return perform<queue::subscription_reply>(r.ref(), queue::subscribe{.action = queue::subscribe_action::erase_all},
                                              [&r, then](const queue::subscription_reply& reply) -> step {
                                                if (reply.problem != errc::ok) return refusal_of_reply(r, reply);
                                                return then(r);
                                              });
  });
}

} // namespace burrow::zaqar
