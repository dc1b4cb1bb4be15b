// /admin/v1/members, shards, events and cluster: the cluster as this node, or the planner, sees it. Decided in
// cluster/placement; here are questions, names and JSON.
#include "actors/common/timed_receive.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/api/view_gaps.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/zone_views.hpp"
#include "node/base/text.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
/// Longer than the placement actor waits for a view and then for a confirmation.
constexpr auto answer_time = std::chrono::seconds(8);
constexpr std::uint64_t events_shown_max = 1000;

json member_json(const cluster_groups& seen, const view_gaps& gaps, const placement::node_entry& n) {
  // With all links, a report is missing only for a moment, after a change of leader.
  const bool knows_leaders = seen.whole && (gaps.shards.empty() || gaps.missing_links.empty());
  std::size_t holds = 0, votes = 0, leads = 0;
  for (const auto& place : seen.view.map.shards) {
    votes += static_cast<std::size_t>(std::ranges::count(place.voters, n.node, &raft::member::node));
    holds += static_cast<std::size_t>(
        std::ranges::count_if(place.newcomers, [&](const placement::newcomer& c) { return c.who.node == n.node; }));
  }
  for (const auto& s : seen.view.shards) leads += s.leader == n.node ? 1 : 0;
  const auto up = answers_text(seen, n.node);
  json out{{"node", n.name},
           {"id", id_text(n.node)},
           {"zone", n.zone},
           {"state", state_text(seen, n)},
           {"answers", up},
           {"role", to_string(n.state)},
           {"voters", votes},
           {"newcomers", holds},
           {"leads", knows_leaders ? json(leads) : json()},
           {"cluster", n.cluster},
           {"http", n.http},
           {"admin", n.admin},
           {"version", n.version}};
  out["disk"] = to_string(disk_of(seen.view, n.node));
  return out;
}

json shard_json(const placement::cluster_view& view, const view_gaps& gaps, std::size_t i) {
  const auto& place = view.map.shards[i];
  json out{{"shard", i}};
  const auto seen =
      std::ranges::find(view.shards, shard_id{static_cast<std::uint16_t>(i)}, &placement::shard_seen::shard);
  const bool led = seen != view.shards.end();
  out["leader"] = led ? json(name_of(view.nodes, seen->leader)) : json();
  out["pinned"] = place.pinned ? json(name_of(view.nodes, place.pinned_to())) : json();
  out["term"] = led ? json(seen->term.value) : json();
  out["voters"] = json::array();
  for (const auto& v : led ? seen->config.voters : place.voters) out["voters"].push_back(name_of(view.nodes, v.node));
  out["newcomers"] = json::array();
  for (const auto& c : place.newcomers) out["newcomers"].push_back(name_of(view.nodes, c.who.node));
  out["members"] = json::array();
  bool problem = !led;
  if (led) {
    for (const auto& m : seen->members) {
      out["members"].push_back({{"node", name_of(view.nodes, m.who.node)}, {"answers", m.heard}, {"lag", m.lag},
                                {"caught_up", m.caught_up}, {"damaged", m.damaged}, {"installing", m.installing}});
      problem = problem || !m.heard || m.damaged || !can_write(disk_of(view, m.who.node));
    }
    out["changing"] = seen->changing;
    out["bytes"] = seen->bytes;
  }
  const bool is_unknown = gaps.shards.contains({static_cast<std::uint16_t>(i)});
  out["state"] = is_unknown ? "unknown" : !led ? "no leader" : problem ? "warn" : "ok";
  add_leader_zone(out, view, {static_cast<std::uint16_t>(i)});
  return out;
}

/// Returns the home alone while it has no leader, because the operator then needs to see exactly that shard.
std::vector<shard_id> shards_of_queue(const admin_context& admin, const placement::cluster_view& view,
                                      const queue_ref& name) {
  const placement::routing routing{admin.facts.identity.shards, admin.facts.identity.shards_per_tenant};
  const auto home = placement::shard_of(name, routing);
  const bool is_led = std::ranges::count(view.shards, home, &placement::shard_seen::shard) > 0;
  auto partitions = is_led ? ask_shards_of(admin.shards, name) : std::nullopt;
  return partitions ? std::move(*partitions) : std::vector<shard_id>{home};
}

/// Whether an event is about it: as a word of its own, so that n1 is not n12; in any case of letters.
bool names(std::string_view text, std::string_view what) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  const auto in_word = [&](char c) {
    c = lower(c);
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
  };
  if (what.empty()) return true;
  for (auto from = text; from.size() >= what.size(); from.remove_prefix(1)) {
    const bool same = std::equal(what.begin(), what.end(), from.begin(),
                                 [&](char a, char b) { return lower(a) == lower(b); });
    const bool begins = from.size() == text.size() || !in_word(*(from.data() - 1));
    if (same && begins && (from.size() == what.size() || !in_word(from[what.size()]))) return true;
  }
  return false;
}

