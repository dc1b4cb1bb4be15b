// Routes about queues and their messages. queues/queue_api.hpp does the work that needs only the shards.
#include "actors/gateway/access/gate.hpp"
#include "actors/text/json_document.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/queues/previews.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <functional>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

/// A page that is open asks every few seconds: of each queue the audit log has a line a minute.
void note_reading(const admin_context& admin, const admin_request& request) {
  if (request.viewer || request.who.empty() || !admin.facts.with.values.dashboard_bodies) return;
  const auto account = query_value(request.query, "account"), queue = query_value(request.query, "queue");
  admin.facts.audit->count(std::string(bodies_read_event), "done", request.client,
                           account.empty() ? "all accounts" : account + (queue.empty() ? "" : '/' + queue));
}

/// For a response of `why`.
bool has_worker_reports(const queue_api::answer& outcome) {
  const auto* const page = std::get_if<json>(&outcome);
  if (page == nullptr) {
    const auto& members = std::get<problem>(outcome).members;
    return members.starts_with(R"({"ending")") || members.starts_with(R"({"task_result")");
  }
  return page->contains("last_error") || page->contains("progress_json") || page->contains("ending") ||
         page->contains("release_reason") || page->contains("kind") || page->contains("worker");
}

/// For a response of `takers`.
bool has_names_or_kinds(const queue_api::answer& outcome) {
  const auto* const page = std::get_if<json>(&outcome);
  if (page == nullptr) return false;
  for (const auto& worker : page->at("workers")) {
    if (worker.at("name").is_string()) return true;
    for (const auto& job : worker.at("jobs"))
      if (job.contains("kind") || job.contains("task_id")) return true;
  }
  return false;
}

/// Serves a view that can search. The bodies that it reads for a tenant count against the account's byte rate.
http_response serve_search(admin_context& admin, const admin_request& request, decltype(&queue_api::messages) view) {
  const auto& viewer = request.viewer;
  identity::rate_bounds rates{};
  if (viewer && admin.facts.rates) {
    const auto owner = admin.facts.identities->read([&](const auto& all) { return all.named(viewer->account); });
    rates = rates_in_force(*admin.facts.rates, owner.get());
  }
  search_meter meter{.rate = rates[static_cast<std::size_t>(identity::rate_kind::bytes)]};
  const auto outcome = std::invoke(view, *admin.queues, request.query, viewer, meter);
  if (viewer && meter.rate > 0) admin.facts.rates->take_bytes(viewer->account, rates, meter.bytes_read);
  if (std::holds_alternative<json>(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

/// Of `of=node:NAME`; else empty.
std::string node_of(std::string_view query) {
  constexpr std::string_view begin = "node:";
  const auto of = query_value(query, "of");
  return of.starts_with(begin) ? of.substr(begin.size()) : std::string{};
}

queue_api::answer history_of_node(const admin_context& admin, const admin_request& request, std::string_view node) {
  const auto given = query_value(request.query, "span");
  const auto span = given.empty() ? std::optional<std::uint64_t>(900) : parse_number(given);
  if (!span || *span < 60 || *span > 86'400)
    return problem{problem_type::malformed, "span must be between 60 and 86400 seconds.", {}};
  const std::chrono::seconds back(*span);
  if (node == admin.facts.with.values.node) return admin.history->page(back);
  const auto seen = admin.facts.cluster ? admin.cluster() : std::nullopt;
  const auto* const found = seen ? named(seen->view.nodes, std::string(node)) : nullptr;
  if (found == nullptr) return problem{problem_type::node_not_found, {}, {}};
  if (found->node == admin.facts.identity.node) return admin.history->page(back);
  for (auto& [id, shown] : admin.others->ask({found->node}, codec::history_query{*span}))
    if (auto told = parse_json(shown.text); told.is_object()) return told;
  return unknown_history(back, read_clocks().wall);
}

} // namespace

http_response serve_queues(admin_context& admin, const admin_request& request) {
  return admin_response(request, admin.queues->queues(request.query, request.viewer));
}

http_response serve_history(admin_context& admin, const admin_request& request) {
  if (const auto node = node_of(request.query); !node.empty() && !request.viewer)
    return admin_response(request, history_of_node(admin, request, node));
  return admin_response(request, admin.queues->history(request.query, request.viewer));
}

http_response serve_messages(admin_context& admin, const admin_request& request) {
  return serve_search(admin, request, &queue_api::messages);
}

http_response serve_selection(admin_context& admin, const admin_request& request) {
  return serve_search(admin, request, &queue_api::selection);
}

http_response serve_message_deletion(admin_context& admin, const admin_request& request) {
  const queue_api::order command{request.body, request.client, request.request_id, request.viewer};
  return admin_response(request, admin.queues->delete_messages(command));
}

http_response serve_message_retry(admin_context& admin, const admin_request& request) {
  const queue_api::order command{request.body, request.client, request.request_id, request.viewer};
  return admin_response(request, admin.queues->retry_messages(command));
}

http_response serve_kinds(admin_context& admin, const admin_request& request) {
  const auto outcome = admin.queues->kinds(request.query, request.viewer);
  if (std::holds_alternative<json>(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_retry_errors(admin_context& admin, const admin_request& request) {
  const auto outcome = admin.queues->retry_errors(request.query, request.viewer);
  if (std::holds_alternative<json>(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_why(admin_context& admin, const admin_request& request) {
  const auto outcome = admin.queues->why(request.query, request.viewer);
  if (has_worker_reports(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_parts(admin_context& admin, const admin_request& request) {
  const auto outcome = admin.queues->parts(request.query, request.viewer);
  if (std::holds_alternative<json>(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_takers(admin_context& admin, const admin_request& request) {
  const auto ask_nodes = [&](const queue_ref& name) {
    const auto scope = recent_takers::name_hash(name);
    const auto cluster = admin.others->groups();
    auto others = cluster ? other_nodes::answering(*cluster) : std::vector<node_id>{};
    std::erase(others, admin.facts.identity.node);
    std::vector<std::string> replies;
    for (auto& reply : admin.others->ask(others, codec::takers_query{scope}))
      replies.push_back(std::move(reply.second.text));
    replies.resize(others.size());
    replies.push_back(takers_told(*admin.facts.takers, scope));
    return replies;
  };
  const auto outcome = admin.queues->takers(request.query, request.viewer, ask_nodes, *admin.facts.identities);
  if (has_names_or_kinds(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_dead_letters(admin_context& admin, const admin_request& request) {
  const auto outcome = admin.queues->dead(request.query, request.viewer);
  if (std::holds_alternative<json>(outcome)) note_reading(admin, request);
  return admin_response(request, outcome);
}

http_response serve_purges(admin_context& admin, const admin_request& request) {
  return admin_response(request, admin.queues->purges(request.query, request.viewer));
}

http_response serve_purge_change(admin_context& admin, const admin_request& request) {
  return admin_response(request,
                        admin.queues->purge({request.body, request.client, request.request_id, request.viewer}));
}

http_response serve_match(admin_context& admin, const admin_request& request) {
  return admin_response(request, preview_matches(admin.shards, request.body, request.viewer));
}

http_response serve_cron(admin_context& /*admin*/, const admin_request& request) {
  return admin_response(request, preview_cron(query_value(request.query, "cron"),
                                              query_value(request.query, "time_zone"), read_clocks().wall));
}

} // namespace burrow
