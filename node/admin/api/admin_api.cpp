#include "node/admin/api/admin_api.hpp"

#include "node/admin/api/admin_dispatch.hpp"
#include "node/admin/backup/directory_identity.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_audit.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/admin/queues/redrive_requests.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>

namespace burrow {
namespace {

/// Replies to another node's query (other_nodes.hpp). Empty if the query is unknown or the actors do not respond.
struct query_handler {
  const admin_context& admin;

  std::string operator()(codec::simple_query query) const {
    switch (query) {
    case codec::simple_query::unknown: break;
    case codec::simple_query::load: return own_load(admin).dump();
    case codec::simple_query::refusals: return refusals_told(*admin.facts.refusals, read_clocks().wall);
    case codec::simple_query::directory_identity: return describe_directory(admin.facts.with.values.data);
    case codec::simple_query::backup_finished: admin.backups->wake_watcher(); return "ok";
    case codec::simple_query::upgrade:
      if (const auto report = admin.upgrade->own_report()) return encode_upgrade_report(*report);
      break;
    case codec::simple_query::doctor:
      if (const auto found = own_findings(admin))
        return to_json(*found).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
      break;
    }
    return {};
  }
  std::string operator()(const codec::history_query& query) const {
    return admin.history->page(std::chrono::seconds(query.seconds)).dump();
  }
  std::string operator()(const codec::audit_query& query) const {
    return reply_to_audit_query(admin.facts.with.values.data, query);
  }
  std::string operator()(const codec::takers_query& query) const {
    return takers_told(*admin.facts.takers, query.queue);
  }
  std::string operator()(const codec::traffic_query& query) const {
    return traffic_reply(*admin.traffic, query.account);
  }
  std::string operator()(const codec::sign_outs_query& query) const { return admin.sessions->reply_to(query); }
  std::string operator()(const codec::checkpoint_query& query) const { return admin.backups->reply_to(query); }
};

} // namespace

admin_api::admin_api(caf::actor_system& system, caf::actor supervisor, const shard_client& shards, admin_facts facts)
    : context_(system, std::move(supervisor), shards, std::move(facts)) {
  if (!context_.facts.cluster) return;
  context_.facts.cluster->source->hand_to([this](codec::admin_query query, status_source::answer reply) {
    auto& thread = std::holds_alternative<codec::checkpoint_query>(query) ? for_backups_ : for_others_;
    auto work = [this, query = std::move(query), reply] { reply(std::visit(query_handler{context_}, query)); };
    if (!thread.add(std::move(work))) reply({});
  });
}

admin_api::~admin_api() { stop(); }

void admin_api::stop() {
  if (context_.facts.cluster) context_.facts.cluster->source->hand_to(nullptr);
  own_.stop();
  for_issuers_.stop();
  for_accounts_.stop();
  for_redrives_.stop();
  for_backups_.stop();
  for_others_.stop();
  context_.stop();
}

void admin_api::set_client_urls(const std::vector<std::string>& http,
                                const std::map<std::string_view, std::vector<std::string>>& dialects) {
  const std::lock_guard lock(context_.client_urls.mutex);
  if (!http.empty()) context_.client_urls.by_dialect["http"] = http.front();
  for (const auto& [dialect_name, urls] : dialects)
    if (!urls.empty()) context_.client_urls.by_dialect[std::string(dialect_name)] = urls.front();
}

void admin_api::handle(const http_request& request, std::function<void(http_response)> done) {
  auto call = read_admin_call(context_, request);
  const bool is_tenant = call.request.viewer.has_value();
  const bool calls_issuer = call.route != nullptr && call.route->calls_issuer;
  auto& thread = calls_issuer ? for_issuers_ : is_tenant ? for_accounts_ : own_;
  const auto turn = calls_issuer          ? issuer_turns_.begin(std::string{request.client})
                    : call.request.viewer ? views_.begin(call.request.viewer->account)
                                          : nullptr;
  auto work = [this, call = std::move(call), done, turn, calls_issuer, queued = read_clocks().steady]() mutable {
    if (calls_issuer && read_clocks().steady - queued > std::chrono::seconds{10})
      return done(
          admin_error(call.request, problem_type::unavailable, "A provider is responding slowly. Retry later."));
    done(dispatch_admin_call(context_, std::move(call)));
  };
  if ((turn || &thread == &own_) && thread.add(std::move(work))) return;
  done(admin_problem(problem_type::overloaded, "Too many admin requests are waiting. Retry later.",
                     request.forwarded.prefix + std::string(request.path), std::string(request.request_id)));
}

void admin_api::redrive(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
                        std::function<void(operation_result)> done) {
  const auto work = [this, what, part, done = std::move(done)](bool runs) {
    if (!runs) return done({.what = error{errc::busy}, .bodies = {}});
    done({.what = prepare_redrive(context_.shards, *what, *part), .bodies = {}});
  };
  const auto turn = redrive_turns_.begin(what->queue.tenant);
  if (!turn || !for_redrives_.add([work, turn] { work(true); })) work(false);
}

} // namespace burrow
