#include "cluster/sim/replicas/backup_driver.hpp"

#include "cluster/backup/retention.hpp"
#include "cluster/backup/tenant_copy.hpp"
#include "cluster/backup/verify.hpp"
#include "cluster/replica/log/stored_applied.hpp"
#include "cluster/sim/replicas/replica_world.hpp"
#include "cluster/sim/replicas/restored_world.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

result<void> ignore_progress(std::uint64_t) { return {}; }

} // namespace

backup_driver::backup_driver(replica_world& world, std::uint64_t seed)
    : world_(world)
    , chance_(seed ^ 0xBAC0) {
  const auto shards = static_cast<std::uint16_t>(world.shards_.size());
  options_.cluster = {seed, seed};
  options_.routing = {shards, shards};
  for (std::uint16_t n = 1; n <= shards; ++n) options_.shards.push_back({n});
  options_.object_bytes = chance_.between(100, 4000);
  due_ = chance_.between(500, 3000) * ms;
  target_.next_fault = [this] {
    using fault = backup::memory_target::fault;
    if (!is_faulty_) return fault::none;
    is_dead_ = is_dead_ || chance_.chance(2);
    if (is_dead_ || chance_.chance(2)) return fault::request_lost;
    return chance_.chance(2) ? fault::response_lost : fault::none;
  };
}

void backup_driver::fail(std::string what) { world_.found_.add("backups", std::move(what)); }

void backup_driver::run_if_due() {
  if (world_.now_ < due_) return;
  is_faulty_ = true;
  static_cast<void>(run_backup());
  due_ = world_.now_ + chance_.between(100, 1000) * ms;
}

void backup_driver::run_last() {
  const auto done = run_backup();
  if (!done && world_.plan_.base.keeps_leader() && !world_.lost_any() && done.code() != errc::corrupt)
    fail("a healed cluster cannot be backed up: " + done.error().context);
}

result<void> backup_driver::run_backup() {
  std::set<hash128> stored, removed;
  for (const auto& body : world_.moves_.seen()) (world_.moves_.is_gone(body) ? removed : stored).insert(body);
  const auto created = backup::create_backup(*this, target_, options_);
  ++(created ? world_.met_.backups : world_.met_.backups_failed);
  static_cast<void>(backup::prune(target_, {options_.cluster, created ? 2U : 0U}));
  is_faulty_ = is_dead_ = false;
  check_target();
  if (!created) return created.error();
  for (const auto& copy : created->shards)
    world_.shards_[copy.shard.value - 1U].states.has({}, copy.applied.index, copy.applied.state_hash, world_.found_);
  check_messages(*created, stored, removed);
  world_.met_.restored_messages += drain_restored(target_, *created, chance_, world_.found_);
  return {};
}

// ---- checks

/// Wherever a backup or a pruning has stopped, every manifest verifies.
void backup_driver::check_target() {
  for (const auto& id : backup::backup_ids(target_.list().value())) {
    const auto manifest = backup::load_manifest(target_, id);
    const auto problems = manifest ? backup::verify(target_, *manifest, ignore_progress) : manifest.error();
    if (!problems || !problems->empty()) fail(id + ": " + (problems ? problems->front() : problems.error().context));
  }
}

/// A tenant restore finds each message that existed throughout exactly once, and none that was removed before.
void backup_driver::check_messages(const backup::manifest& backup, const std::set<hash128>& stored_before,
                                   const std::set<hash128>& removed_before) {
  memory_store scratch;
  backup::damage_report damage;
  backup::tenant_copy copy(scratch, {tenant_id(moving_tenant), {}}, damage);
  std::set<hash128> found;
  const auto each = [&](const backup::staged_message& message) {
    const auto read = copy.read_body(message);
    if (!read) return result<void>(read.error());
    const auto body = read->value_or("");
    if (!found.insert(hash_of(body)).second) fail("a message is in " + backup.id + " twice");
    if (removed_before.contains(hash_of(body))) fail("a removed message is in " + backup.id);
    if (message.moved.number.number != 0) ++world_.met_.backed_up_in_transit;
    return result<void>{};
  };
  auto done = copy.load(target_, backup, ignore_progress);
  if (done) done = copy.for_each_message(each);
  if (!done) return fail(done.error().context);
  for (const auto& body : stored_before)
    if (!world_.moves_.is_gone(body) && !found.contains(body)) fail("a message is missing from " + backup.id);
}

// ---- the cluster, as the coordinator sees it

void backup_driver::delay() {
  if (!is_faulty_ || is_dead_) return;
  is_dead_ = chance_.chance(3) || world_.steps_ > world_.plan_.base.steps;
  world_.run_for(chance_.chance(5) ? (backup::hold_length.count() + 1000) * ms : chance_.below(80 * ms));
  if (chance_.chance(20)) world_.fault();
}

bool backup_driver::accept(reply_effect& reply) {
  const auto waiting = replies_.find(reply.to);
  if (waiting == replies_.end()) return false;
  waiting->second = std::move(reply.outcome);
  return true;
}

std::vector<result<queue::reply>> backup_driver::propose(std::vector<backup::shard_command> commands) {
  std::vector<correlation_id> sent;
  for (auto& command : commands) {
    delay();
    const auto id = sent.emplace_back(correlation_id{++world_.last_operation_});
    const std::size_t shard = command.shard.value - 1U;
    auto* const node = world_.leading(shard);
    if (is_dead_ || node == nullptr || world_.now_ < node->paused_until) continue;
    replies_.emplace(id, std::nullopt);
    node->slots[shard].core->propose(world_.clock_of(*node), {id, std::move(command.command), {}});
    world_.input_done(*node, node->slots[shard]);
  }
  const auto is_open = [](const auto& one) { return !one.second; };
  for (int waits = 0; waits < 500 && std::ranges::any_of(replies_, is_open); ++waits) world_.run_for(10 * ms);
  std::vector<result<queue::reply>> outcomes;
  for (const auto id : sent) outcomes.push_back(replies_[id].value_or(errc::timed_out));
  replies_.clear();
  return outcomes;
}

backup::holders backup_driver::checkpoint(std::uint64_t, const backup::barriers& reached) {
  backup::holders holders;
  for (auto& node : world_.nodes_) {
    delay();
    for (const auto& [shard, barrier] : reached) {
      if (is_dead_ || world_.leading(shard.value - 1U) != &node) continue;
      for (int waits = 0; waits < 300 && stored_applied(*node.store, shard).index < barrier; ++waits)
        world_.run_for(10 * ms);
      if (node.up && stored_applied(*node.store, shard).index >= barrier) holders.emplace(shard, node.id);
    }
    if (const auto pinned = node.store->pin()) checkpoints_[node.id] = {node.life, *pinned};
  }
  return holders;
}

result<scan_page> backup_driver::scan(node_id node, std::uint64_t, family where, const std::string& from,
                                      const std::string& to) {
  if (chance_.chance(20)) delay();
  const auto& pinned = checkpoints_[node];
  if (!pinned.state || pinned.life != world_.nodes_[node.value - 1].life)
    return error{errc::unavailable, "the node has restarted"};
  return pinned.state->scan(where, {.from = from, .to = to, .items_max = chance_.between(1, 100)});
}

result<void> backup_driver::pause(duration length) {
  world_.run_for(static_cast<micros>(length.count()) * ms);
  return confirm_lease();
}

result<void> backup_driver::confirm_lease() {
  return is_dead_ || world_.found_.any() ? result<void>(backup::stopped) : result<void>{};
}

instant backup_driver::now() { return world_.true_time(); }

} // namespace burrow::sim
