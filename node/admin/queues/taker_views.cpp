#include "node/admin/queues/taker_views.hpp"

#include "actors/text/json_document.hpp"
#include "node/admin/common/cluster_names.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using taker = recent_takers::taker;

/// For other nodes, of which an older one does not know the question.
json text_of_takers(const std::vector<taker>& all) {
  json out = json::array();
  for (const auto& t : all) {
    json claims = json::array(), shards = json::array();
    for (const auto& one : t.claims) {
      if (one.claim == claim_id{}) continue;
      claims.push_back(one.claim.value);
      shards.push_back(one.shard.value);
    }
    out.push_back({{"who", t.who},
                   {"client", t.client},
                   {"first", t.first.ms},
                   {"last", t.last.ms},
                   {"messages", t.messages},
                   {"claims", std::move(claims)},
                   {"claim_shards", std::move(shards)}});
  }
  return out;
}

/// Somebody who is answered by several nodes is one taker.
void add_takers(json& to, const json& more) {
  for (auto t : more) {
    t.emplace("claim_shards", std::vector<int>(t.at("claims").size())); // an older node sends none
    const auto known = std::ranges::find_if(
        to, [&](const json& one) { return one.at("who") == t.at("who") && one.at("client") == t.at("client"); });
    if (known == to.end()) {
      to.push_back(t);
      continue;
    }
    (*known)["first"] = std::min(known->at("first").get<std::int64_t>(), t.at("first").get<std::int64_t>());
    (*known)["last"] = std::max(known->at("last").get<std::int64_t>(), t.at("last").get<std::int64_t>());
    (*known)["messages"] = known->at("messages").get<std::uint64_t>() + t.at("messages").get<std::uint64_t>();
    for (const auto& claim : t.at("claims")) (*known)["claims"].push_back(claim);
    for (const auto& shard : t.at("claim_shards")) (*known)["claim_shards"].push_back(shard);
  }
}

/// The numbers of claims repeat between shards. A taker has shard 0 for a claim from before the queue had partitions.
bool holds_claim(const json& t, const json& claim) {
  const auto& numbers = t.at("claims");
  const auto& shards = t.at("claim_shards");
  for (std::size_t i = 0; i < std::min(numbers.size(), shards.size()); ++i) {
    const bool is_there = shards[i] == claim.at("shard") || (shards[i] == 0 && claim.at("is_home") == true);
    if (is_there && numbers[i] == claim.at("claim")) return true;
  }
  return false;
}

/// An account's people learn who their own are, and of operators that it was one.
json shown_taker(const json& one, const identity_store& keys, bool for_account) {
  const std::string id = one.at("who");
  if (id.empty()) return {{"who", nullptr}, {"client", one.at("client")}};
  const auto key = keys.read([&](const auto& all) { return all.find(id); });
  if (for_account && (!key || identity::is_of_service(key->role)))
    return {{"who", key ? json("an operator") : json()}, {"client", nullptr}};
  return {{"who", key ? identity::shown_name(*key) : id}, {"client", one.at("client")}};
}

} // namespace

std::string takers_told(const recent_takers& known, hash128 queue) {
  return text_of_takers(known.of(queue)).dump(-1, ' ', false, json::error_handler_t::replace);
}

void name_takers(json& out, const std::vector<std::string>& told, const identity_store& keys, bool for_account) {
  json all = json::array();
  for (const auto& text : told)
    if (const auto more = parse_json(text); more.is_array()) add_takers(all, more);
  std::sort(all.begin(), all.end(), [](const json& a, const json& b) {
    return a.at("last").get<std::int64_t>() > b.at("last").get<std::int64_t>();
  });
  for (auto& claim : out["claims"]) {
    const auto holder = std::ranges::find_if(all, [&](const json& t) { return holds_claim(t, claim); });
    for (const auto* const internal : {"claim", "shard", "is_home"}) claim.erase(internal);
    claim.update(holder == all.end() ? json{{"who", nullptr}, {"client", nullptr}}
                                     : shown_taker(*holder, keys, for_account));
  }
  json takers = json::array();
  for (const auto& t : all) {
    auto one = shown_taker(t, keys, for_account);
    one["since"] = at_text({t.at("first").get<std::int64_t>()});
    one["last"] = at_text({t.at("last").get<std::int64_t>()});
    one["messages"] = t.at("messages");
    takers.push_back(std::move(one));
  }
  out["takers"] = std::move(takers);
}

} // namespace burrow
