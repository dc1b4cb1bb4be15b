#include "node/admin/common/cluster_audit.hpp"

#include "actors/text/json_document.hpp"
#include "node/admin/common/cluster_names.hpp"

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

/// Enough for 1000 entries of 3 KB each.
constexpr int audit_pages_max = 16;
constexpr std::size_t audit_page_bytes_max = codec::status_text_max - 96;

std::string audit_json_text(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

const std::string& time_of_entry(const json& entry) { return entry.at("at").get_ref<const std::string&>(); }

bool is_audit_page(const json& page) {
  const auto has_time = [](const json& entry) { return entry.contains("at") && entry["at"].is_string(); };
  return page.contains("more") && page["more"].is_boolean() && page.contains("entries") && page["entries"].is_array() &&
         std::all_of(page["entries"].begin(), page["entries"].end(), has_time);
}

/// Appends the entries of `reply` and of the pages after it. Returns false if some could not be read.
bool read_audit_pages(const other_nodes& others, node_id from, std::string reply, const audit_choice& what, json& into,
                      bool& is_truncated) {
  for (int pages = 0; pages < audit_pages_max; ++pages) {
    auto page = parse_json(reply);
    if (!is_audit_page(page)) return false;
    is_truncated = is_truncated || page["truncated"] == true;
    for (auto& entry : page["entries"]) into.push_back(std::move(entry));
    if (!page["more"].get<bool>() || into.size() >= what.limit) return true;
    reply = others.ask({from}, next_audit_query(what, into))[from].text;
  }
  return false;
}

} // namespace

audit_choice next_audit_query(audit_choice query, const json& received) {
  if (received.empty()) return query;
  query.limit -= received.size();
  // A position by time stays valid while the node appends entries or its file is rotated.
  if (query.until != time_of_entry(received.back())) query.skip = 0;
  query.until = time_of_entry(received.back());
  for (const auto& entry : received) query.skip += time_of_entry(entry) == query.until ? 1 : 0;
  return query;
}

std::string reply_to_audit_query(const std::string& directory, const audit_choice& query) {
  if (query.limit == 0 || query.limit > audit_lines_max) return {};
  json entries = json::array();
  std::size_t bytes = 0;
  bool more = false;
  for (auto& entry : read_audit_entries(directory, query)) {
    bytes += audit_json_text(entry).size() + 1;
    more = bytes > audit_page_bytes_max;
    if (more) break;
    entries.push_back(std::move(entry));
  }
  return audit_json_text(
      {{"entries", std::move(entries)}, {"more", more}, {"truncated", is_audit_log_truncated(directory)}});
}

json merge_audit_entries(std::map<std::string, json> by_node, std::size_t limit) {
  std::vector<json> all;
  for (auto& [name, entries] : by_node)
    for (auto& entry : entries) {
      entry["node"] = name;
      all.push_back(std::move(entry));
    }
  // Stable, because times have whole seconds and each node's own order is exact.
  std::stable_sort(all.begin(), all.end(),
                   [](const json& a, const json& b) { return time_of_entry(a) > time_of_entry(b); });
  all.resize(std::min(all.size(), limit));
  return all;
}

json read_cluster_audit(const other_nodes& others, const cluster_groups& cluster, node_id self,
                        const std::string& directory, const audit_choice& what, const audit_cursor& after) {
  const auto query_of = [&](node_id node) { return after.query_for(name_of(cluster.view.nodes, node), what); };
  // The nodes whose query is the same are asked together, as all are for the first page.
  std::map<std::uint64_t, std::vector<node_id>> by_skip;
  for (const node_id node : other_nodes::answering(cluster))
    if (node != self) by_skip[query_of(node).skip].push_back(node);
  std::map<node_id, node_shown> replies;
  for (const auto& [skip, nodes] : by_skip) replies.merge(others.ask(nodes, query_of(nodes.front())));

  std::map<std::string, json> by_node;
  by_node[name_of(cluster.view.nodes, self)] = read_audit_entries(directory, query_of(self));
  bool is_truncated = is_audit_log_truncated(directory);
  json missing = json::array();
  for (const auto& member : cluster.view.nodes) {
    if (member.node == self || member.state == placement::node_state::gone) continue;
    auto& entries = by_node[member.name] = json::array();
    auto& reply = replies[member.node].text;
    if (!read_audit_pages(others, member.node, std::move(reply), query_of(member.node), entries, is_truncated))
      missing.push_back(member.name);
  }
  json page{{"entries", merge_audit_entries(std::move(by_node), what.limit)}, {"missing", std::move(missing)}};
  return with_audit_continuation(std::move(page), what, after, is_truncated);
}

json with_audit_continuation(json page, const audit_choice& what, audit_cursor after, bool is_truncated) {
  after.advance(page.at("entries"));
  if (page.at("entries").size() == what.limit)
    page["next"] = after.text();
  else if (is_truncated)
    page["truncated"] = true;
  return page;
}

} // namespace burrow
