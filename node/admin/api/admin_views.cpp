// What people look at, as requests: queues and their messages (queue_api), who ordered what (audit_lines), who asks.
#include "actors/gateway/text/json_document.hpp"
#include "actors/gateway/text/json_syntax.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/admin/api/admin_api.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/audit_lines.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/queues/queue_api.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/base/settings/brand.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
constexpr std::uint32_t shown_accounts_max = 1000;

/// A page that is open asks every few seconds: of each queue the audit log has a line a minute.
void note_reading(audit_log& to, const std::string& client, std::string_view query) {
  const auto account = query_value(query, "account"), queue = query_value(query, "queue");
  to.count(std::string(bodies_read_event), "done", client,
           account.empty() ? "all accounts" : account + (queue.empty() ? "" : '/' + queue));
}

/// The people of an account learn nothing of nodes.
json session_json(const settings& s, const std::string& who, const queue_api::viewer& of) {
  if (of)
    return {{"auth", s.auth}, {"name", who}, {"role", to_string(of->role)}, {"account", of->account}, {"bodies", true}};
  return {{"auth", s.auth},     {"node", s.node},
          {"zone", s.zone},     {"name", who.empty() ? json() : json(who)},
          {"role", "operator"}, {"bodies", s.dashboard_bodies}};
}

/// Of `of=node:NAME`; else empty.
std::string node_of(std::string_view query) {
  constexpr std::string_view begin = "node:";
  const auto of = query_value(query, "of");
  return of.starts_with(begin) ? of.substr(begin.size()) : std::string{};
}

} // namespace

queue_api::answer admin_api::history_of_node(const job& what, std::string_view node) {
  const auto given = query_value(what.query, "span");
  const auto span = given.empty() ? std::optional<std::uint64_t>(900) : parse_number(given);
  if (!span || *span < 60 || *span > 86'400)
    return problem{problem_type::malformed, "span is 60 to 86400 seconds.", {}};
  const std::chrono::seconds back(*span);
  if (node == facts_.with.values.node) return history_->page(back);
  const auto seen = facts_.placement ? picture() : std::nullopt;
  const auto* const found = seen ? named(seen->view.nodes, std::string(node)) : nullptr;
  if (found == nullptr) return problem{problem_type::node_not_found, {}, {}};
  if (found->node == facts_.identity.node) return history_->page(back);
  for (auto& [id, shown] : others_->ask({found->node}, fmt::format("{}{}", history_asked, *span)))
    if (auto told = parse_json(shown.text); told.is_object()) return told;
  return unknown_history(back, read_clocks().wall);
}

http_response admin_api::accounts(const job& what) {
  const auto asked = query_value(what.query, "account");
  const auto account = what.of ? what.of->account : asked;
  if (!asked.empty() && asked != account) return trouble(what, not_theirs().type, not_theirs().detail);
  const auto after = query_value(what.query, "after");
  const bool has_patterns = what.of && !what.of->queues.empty();
  const auto page = has_patterns      ? queues_->usage_seen_by(*what.of)
                    : account.empty() ? ask_usage(system_, reach(), after, shown_accounts_max)
                                      : ask_usage_of(system_, reach(), account);
  auto tenants = facts_.identities->read([](const auto& all) { return all.tenants(); });
  if (!account.empty()) std::erase_if(tenants, [&](const auto& one) { return one->name != account; });
  std::vector<std::string> told;
  if (!has_patterns) { // refusals are counted for the whole account
    told = others_->ask_all(std::string(refusals_asked));
    told.push_back(refusals_told(*facts_.refusals, read_clocks().wall));
  }
  auto out = accounts_json(page, after, tenants, told, facts_.with.values, facts_.rates.get());
  if (!account.empty() && out["accounts"].empty() && page.exact)
    return trouble(what, problem_type::account_not_found, "It holds no queue.");
  return json_response(200, out);
}

http_response admin_api::views(const job& what) {
  const auto operation = std::string_view(what.path).substr(what.path.rfind('/') + 1);
  const bool is_order = what.method == http_method::post;
  if (is_order && !says_json(what.content_type)) return not_json(what);
  const auto& values = facts_.with.values;
  queue_api::answer out;
  if (operation == "session" && what.method == http_method::delete_) {
    if (what.signs_out) sign_outs_->sign_out(*what.signs_out);
    out = json::object(); // anybody may end one, and learns nothing by it
  } else if (operation == "session") {
    out = session_json(values, what.who, what.of);
  } else if (operation == "brand") {
    out = brand_json(values, what.of.has_value()).value(); // it was read when the node started
  } else if (operation == "audit") {
    out = read_audit(values.data, what.query);
  } else if (const auto node = node_of(what.query); operation == "history" && !node.empty() && !what.of) {
    out = history_of_node(what, node);
  } else if (!is_order) {
    out = queues_->ask(operation, what.query, what.of);
  } else {
    const auto body = parse_json(what.body, json_request_limits);
    if (!body.is_object())
      return trouble(what, problem_type::malformed, with_syntax_error("The body must be a JSON object.", what.body));
    for (const auto& [name, value] : body.items())
      if (auto refused = misspelt(what, name, queue_api::purge_members)) return *refused;
    out = queues_->purge({body, what.client, what.request_id, what.of});
  }
  if (const auto* const wrong = std::get_if<problem>(&out)) return trouble(what, wrong->type, wrong->detail);
  if (operation == "takers") {
    const auto account = query_value(what.query, "account");
    const auto asked =
        takers_question({account.empty() ? what.of->account : account, query_value(what.query, "queue")});
    auto told = others_->ask_all(asked);
    told.push_back(takers_told(*facts_.takers, asked));
    name_takers(std::get<json>(out), told, *facts_.identities, what.of.has_value());
  }
  const bool previews = operation == "messages" || operation == "dead";
  if (previews && !what.of && !what.who.empty() && values.dashboard_bodies)
    note_reading(*facts_.audit, what.client, what.query);
  auto answer = json_response(200, std::get<json>(out));
  if (!what.cookie.empty()) answer.fields.emplace_back("Set-Cookie", what.cookie);
  return answer;
}

} // namespace burrow