/// 2026-01-31T12:00:00 with a fraction or without, and Z: in the one form that events have, so that the order of texts
/// is that of times. Nothing if it is none.
std::optional<std::string> as_event_time(std::string_view text) {
  constexpr std::string_view form = "0000-00-00T00:00:00";
  if (text.size() <= form.size() || text.back() != 'Z') return std::nullopt;
  for (std::size_t i = 0; i < form.size(); ++i) {
    const bool digit = text[i] >= '0' && text[i] <= '9';
    if (form[i] == '0' ? !digit : text[i] != form[i]) return std::nullopt;
  }
  auto fraction = std::string(text.substr(form.size(), text.size() - form.size() - 1));
  if (fraction.empty()) fraction.push_back('.');
  if (fraction.front() != '.' || fraction.find_first_not_of("0123456789", 1) != fraction.npos) return std::nullopt;
  fraction.resize(4, '0');
  return std::string(text.substr(0, form.size())) + fraction + "Z";
}

json plan_json(const operator_answer& a, const std::vector<placement::node_entry>& nodes) {
  const auto moves = [&](const std::vector<placement::shard_move>& list) {
    json out = json::array();
    for (const auto& m : list)
      out.push_back({{"shard", m.shard.value}, {"from", name_of(nodes, m.from)},
                     {"to", m.to.value == 0 ? json() : json(name_of(nodes, m.to))}});
    return out;
  };
  return {{"allowed", a.plan.allowed()}, {"refusal", a.plan.refusal}, {"forceable", a.plan.forceable},
          {"summary", a.plan.summary}, {"leaders", moves(a.plan.leaders)}, {"replicas", moves(a.plan.replicas)},
          {"bytes", a.plan.bytes}, {"begun", a.begun}};
}

http_response submit_change(const admin_context& admin, const admin_request& request, const std::string& action,
                            operator_request ask, const std::vector<placement::node_entry>& nodes) {
  if (!ask.dry_run && ask.what != operator_request::kind::rebalance) {
    const auto noted = admin.facts.audit->write({"cluster-" + action,
                                                 request.client,
                                                 "begins",
                                                 request.request_id,
                                                 {{"node", name_of(nodes, ask.node)},
                                                  {"to", name_of(nodes, ask.to)},
                                                  {"shard", std::to_string(ask.shard.value)},
                                                  {"reason", ask.reason}}});
    if (!noted) return admin_error(request, problem_type::not_written, noted.error().context);
  }
  caf::scoped_actor self(admin.system);
  std::optional<operator_answer> out;
  ask.from = caf::actor_cast<caf::actor>(self);
  if (const auto& cluster = admin.facts.cluster) self->send(cluster->placement, ask);
  receive_within(self, answer_time, [&](operator_answer& m) { out = std::move(m); });
  if (!out && (ask.dry_run || ask.what == operator_request::kind::rebalance)) return actors_timed_out(request);
  if (!out || out->problem == errc::unknown_outcome)
    return admin_error(request, problem_type::commit_unknown,
                       "The leader of the metadata shard (shard 0) did not confirm the change in time. Use burrow "
                       "members and burrow shards to see the current state.");
  if (out->problem != errc::ok)
    return admin_error(request, problem_type::no_leader,
                       "The metadata shard (shard 0) has no leader, its leader did not respond, or this node's shard "
                       "map is outdated. Retry later or on another node.");
  auto plan = plan_json(*out, nodes);
  if (ask.dry_run || out->begun || ask.what == operator_request::kind::rebalance) return json_response(200, plan);
  return admin_error(request, problem_type::refused, out->plan.refusal, {{"plan", std::move(plan)}});
}

} // namespace

http_response serve_members(admin_context& admin, const admin_request& request) {
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  const auto gaps = find_view_gaps(admin, *seen);
  json list = json::array();
  for (const auto& n : seen->view.nodes)
    if (n.state != placement::node_state::gone) list.push_back(member_json(*seen, gaps, n));
  std::sort(list.begin(), list.end(), [](const json& a, const json& b) {
    return a["node"].get_ref<const std::string&>() < b["node"].get_ref<const std::string&>();
  });
  return json_response(200, {{"members", list}, {"complete", seen->whole}});
}

