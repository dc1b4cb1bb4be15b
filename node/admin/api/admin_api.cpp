#include "node/admin/api/admin_api.hpp"

#include "actors/gateway/access/forwarded.hpp"
#include "actors/gateway/text/json_document.hpp"
#include "actors/gateway/text/json_syntax.hpp"
#include "cluster/base/assert.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/api/admin_routes.hpp"
#include "node/admin/identity/admin_session.hpp"
#include "node/admin/identity/key_secrets.hpp"
#include "node/admin/common/shard_questions.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr std::uint32_t accounts_page_max = 1000;

std::string_view method_text(http_method m) {
  switch (m) {
    case http_method::get: return "GET";
    case http_method::post: return "POST";
    case http_method::delete_: return "DELETE";
    default: return "";
  }
}

/// The error for a JSON request body that exceeds a limit.
std::optional<problem> excess_of_body(std::string_view content_type, std::string_view body) {
  const auto& most = json_request_limits;
  const auto excess = says_json(content_type) ? find_json_excess(body, most) : json_excess::none;
  if (excess == json_excess::none) return std::nullopt;
  if (excess == json_excess::too_deep)
    return problem{problem_type::malformed, fmt::format("The body is nested more than {} levels.", most.levels), {}};
  return problem{problem_type::request_too_large,
                 fmt::format("The body may have at most {} bytes, {} values, and {} fields per object.", most.bytes,
                             most.values, most.fields),
                 {}};
}

} // namespace

admin_api::handler admin_api::handler_of(std::string_view operation) {
  static const std::map<std::string_view, handler> all{
      {"document", &admin_api::document},
      {"status", &admin_api::status},
      {"config", &admin_api::config},
      {"usage", &admin_api::usage},
      {"accounts", &admin_api::accounts},
      {"doctor", &admin_api::doctor},
      {"load", &admin_api::load},
      {"backup", &admin_api::backup_state},
      {"backupCreate", &admin_api::backup_create},
      {"backupCancel", &admin_api::backup_cancel},
      {"members", &admin_api::members},
      {"shards", &admin_api::shards},
      {"events", &admin_api::events},
      {"order", &admin_api::order},
      {"leave", &admin_api::leave},
      {"brand", &admin_api::views},
      {"session", &admin_api::views},
      {"sessionBegin", &admin_api::views},
      {"sessionEnd", &admin_api::views},
      {"queues", &admin_api::views},
      {"history", &admin_api::views},
      {"messages", &admin_api::views},
      {"why", &admin_api::views},
      {"takers", &admin_api::views},
      {"dead", &admin_api::views},
      {"purge", &admin_api::views},
      {"orderPurge", &admin_api::views},
      {"audit", &admin_api::views},
      {"keys", &admin_api::identities},
      {"orderKeys", &admin_api::identities},
      {"tenants", &admin_api::identities},
      {"orderTenants", &admin_api::identities},
      {"orderAuth", &admin_api::identities},
  };
  const auto found = all.find(operation);
  return found == all.end() ? nullptr : found->second;
}

admin_api::admin_api(caf::actor_system& system, caf::actor supervisor, std::vector<caf::actor> shards,
                     admin_facts facts)
  : system_(system), supervisor_(std::move(supervisor)), shards_(std::move(shards)), facts_(std::move(facts)),
    last_asked_(facts_.started) {
  const auto& s = facts_.with.values;
  backup_options backup;
  backup.data = s.data;
  backup.store = facts_.store;
  backup.node = s.node;
  backup.identity = facts_.identity;
  backup.bytes_per_s = s.backup_rate;
  backup.reserve = s.disk_low;
  backup.audit = facts_.audit;
  backup.metrics = facts_.metrics;
  backup_ = std::make_unique<backup_task>(std::move(backup));
  facts_.identities->watch([to = identity_events_](const std::string& text) { to->note(text); });
  const metadata_reach metadata{shards_.front(), facts_.router};
  removal_ = std::make_unique<tenant_removal>(
      system_, tenant_removal_options{reach(),
                                      {facts_.identity.shards, facts_.identity.shards_per_tenant},
                                      facts_.identities,
                                      {system_, metadata, facts_.identities, facts_.identity_spreader},
                                      facts_.audit,
                                      s.node});
  queues_ = std::make_unique<queue_api>(system_,
                                        queue_api_options{reach(),
                                                          {facts_.identity.shards, facts_.identity.shards_per_tenant},
                                                          supervisor_,
                                                          read_clocks,
                                                          facts_.audit,
                                                          s.max_claimed,
                                                          s.dashboard_bodies});
  others_ = std::make_unique<other_nodes>(system_, facts_.identity.node, facts_.placement, facts_.status_server);
  redrives_ = std::make_unique<partial_redrives>(
      system_, reach(), placement::routing{facts_.identity.shards, facts_.identity.shards_per_tenant}, read_clocks,
      facts_.identity.node, [this](const std::string& question) { return others_->ask_all(question); });
  history_ = std::make_unique<node_history>([this] { return counters_of(facts_); }, read_clocks);
  sign_outs_ = std::make_unique<sign_outs>(facts_.signed_out, s.data,
                                           [this](const std::string& question) { return others_->ask_all(question); });
  if (!facts_.source) return;
  if (s.auth != "none") sign_outs_->start_catching_up();
  facts_.source->hand_to([this](std::string asked, status_source::answer told) {
    const bool taken = for_others_.add([this, asked = std::move(asked), told] { told(show_self(asked)); });
    if (!taken) told({});
  });
}

