#include "node/admin/api/admin_api.hpp"

#include "node/admin/api/admin_dispatch.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_audit.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <caf/all.hpp>

namespace burrow {
namespace {

/// Replies to another node's query (other_nodes.hpp). Empty if the query is unknown or the actors do not respond.
std::string reply_to_node(const admin_context& admin, const std::string& query) {
  if (query.starts_with(checkpoint_asked) || query == backup_finished || query == directory_identity_asked)
    return admin.backups->reply_to(query);
  if (query == "load") return own_load(admin).dump();
  if (query.starts_with(takers_asked)) return takers_told(*admin.facts.takers, query);
  if (query == refusals_asked) return refusals_told(*admin.facts.refusals, read_clocks().wall);
  if (query.starts_with(redrives_asked) || query.starts_with(redrive_ended)) return admin.redrives->told(query);
  if (query.starts_with(audit_query_prefix)) return reply_to_audit_query(admin.facts.with.values.data, query);
  if (query.starts_with(sign_outs_asked)) return admin.sessions->reply_to(query);
  if (query.starts_with(history_asked))
    return admin.history->page(std::chrono::seconds(parse_number(query.substr(history_asked.size())).value_or(0)))
        .dump();
  if (query == upgrade_asked) {
    const auto report = admin.upgrade->own_report();
    return report ? encode_upgrade_report(*report) : std::string{};
  }
  if (query != "doctor") return {};
  const auto found = own_findings(admin);
  return found ? to_json(*found).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) : std::string{};
}

} // namespace

admin_api::admin_api(caf::actor_system& system, caf::actor supervisor, std::vector<caf::actor> shards,
                     admin_facts facts)
    : context_(system, std::move(supervisor), std::move(shards), std::move(facts)) {
  if (!context_.facts.source) return;
  context_.facts.source->hand_to([this](std::string query, status_source::answer reply) {
    auto& thread = query.starts_with(checkpoint_asked) ? for_backups_ : for_others_;
    if (!thread.add([this, query = std::move(query), reply] { reply(reply_to_node(context_, query)); })) reply({});
  });
}

admin_api::~admin_api() { stop(); }

void admin_api::stop() {
  if (context_.facts.source) context_.facts.source->hand_to(nullptr);
  own_.stop();
  for_accounts_.stop();
  for_redrives_.stop();
  for_backups_.stop();
  for_others_.stop();
  context_.stop();
}

void admin_api::handle(const http_request& request, std::function<void(http_response)> done) {
  auto call = read_admin_call(context_, request);
  const bool is_tenant = call.request.viewer.has_value();
  const auto turn = is_tenant ? views_.begin(call.request.viewer->account) : nullptr;
  auto work = [this, call = std::move(call), done, turn]() mutable {
    done(dispatch_admin_call(context_, std::move(call)));
  };
  if (is_tenant ? turn && for_accounts_.add(std::move(work)) : own_.add(std::move(work))) return;
  done(admin_problem(problem_type::overloaded, "Too many admin requests are waiting. Retry later.",
                     request.forwarded.prefix + std::string(request.path), std::string(request.request_id)));
}

void admin_api::redrive(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
                        std::function<void(operation_result)> done) {
  const auto work = [this, what, part, done = std::move(done)](bool runs) {
    done(runs ? context_.redrives->carry_out(*what, *part) : operation_result{.what = error{errc::busy}, .bodies = {}});
  };
  // Only starting a redrive reads messages. Clients poll the rest, often for many queues at once.
  if (!std::holds_alternative<queue::redrive>(what->what)) return task_reads_.add(what->queue.tenant, work);
  const auto turn = redrive_turns_.begin(what->queue.tenant);
  if (!turn || !for_redrives_.add([work, turn] { work(true); })) work(false);
}

} // namespace burrow