http_response serve_shards(admin_context& admin, const admin_request& request) {
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  const queue_ref only{query_value(request.query, "account"), query_value(request.query, "queue")};
  if (only.tenant.empty() != only.queue.empty())
    return admin_error(request, problem_type::malformed, "Give both \"account\" and \"queue\", or neither.");
  const auto gaps = find_view_gaps(admin, *seen);
  json list = json::array();
  if (only.queue.empty()) {
    for (std::size_t i = 0; i < seen->view.map.shards.size(); ++i) list.push_back(shard_json(seen->view, gaps, i));
  } else {
    for (const auto shard : shards_of_queue(admin, seen->view, only))
      if (shard.value < seen->view.map.shards.size()) list.push_back(shard_json(seen->view, gaps, shard.value));
  }
  return json_response(200, {{"epoch", seen->view.map.epoch}, {"complete", seen->whole}, {"shards", list}});
}

http_response serve_events(admin_context& admin, const admin_request& request) {
  auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  const auto bad = [&](const char* why) { return admin_error(request, problem_type::malformed, why); };
  const auto since = query_value(request.query, "since"), about = query_value(request.query, "about");
  const auto limit_text = query_value(request.query, "limit");
  const auto limit = limit_text.empty() ? std::optional<std::uint64_t>(events_shown_max) : parse_number(limit_text);
  if (!limit || *limit == 0 || *limit > events_shown_max) return bad("\"limit\" must be between 1 and 1000.");
  const auto from = as_event_time(since);
  if (!since.empty() && !from) return bad("\"since\" must be a UTC time such as 2026-01-31T12:00:00Z.");
  std::ranges::move(admin.key_events->all(), std::back_inserter(seen->events));
  std::ranges::move(admin.queues->subscription_events(), std::back_inserter(seen->events));
  std::ranges::stable_sort(seen->events, {}, &cluster_event::wall);
  json list = json::array();
  for (auto e = seen->events.rbegin(); e != seen->events.rend() && list.size() < *limit; ++e) {
    const auto at = at_text(e->wall);
    // The same form throughout, so the order of the texts is that of the times.
    if (from && at < *from) break;
    if (names(e->text, about)) list.push_back({{"at", at}, {"text", e->text}});
  }
  std::reverse(list.begin(), list.end());
  return json_response(200, {{"events", list}});
}

http_response serve_cluster_change(admin_context& admin, const admin_request& request) {
  const auto& body = request.body;
  const auto bad = [&](const std::string& why) { return admin_error(request, problem_type::malformed, why); };
  const auto text = [&](const char* key) {
    return body.contains(key) && body[key].is_string() ? body[key].get<std::string>() : std::string{};
  };
  using kind = operator_request::kind;
  static const std::map<std::string, kind> actions{
      {"drain", kind::drain},       {"undo", kind::undo},   {"decommission", kind::decommission}, {"move", kind::move},
      {"transfer", kind::transfer}, {"unpin", kind::unpin}, {"rebalance", kind::rebalance}};
  const auto action = actions.find(text("action"));
  if (action == actions.end())
    return bad("\"action\" must be drain, undo, decommission, move, transfer, unpin or rebalance.");
  if (!admin.facts.cluster)
    return admin_error(request, problem_type::no_cluster,
                       "This node is not part of a cluster, so nothing can be moved.");
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  operator_request ask;
  ask.what = action->second;
  const bool of_node = ask.what == kind::drain || ask.what == kind::undo || ask.what == kind::decommission;
  for (const auto& [key, to] : {std::pair{"node", &ask.node}, std::pair{"from", &ask.node}, std::pair{"to", &ask.to}}) {
    if (text(key).empty()) continue;
    const auto* const node = named(seen->view.nodes, text(key));
    if (node == nullptr)
      return admin_error(request, problem_type::node_not_found, fmt::format("No node is named {}.", text(key)));
    *to = node->node;
  }
  if (of_node && ask.node.value == 0) return bad("\"node\" is required.");
  if (ask.what == kind::move || ask.what == kind::transfer || ask.what == kind::unpin) {
    if (!body.contains("shard") || !body["shard"].is_number_unsigned() ||
        body["shard"].get<std::uint64_t>() >= seen->view.map.shards.size())
      return bad("\"shard\" must be the number of a shard of this cluster.");
    ask.shard = {body["shard"].get<std::uint16_t>()};
    if ((ask.what != kind::unpin && ask.to.value == 0) || (ask.what == kind::move && ask.node.value == 0))
      return bad("\"to\" must name a node. For a move, \"from\" must also name one.");
  }
  for (const auto& [key, to] : {std::pair{"dry_run", &ask.dry_run}, std::pair{"force", &ask.force}}) {
    if (!body.contains(key)) continue;
    if (!body[key].is_boolean()) return bad(fmt::format("\"{}\" must be true or false.", key));
    *to = body[key].get<bool>();
  }
  ask.reason = text("reason");
  if (ask.force && ask.reason.empty()) return bad("\"force\" requires a \"reason\" string for the audit log.");
  return submit_change(admin, request, action->first, std::move(ask), seen->view.nodes);
}

} // namespace burrow