admin_api::~admin_api() { stop(); }

void admin_api::stop() {
  if (facts_.source) facts_.source->hand_to(nullptr);
  facts_.identities->watch(nullptr);
  own_.stop();
  for_accounts_.stop();
  for_redrives_.stop();
  for_others_.stop();
  removal_.reset();
  queues_.reset();
  redrives_.reset();
  history_.reset();
  sign_outs_.reset();
  others_.reset();
  backup_.reset();
  supervisor_ = nullptr;
  shards_.clear();
  facts_.placement = facts_.router = facts_.status_server = facts_.identity_spreader = nullptr;
}

void admin_api::handle(const http_request& request, std::function<void(http_response)> done) {
  job made;
  made.method = request.method == http_method::head ? http_method::get : request.method;
  made.path = request.path;
  made.query = request.query;
  made.content_type = request.field("content-type");
  made.body = request.body.substr(0, json_request_limits.bytes + 1); // enough to tell that it is too large
  made.client = audit_name(request.who, request.client);
  made.request_id = request.request_id;
  made.who = request.who;
  made.prefix = request.forwarded.prefix;
  if (request.path == "/admin/v1/session" && request.method == http_method::delete_)
    if (const auto keys = facts_.identities->keys())
      made.signs_out = open_session(*keys, facts_.identity.cluster, session_cookie(request), read_clocks().wall);
  if (request.path == "/admin/v1/session")
    made.cookie = session_cookie_for(request, facts_.identity.cluster,
                                     facts_.with.values.auth != "none" ? facts_.identities->keys() : nullptr);
  made.key = request.viewer;
  if (!request.admin) made.of.emplace();
  if (made.of && request.viewer) made.of = account_view{request.tenant, request.viewer->queues, request.viewer->role};
  const auto path = made.path, request_id = made.request_id;
  if (!made.of) {
    if (own_.add([this, made = std::move(made), done] { done(answer(made)); })) return;
  } else if (const auto turn = views_.begin(made.of->account)) {
    if (for_accounts_.add([this, made = std::move(made), done, turn] { done(answer(made)); })) return;
  }
  done(admin_problem(problem_type::overloaded, "Ask again a little later.", request.forwarded.prefix + path,
                     request_id));
}

void admin_api::redrive(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
                        std::function<void(operation_result)> done) {
  const auto job = [this, what, part, done = std::move(done)](bool runs) {
    done(runs ? redrives_->carry_out(*what, *part) : operation_result{.what = error{errc::busy}, .bodies = {}});
  };
  // Only starting a redrive reads messages. Clients poll the rest, often for many queues at once.
  if (!std::holds_alternative<queue::redrive>(what->what)) return task_reads_.add(what->queue.tenant, job);
  const auto turn = redrive_turns_.begin(what->queue.tenant);
  if (!turn || !for_redrives_.add([job, turn] { job(true); })) job(false);
}

http_response admin_api::answer(const job& what) {
  // An empty account selects all accounts in the views, so only what is open to everyone is served without one.
  const bool lacks_tenant =
      what.of && what.of->account.empty() && right_of_account(what.method, what.path) != identity::right::open;
  const auto now = read_clocks();
  if (lacks_tenant || (what.key && !is_still_valid(*facts_.identities, *what.key, now))) {
    const bool fresh = facts_.identities->is_fresh(now.steady);
    const auto why = problem_of(identity::verdict{fresh ? identity::refusal::unknown : identity::refusal::stale, {}});
    auto out = trouble(what, why.type, why.detail);
    if (fresh) out.fields.emplace_back("WWW-Authenticate", "Bearer realm=\"burrow\"");
    return out;
  }
  std::string allowed;
  for (const auto& op : admin_operations()) {
    if (op.path != what.path) continue;
    if (op.method == what.method) {
      const auto found = handler_of(op.id);
      BURROW_ASSERT(found != nullptr);
      // Orders come in the body.
      const auto extra = is_safe(op.method) ? std::string{} : first_name(what.query);
      const auto refused = extra.empty() ? std::nullopt : misspelt(what, extra, {});
      if (refused) return *refused;
      if (const auto excess = excess_of_body(what.content_type, what.body); excess && !is_safe(op.method))
        return trouble(what, excess->type, excess->detail);
      try {
        return (this->*found)(what);
      } catch (const json::exception& failure) { // another node's reply or a file has an unexpected shape
        spdlog::error("{} failed: {}", what.path, failure.what());
        return trouble(what, problem_type::internal, "The node could not read some of its data. See its log.");
      }
    }
    allowed += fmt::format("{}{}{}", allowed.empty() ? "" : ", ", method_text(op.method),
                           op.method == http_method::get ? ", HEAD" : "");
  }
  if (allowed.empty())
    return trouble(what, problem_type::not_found, "No such resource below /admin/v1.");
  auto out = trouble(what, problem_type::method_not_allowed, "Only " + allowed + ".");
  out.fields.emplace_back("Allow", allowed);
  return out;
}

