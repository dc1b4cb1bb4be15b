// /admin/v1 on the admin listener: what an operator may ask and order, as JSON (admin_routes.cpp has the list). One
// thread answers, one request at a time, since each is a round of questions to the actors; nobody else waits for it.
// Another one says to other nodes how this one is: it asks none of them, so two nodes never wait for each other.
// Never shows a secret. Orders are written to the audit log.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/gateway/api/problem.hpp"
#include "actors/identity/identity_changes.hpp"
#include "actors/identity/rate_keeper.hpp"
#include "actors/membership/placement_actor.hpp"
#include "actors/membership/status_server.hpp"
#include "node/admin/tasks/backup_task.hpp"
#include "node/admin/doctor/doctor.hpp"
#include "node/admin/identity/identity_events.hpp"
#include "node/admin/common/account_lines.hpp"
#include "node/admin/common/node_history.hpp"
#include "node/admin/common/other_nodes.hpp"
#include "node/admin/tasks/partial_redrives.hpp"
#include "node/admin/queues/queue_api.hpp"
#include "node/admin/common/shard_questions.hpp"
#include "node/admin/identity/sign_outs.hpp"
#include "node/admin/tasks/tenant_removal.hpp"
#include "node/base/background_thread.hpp"
#include "node/base/files/data_directory.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <map>
#include <set>
#include <span>

namespace burrow {

struct admin_facts {
  loaded_settings with;
  codec::node_record identity;
  std::shared_ptr<rocks_store> store;
  std::chrono::steady_clock::time_point started;
  std::shared_ptr<prometheus::Registry> registry;
  std::shared_ptr<accepted_loss> loss;
  std::shared_ptr<audit_log> audit;
  std::shared_ptr<node_metrics> metrics;
  placement::node_entry self;
  // Of a member of a cluster; null: a lone node.
  caf::actor placement{}, router{}, status_server{};
  std::shared_ptr<status_source> source{};
  std::function<std::set<node_id>()> linked{};
  std::shared_ptr<identity_store> identities{};
  caf::actor identity_spreader{};
  std::shared_ptr<keyless_accounts> keyless{};
  std::shared_ptr<recent_takers> takers{};
  std::shared_ptr<recent_refusals> refusals{};
  std::shared_ptr<ended_sessions> signed_out{};
  std::shared_ptr<rate_keeper> rates{}; ///< null: accounts have none
};

/// The counters of /admin/v1/load that need not be asked for. Any thread.
[[nodiscard]] nlohmann::ordered_json counters_of(const admin_facts& of);

/// How many requests of an account wait or are answered: a few, so that others find room, too. Any thread.
class account_turns {
 public:
  static constexpr std::size_t most = 8;
  /// Counts until it is let go. Null: there are too many.
  [[nodiscard]] std::shared_ptr<void> begin(const std::string& account) {
    const std::lock_guard lock(all_->mutex);
    auto& count = all_->counts[account];
    if (count == most) return nullptr;
    ++count;
    return {all_.get(), [all = all_, account](void*) {
              const std::lock_guard again(all->mutex);
              if (--all->counts[account] == 0) all->counts.erase(account);
            }};
  }

 private:
  struct table {
    std::mutex mutex;
    std::map<std::string, std::size_t> counts;
  };
  std::shared_ptr<table> all_ = std::make_shared<table>();
};

class admin_api {
public:
  admin_api(caf::actor_system& system, caf::actor supervisor, std::vector<caf::actor> shards, admin_facts facts);
  ~admin_api();
  admin_api(const admin_api&) = delete;
  admin_api& operator=(const admin_api&) = delete;

