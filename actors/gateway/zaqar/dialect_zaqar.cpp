#include "actors/gateway/zaqar/dialect_zaqar.hpp"

#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/zaqar/headers.hpp"
#include "actors/gateway/zaqar/metadata.hpp"
#include "actors/gateway/zaqar/routes.hpp"

namespace burrow::zaqar {
namespace {

struct conversation final : step_context {
  explicit conversation(request given)
      : asked(std::move(given)) {}

  [[nodiscard]] http_response failure_response(const error& why, const http_request& /*http*/) const override {
    return error_response(refusal_of(why));
  }

  request asked;
};

/// The server's limits with the defaults of this API.
queue::defaults defaults_within(queue::defaults server) {
  server.ttl = std::chrono::seconds{message_ttl_default_s};
  server.is_ttl_unset = false;
  server.hide = duration{0};
  return server;
}

bool is_presigned(const http_request& head) { return has_header(head, "url-signature"); }

/// Fills in the client, account and queue. The checks are in Zaqar's order.
std::optional<refusal> check_headers_and_name(request& r, const route_match& match) {
  if (auto why = check_media_types(r.http)) return why;
  auto client = client_of(r.http);
  if (auto* const why = std::get_if<refusal>(&client)) return std::move(*why);
  r.client = std::move(std::get<std::string>(client));
  auto project = project_of(r.http);
  if (auto* const why = std::get_if<refusal>(&project)) return std::move(*why);
  r.account = std::move(std::get<std::string>(project));
  r.id = match.id;
  if (!match.queue) return std::nullopt;
  r.queue = percent_decoded(*match.queue).value_or("");
  if (is_queue_name(r.queue)) return std::nullopt;
  return refusal{400, "Invalid queue identification",
                 "A queue's name must have 1 to 64 ASCII letters, digits, underscores, hyphens or dots."};
}

step first_step(request& r, const route_match& match) {
  if (match.row == nullptr && match.allowed.empty()) return not_found();
  if (is_presigned(r.http) && !r.with.urls.allows(r.http)) return not_found();
  // The signature became valid only after the headers were checked, so the tenant's state and limits were not.
  if (is_presigned(r.http) && r.with.authenticates && r.http.tenant.empty())
    return refusal_of(error{errc::busy, "This node has only just learned of the project. Retry."});
  if (r.http.path != "/")
    if (const auto why = check_headers_and_name(r, match)) return *why;
  if (match.row != nullptr) return match.row->handle(r);
  auto out = error_response({405, "405 Method Not Allowed", {}});
  out.fields.emplace_back("Allow", match.allowed);
  return out;
}

class dialect_zaqar final : public dialect {
 public:
  dialect_zaqar(const dialect_environment& node, duration url_lifetime)
      : seals_(node.seal_keys, node.account_life)
      , tools_{defaults_within(node.defaults),
               {.keys_max = node.dedupe.keys_max},
               seals_,
               url_signer{seals_, {node.keys, url_lifetime, node.urls_revoked}},
               node.keys,
               {node.webhooks, defaults_within(node.defaults), node.subscriptions_max}} {}

  [[nodiscard]] std::string_view account_of(const http_request& head) const override {
    if (!head.tenant.empty()) return head.tenant;
    // A stranger must not use up the buffers of the account that it names.
    const bool is_trusted = !tools_.authenticates || (is_presigned(head) && tools_.urls.allows(head));
    return is_trusted ? head.field("x-project-id") : std::string_view{};
  }

  /// An empty account stands for that of the credential.
  [[nodiscard]] identity::demand demand_of(const http_request& head) const override {
    identity::demand out;
    const auto project = head.field("x-project-id");
    if (is_presigned(head)) {
      out.need = identity::right::open; // begin() refuses it if the signature is wrong
      if (tools_.urls.allows(head)) out.account = project;
      return out;
    }
    const auto match = match_route(head.method_text, head.path);
    if (match.row != nullptr) out.need = match.row->need;
    if (out.need != identity::right::open && name_problem(project).empty()) out.account = project;
    if (match.queue) out.queue = percent_decoded(*match.queue).value_or("");
    return out;
  }

  [[nodiscard]] body_rule body_limit(const http_request& head) const override {
    const bool posts = head.method == http_method::post && head.path.ends_with("/messages");
    return {posts ? static_cast<std::size_t>(post_bytes_max) : metadata_bytes_max, problem_type::request_too_large};
  }

  [[nodiscard]] rate_class rate_class_of(const http_request& head) const override {
    if (head.method != http_method::delete_ && head.method != http_method::patch) return rate_class::ordinary;
    const auto* const row = match_route(head.method_text, head.path).row;
    const bool settles =
        row != nullptr && row->need == identity::right::take && query_string{head.query}.text("pop").empty();
    return settles ? rate_class::settles : rate_class::ordinary;
  }

  [[nodiscard]] plan begin(http_request& http) const override {
    plan out;
    const auto match = match_route(http.method_text, http.path);
    out.route = match.row != nullptr ? match.row->metric : metric_routes[0];
    auto talk = std::make_unique<conversation>(request{tools_, http, query_string{http.query}});
    auto first = first_step(talk->asked, match);
    out.start(std::move(talk), std::move(first), http);
    return out;
  }

  [[nodiscard]] http_response refuse(const http_request&, const problem& why) const override {
    return error_response(refusal_of(why));
  }

  /// OpenStack clients report this id, so the logs show it too, unless the client chose an id for them.
  void add_request_id(http_request& http, http_response& response) const override {
    auto id = openstack_request_id(http.request_id);
    if (http.field("x-request-id") != http.request_id) http.request_id = id;
    response.fields.emplace_back("X-OpenStack-Request-Id", std::move(id));
  }

 private:
  const sealer seals_;
  const tools tools_;
};

} // namespace

std::shared_ptr<const dialect_description> describe(duration url_lifetime) {
  auto out = std::make_shared<dialect_description>();
  out->name = "zaqar";
  out->create = [url_lifetime](const dialect_environment& node) {
    return std::make_unique<dialect_zaqar>(node, url_lifetime);
  };
  out->routes.assign(metric_routes.begin(), metric_routes.end());
  out->rename_queues = rename_dead_letter_queue;
  return out;
}

} // namespace burrow::zaqar
