#include "node/server/assembly.hpp"

#include <caf/all.hpp>

#include "actors/common/actor_metrics.hpp"
#include "actors/common/timed_receive.hpp"
#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/replica/shared_flight_limit.hpp"
#include "actors/supervision/node_supervisor.hpp"
#include "actors/transport/control/caf_config.hpp"
#include "node/admin/api/admin_api.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/admin/identity/keystone_service.hpp"
#include "node/admin/identity/oidc_service.hpp"
#include "node/base/files/apply_guard.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/idle_memory.hpp"
#include "node/base/logging.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/keystone_settings.hpp"
#include "node/base/text.hpp"
#include "node/server/audited_requests.hpp"
#include "node/server/check_member.hpp"
#include "node/base/resources/file_guard.hpp"
#include "node/server/cluster_services.hpp"
#include "node/server/damage_watch.hpp"
#include "node/server/dialects.hpp"
#include "node/server/node_health.hpp"
#include "node/server/identities.hpp"
#include "node/server/join_watch.hpp"
#include "node/server/key_readiness.hpp"
#include "node/server/listeners.hpp"
#include "node/server/log_notices.hpp"
#include "node/server/old_directory.hpp"
#include "node/server/queue_addresses.hpp"
#include "node/server/seal_keys.hpp"
#include "node/server/setup/schedule_service.hpp"
#include "node/server/setup/store_actors.hpp"
#include "node/server/setup/webhook_service.hpp"
#include "node/server/startup.hpp"

#include <fmt/format.h>
#include <prometheus/registry.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <set>
#include <thread>

namespace burrow {
namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;
constexpr auto ready_time = 120s, ready_time_checking = 86'400s; ///< a check reads all that a shard holds

void set_start_options(const start_options& extras, gateway_options& options) {
  options.defers_clients = extras.defers_clients;
  if (!extras.reset) return;
  options.hand_over_path = dev_reset_path;
  options.hand_over = extras.reset;
  options.gate.admin_right = [usual = options.gate.admin_right](const http_request& request) {
    return request.path == dev_reset_path ? identity::right::operate : usual(request);
  };
}

void note_listener_urls(const std::vector<shown_listener>& shown, const std::vector<std::uint16_t>& ports,
                        node::facts& out) {
  for (std::size_t i = 0; i < shown.size() && i < ports.size(); ++i) {
    const auto& one = shown[i];
    auto& urls = one.setting == "admin" ? out.admin : one.setting == "http" ? out.http : out.dialects[one.setting];
    urls.push_back(fmt::format("{}:{}", one.url, ports[i]));
  }
}

class running_node final : public node {
 public:
  running_node(steady::time_point started, loaded_settings with, data_directory data,
               std::shared_ptr<prometheus::Registry> registry, std::unique_ptr<cluster_services> cluster)
      : started_(started)
      , with_(std::move(with))
      , data_(std::move(data))
      , config_(with_.values.actor_threads, cluster ? caf_network::cluster : caf_network::none)
      , system_(std::make_unique<caf::actor_system>(config_))
      , registry_(std::move(registry))
      , cluster_(std::move(cluster))
      , metrics_(std::make_shared<actor_metrics>(registry_))
      , audit_(std::make_shared<audit_log>(
            with_.values.data,
            audit_rotation{with_.values.log_audit_size, std::chrono::seconds(with_.values.log_audit_keep)}))
      , idle_memory_(data_.store)
      , damaged_(std::make_shared<damaged_replicas>(data_.store))
      , identities_(std::make_shared<identity_store>(cluster_ ? cluster_->leads_metadata() : nullptr,
                                                     std::chrono::seconds(with_.values.auth_stale))) {}
  ~running_node() override { stop(); }

  result<void> start(std::unique_ptr<startup_server> startup, const start_options& extras);
  [[nodiscard]] const facts& about() const override { return facts_; }
  void admit_clients() override {
    health_.set_not_ready({});
    gateway_->admit_clients();
  }
  void stop() override;