  /// `done` is called once, from the thread of this or from the caller's. Over requests_max waiting ones: 503.
  void handle(const http_request& request, std::function<void(http_response)> done);
  /// Any thread; `done` likewise.
  void redrive(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
               std::function<void(operation_result)> done);
  /// Answers what waits and ends the thread.
  void stop();
  static constexpr std::size_t requests_max = 64;
  /// Whether there is a function for this operation of admin_operations().
  [[nodiscard]] static bool serves(std::string_view operation) { return handler_of(operation) != nullptr; }

private:
  struct job {
    std::string prefix;               ///< what a proxy removed from the path
    std::optional<session> signs_out; ///< the session whose cookie came with a request to sign out
    http_method method = http_method::get;
    std::string path, query, content_type, body, client, request_id;
    std::string who, cookie; ///< cookie: of a request for a session alone
    queue_api::viewer of;    ///< came in on a public listener
    /// Checked again when the job's turn comes. Null: the request needed none, or used operator.key.
    std::shared_ptr<const identity::credential> key;
  };
  using handler = http_response (admin_api::*)(const job&);
  [[nodiscard]] static handler handler_of(std::string_view operation);
  http_response answer(const job& what);
  /// Why an order is refused that has a name which is none of `known`: a misspelt `dry_run` that is ignored would have
  /// it carried out. Nothing: it is known, or compat.unknown_parameters lets it pass.
  [[nodiscard]] std::optional<http_response> misspelt(const job& what, const std::string& name,
                                                      std::span<const std::string> known) const;
  http_response document(const job& what);
  http_response status(const job& what);
  http_response config(const job& what);
  http_response usage(const job& what);
  http_response backup_state(const job& what);
  [[nodiscard]] http_response told_of_backup(int status) const;
  http_response backup_create(const job& what);
  http_response backup_cancel(const job& what);
  // admin_doctor.cpp
  http_response doctor(const job& what);
  [[nodiscard]] std::optional<std::vector<finding>> own_findings();
  /// Of accounts without a tenant.
  [[nodiscard]] std::vector<finding> tenants_missing();
  // admin_load.cpp
  http_response load(const job& what);
  [[nodiscard]] nlohmann::ordered_json own_load();
  // admin_nodes.cpp
  [[nodiscard]] std::string show_self(const std::string& what);
  http_response leave(const job& what);
  // admin_cluster.cpp
  http_response members(const job& what);
  http_response shards(const job& what);
  http_response events(const job& what);
  http_response order(const job& what);
  http_response ordered(const job& what, const std::string& action, operator_request ask,
                        const std::vector<placement::node_entry>& nodes);
  // admin_views.cpp
  http_response views(const job& what);
  http_response accounts(const job& what);
  [[nodiscard]] queue_api::answer history_of_node(const job& what, std::string_view node);
  // admin_identity.cpp
  http_response identities(const job& what);
  static http_response no_answer(const job& what);
  static http_response not_json(const job& what);
  static http_response trouble(const job& what, problem_type type, std::string_view why,
                               nlohmann::ordered_json members = nlohmann::ordered_json::object());
  [[nodiscard]] std::optional<cluster_groups> picture();
  void describe_cluster(nlohmann::ordered_json& out);
  [[nodiscard]] shard_reach reach() const { return {shards_, facts_.router}; }
  [[nodiscard]] std::vector<std::uint16_t> out_of_service();

  caf::actor_system& system_;
  caf::actor supervisor_;
  std::vector<caf::actor> shards_;
  admin_facts facts_;
  std::unique_ptr<backup_task> backup_;
  std::unique_ptr<tenant_removal> removal_;
  std::unique_ptr<queue_api> queues_;
  std::unique_ptr<other_nodes> others_;
  std::unique_ptr<partial_redrives> redrives_;
  std::unique_ptr<node_history> history_;
  std::unique_ptr<sign_outs> sign_outs_;
  std::shared_ptr<identity_events> identity_events_ = std::make_shared<identity_events>();
  std::uint64_t last_commands_ = 0;
  std::chrono::steady_clock::time_point last_asked_;
  background_thread own_{requests_max}, for_others_{requests_max};
  account_turns views_, redrive_turns_;
  background_thread for_accounts_{requests_max}; ///< whatever they ask, operators do not wait for it
  background_thread for_redrives_{requests_max};
  account_lines task_reads_{for_redrives_};
};

} // namespace burrow
