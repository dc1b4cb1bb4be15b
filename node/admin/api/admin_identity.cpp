// /admin/v1/keys, tenants, auth and session. The work is done in identity/.
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_oidc.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/identity/admin_session.hpp"
#include "node/admin/identity/identity_api.hpp"
#include "node/admin/identity/identity_audit.hpp"
#include "node/admin/identity/orphans.hpp"
#include "node/base/node_process.hpp"

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

identity_api identity_api_of(const admin_context& admin) {
  const auto& facts = admin.facts;
  return {admin.system, admin.shards, facts.metadata, facts.identities, facts.identity_spreader(), facts.audit};
}

/// Why an owner may not revoke the URLs of `tenant` now.
std::optional<problem> check_owner_revocation(const admin_context& admin, const admin_request& request,
                                              const std::string& tenant) {
  if (tenant != request.viewer->account || !request.key || !request.key->queues.empty())
    return problem{problem_type::forbidden, "Only an owner of all queues of the account can revoke its URLs.", {}};
  // Each revocation is written to shard 0 and sent to all nodes.
  const auto owner = admin.facts.identities->read([&](const identity::table& all) { return all.named(tenant); });
  if (owner && std::chrono::abs(read_clocks().wall - owner->urls_revoked) < std::chrono::seconds{1})
    return problem{problem_type::rate_limited, "The URLs were revoked less than a second ago. Retry.", {}};
  return std::nullopt;
}

/// The people of an account learn nothing of nodes.
json session_json(const settings& s, const std::string& who, const queue_api::viewer& of) {
  if (of)
    return {{"auth", s.auth}, {"name", who}, {"role", to_string(of->role)}, {"account", of->account}, {"bodies", true}};
  return {{"auth", s.auth},     {"node", s.node},
          {"zone", s.zone},     {"name", who.empty() ? json() : json(who)},
          {"role", "operator"}, {"bodies", s.dashboard_bodies}};
}

http_response session_response(const admin_request& request, const json& body) {
  auto response = json_response(200, body);
  if (!request.cookie.empty()) response.fields.emplace_back("Set-Cookie", request.cookie);
  return response;
}

} // namespace

http_response serve_keys(admin_context& admin, const admin_request& request) {
  const auto tenant = query_value(request.query, "tenant"), after = query_value(request.query, "after");
  return admin_response(request, identity_api_of(admin).keys(tenant, after));
}

http_response serve_key_change(admin_context& admin, const admin_request& request) {
  auto outcome = identity_api_of(admin).order_keys({request.body, request.client, request.request_id});
  auto* const done = std::get_if<json>(&outcome);
  if (done != nullptr && done->contains("issuer")) add_key_warnings(admin, request.body, *done);
  return admin_response(request, outcome);
}

http_response serve_tenants(admin_context& admin, const admin_request& request) {
  return admin_response(request, identity_api_of(admin).tenants());
}

http_response serve_tenant_change(admin_context& admin, const admin_request& request) {
  return admin_response(request,
                        identity_api_of(admin).order_tenants({request.body, request.client, request.request_id}));
}

http_response serve_orphans(admin_context& admin, const admin_request& request) {
  const auto& facts = admin.facts;
  const auto after = query_value(request.query, "after");
  return admin_response(request, list_orphans(facts.keystone.get(), *facts.identities, facts.with.values, after));
}

http_response serve_url_revocation(admin_context& admin, const admin_request& request) {
  order_reader reader(request.body);
  auto tenant = reader.text("tenant");
  if (!reader.has("tenant") && request.viewer) tenant = request.viewer->account;
  if (tenant.empty()) reader.wrong("\"tenant\" is required.");
  if (reader.mistake()) return admin_response(request, *reader.mistake());
  if (const auto why = request.viewer ? check_owner_revocation(admin, request, tenant) : std::nullopt)
    return admin_response(request, *why);
  auto outcome = identity_api_of(admin).revoke_urls(tenant, {request.body, request.client, request.request_id});
  // Tenants do not learn the names of nodes.
  if (auto* const done = std::get_if<json>(&outcome); done != nullptr && request.viewer && !done->at("missing").empty())
    (*done)["missing"] = json::array({"some nodes"});
  return admin_response(request, outcome);
}

http_response serve_auth_change(admin_context& admin, const admin_request& request) {
  return admin_response(request, identity_api_of(admin).order_auth({request.body, request.client, request.request_id}));
}

void read_session_headers(const admin_context& admin, const http_request& http, admin_request& request) {
  const auto& cluster = admin.facts.identity.cluster;
  const auto keys = admin.facts.identities->keys();
  if (keys && http.method == http_method::delete_)
    request.signs_out = open_session(*keys, cluster, session_cookie(http), read_clocks().wall);
  request.cookie = session_cookie_for(http, cluster, admin.facts.with.values.auth != "none" ? keys : nullptr);
}

http_response serve_session(admin_context& admin, const admin_request& request) {
  if (!request.cookie.empty())
    audit_session(*admin.facts.audit, *admin.facts.identities, {"sign-in", request.client, "done", request.request_id},
                  request.key.get());
  auto body = session_json(admin.facts.with.values, request.who, request.viewer);
  if (const auto holder = request.key ? request.key->holder : nullptr) {
    body["name"] = name_in_session(*request.key);
    body["user"] = request.has_auth_header || holder->name.empty() ? holder->subject : holder->name;
    body["accounts"] = holder->accounts;
    body["roles"] = json::array();
    if (request.viewer && !request.has_auth_header)
      for (const auto& key : request.viewer->keys) body["roles"].push_back(to_string(key->role));
  }
  return session_response(request, body);
}

http_response serve_sign_out(admin_context& admin, const admin_request& request) {
  if (request.signs_out) {
    admin.sessions->sign_out(*request.signs_out);
    const auto& id = request.signs_out->id;
    const auto key = admin.facts.identities->read([&](const identity::table& all) { return all.find(id); });
    // The route needs no key, so `client` usually has only the address.
    const auto owner = key ? identity::shown_name(*key) : session_owner(admin, *request.signs_out);
    const auto who = request.who.empty() ? audit_name(owner, request.client) : request.client;
    audit_session(*admin.facts.audit, *admin.facts.identities, {"sign-out", who, "done", request.request_id},
                  key.get());
  }
  return session_response(request, json::object()); // open to every client, so it reveals nothing
}

} // namespace burrow
