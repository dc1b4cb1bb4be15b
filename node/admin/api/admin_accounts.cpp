// /admin/v1/usage and accounts.
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/base/node_process.hpp"

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
constexpr std::uint32_t accounts_page_max = 1000;

} // namespace

http_response serve_usage(admin_context& admin, const admin_request& request) {
  const auto account = query_value(request.query, "account");
  const auto after = query_value(request.query, "after");
  const bool include_empty = query_value(request.query, "include_empty") == "true";
  const auto page = account.empty() ? ask_usage(admin.system, admin.reach(), after, accounts_page_max, include_empty)
                                    : ask_usage_of(admin.system, admin.reach(), account);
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
                    : account.empty() ? ask_usage(admin.system, admin.reach(), after, accounts_page_max)
                                      : ask_usage_of(admin.system, admin.reach(), account);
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

} // namespace burrow
