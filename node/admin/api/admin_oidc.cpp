// /admin/v1/keys/explain, and the two steps of a sign-in. The work is done in actors/gateway/access/oidc.
#include "node/admin/api/admin_oidc.hpp"

#include "actors/gateway/access/oidc/sign_in.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/identity/identity_audit.hpp"
#include "node/admin/identity/identity_orders.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t explained_other_keys_max = 10;

http_response oidc_is_off(const admin_request& request) {
  return admin_error(request, problem_type::refused, "OpenID Connect is off on this node. Set auth = keys,oidc.");
}

oidc::json explained_key(const identity::table& all, const identity::credential& key, const oidc::verification& token,
                         instant now) {
  auto unmet = key.claims;
  std::erase_if(unmet,
                [&](const auto& one) { return std::ranges::binary_search(token.facts, identity::fact_of(one)); });
  const auto owner = all.tenant_of(key.tenant);
  const auto state = identity::judge(all, key, now);
  return {{"id", key.id},
          {"tenant", owner ? oidc::json(owner->name) : oidc::json()},
          {"role", to_string(key.role)},
          {"queues", key.queues},
          {"label", key.label},
          {"state", state == identity::refusal::none ? "enabled" : to_string(state)},
          {"unmet", unmet}};
}

/// The matching keys in their order of preference. If there are none, the issuer's keys that come closest.
std::vector<oidc::json> explained_keys(const oidc::authenticator& tokens, const oidc::verification& token) {
  std::vector<oidc::json> keys;
  if (!token.signer) return keys;
  const auto matching = tokens.keys_for(token);
  const auto now = tokens.now();
  tokens.identities().read([&](const identity::table& all) {
    for (const auto& key : matching.empty() ? all.credentials() : matching)
      if (key->issuer.text() == token.signer->config().name) keys.push_back(explained_key(all, *key, token, now));
  });
  std::ranges::stable_sort(keys, {}, [](const oidc::json& key) { return key.at("unmet").size(); });
  if (matching.empty()) keys.resize(std::min(keys.size(), explained_other_keys_max));
  return keys;
}

} // namespace

std::vector<std::string> sign_in_issuers(const admin_context& admin) {
  std::vector<std::string> names;
  if (!admin.facts.oidc) return names;
  for (const auto& remote : admin.facts.oidc->tokens().issuers())
    if (!remote->config().client_id.empty()) names.push_back(remote->config().name);
  return names;
}

bool has_issuer(const admin_context& admin, const std::string& name) {
  return admin.facts.oidc && admin.facts.oidc->tokens().issuer_named(name);
}

http_response serve_token_explanation(admin_context& admin, const admin_request& request) {
  order_reader reader(request.body);
  const auto text = reader.text("token");
  if (text.empty()) reader.wrong("\"token\" is required.");
  if (const auto& mistake = reader.mistake()) return admin_response(request, *mistake);
  if (!admin.facts.oidc) return oidc_is_off(request);
  const auto token = admin.facts.oidc->verify_and_wait(text, request.client);
  if (token.checks.empty())
    return admin_error(request, problem_type::unavailable, "The token could not be verified in time. Retry later.");
  auto checks = oidc::json::array();
  for (const auto& check : token.checks)
    checks.push_back(oidc::json{{"check", check.rule}, {"passed", check.failure.empty()}, {"detail", check.failure}});
  const auto keys = explained_keys(*admin.facts.oidc, token);
  const bool has_key = std::ranges::any_of(keys, [](const oidc::json& key) {
    return key.at("unmet").empty() && oidc::string_in(key, "state") == "enabled";
  });
  return json_response(200,
                       oidc::json{{"accepted", token.why == identity::refusal::none && has_key},
                                  {"issuer", token.signer ? oidc::json(token.signer->config().name) : oidc::json()},
                                  {"claims", token.claims},
                                  {"checks", checks},
                                  {"keys", keys}});
}

void read_sign_in_headers(const admin_context& /*admin*/, const http_request& http, admin_request& request) {
  request.cookies = cookie_scope{http};
  request.sign_in_flow = cookie_named(http, request.cookies.sign_in_name());
}

void read_session_roles(const admin_context& admin, const http_request& http, admin_request& request) {
  const auto& facts = admin.facts;
  if (!request.key || !request.key->holder || request.key->holder->accounts.empty()) return;
  const auto opened =
      open_session(*facts.identities->keys(), facts.identity.cluster, session_cookie(http), http.received);
  if (!opened) return;
  if (const auto keys = oidc::check_session(*facts.oidc, opened->secret, http).keys)
    for (const auto& key : *keys) request.roles.emplace_back(to_string(key->role));
}

http_response serve_sign_in_start(admin_context& admin, const admin_request& request) {
  order_reader reader(request.body);
  const auto issuer = reader.text("issuer"), redirect_uri = reader.text("redirect_uri");
  if (const auto& mistake = reader.mistake()) return admin_response(request, *mistake);
  if (!admin.facts.oidc) return oidc_is_off(request);
  const auto outcome = oidc::start_sign_in(*admin.facts.oidc, issuer, redirect_uri);
  if (const auto* const why = std::get_if<problem>(&outcome)) return admin_response(request, *why);
  const auto& started = std::get<oidc::started_sign_in>(outcome);
  auto response = json_response(200, oidc::json{{"url", started.url}});
  const auto& cookies = request.cookies;
  response.fields.emplace_back("Set-Cookie", cookies.field(cookies.sign_in_name(), started.flow, oidc::sign_in_time));
  return response;
}

http_response serve_sign_in_finish(admin_context& admin, const admin_request& request) {
  order_reader reader(request.body);
  const oidc::sign_in_callback callback{.flow = request.sign_in_flow,
                                        .code = reader.text("code"),
                                        .state = reader.text("state"),
                                        .issuer_url = reader.text("iss"),
                                        .source = request.client,
                                        .is_for_operators = !request.viewer};
  if (const auto& mistake = reader.mistake()) return admin_response(request, *mistake);
  if (!admin.facts.oidc) return oidc_is_off(request);
  const auto outcome = oidc::finish_sign_in(*admin.facts.oidc, callback);
  if (const auto* const why = std::get_if<problem>(&outcome)) return admin_response(request, *why);
  const auto& finished = std::get<oidc::finished_sign_in>(outcome);
  const auto& identities = *admin.facts.identities;
  const auto name = identity::shown_name(*finished.key);
  audit_session(*admin.facts.audit, identities,
                {"sign-in", audit_name(name, request.client), "done", request.request_id}, finished.key.get());
  const auto sealed =
      seal_session(*identities.keys(), admin.facts.identity.cluster, finished.opened, random_bytes(secret_nonce_bytes));
  auto response = json_response(200, oidc::json{{"name", name}});
  const auto& cookies = request.cookies;
  response.fields.emplace_back("Set-Cookie", cookies.field(cookies.session_name(), sealed, oidc::signed_in_time));
  response.fields.emplace_back("Set-Cookie", cookies.field(cookies.sign_in_name(), {}, {}));
  return response;
}

} // namespace burrow