 private:
  [[nodiscard]] placement::routing routing() const { return {data_.identity.shards, data_.identity.shards_per_tenant}; }

  // The steps of start(), in their order.
  result<void> spawn_tree();
  result<void> start_cluster();
  result<void> wait_until_ready();
  result<metadata_reach> connect_shards(const caf::actor& router);
  result<std::vector<seal_key>> find_keys(const metadata_reach& metadata);
  result<void> start_providers(const metadata_reach& metadata, const std::optional<cluster_handles>& cluster);
  void start_admin(const metadata_reach& metadata, const std::optional<cluster_handles>& cluster);
  result<void> start_gateway(std::vector<seal_key> keys, const start_options& extras);
  result<void> apply_hold(gateway_options& options) const;
  void serve_health(bool defers_clients);

  // Reactions to the state of the shards.
  void restart_replica(shard_id shard);
  void settle_loss(const node_status& now);
  void tell_ready(const node_status& now);
  result<void> note_checked(const node_status& known);

  steady::time_point started_;
  loaded_settings with_;
  data_directory data_;
  caf_config config_;
  std::unique_ptr<caf::actor_system> system_;
  std::shared_ptr<prometheus::Registry> registry_;
  std::unique_ptr<cluster_services> cluster_; ///< null: a lone node
  std::shared_ptr<actor_metrics> metrics_;
  std::shared_ptr<audit_log> audit_;
  idle_memory idle_memory_;
  node_resources resources_{with_.values, data_.identity.shards, data_.store, registry_};
  std::shared_ptr<damaged_replicas> damaged_;
  std::shared_ptr<identity_store> identities_;
  const std::shared_ptr<rate_keeper> rates_ = rates_of_accounts(with_); ///< null: accounts have none
  std::shared_ptr<tenant_budgets> budgets_ =
      std::make_shared<tenant_budgets>(with_.values.inflight, with_.values.waiters, with_.values.job_waiters);
  /// What the gateway and the admin API both know about clients.
  struct client_records {
    std::shared_ptr<keyless_accounts> keyless = std::make_shared<keyless_accounts>();
    std::shared_ptr<recent_takers> takers = std::make_shared<recent_takers>();
    std::shared_ptr<recent_refusals> refusals = std::make_shared<recent_refusals>();
    std::shared_ptr<ended_sessions> signed_out = std::make_shared<ended_sessions>();
  } clients_;
  std::shared_ptr<cluster_version> version_ = std::make_shared<cluster_version>(registry_, data_.identity.format);
  local_operator operator_ = make_local_operator();
  caf::actor supervisor_;
  std::optional<damage_watch> damage_watch_;
  std::unique_ptr<shard_client> shards_;
  /// Each is null unless auth includes it.
  struct identity_providers {
    std::unique_ptr<keystone_service> keystone;
    std::unique_ptr<oidc_service> oidc;

