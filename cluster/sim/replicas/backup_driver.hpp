// Runs the real coordinator of cluster/backup against the world, and checks each backup. A call that blocks on a node
// runs the world here, so clients, moves and faults continue between any two steps of a backup. The coordinator dies
// at random, and its target loses requests and responses.
#pragma once

#include "cluster/backup/create.hpp"
#include "cluster/backup/memory_target.hpp"
#include "cluster/base/random.hpp"
#include "cluster/replica/effect.hpp"
#include "cluster/sim/plan.hpp"

#include <set>

namespace burrow::sim {

class replica_world;

class backup_driver final : private backup::cluster_access {
 public:
  backup_driver(replica_world& world, std::uint64_t seed);

  /// Call this between events. It runs a whole backup if one is due.
  void run_if_due();
  /// After the faults have ended, a backup must succeed.
  void run_last();
  /// Takes the reply if it is for this coordinator.
  [[nodiscard]] bool accept(reply_effect& reply);

 private:
  struct pinned_node {
    std::uint64_t life = 0;
    std::shared_ptr<const pinned_state> state;
  };

  result<void> run_backup();
  void check_target();
  void check_messages(const backup::manifest& backup, const std::set<hash128>& stored_before,
                      const std::set<hash128>& removed_before);
  void fail(std::string what);
  /// Lets time pass between two steps, and sometimes kills the coordinator.
  void delay();

  std::vector<result<queue::reply>> propose(std::vector<backup::shard_command> commands) override;
  backup::holders checkpoint(std::uint64_t cut_id, const backup::barriers& reached) override;
  result<scan_page> scan(node_id node, std::uint64_t cut_id, family where, const std::string& from,
                         const std::string& to) override;
  void drop_checkpoints(std::uint64_t) override { checkpoints_.clear(); }
  result<void> pause(duration length) override;
  result<void> report(const backup::job_progress&) override { return confirm_lease(); }
  result<void> confirm_lease() override;
  instant now() override;

  replica_world& world_;
  random chance_;
  backup::memory_target target_;
  backup::create_options options_;
  micros due_ = 0;
  bool is_faulty_ = false, is_dead_ = false;
  std::map<correlation_id, std::optional<result<queue::reply>>> replies_;
  std::map<node_id, pinned_node> checkpoints_;
};

} // namespace burrow::sim
