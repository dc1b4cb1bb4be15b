// /admin/v1/keys, tenants and auth as requests; what they do is in identity_api.
#include "actors/gateway/text/json_document.hpp"
#include "actors/gateway/text/json_syntax.hpp"
#include "node/admin/api/admin_api.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/identity/identity_api.hpp"

namespace burrow {

http_response admin_api::identities(const job& what) {
  static const std::vector<std::string> of_auth{"action", "reason"};
  const identity_api api(system_, reach(), facts_.identities, facts_.identity_spreader, facts_.audit);
  const bool of_keys = what.path.ends_with("/keys"), of_tenants = what.path.ends_with("/tenants");
  identity_api::answer out;
  if (what.method == http_method::get) {
    out = of_keys ? api.keys(query_value(what.query, "tenant"), query_value(what.query, "after")) : api.tenants();
  } else {
    if (!says_json(what.content_type)) return not_json(what);
    const auto body = parse_json(what.body, json_request_limits);
    if (!body.is_object())
      return trouble(what, problem_type::malformed, with_syntax_error("The body must be a JSON object.", what.body));
    const auto& members = of_keys ? key_order::members : of_tenants ? tenant_order::members : of_auth;
    for (const auto& [name, value] : body.items())
      if (auto refused = misspelt(what, name, members)) return *refused;
    const identity_api::order order{body, what.client, what.request_id};
    out = of_keys ? api.order_keys(order) : of_tenants ? api.order_tenants(order) : api.order_auth(order);
  }
  if (const auto* const wrong = std::get_if<problem>(&out)) return trouble(what, wrong->type, wrong->detail);
  auto answer = json_response(200, std::get<nlohmann::ordered_json>(out));
  answer.fields.emplace_back("Cache-Control", "no-store"); // it may hold a secret
  return answer;
}

} // namespace burrow
