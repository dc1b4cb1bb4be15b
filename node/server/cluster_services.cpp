#include "node/admin/common/cluster_names.hpp"
#include "node/server/cluster_services.hpp"

#include "actors/common/loop_scheduler.hpp"
#include "actors/common/timed_receive.hpp"
#include "actors/common/traffic_table.hpp"
#include "actors/dispatch/dispatcher.hpp"
#include "actors/identity/rates_actor.hpp"
#include "actors/membership/membership_actor.hpp"
#include "actors/transport/control/control_transport.hpp"
#include "actors/transport/control/missing_links.hpp"
#include "actors/transport/start.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/storage/keys.hpp"
#include "node/admin/doctor/cluster_doctor.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/logging.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/listen_address.hpp"
#include "node/offline/recover.hpp"
#include "node/server/join_watch.hpp"
#include "node/server/placement_setup.hpp"
#include "node/server/setup/listener_table.hpp"
#include "node/server/transport_targets.hpp"

#include <caf/all.hpp>

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>

namespace burrow {
namespace {

constexpr std::uint32_t order_kind = 1; ///< of control orders: admin.proto

void warn_about_cluster(const std::string& line) { spdlog::warn("cluster: {}", line); }

void introduce(const caf::actor& to, const std::vector<placement::node_entry>& nodes) {
  auto who = std::make_shared<std::vector<membership::member>>();
  for (const auto& n : nodes) {
    if (n.state == placement::node_state::gone) continue;
    who->push_back({n.node,
                    0,
                    0,
                    membership::member_state::alive,
                    {n.name, n.zone, n.cluster, n.http, n.admin, n.version, 0, 0, 0, false}});
  }
  caf::anon_send(to, introduce_members{std::move(who)});
}

void transfer_leaders(caf::actor_system& system, const caf::actor& placement, std::chrono::seconds timeout) {
  caf::scoped_actor self(system);
  self->send(placement, hand_over_leaders{caf::actor_cast<caf::actor>(self)});
  receive_within(self, timeout, [](const leaders_handed_over&) {});
}

/// A node at a new address has either moved, or runs on a copy of the data directory. The copy would evict the
/// original, and then vote without what the original has confirmed since.
result<void> check_not_copied(const settings& with, const placement::map_order& map,
                              const peer_transport_options& options) {
  const auto* const known = placement::find(map.nodes, options.self.node);
  if (map.nodes.size() < 2 || known == nullptr || known->cluster == own_entry(with, known->node).cluster) return {};
  const auto address = split_address(known->cluster);
  if (!address || !is_running_at(options, {address->first, static_cast<std::uint16_t>(address->second + 1)})) return {};
  return error{
      errc::config_invalid,
      fmt::format("data: {} is a copy of the data directory of {}, which is running at {}. To add a node, empty "
                  "the directory and start with join. To move {}, stop it and then copy its directory again",
                  with.data, known->name, known->cluster, known->name)};
}

mapped_nodes mapped_nodes_of(const std::vector<placement::node_entry>& nodes) {
  mapped_nodes out;
  for (const auto& n : nodes) out.states.emplace(n.node, n.state);
  return out;
}

} // namespace

std::vector<peer_address> peer_addresses_of(const std::string& endpoints) {
  std::vector<peer_address> out;
  if (const auto named = parse_endpoints(endpoints))
    for (const auto& one : *named) out.push_back({one.host, static_cast<std::uint16_t>(one.port + 1)});
  return out;
}

cluster_services::cluster_services(const settings& with, std::shared_ptr<prometheus::Registry> registry)
    : with_(with)
    , registry_(std::move(registry))
    , targets_(std::make_shared<transport_targets>())
    , joins_(std::make_shared<join_handler>(std::make_shared<join_watch>(with.data, *registry_)))
    , listeners_(std::make_shared<listener_table>()) {}

cluster_services::~cluster_services() { stop(); }

result<void> cluster_services::start_transport(node_identity self) {
  const auto at = parse_endpoints(with_.cluster.empty() ? cluster_default : with_.cluster);
  if (!at) return at.error();
  const auto address = await_listen_address("cluster", at->front().host);
  if (!address) return address.error();
  listening_.address = *address;
  if (listening_.address != at->front().host)
    spdlog::info("cluster: {} resolves to {}", at->front().host, listening_.address);
  peer_transport_options o;
  o.address = listening_.address;
  o.seeds = peer_addresses_of(with_.join);
  o.port = static_cast<std::uint16_t>(at->front().port + 1);
  o.self = std::move(self);
  o.versions = {queue::version_supported, static_cast<std::uint16_t>(identity_.format)};
  const auto outlived = outlived_clusters(with_.data);
  if (!outlived) return outlived.error();
  for (const auto& one : *outlived) o.outlived.push_back(one.cluster);
  o.sinks.received = [t = targets_](frame_received f) { t->received(std::move(f)); };
  o.sinks.link = [t = targets_](peer_link l) { t->link(l); };
  o.sinks.join = [d = joins_](std::string question, std::string from, std::function<void(std::string)> answer) {
    d->ask(std::move(question), std::move(from), std::move(answer));
  };
  o.sinks.seeds = [watch = watched_join()](const std::vector<seed_report>& seeds) { watch->update(seeds); };
  o.sinks.foreign_call = [watch = watched_join()](const node_identity& caller, const std::string& from) {
    watch->note_caller(caller.name, from);
  };
  o.sinks.log = [](peer_transport_sinks::level level, const std::string& line) {
    using l = peer_transport_sinks::level;
    const auto to = level == l::error     ? spdlog::level::err
                    : level == l::warning ? spdlog::level::warn
                                          : spdlog::level::info;
    spdlog::log(to, "{}", line);
  };
  if (!with_.cluster_certificate.empty()) {
    listening_.tls = std::make_shared<shared_tls_context>();
    o.tls = peer_transport_tls{{with_.cluster_certificate, with_.cluster_key, with_.cluster_ca}, listening_.tls};
  }
  o.registry = registry_;
  o.seed = random_number();
  if (auto original = map_ ? check_not_copied(with_, *map_, o) : result<void>{}; !original) return original;
  if (const auto* const holder = map_ ? placement::find_name(map_->nodes, with_.node) : nullptr;
      holder != nullptr && holder->node != o.self.node)
    spdlog::warn(
        "node: the name {} belongs to the node at {}, so the cluster does not use it for this one. Choose another name",
        with_.node, holder->cluster);
  auto made = start_peer_transport(std::move(o));
  if (!made) return made.error();
  transport_ = std::move(made).value();
  return {};
}

node_former cluster_services::former(unready_reporter report) {
  return [this, reporter = std::move(report)](node_id fresh) -> result<codec::node_record> {
    const auto own = own_id(with_.data, fresh);
    if (!own) return own.error();
    const auto drawn = *own;
    const auto life = static_cast<std::uint64_t>(read_clocks().wall.ms);
    if (auto up = start_transport({{}, drawn, with_.node, life}); !up) return up.error();
    auto got = form(with_, drawn, *transport_, *joins_, reporter);
    joins_->hand_to(nullptr);
    if (!got) return got.error();
    // Before the store says who this node is: with a map it is a member, without one it is the whole cluster.
    auto kept = got->map ? write_cluster_file(with_.data, *got->map) : remove_file(with_.data, cluster_file);
    if (!kept) return kept.error();
    return got->record;
  };
}

result<void> cluster_services::know(data_directory& data) {
  identity_ = data.identity;
  store_ = data.store;
  table_ = std::make_shared<leaders>(identity_.node, identity_.shards);
  // A table begins with everything led here; in a cluster nothing is until its replica says so.
  for (std::uint16_t i = 0; i <= identity_.shards; ++i) table_->replica_says({i}, {});
  if (!data.set_aside.empty())
    news_ = with_.node + " lost synced writes and restarted with an empty store; its old store is in " + data.set_aside;
  if (auto gone = forget_promise(with_.data); !gone) return gone;
  auto life = data.begin_life(read_clocks().wall.ms);
  if (!life) return life.error();
  life_ = *life;
  auto map = read_cluster_file(with_.data);
  if (!map) return map.error();
  map_ = std::move(map).value();
  if (map_ && map_->cluster != identity_.cluster)
    return error{errc::corrupt, fmt::format("data: {}/{} belongs to another cluster than the store beside it. {}",
                                            with_.data, cluster_file, cluster_file_remedy)};
  // An earlier release may have run a cluster on the directory without removing the file.
  const bool is_alone = !data.fresh && (!map_ || map_->nodes.size() < 2);
  if (is_alone && !with_.join.empty() && is_freshly_restored(with_.data)) watched_join()->hold();
  auto stored = data.stored_replicas();
  if (!stored) return stored.error();
  if (auto fine = check_learners(data); !fine) return fine;
  for (const auto& [shard, replica] : *stored) hosted_.push_back({shard, replica, false});
  if (map_ && map_->map.epoch == placement::founding_epoch) host_as_founder();
  if (!map_)
    for (std::uint16_t i = 0; i <= identity_.shards; ++i)
      if (std::ranges::find(hosted_, shard_id{i}, &hosted_replica::shard) == hosted_.end())
        hosted_.push_back({{i}, first_replica_of(identity_.node, {i}), true});
  const node_identity self{identity_.cluster, identity_.node, with_.node, life_};
  const auto outlived = outlived_clusters(with_.data);
  if (!outlived) return outlived.error();
  if (!outlived->empty())
    news_ = fmt::format("this cluster was recovered from the data of {} on {}, after the other nodes were lost: {}",
                        with_.node, outlived->back().when, outlived->back().reason);
  if (!transport_) return start_transport(self);
  transport_->set_stored_version(static_cast<std::uint16_t>(identity_.format));
  transport_->become(self);
  return {};
}

/// After an accepted loss a single voter asks its learners for what it has lost. One that the salvaged log does not
/// know would not be asked, and meet other entries in the place of committed ones.
result<void> cluster_services::check_learners(const data_directory& data) const {
  for (std::uint16_t n = 0; map_ && data.loss->pending() && n < map_->map.shards.size(); ++n) {
    const auto& shard = map_->map.shards[n];
    const bool single = shard.voters.size() == 1 && shard.voters[0].node == identity_.node;
    const auto found = data.store->get(family::raft_state, keys::raft_state({n}), read_tier::disk);
    if (!found) return found.error();
    const auto record = codec::decode_replica({n}, found->value);
    if (!single || !record || record->config.voters.size() > 1) continue; // a damaged one does not serve
    for (const auto& one : shard.newcomers)
      if (std::ranges::find(record->config.learners, one.who) == record->config.learners.end())
        return error{errc::lost_writes,
                     fmt::format("shard {} lost the record of a replica on another node, which may have more data. "
                                 "Stop all nodes and run burrow recover with all of their data directories",
                                 n)};
  }
  return {};
}

/// A voter of the first map without a record has promised nothing yet, and begins with the others that this map names.
void cluster_services::host_as_founder() {
  for (const auto& d : placement::duties_of(map_->map, identity_.node)) {
    const bool stored = std::ranges::find(hosted_, d.shard, &hosted_replica::shard) != hosted_.end();
    if (d.voter && !stored) hosted_.push_back({d.shard, d.who.replica, false, map_->map.shards[d.shard.value].voters});
  }
}

void cluster_services::fill(node_supervisor_options& options) {
  options.led_by = table_;
  traffic_ = {std::make_shared<traffic_table>(identity_.shards), options.weight, with_.leaders_follow};
  version_ = options.version;
  options.hosted = hosted_;
  options.transport = transport_;
  options.leader = [table = table_](shard_id shard, std::optional<node_id> leader) {
    spdlog::debug("shard {} is led by {:016x}", shard.value, leader.value_or(node_id{}).value);
    table->replica_says(shard, leader.value_or(node_id{}));
  };
  options.replicas_changed = [t = targets_](const std::vector<caf::actor>& all) { t->replicas(all); };
}

result<void> cluster_services::start(caf::actor_system& system, const caf::actor& supervisor,
                                     std::shared_ptr<actor_metrics> metrics,
                                     std::function<void(const node_status&)> status,
                                     std::shared_ptr<identity_store> identities, std::shared_ptr<rate_keeper> rates) {
  supervisor_ = supervisor;
  if (auto up = start_membership(system); !up) return up;
  net_ = std::make_shared<forward_net>(table_, with_.zone, std::move(metrics));
  net_->wake_by([supervisor](shard_id shard) { caf::anon_send(supervisor, wake_shard{shard}); });
  net_->count_in(traffic_.table);
  net_->attach(transport_);
  const placement::routing routing{identity_.shards, identity_.shards_per_tenant};
  forward_server_ = spawn_forward_server(system, {net_, supervisor, routing, read_clocks});
  router_ = spawn_node_dispatcher(system, supervisor, routing, net_);
  caf::anon_send(supervisor, use_router{router_});

  auto o = placement_options_of(with_, identity_);
  if (map_) o.known = *map_;
  o.supervisor = supervisor;
  o.transport = transport_;
  o.table = table_;
  o.keep = [directory = with_.data](const placement::map_order& what) {
    const auto kept = write_cluster_file(directory, what);
    if (!kept) spdlog::error("cannot save the cluster map: {}", kept.error().context);
    return kept.ok();
  };
  o.send = [control = control_](node_id to, std::string order) {
    caf::anon_send(control, control_order_send{to, order_kind, std::move(order)});
  };
  start_identities(system, std::move(identities));
  o.introduce = [to = membership_, spreader = identities_, listeners = listeners_](const auto& nodes) {
    listeners->set_nodes(nodes);
    introduce(to, nodes);
    caf::anon_send(spreader, mapped_nodes_of(nodes));
  };
  o.bytes_of = [store = store_](shard_id shard) { return store->bytes_of(shard); };
  o.event = [](const cluster_event& e) { spdlog::info("cluster: {}", e.text); };
  o.news = news_;
  o.traffic = traffic_;
  o.metrics = metrics_;
  o.version = version_;
  o.status = [watch = watched_join(), report = std::move(status)](const node_status& now) {
    watch->review();
    report(now);
  };
  o.lost = [net = net_](node_id peer) { net->lost(peer, false); };
  placement_ = spawn_placement_actor(system, std::move(o), true);
  on_transport_ = &loop_scheduler::of(system)->add(*transport_->loop());
  targets_->run_on(on_transport_);
  targets_->actors(net_, membership_, control_);
  start_looks(system, std::move(rates));
  caf::anon_send(control_, control_sinks{membership_, looks_});
  caf::anon_send(membership_, get_members{control_, true});
  caf::anon_send(membership_, get_members{placement_, true});
  caf::anon_send(supervisor, get_replicas{membership_}); // it wakes them when a node may be gone
  watch(system);
  joins_->hand_to([to = placement_](std::string question, std::string from, join_handler::answer answer) {
    caf::anon_send(to, join_in{std::move(question), std::move(from), std::move(answer)});
  });
  return {};
}

void cluster_services::start_identities(caf::actor_system& system, std::shared_ptr<identity_store> identities) {
  identity_actor_options i;
  i.self = identity_.node;
  i.store = std::move(identities);
  i.send = [control = control_](node_id to, std::string bytes) {
    caf::anon_send(control, control_order_send{to, identity_order_kind, std::move(bytes)});
  };
  i.clock = read_clocks;
  i.compares = with_.auth != "none";
  identities_ = spawn_identity_actor(system, std::move(i));
  caf::anon_send(membership_, get_members{identities_, true});
}

void cluster_services::start_looks(caf::actor_system& system, std::shared_ptr<rate_keeper> rates) {
  status_server_options o;
  o.send = [control = control_](node_id to, std::string bytes) {
    caf::anon_send(control, control_order_send{to, look_order_kind, std::move(bytes)});
  };
  o.source = sources_.status;
  o.orders = placement_;
  o.by_kind = {{identity_order_kind, identities_}};
  if (rates) {
    rates_ =
        spawn_rates_actor(system, {identity_.node, std::move(rates), [control = control_](node_id to, std::string m) {
                                     caf::anon_send(control, control_order_send{to, rates_order_kind, std::move(m)});
                                   }});
    caf::anon_send(membership_, get_members{rates_, true});
    o.by_kind.emplace(rates_order_kind, rates_);
  }
  o.clock = read_clocks;
  looks_ = spawn_status_server(system, std::move(o));
}

/// None of them holds what the process could not read back, so a start brings all of them again: the simplest of
/// restarts for what should not end.
void cluster_services::watch(caf::actor_system& system) {
  std::vector<caf::actor> all{control_, membership_, placement_, forward_server_, router_, looks_, identities_};
  if (rates_) all.push_back(rates_);
  watcher_ = system.spawn([all](caf::event_based_actor* self) -> caf::behavior {
    for (const auto& one : all) self->monitor(one);
    self->set_down_handler([](const caf::down_msg& m) {
      if (m.reason == caf::exit_reason::user_shutdown) return;
      end_process({errc::unavailable, "a cluster actor exited: " + caf::to_string(m.reason)});
    });
    return {[self](stop_atom) { self->quit(); }};
  });
}

result<void> cluster_services::start_membership(caf::actor_system& system) {
  const auto at = parse_endpoints(with_.cluster.empty() ? cluster_default : with_.cluster);
  if (!at) return at.error();
  control_transport_options c;
  c.self = {identity_.cluster, identity_.node, with_.node, life_};
  c.host = listening_.address;
  c.port = at->front().port;
  c.tls = listening_.tls;
  c.clock = read_clocks;
  c.metrics = metrics_;
  c.warn = warn_about_cluster;
  sources_.missing = std::make_shared<missing_links>(registry_, warn_about_cluster);
  c.missing = sources_.missing;
  auto control = start_control_transport(system, std::move(c));
  if (!control) return error{errc::config_invalid, "cluster: " + control.error().context};
  control_ = control->actor;

  membership_actor_options m;
  m.self = {identity_.node, life_, 1, membership::member_state::alive,
            own_facts(false, membership::disk_condition::ok)};
  m.seed = random_number();
  m.clock = read_clocks;
  m.transport = transport_;
  m.control = control_;
  m.superseded = [](std::uint64_t) {
    spdlog::critical("a newer process is running as this node; exiting");
    spdlog::default_logger()->flush();
    std::_Exit(1);
  };
  m.warn = warn_about_cluster;
  membership_ = spawn_membership(system, std::move(m));
  return {};
}

membership::member_facts cluster_services::own_facts(bool draining, membership::disk_condition disk) const {
  const auto own = own_entry(with_, identity_.node);
  return {
      own.name, own.zone, own.cluster, own.http, own.admin, own.version, 0, 0, 0, draining, queue::version_supported,
      disk};
}

forwarding cluster_services::forward() const {
  forwarding out;
  out.net = net_;
  return out;
}

cluster_handles cluster_services::handles() const {
  auto findings = [watch = watched_join(), missing = sources_.missing] {
    auto all = watch->findings();
    std::ranges::move(diagnose_control_links(missing->reported()), std::back_inserter(all));
    return all;
  };
  return {.placement = placement_,
          .router = router_,
          .identity_spreader = identities_,
          .status_server = looks_,
          .source = sources_.status,
          .linked = [targets = targets_] { return targets->linked(); },
          .findings = std::move(findings)};
}

std::vector<std::string> cluster_services::missing_voters() const {
  std::vector<std::string> names;
  if (!map_ || map_->map.shards.empty()) return names;
  const auto connected = targets_->linked();
  for (const auto& voter : map_->map.shards.front().voters)
    if (voter.node != identity_.node && !connected.contains(voter.node))
      names.push_back(name_of(map_->nodes, voter.node));
  std::ranges::sort(names);
  return names;
}

std::function<bool()> cluster_services::leads_metadata() const {
  return [table = table_] { return table->leads_here({0}); };
}

void cluster_services::wake(shard_id shard) { caf::anon_send(supervisor_, wake_shard{shard}); }

void cluster_services::announce(membership::disk_condition disk) {
  caf::anon_send(membership_, set_member_facts{own_facts(false, disk)});
}

void cluster_services::hand_over(caf::actor_system& system, membership::disk_condition disk) {
  if (!placement_) return;
  caf::anon_send(membership_, set_member_facts{own_facts(true, disk)});
  transfer_leaders(system, placement_, std::chrono::seconds(6));
}

void cluster_services::leave(caf::actor_system& system) {
  if (!placement_) return;
  transfer_leaders(system, placement_, std::chrono::seconds(1)); // a leader that could not move before will not now
  caf::scoped_actor self(system);
  self->send(membership_, leave_cluster{caf::actor_cast<caf::actor>(self)});
  receive_within(self, std::chrono::seconds(2), [](const left_cluster&) {});
}

void cluster_services::stop() {
  joins_->hand_to(nullptr);
  targets_->actors(nullptr, nullptr, nullptr);
  targets_->replicas({});
  if (net_) net_->attach(nullptr);
  if (watcher_) caf::anon_send(watcher_, stop_atom_v);
  watcher_ = nullptr;
  for (auto* const one :
       {&looks_, &identities_, &rates_, &placement_, &forward_server_, &router_, &membership_, &control_}) {
    if (*one) caf::anon_send_exit(*one, caf::exit_reason::user_shutdown);
    *one = nullptr;
  }
  if (transport_) transport_->stop();
  if (on_transport_ != nullptr) std::exchange(on_transport_, nullptr)->close();
}

} // namespace burrow
