// Requests on one queue as a whole (proto/api/zaqar.md sections 3 and 6). A queue exists while it has settings or
// messages, so creating one stores its settings, even if they are empty.
#include "actors/text/json_write.hpp"
#include "actors/gateway/zaqar/document.hpp"
#include "actors/gateway/zaqar/handlers/handlers.hpp"
#include "actors/gateway/zaqar/metadata_patch.hpp"

namespace burrow::zaqar {
namespace {

constexpr std::string_view patch_media_type = "application/openstack-messaging-v2.0-json-patch";

struct patch_attempt {
  const request& r;
  std::shared_ptr<const metadata_patch> patch;
  unsigned number = 1;

  [[nodiscard]] step read() const {
    return perform<queue::settings_answer>(r.ref(), queue::get_settings{},
                                           [*this](const queue::settings_answer& current) {
                                             return current.revision == 0 ? store_if_it_has_messages() : store(current);
                                           });
  }

  /// Another API or a dead letter may have created the queue, without settings.
  [[nodiscard]] step store_if_it_has_messages() const {
    return perform<queue::stats_answer>(r.ref(), queue::queue_stats{},
                                        [*this](const queue::stats_answer& stats) -> step {
                                          if (!stats.queue_exists && !stats.summary.has_settings)
                                            return not_found("The queue does not exist.");
                                          return store({});
                                        });
  }

  [[nodiscard]] step store(const queue::settings_answer& current) const {
    auto wanted = patched(metadata_of(current.value), *patch);
    if (const auto* const why = std::get_if<refusal>(&wanted)) return *why;
    auto change = change_between(current.value, std::move(std::get<metadata>(wanted)));
    if (const auto* const why = std::get_if<refusal>(&change)) return *why;
    queue::configure merge;
    merge.action = queue::configure_action::merge;
    merge.to = std::move(std::get<queue::settings_change>(change));
    merge.guard.if_match = {current.revision};
    merge.fallback = r.with.defaults;
    return perform<queue::settings_reply>(
        r.ref(), std::move(merge), [*this](const queue::settings_reply& reply) -> step {
          if (reply.problem == errc::ok) return json_response(200, shown_metadata(metadata_of(reply.value)));
          if (reply.problem != errc::etag_mismatch) return refusal_of(error{reply.problem});
          if (number == step_attempts_max)
            return refusal_of(error{errc::busy, "Other clients keep changing the queue. Retry."});
          return patch_attempt{r, patch, number + 1}.read();
        });
  }
};

struct purge_scope {
  bool messages = false, subscriptions = false;
};

checked<purge_scope> read_purge_scope(std::string_view body) {
  if (body.empty()) return purge_scope{true, true};
  auto document = read_object(body);
  if (auto* const why = std::get_if<refusal>(&document)) return std::move(*why);
  auto invalid = invalid_request("resource_types must be a list of messages or subscriptions.");
  const auto types = as_array(std::get<json_fields>(document)["resource_types"]);
  if (!types) return invalid;
  purge_scope out;
  for (const auto type : *types) {
    const auto name = as_string(type);
    if (name != "messages" && name != "subscriptions") return invalid;
    (name == "messages" ? out.messages : out.subscriptions) = true;
  }
  return out;
}

step purge_and_respond(const request& r, queue::purge what) {
  return perform<queue::purge_reply>(r.ref(), what, [](const queue::purge_reply&) -> step { return empty_response(); });
}

step purge_messages(const request& r) { return purge_and_respond(r, {}); }
step keep_messages(const request&) { return empty_response(); }

step create_as_owner(const request& r, const queue::settings_change& values) {
  auto next =
      perform<queue::settings_reply>(r.ref(), creation(r, values), [&r](const queue::settings_reply& reply) -> step {
        if (reply.problem != errc::ok && reply.problem != errc::already_exists) return refusal_of(error{reply.problem});
        return with_location(empty_response(reply.problem == errc::ok ? 201 : 204), r.queue_path());
      });
  next.needs = identity::demand{identity::right::manage, r.account, r.queue};
  return next;
}

} // namespace

queue::configure creation(const request& r, queue::settings_change values) {
  queue::configure create;
  create.to = std::move(values);
  create.guard.if_none_match = true;
  create.fallback = r.with.defaults;
  return create;
}

step create_queue(request& r) {
  auto wanted = read_metadata(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&wanted)) return *why;
  auto change = change_between({}, std::move(std::get<metadata>(wanted)));
  if (const auto* const why = std::get_if<refusal>(&change)) return *why;
  return perform<queue::settings_answer>(
      r.ref(), queue::get_settings{},
      [&r, values = std::move(std::get<queue::settings_change>(change))](const queue::settings_answer& found) -> step {
        if (found.revision != 0) return with_location(empty_response(), r.queue_path());
        return create_as_owner(r, values);
      });
}

step show_queue(request& r) {
  return perform<queue::settings_answer>(r.ref(), queue::get_settings{},
                                         [](const queue::settings_answer& found) -> step {
                                           return json_response(200, shown_metadata(metadata_of(found.value)));
                                         });
}

step patch_queue(request& r) {
  if (r.http.field("content-type") != patch_media_type) {
    auto out = error_response(
        {415, "415 Unsupported Media Type", "Send the patch with Content-Type: " + std::string{patch_media_type}});
    out.fields.emplace_back("Accept-Patch", patch_media_type);
    return out;
  }
  auto patch = read_patch(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&patch)) return *why;
  return patch_attempt{r, std::make_shared<const metadata_patch>(std::move(std::get<metadata_patch>(patch)))}.read();
}

step delete_queue(request& r) {
  queue::configure forget;
  forget.action = queue::configure_action::forget;
  forget.deletes_queue = true;
  forget.fallback = r.with.defaults;
  return perform<queue::settings_reply>(r.ref(), std::move(forget), [&r](const queue::settings_reply& reply) -> step {
    if (reply.problem != errc::ok) return refusal_of(error{reply.problem});
    // For a queue without settings.
    return purge_and_respond(r, {.forget_ids = false, .unless_configured = true});
  });
}

step purge_queue(request& r) {
  const auto read = read_purge_scope(r.http.body);
  if (const auto* const why = std::get_if<refusal>(&read)) return *why;
  const auto scope = std::get<purge_scope>(read);
  const auto rest = scope.messages ? purge_messages : keep_messages;
  return scope.subscriptions ? purge_subscriptions(r, rest) : rest(r);
}

step share_queue(request& r) {
  // An operator may be barred from reading bodies, and a URL would not be.
  if (r.with.authenticates && r.http.tenant.empty())
    return refusal{403, "403 Forbidden", "Only an owner of the project can create a pre-signed URL."};
  const auto read = read_grant(r.http.body, r.account, r.queue_path(), r.http.received, r.with.urls.lifetime_max());
  if (const auto* const why = std::get_if<refusal>(&read)) return *why;
  const auto& grant = std::get<url_grant>(read);
  json_writer json;
  json.begin_object();
  json.key("paths").array_of(grant.paths);
  json.key("methods").array_of(grant.methods);
  json.member("project", grant.project);
  json.member("expires", iso_time(grant.expires));
  json.member("signature", r.with.urls.sign(grant));
  return json_response(200, json.end_object().take());
}

} // namespace burrow::zaqar
