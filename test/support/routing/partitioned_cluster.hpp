// Routers in front of real queue machines, one machine per shard, in virtual time. It stands in for the dispatcher and
// the queue actor. Parts run in the order in which they were sent, and only when the test lets them.
#pragma once

#include "cluster/routing/router.hpp"
#include "test/support/cluster/map_view.hpp"

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace burrow::test {

/// Shard s leads on node 1 + s % 6, and node n is in zone "a", "b" or "c" by n % 3.
class partitioned_cluster : public partitioning::cluster_view {
 public:
  using request_number = partitioning::request_number;
  using dispatcher = partitioning::router;

  /// Replaces the result of a part with an error.
  struct fault {
    errc code = errc::not_leader;
    bool after_running = false;
  };

  explicit partitioned_cluster(std::uint16_t shards = 12);

  /// The reference stays valid. `options.shards` is set here.
  dispatcher& add_dispatcher(partitioning::router_options options);
  dispatcher& add_dispatcher(const zone_id& zone = "a");

  /// Starts a request, but runs none of its parts. An operation that names no queue gets `name`.
  request_number submit(dispatcher& by, operation what);
  /// Runs the oldest part. False if there is none.
  bool step();
  /// Runs parts until only held ones are left. No time passes.
  void settle();
  void pass(duration time);
  /// Null while the request is not finished.
  [[nodiscard]] partitioning::result_ptr result_of(request_number request) const;
  /// Submits the request, and lets time pass until it is finished.
  operation_result run(dispatcher& by, operation what);
  operation_result run_body(dispatcher& by, operation_body what);
  void withdraw(dispatcher& by, request_number request);
  void drain(dispatcher& by);

  /// Runs an operation on one shard, whatever its layout.
  operation_result run_at(shard_id shard, operation what);
  /// As a backup does.
  void hold_arrivals(shard_id shard, duration length);
  [[nodiscard]] queue::settings_answer settings_at(shard_id shard);
  /// The bodies of all messages of `name` on the shard, in order.
  [[nodiscard]] std::vector<std::string> bodies_at(shard_id shard);
  [[nodiscard]] shard_id home() const { return placement::shard_of(name, routing_); }
  [[nodiscard]] queue::layout layout() { return settings_at(home()).layout; }
  [[nodiscard]] instant now() const { return now_; }
  [[nodiscard]] std::size_t held_parts() const { return held_.size(); }

  [[nodiscard]] partitioning::leader_location leader_of(shard_id shard) const override;

  queue_ref name{"tenant", "jobs"};
  std::map<shard_id, partitioning::leader_location> leaders; ///< a shard that is missing fails with not_leader
  std::function<std::optional<fault>(const operation&)> fault_for;
  std::vector<operation> sent;      ///< every part so far
  std::set<request_number> waiters; ///< unfinished requests that count as long polls
  std::uint64_t entries = 0;        ///< log entries on all shards

 private:
  struct machine {
    map_view state;
    log_index last;
  };
  struct flight {
    dispatcher* by = nullptr;
    partitioning::part_number part = 0; ///< 0: the request was sent directly
    request_number request = 0;
    partitioning::operation_ptr what;
    instant held_until;
  };

  void collect(dispatcher& from);
  void complete(const flight& done, operation_result outcome);
  void release_held();
  [[nodiscard]] bool must_wait(const flight& part, const operation_result& outcome) const;
  [[nodiscard]] operation_result attempt(const operation& what);
  [[nodiscard]] operation_result execute(shard_id shard, const operation& what);
  [[nodiscard]] queue::reply log(shard_id shard, const queue::command& what, const std::vector<shared_bytes>& bodies);
  void attach_bodies(shard_id shard, operation_result& outcome) const;

  placement::routing routing_;
  instant now_{1'700'000'000'000};
  std::map<shard_id, machine> machines_;
  std::map<std::tuple<shard_id, log_index, std::uint32_t>, shared_bytes> bodies_;
  std::list<dispatcher> dispatchers_;
  std::deque<flight> flights_;
  std::list<flight> held_;
  std::map<request_number, partitioning::result_ptr> results_;
  request_number last_request_ = 0;
};

/// One item of an insert.
struct routed_item {
  std::string body;
  std::string group{}, name{};
};
[[nodiscard]] operation insert_operation(const std::vector<routed_item>& items);
/// A merge that sets `partitions`.
[[nodiscard]] queue::configure partitions_change(std::uint8_t partitions);
/// A claim for 30 s, with bodies.
[[nodiscard]] operation claim_operation(std::uint32_t limit, duration wait = duration{0});

} // namespace burrow::test
