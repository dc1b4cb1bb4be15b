// /admin/v1/usage, accounts, traffic and endpoints.
#include "actors/gateway/api/names.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/base/node_process.hpp"

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
constexpr std::uint32_t accounts_page_max = 1000;

/// The account that a request is about. A tenant need not name its own, and cannot name another.
std::variant<std::string, problem> requested_account(const admin_request& request) {
  auto account = query_value(request.query, "account");
  if (request.viewer && !account.empty() && account != request.viewer->account) return not_theirs();
  if (request.viewer) return request.viewer->account;
  if (account.empty() || name_problem(account).empty()) return account;
  return problem{problem_type::malformed, "The parameter account is not a valid name.", {}};
}

/// Replaces the host of a listener with 0.0.0.0, because tenants do not learn the addresses of nodes.
std::string without_listener_host(const std::string& url) {
  return url.substr(0, url.find("//") + 2) + "0.0.0.0" + url.substr(url.rfind(':'));
}

json readable_patterns(const queue_api::viewer& viewer) {
  if (!viewer) return json::array({"*"});
  json patterns = json::array();
  const auto add = [&](identity::role role, const std::vector<std::string>& queues) {
    if (!identity::may(role, identity::right::read)) return;
    if (queues.empty()) patterns.push_back("*");
    for (const auto& pattern : queues) patterns.push_back(pattern);
  };
  if (viewer->keys.empty()) add(viewer->role, viewer->queues);
  for (const auto& key : viewer->keys) add(key->role, key->queues);
  return patterns;
}

json endpoints_json(admin_context& admin, const admin_request& request, const std::string& account) {
  const auto& config = admin.facts.with.values;
  json urls = json::object();
  {
    const std::lock_guard lock(admin.client_urls.mutex);
    for (const auto& [api, url] : admin.client_urls.by_dialect)
      urls[api] = request.viewer ? without_listener_host(url) : url;
  }
  if (urls.contains("sqs") && !config.sqs_url.empty()) urls["sqs"] = config.sqs_url;
  if (request.viewer) urls.erase("http"); // the caller has reached it, perhaps through a proxy
  const auto tenant = admin.facts.identities->read([&](const identity::table& all) { return all.named(account); });
  const bool is_open = config.auth == "none";
  return {{"account", account.empty() ? json() : json(account)},
          {"account_number", tenant && !is_open ? json(std::to_string(tenant->number)) : json()},
          {"sqs_account", is_open ? json(config.sqs_account) : json()},
          {"region", config.sqs_region == "client" ? settings{}.sqs_region : config.sqs_region},
          {"urls", std::move(urls)},
          {"role", request.viewer ? json(identity::to_string(request.viewer->role)) : json()},
          {"readable_queues", readable_patterns(request.viewer)},
          {"version", admin.facts.version->in_force()}};
}

} // namespace

http_response serve_usage(admin_context& admin, const admin_request& request) {
  const auto account = query_value(request.query, "account");
  const auto after = query_value(request.query, "after");
  const bool include_empty = query_value(request.query, "include_empty") == "true";
  const auto page = account.empty() ? ask_usage(admin.shards, after, accounts_page_max, include_empty)
                                    : ask_usage_of(admin.shards, account);
  json list = json::array();
  for (const auto& [name, u] : page.accounts)
    list.push_back({{"account", name}, {"queues", u.queues}, {"messages", u.messages}, {"bytes", u.bytes}});
  if (!account.empty() && list.empty() && page.exact)
    return admin_error(request, problem_type::account_not_found, "The account has no queues.");
  const json next = page.next.empty() ? json() : json(page.next);
  return json_response(200, {{"accounts", std::move(list)}, {"exact", page.exact}, {"next", next}});
}

http_response serve_accounts(admin_context& admin, const admin_request& request) {
  const auto asked = query_value(request.query, "account");
  const auto account = request.viewer ? request.viewer->account : asked;
  if (!asked.empty() && asked != account) return admin_error(request, not_theirs().type, not_theirs().detail);
  const auto after = query_value(request.query, "after");
  const bool has_patterns = request.viewer && !request.viewer->queues.empty();
  const auto page = has_patterns      ? admin.queues->usage_seen_by(*request.viewer)
                    : account.empty() ? ask_usage(admin.shards, after, accounts_page_max)
                                      : ask_usage_of(admin.shards, account);
  auto tenants = admin.facts.identities->read([](const auto& all) { return all.tenants(); });
  if (!account.empty()) std::erase_if(tenants, [&](const auto& one) { return one->name != account; });
  std::vector<std::string> told;
  if (!has_patterns) { // refusals are counted for the whole account
    told = admin.others->ask_all(codec::simple_query::refusals);
    told.push_back(refusals_told(*admin.facts.refusals, read_clocks().wall));
  }
  auto out = accounts_json(page, after, tenants, told, admin.facts.with.values, admin.facts.rates.get());
  if (!account.empty() && out["accounts"].empty() && page.exact)
    return admin_error(request, problem_type::account_not_found, "The account has no queues.");
  return json_response(200, out);
}

http_response serve_traffic(admin_context& admin, const admin_request& request) {
  const auto requested = requested_account(request);
  if (const auto* const refusal = std::get_if<problem>(&requested))
    return admin_error(request, refusal->type, refusal->detail);
  const auto& account = std::get<std::string>(requested);
  if (account.empty()) return admin_error(request, problem_type::malformed, "The parameter account is required.");
  if (request.viewer && !request.viewer->queues.empty())
    return admin_error(request, problem_type::forbidden, "Only a key for all queues can see the account's traffic.");
  std::vector<std::string> replies{traffic_reply(*admin.traffic, account)};
  std::size_t nodes = admin.facts.cluster ? SIZE_MAX : 1;
  if (const auto cluster = admin.others->groups()) {
    nodes = 0;
    for (const auto& member : cluster->view.nodes) nodes += member.state == placement::node_state::gone ? 0 : 1;
    auto others = other_nodes::answering(*cluster);
    std::erase(others, admin.facts.identity.node);
    for (auto& reply : admin.others->ask(others, codec::traffic_query{account}))
      replies.push_back(std::move(reply.second.text));
  }
  json page{{"account", account}, {"as_of", at_text(read_clocks().wall)}};
  page.update(traffic_json(replies, nodes));
  return json_response(200, page);
}

http_response serve_endpoints(admin_context& admin, const admin_request& request) {
  const auto requested = requested_account(request);
  if (const auto* const refusal = std::get_if<problem>(&requested))
    return admin_error(request, refusal->type, refusal->detail);
  const auto& account = std::get<std::string>(requested);
  return json_response(200, endpoints_json(admin, request, account));
}

http_response serve_queue(admin_context& admin, const admin_request& request) {
  const auto describe = [&](const queue_ref& name, const std::optional<queue::settings>& stored) {
    return admin.facts.describe_queue_access(endpoints_json(admin, request, name.tenant), name, stored);
  };
  return admin_response(request, admin.queues->one_queue(request.query, request.viewer, describe));
}

} // namespace burrow