    [[nodiscard]] auto keystone_tokens() const { return keystone ? keystone->authenticator() : nullptr; }
    [[nodiscard]] auto oidc_tokens() const { return oidc ? oidc->authenticator() : nullptr; }
  } providers_;
  /// What the node does by itself for the shards that it leads.
  struct leader_services {
    std::optional<webhook_service> webhooks;
    std::optional<schedule_service> schedules;
  } services_;
  std::unique_ptr<admin_api> admin_;
  std::unique_ptr<startup_server> startup_; ///< has the ports until the gateway starts
  node_health health_{with_.values, data_.identity.node, data_.store};
  key_readiness key_readiness_{with_.values, identities_, *registry_};
  std::unique_ptr<gateway> gateway_;
  facts facts_;
  bool stopped_ = false;
};

result<void> running_node::start(std::unique_ptr<startup_server> startup, const start_options& extras) {
  startup_ = std::move(startup);
  if (auto spawned = spawn_tree(); !spawned) return spawned;
  if (auto running = cluster_ ? start_cluster() : wait_until_ready(); !running) return running;
  const auto cluster = cluster_ ? std::optional(cluster_->handles()) : std::nullopt;
  const auto metadata = connect_shards(cluster ? cluster->router : caf::actor{});
  if (!metadata) return metadata.error();

  auto keys = find_keys(*metadata);
  if (!keys) return keys.error();
  if (auto loaded = learn_identities(*system_, *metadata, with_, *identities_); !loaded) return loaded;
  if (auto loaded = learn_secret_keys(*system_, *metadata, with_.values, *identities_); !loaded) return loaded;
  if (auto started = start_providers(*metadata, cluster); !started) return started;

  start_admin(*metadata, cluster);
  services_.webhooks.emplace(*system_, with_.values, identities_, *metadata,
                             cluster_ ? cluster_->listeners() : nullptr);
  if (auto serving = start_gateway(std::move(*keys), extras); !serving) return serving;
  serve_health(extras.defers_clients);
  facts_.new_cluster = data_.fresh && !(cluster_ && cluster_->joined());
  facts_.seconds = std::chrono::duration<double>(steady::now() - started_).count();
  return {};
}

result<void> running_node::spawn_tree() {
  const auto& s = with_.values;
  auto witness = apply_guard::open(s.data, std::size_t{data_.identity.shards} + 1);
  if (!witness) return witness.error();
  node_supervisor_options options;
  options.self = data_.identity.node;
  options.identity = data_.identity;
  options.version = version_;
  options.routing = routing();
  options.data = data_.store;
  options.clock = read_clocks;
  options.passivate_after = std::chrono::seconds(s.passivate);
  options.budgets = budgets_;
  if (s.auth != "none") options.weight = weights_in(identities_);
  options.must_check = [loss = data_.loss](shard_id shard) { return loss->must_check(shard); };
  options.witness = std::move(*witness);
  options.flights = std::make_shared<shared_flight_limit>(s.cores);
  options.disk = health_.disk();
  options.notice = log_notice;
  options.registry = registry_;
  options.metrics = metrics_;
  options.fatal = end_process;
  if (cluster_) cluster_->fill(options);
  set_store_actors(options, s, {data_.store, damaged_, idle_memory_, resources_});
  supervisor_ = spawn_node_supervisor(*system_, std::move(options));
  damage_watch_.emplace(data_.store, data_.identity.shards, damaged_,
                        [this](shard_id shard) { restart_replica(shard); });
  return {};
}

result<void> running_node::start_cluster() {
  const auto on_status = [this](const node_status& status) {
    settle_loss(status);
    tell_ready(status);
  };
  auto started = cluster_->start(*system_, supervisor_, metrics_, on_status, identities_, rates_);
  if (started) health_.watch_disk([this](membership::disk_condition disk) { cluster_->announce(disk); });
  return started;
}

result<void> running_node::wait_until_ready() {
  const bool checking = data_.loss->pending();
  if (checking)
    spdlog::warn("verifying shards against their hashes because data loss was accepted; this may take a while");
  const auto most = std::chrono::seconds(checking ? ready_time_checking : ready_time);
  const auto until = steady::now() + most;
  while (steady::now() < until) {
    const auto known = ask_status(*system_, supervisor_);
    if (known && known->settled) return checking ? note_checked(*known) : result<void>{};
    std::this_thread::sleep_for(checking ? 20ms : 1ms);
  }
  return error{errc::unavailable,
               fmt::format("some shards did not become available within {} s; the log lists them", most.count())};
}

/// Creates shards_, and returns the handle of shard 0.
result<metadata_reach> running_node::connect_shards(const caf::actor& router) {
  caf::scoped_actor self(*system_);
  std::vector<caf::actor> by_shard;
  self->send(supervisor_, get_replicas{caf::actor_cast<caf::actor>(self)});
  receive_within(self, 10s, [&](replicas& all) { by_shard = std::move(all.by_shard); });
  if (by_shard.empty()) return error{errc::unavailable, "the node's shards did not start"};
  shards_ = connect_to_shards(*system_, {supervisor_, by_shard, router}, routing());
  return metadata_reach{by_shard.front(), router};
}

/// The others may be down, or about to start: without a leader of shard 0 nobody can seal a receipt, so nobody is
/// served.
result<std::vector<seal_key>> running_node::find_keys(const metadata_reach& metadata) {
  if (!cluster_) return seal_keys(*system_, metadata);
  for (auto say_at = steady::now() + 5s;;) {
    startup_->explain_to_operators(missing_majority_text(cluster_->missing_voters()));
    auto keys = seal_keys(*system_, metadata);
    const bool later = !keys && (keys.code() == errc::not_leader || keys.code() == errc::unknown_outcome ||
                                 keys.code() == errc::timed_out || keys.code() == errc::busy);
    if (!later) return keys;
    if (asked_to_end()) return error{errc::unavailable, "stopped before the cluster's metadata had a leader"};
    if (steady::now() >= say_at) {
      spdlog::info(
          "waiting for a leader of the cluster's metadata (shard 0), which needs a majority of its replicas: {}",
          to_string(keys.code()));
      say_at = steady::now() + 10s;
    }
    cluster_->wake(shard_id{0});
    std::this_thread::sleep_for(100ms);
  }
}

result<void> running_node::start_providers(const metadata_reach& metadata,
                                           const std::optional<cluster_handles>& cluster) {
  if (uses_oidc(with_.values)) {
    providers_.oidc = std::make_unique<oidc_service>();
    if (auto started = providers_.oidc->start(with_.values, identities_, registry_, audit_); !started) return started;
  }
  if (!uses_keystone(with_.values)) return {};
  const auto spreader = cluster ? cluster->identity_spreader : caf::actor{};
  providers_.keystone = std::make_unique<keystone_service>(
      identity_api{*system_, *shards_, metadata, identities_, spreader, audit_}, identities_);
  return providers_.keystone->start(with_.values, registry_);
}

void running_node::start_admin(const metadata_reach& metadata, const std::optional<cluster_handles>& cluster) {
  admin_facts parts{.with = with_,
                    .identity = data_.identity,
                    .store = data_.store,
                    .started = started_,
                    .registry = registry_,
                    .loss = data_.loss,
                    .audit = audit_,
                    .metrics = std::make_shared<node_metrics>(registry_),
                    .self = own_entry(with_.values, data_.identity.node),
                    .version = version_,
                    .metadata = metadata,
                    .cluster = cluster,
                    .identities = identities_,
                    .keyless = clients_.keyless,
                    .takers = clients_.takers,
                    .refusals = clients_.refusals,
                    .signed_out = clients_.signed_out,
                    .rates = rates_,
                    .keystone = providers_.keystone_tokens(),
                    .oidc = providers_.oidc_tokens(),
                    .has_deny_policy = has_deny_policy,
                    .describe_queue_access = describe_queue_access};
  parts.metrics->store_set_aside(last_set_aside(with_.values.data));
  admin_ = std::make_unique<admin_api>(*system_, supervisor_, *shards_, std::move(parts));
}

result<void> running_node::start_gateway(std::vector<seal_key> keys, const start_options& extras) {
  const auto& s = with_.values;
  gateway_options options;
  const auto shown = set_listeners(s, options);
  if (!shown) return shown.error();
  if (auto resolved = resolve_listeners(options); !resolved) return resolved;
  options.threads = static_cast<unsigned>(s.http_threads);
  options.buffered_bytes_max = resources_.sizes().http_buffer_bytes;
  options.before_metrics = [this] { resources_.refresh_metrics(); };
  options.connections_max = s.http_connections;
  options.unopened_files = [data = s.data] { return count_unopened_blob_files(data); };
  options.idle_max = std::chrono::seconds(s.http_idle);
  options.zone = s.zone;
  options.routing = routing();
  options.seal_keys = std::move(keys);
  set_account_limits(s, options);
  options.defaults.is_ttl_unset = !with_.is_set("limits.default_ttl");
  options.partitions = {static_cast<std::uint16_t>(s.partitions), budgets_, metrics_};
  options.partitions.version = version_;
  options.test_webhook = services_.webhooks->tester();
  options.webhooks = services_.webhooks->rules();
  options.public_metrics = s.http_metrics;
  options.content_length_on_204 = s.content_length_on_204;
  options.admin = [this](const http_request& request, std::function<void(http_response)> done) {
    admin_->handle(request, std::move(done));
  };
  if (s.log_access) options.access = access_log();
  audit_requests(options, audit_);
  options.takers = clients_.takers;
  options.refusals = clients_.refusals;
  options.traffic = admin_->traffic();
  options.redrive_part = [this](const auto& what, const auto& part, std::function<void(operation_result)> done) {
    admin_->redrive(what, part, std::move(done));
  };
  options.gate = access_rights(with_, data_.identity.cluster, identities_, operator_.key, rates_);
  set_start_options(extras, options);
  options.gate.keyless = clients_.keyless;
  options.gate.signed_out = clients_.signed_out;
  options.gate.keystone = providers_.keystone_tokens();
  options.gate.oidc = providers_.oidc_tokens();
  options.not_ready = {"it is starting"};
  options.check_health = [this](health_check kind, health_receiver done) { health_.check(kind, std::move(done)); };
  options.registry = registry_;
  options.more_metrics = [this](bool with_names) { return admin_->metrics(with_names); };
  if (cluster_) options.forward = cluster_->forward();
  if (auto applied = apply_hold(options); !applied) return applied;
  services_.schedules.emplace(*system_, supervisor_, options, identities_);
  startup_->release_ports();
  auto made = gateway::start(*system_, supervisor_, std::move(options));
  if (!made) return made.error();
  gateway_ = std::move(*made);
  const auto ports = gateway_->ports();
  note_listener_urls(*shown, ports, facts_);
  if (auto started = services_.webhooks->start(supervisor_, ports, registry_, routing()); !started) return started;
  // Whoever waits for the node to be ready finds the key there.
  return write_operator_key(with_.values.data, facts_.admin, operator_);
}

/// A restored node that is not on hold is about to serve.
result<void> running_node::apply_hold(gateway_options& options) const {
  if (!cluster_ || !cluster_->watched_join()->is_on_hold()) return forget_restore(with_.values.data);
  options.is_on_hold = [join = cluster_->watched_join()] { return join->is_on_hold(); };
  return {};
}

void running_node::serve_health(bool defers_clients) {
  admin_->set_client_urls(facts_.http, facts_.dialects); // before the node is ready
  if (!cluster_) {
    if (!defers_clients) health_.set_not_ready({}); // a single node has already waited for its shards
    health_.watch_disk(nullptr);
    return health_.serve(*gateway_, nullptr);
  }
  key_readiness_.start();
  // A member has waited only for shard 0, and its next regular status can be a second away.
  if (const auto now = ask_status(*system_, supervisor_)) tell_ready(*now);
  health_.serve(*gateway_, [this] { return admin_->cluster(); });
}

void running_node::restart_replica(shard_id shard) {
  caf::scoped_actor self(*system_);
  self->send(supervisor_, get_replicas{caf::actor_cast<caf::actor>(self)});
  caf::actor replica;
  receive_within(self, 10s, [&](replicas& all) { replica = all.by_shard.at(shard.value); });
  if (replica) self->send_exit(replica, caf::exit_reason::kill);
}

/// A single voter has back what its learners hold when it leads again. Until then a start must ask them, too.
void running_node::settle_loss(const node_status& now) {
  if (!data_.loss->pending() || !now.settled) return;
  const bool back = std::ranges::all_of(now.shards, [&](const shard_status& s) {
    return !s.running || s.replica.leads || s.group.members.voters.size() > 1 || !data_.loss->must_check(s.shard);
  });
  if (!back) return;
  if (auto noted = note_checked(now); !noted) spdlog::error("{}", noted.error().context);
}

/// In a cluster shards come and go and elect while the node serves.
void running_node::tell_ready(const node_status& now) {
  std::vector<std::string> reasons;
  if (const auto& join = *cluster_->watched_join(); join.is_on_hold()) {
    const auto found = join.findings();
    reasons.push_back(found.empty() ? "it was restored, and is checking the nodes in join"
                                    : join_finding_text(found[0]));
  }
  if (now.disk_stop) reasons.push_back("the disk is full");
  if (now.leaderless > 0) reasons.push_back(fmt::format("{} shards on this node have no known leader", now.leaderless));
  if (auto reason = key_readiness_.review(read_clocks().steady)) reasons.push_back(std::move(*reason));
  health_.set_not_ready(std::move(reasons));
}

/// A shard that leads has been found whole, and has written down that its life went up.
result<void> running_node::note_checked(const node_status& known) {
  std::set<shard_id> not_whole;
  for (const auto& shard : known.shards)
    if (!shard.running && data_.loss->must_check(shard.shard)) not_whole.insert(shard.shard);
  spdlog::info("{} of {} shards are intact", known.shards.size() - not_whole.size(), known.shards.size());
  return data_.loss->settle(std::move(not_whole));
}

void running_node::stop() {
  if (std::exchange(stopped_, true)) return;
  health_.disk()->is_stopping = true;
  services_.schedules.reset();
  services_.webhooks.reset();
  health_.stop();
  if (cluster_) cluster_->hand_over(*system_, health_.disk()->condition);
  if (gateway_) gateway_->drain(std::chrono::seconds(with_.values.drain));
  if (cluster_) cluster_->leave(*system_); // not before the drain, because the other nodes then cut their links
  providers_ = {};
  if (admin_) admin_->stop();
  gateway_.reset();
  audit_->stop();
  if (cluster_) cluster_->stop();
  damage_watch_.reset();
  if (supervisor_) {
    caf::scoped_actor self(*system_);
    self->send(supervisor_, stop_atom_v);
    self->wait_for(supervisor_);
    supervisor_ = nullptr;
  }
  admin_.reset();
  shards_.reset();
  system_.reset();
  idle_memory_.stop();
  resources_.stop();
  if (auto closed = data_.store->close(); !closed) spdlog::error("store: {}", closed.error().context);
  ::close(data_.lock);
}

} // namespace

