#include "node/admin/queues/account_views.hpp"

#include "actors/text/json_document.hpp"
#include "node/admin/common/account_quota.hpp"

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using refusal_counts = recent_refusals::counts;

/// Those that were refused most, so that an answer has room for them.
constexpr std::size_t refused_accounts_told = 300;

std::map<std::string, refusal_counts> sum_of(const std::vector<std::string>& told) {
  std::map<std::string, refusal_counts> out;
  for (const auto& text : told) {
    const auto of_node = parse_json(text);
    if (!of_node.is_object()) continue;
    for (const auto& [account, counts] : of_node.items())
      for (std::size_t i = 0; i < std::min(counts.size(), refused_names.size()); ++i)
        out[account][i] += counts[i].get<std::uint64_t>();
  }
  return out;
}

json account_json(const std::string& name, const account_holdings& held, const identity::tenant* owner,
                  const refusal_counts& refused, const settings& with, const rate_keeper* rates) {
  const auto or_null = [](std::uint64_t limit) { return limit > 0 ? json(limit) : json(); };
  const auto bound = [&](std::uint64_t identity::tenant::*of, std::uint64_t otherwise) {
    return or_null(owner != nullptr && owner->*of > 0 ? owner->*of : otherwise);
  };
  const account_quota quota = quota_of(owner, with);
  const auto rate = rates != nullptr ? rates->fallback() : identity::rate_bounds{};
  json counts = json::object();
  for (std::size_t i = 0; i < refused.size(); ++i) counts[std::string(refused_names[i])] = refused[i];
  return {{"account", name},
          {"queues", held.queues},
          {"messages", held.messages},
          {"bytes", held.bytes},
          {"tenant", owner != nullptr},
          {"suspended", owner != nullptr && owner->suspended},
          {"deleted", owner != nullptr && owner->deleted},
          {"limits",
           {{"requests", bound(&identity::tenant::requests, rate[0])},
            {"bytes", bound(&identity::tenant::bytes, rate[1])},
            {"queues", or_null(quota.queues)},
            {"stored_bytes", or_null(quota.stored_bytes)}}},
          {"refused", std::move(counts)}};
}

} // namespace

std::string refusals_told(const recent_refusals& known, instant now) {
  const auto all = known.all(now);
  std::vector<std::pair<std::uint64_t, const std::string*>> most;
  for (const auto& [account, counts] : all) most.emplace_back(counts[0] + counts[1] + counts[2], &account);
  std::ranges::sort(most, std::greater{}, &std::pair<std::uint64_t, const std::string*>::first);
  if (most.size() > refused_accounts_told) most.resize(refused_accounts_told);
  json out = json::object();
  for (const auto& [count, account] : most) out[*account] = all.at(*account);
  return out.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string traffic_reply(const account_traffic& traffic, const std::string& account) {
  const auto totals = traffic.totals_of(account);
  return totals ? json(*totals).dump() : std::string{};
}

json traffic_json(const std::vector<std::string>& replies, std::size_t nodes) {
  account_traffic::totals sum{};
  std::size_t counted = 0;
  for (const auto& reply : replies) {
    const auto totals = parse_json(reply);
    if (!totals.is_array() || totals.size() < sum.size()) continue;
    for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += totals[i].get<std::uint64_t>();
    ++counted;
  }
  json page = json::object({{"complete", counted >= nodes}});
  for (std::size_t i = 0; i < sum.size(); ++i) page[traffic_names[i]] = sum[i];
  return page;
}

json accounts_json(const usage_page& page, const std::string& after,
                   const std::vector<identity::table::tenant_ptr>& tenants, const std::vector<std::string>& told,
                   const settings& with, const rate_keeper* rates) {
  auto held = page.accounts;
  std::map<std::string, const identity::tenant*> owners;
  for (const auto& one : tenants) {
    if (one->name <= after || (!page.next.empty() && one->name > page.next)) continue;
    owners[one->name] = one.get();
    held.try_emplace(one->name);
  }
  auto refused = sum_of(told);
  json list = json::array();
  for (const auto& [name, usage] : held) {
    const auto owner = owners.find(name);
    list.push_back(
        account_json(name, usage, owner == owners.end() ? nullptr : owner->second, refused[name], with, rates));
  }
  return {{"accounts", std::move(list)}, {"exact", page.exact}, {"next", page.next.empty() ? json() : json(page.next)}};
}

} // namespace burrow
