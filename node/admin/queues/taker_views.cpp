#include "node/admin/queues/taker_views.hpp"

#include "actors/text/json_document.hpp"
#include "cluster/base/name_patterns.hpp"
#include "cluster/codec/status_codec.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/messages/worker_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using taker = recent_takers::taker;

constexpr std::size_t claims_shown_max = 100;
/// 0.9.0 remembers this many workers of a queue, and does not say whether it has forgotten any.
constexpr std::size_t workers_of_0_9_max = 64;

std::string reply_text(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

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
  for (const auto& t : more) {
    if (t.contains("worker")) continue;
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

/// An account's people learn who their own are, and of operators that it was one.
json shown_taker(const json& one, const identity_store& keys, bool for_account) {
  const std::string id = one.at("who");
  if (id.empty()) return {{"who", nullptr}, {"client", one.at("client")}};
  const auto key = keys.read([&](const auto& all) { return all.find(id); });
  if (for_account && (!key || identity::is_of_service(key->role)))
    return {{"who", key ? json("an operator") : json()}, {"client", nullptr}};
  return {{"who", key ? identity::shown_name(*key) : id}, {"client", one.at("client")}};
}

/// What the nodes remember of a queue's takers and named workers, as the caller may see it.
class remembered_takers {
 public:
  remembered_takers(const claim_census& census, const std::vector<std::string>& told, const identity_store& keys,
                    bool for_account, instant now)
      : now_(now) {
    for (const auto& text : told) add_reply(census, parse_json(text));
    std::sort(takers_.begin(), takers_.end(), [](const json& a, const json& b) { return a.at("last") > b.at("last"); });
    for (json* const list : {&takers_, &workers_})
      for (auto& one : *list) one.update(shown_taker(one, keys, for_account));
    for (const auto& one : takers_) {
      const auto &numbers = one.at("claims"), &shards = one.at("claim_shards");
      for (std::size_t i = 0; i < std::min(numbers.size(), shards.size()); ++i)
        by_claim_.try_emplace({shards[i].get<std::uint16_t>(), numbers[i].get<std::uint64_t>()}, &one);
    }
  }
  remembered_takers(const remembered_takers&) = delete;
  remembered_takers& operator=(const remembered_takers&) = delete;

  /// Whether every node has responded, and has forgotten no worker that may still run.
  [[nodiscard]] bool is_complete() const { return is_complete_; }

  [[nodiscard]] worker_sighting taker_of(const claim_reference& claim) const {
    auto found = by_claim_.find({claim.shard.value, claim.number.value});
    // A taker has shard 0 for a claim from before the queue had partitions.
    if (found == by_claim_.end() && claim.is_home) found = by_claim_.find({0, claim.number.value});
    return found == by_claim_.end() ? worker_sighting{} : sighting_of(*found->second);
  }

  [[nodiscard]] std::vector<worker_sighting> named_workers() const {
    std::vector<worker_sighting> all;
    for (const auto& one : workers_) all.push_back(sighting_of(one));
    return all;
  }

  [[nodiscard]] json takers_json() const {
    json list = json::array();
    for (const auto& one : takers_)
      list.push_back({{"who", one.at("who")},
                      {"client", one.at("client")},
                      {"since", at_text({one.at("first").get<std::int64_t>()})},
                      {"last", at_text({one.at("last").get<std::int64_t>()})},
                      {"messages", one.at("messages")}});
    return list;
  }

 private:
  void add_reply(const claim_census& census, const json& reply) {
    if (!reply.is_array()) {
      is_complete_ = false;
      return;
    }
    add_takers(takers_, reply);
    const auto is_visible = [&](const json& name) {
      return matches_patterns(census.access.patterns, name.get<std::string>());
    };
    std::optional<instant> forgotten;
    std::size_t named = 0;
    for (const auto& one : reply) {
      if (one.contains("forgotten")) {
        forgotten = instant{one.at("forgotten").get<std::int64_t>()};
      } else if (one.contains("worker")) {
        ++named;
        const auto queues = one.find("queues");
        if (queues == one.end() || std::any_of(queues->begin(), queues->end(), is_visible)) workers_.push_back(one);
      }
    }
    const bool has_all = forgotten ? *forgotten + recent_takers::idle_silence_max <= now_
                                   : !census.scope.queue.empty() && named < workers_of_0_9_max;
    is_complete_ = is_complete_ && has_all;
  }

  [[nodiscard]] worker_sighting sighting_of(const json& one) const {
    const auto text = [&](const char* name) {
      return one.contains(name) && one.at(name).is_string() ? one.at(name).get<std::string>() : std::string{};
    };
    return {text("worker"), text("who"), text("client"), now_ - instant{one.at("last").get<std::int64_t>()}};
  }

  instant now_;
  bool is_complete_ = true;
  json takers_ = json::array(), workers_ = json::array();
  std::map<std::pair<std::uint16_t, std::uint64_t>, const json*> by_claim_;
};

/// Adds `total` and `claims`.
void put_claims(json& out, const claim_census& census, const remembered_takers& remembered) {
  struct claim {
    claim_reference reference;
    std::uint64_t messages = 0;
    instant first_ends{}, last_ends{};
  };
  std::map<std::pair<std::string_view, claim_reference>, claim> found;
  for (const auto& job : census.jobs) {
    auto& one = found.try_emplace({job.queue, job.claim}, claim{job.claim, 0, job.ends, job.ends}).first->second;
    one.first_ends = std::min(one.first_ends, job.ends);
    one.last_ends = std::max(one.last_ends, job.ends);
    ++one.messages;
  }
  out["total"] = found.size();
  out["claims"] = json::array();
  if (census.scope.queue.empty()) return;
  std::vector<claim> all;
  all.reserve(found.size());
  for (const auto& [key, one] : found) all.push_back(one);
  std::ranges::sort(all, {}, &claim::first_ends);
  for (const auto& one : std::span(all).first(std::min(all.size(), claims_shown_max))) {
    const auto holder = remembered.taker_of(one.reference);
    out["claims"].push_back({{"messages", one.messages},
                             {"first_ends", at_text(one.first_ends)},
                             {"last_ends", at_text(one.last_ends)},
                             {"who", holder.who.empty() ? json() : json(holder.who)},
                             {"client", holder.client.empty() ? json() : json(holder.client)}});
  }
}

worker_table workers_of(const claim_census& census, const remembered_takers& remembered) {
  worker_table table;
  std::set<std::string_view> busy;
  for (const auto& job : census.jobs) {
    table.add_job(job, job.holder ? worker_sighting{} : remembered.taker_of(job.claim));
    if (job.holder) busy.insert(job.holder->worker);
  }
  if (!census.access.shows_content) return table;
  for (const auto& worker : remembered.named_workers())
    if (busy.contains(worker.name) || worker.silence < recent_takers::idle_silence_max) table.add_sighting(worker);
  return table;
}

} // namespace

std::string takers_told(const recent_takers& known, hash128 scope) {
  json all = text_of_takers(known.of(scope));
  auto [workers, forgotten] = known.workers_of(scope);
  std::size_t bytes = reply_text(all).size() + limits::kib; // with room for the last entry
  for (const auto& one : workers) {
    json entry{
        {"worker", one.name}, {"who", one.who}, {"client", one.client}, {"last", one.last.ms}, {"queues", one.queues}};
    bytes += reply_text(entry).size() + 1;
    if (bytes > codec::status_text_max) {
      forgotten = std::max(forgotten, one.last);
      break;
    }
    all.push_back(std::move(entry));
  }
  // 0.9.0 takes this for a worker that stopped long ago.
  all.push_back({{"worker", ""}, {"who", ""}, {"client", ""}, {"last", 0}, {"forgotten", forgotten.ms}});
  return reply_text(all);
}

json takers_view(const claim_census& census, const std::vector<std::string>& told, const identity_store& keys,
                 bool for_account, instant now) {
  const remembered_takers remembered(census, told, keys, for_account, now);
  const auto workers = workers_of(census, remembered);
  json out = json::object();
  put_claims(out, census, remembered);
  out["takers"] = remembered.takers_json();
  out["claimed"] = census.claimed;
  out["found"] = census.jobs.size();
  out["names_hidden"] = !census.access.shows_content;
  out["complete"] = census.is_complete && remembered.is_complete() && workers.size() <= worker_table::workers_max;
  out["workers_complete"] = remembered.is_complete() && census.jobs.size() >= census.claimed &&
                            (census.access.shows_content || remembered.named_workers().empty());
  out["workers_total"] = workers.size();
  out["workers"] = workers.to_json();
  return out;
}

} // namespace burrow