result<std::unique_ptr<node>> node::open(const loaded_settings& with, const start_options& extras) {
  prepare_process();
  const auto begin = steady::now();
  if (auto may = check_member(with.values); !may) return may.error();
  if (auto may = check_listeners(with.values); !may) return may.error();
  auto registry = std::make_shared<prometheus::Registry>();
  auto startup = serve_while_starting(with.values, registry);
  if (!startup) return startup.error();
  const auto version =
      await_old_members(with.values, [&](std::string reason) { (*startup)->explain_to_operators(std::move(reason)); });
  if (!version) return version.error();
  std::unique_ptr<cluster_services> cluster;
  if (in_cluster(with.values)) cluster = std::make_unique<cluster_services>(with.values, registry);
  const auto report = [&](std::string reason) { (*startup)->add_reason(std::move(reason)); };
  auto data = data_directory::open(with.values, cluster ? cluster->former(report) : node_former{});
  if (!data) return data.error();
  if (auto same = check_shards_per_account(with, data->identity); !same) return same.error();
  if (auto raised = raise_old_directory(with.values, *data, *version); !raised) return raised.error();
  if (cluster)
    if (auto fine = cluster->know(*data); !fine) return fine.error();
  auto made = std::make_unique<running_node>(begin, with, std::move(*data), std::move(registry), std::move(cluster));
  if (auto started = made->start(std::move(*startup), extras); !started) return with_repair_advice(started.error());
  return std::unique_ptr<node>(std::move(made));
}

} // namespace burrow