std::optional<http_response> admin_api::misspelt(const job& what, const std::string& name,
                                                 std::span<const std::string> known) const {
  if (std::ranges::find(known, name) != known.end() || facts_.with.values.unknown_parameters) return std::nullopt;
  const auto near = nearest(name, known);
  const auto shown = one_line(name, 64);
  const std::string more = near            ? "; did you mean " + *near + "?"
                           : known.empty() ? ": an order is JSON in the body." : ".";
  return trouble(what, problem_type::malformed, shown + " is not known here" + more, {{"parameter", shown}});
}

http_response admin_api::trouble(const job& what, problem_type type, std::string_view why, json members) {
  return admin_problem(type, why, what.prefix + what.path, what.request_id, std::move(members));
}

http_response admin_api::document(const job& what) {
  http_response out;
  out.fields.emplace_back("Content-Type", "application/json");
  out.body = with_openapi_server(admin_document(), what.prefix);
  return out;
}

http_response admin_api::config(const job&) {
  json out = json::array();
  const auto table = settings_table();
  for (std::size_t i = 0; i < table.size(); ++i) {
    out.push_back({{"key", table[i].key}, {"value", value_of(table[i], facts_.with.values)},
                   {"source", facts_.with.sources[i]}});
  }
  return json_response(200, out);
}

http_response admin_api::usage(const job& what) {
  const auto account = query_value(what.query, "account");
  const auto page = account.empty()
                      ? ask_usage(system_, reach(), query_value(what.query, "after"), accounts_page_max)
                      : ask_usage_of(system_, reach(), account);
  json list = json::array();
  for (const auto& [name, u] : page.accounts)
    list.push_back({{"account", name}, {"queues", u.queues}, {"messages", u.messages}, {"bytes", u.bytes}});
  if (!account.empty() && list.empty() && page.exact)
    return trouble(what, problem_type::account_not_found, "It holds no queue.");
  const json next = page.next.empty() ? json() : json(page.next);
  return json_response(200, {{"accounts", std::move(list)}, {"exact", page.exact}, {"next", next}});
}

// ---- backup -----------------------------------------------------------------------------------------------------

http_response admin_api::backup_state(const job&) { return told_of_backup(200); }

http_response admin_api::told_of_backup(int status) const {
  auto out = backup_->status();
  out["readable_secrets"] = count_readable_secrets(*facts_.identities);
  return json_response(status, out);
}

std::vector<std::uint16_t> admin_api::out_of_service() {
  std::vector<std::uint16_t> out;
  const auto known = ask_status(system_, supervisor_);
  if (!known) return out;
  for (const auto& s : known->shards)
    if (s.replica.damaged || s.replica.quarantined) out.push_back(s.shard.value);
  return out;
}

http_response admin_api::not_json(const job& what) {
  return trouble(what, problem_type::unsupported_media_type, "Send application/json.");
}

http_response admin_api::backup_create(const job& what) {
  if (!says_json(what.content_type)) return not_json(what);
  // A follower may lack what was acknowledged, and not every shard need be here: it would be no copy of anything.
  const auto seen = facts_.placement ? picture() : std::nullopt;
  if (facts_.placement && (!seen || seen->view.nodes.size() > 1))
    return trouble(what, problem_type::cluster_member, "What one member has is not all that the cluster acknowledged. "
                   "A backup of a whole cluster is not there yet.");
  const auto body = parse_json(what.body, json_request_limits);
  if (!body.is_object() || body.size() != 1 || !body.contains("directory") || !body["directory"].is_string())
    return trouble(what, problem_type::invalid_directory,
                   with_syntax_error("The body must be {\"directory\": \"/absolute/path\"}.", what.body));
  const std::string directory = body["directory"];
  if (directory.find('\0') != std::string::npos || directory.size() > 4000)
    return trouble(what, problem_type::invalid_directory, "No such path can be.");
  const auto begun = backup_->start({directory, what.client, what.request_id, out_of_service()});
  if (begun) return told_of_backup(202);
  const auto& why = begun.error();
  const bool failed = why == errc::io_failed || why == errc::sync_failed;
  if (why != errc::busy)
    static_cast<void>(facts_.audit->write({"backup-create", what.client, failed ? "failed" : "refused",
                                           what.request_id, {{"directory", directory}, {"why", why.context}}}));
  if (why == errc::busy)
    return trouble(what, problem_type::backup_running, "One at a time.");
  return trouble(what, why == errc::no_space ? problem_type::no_room : failed ? problem_type::backup_failed
                                                                              : problem_type::invalid_directory,
                 why.context);
}

http_response admin_api::backup_cancel(const job& what) {
  backup_->cancel(what.client, what.request_id);
  return told_of_backup(202);
}

} // namespace burrow
