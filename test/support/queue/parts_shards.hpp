// Three queue machines with their part reporters and movers, in virtual time and without Raft. Calls between them can
// be lost, repeated or late. After every entry it checks the whole state, and the properties that hold at all times
// (cluster/queue/commands/parts/README.md).
#pragma once

#include "cluster/replica/part_reporter.hpp"
#include "test/support/queue/queue_check.hpp"

#include <functional>

namespace burrow::test {

/// A queue of the one account, and the shard that has it.
struct placed_queue {
  std::string name;
  shard_id shard;
  [[nodiscard]] queue_ref ref() const { return {"tenant", name}; }
};

class parts_shards {
 public:
  static constexpr std::uint16_t shard_count = 3;

  explicit parts_shards(std::uint64_t seed = 1, std::uint16_t version = queue::version_supported);

  /// Logs a command. An insert gets bodies that hash as their items say.
  queue::reply log(shard_id shard, const queue::command& command);
  [[nodiscard]] queue::answer ask(shard_id shard, const queue::query& query);
  /// Runs `request` when it reaches the shard. With faults, that may be late, twice or never.
  void send(shard_id to, const std::function<void()>& request);
  void after(duration delay, std::function<void()> event);
  void pass(duration time);

  /// The shard's reporter forgets everything.
  void change_leader(shard_id shard);
  /// Nothing reaches the shard meanwhile, and it does nothing.
  void stop_for(shard_id shard, duration length);

  /// The number of keys that concern parts, and of the account's bytes, on all shards.
  [[nodiscard]] std::uint64_t remains() const;
  [[nodiscard]] instant now() const { return now_; }
  [[nodiscard]] map_view& state(shard_id shard) { return host_of(shard).state; }

  random chance;
  bool has_faults = false;
  std::uint64_t repeated_per_mille = 100; ///< of requests, with faults
  bool checks_every_entry = true;
  std::string wrong; ///< the first finding
  std::uint64_t entries = 0;
  /// How often each case has occurred.
  std::map<std::string, std::uint64_t> met;

 private:
  using round_name = std::pair<queue::parts_key, std::uint32_t>;
  struct seen_parent {
    queue::parent_link link;
    instant hidden_until;
  };
  struct host {
    shard_id shard;
    part_reporter reporter;
    map_view state{};
    log_index last{};
    std::set<body_name> bodies{};
    instant stopped_until{};
    instant next_drive{};
    std::map<queue::parts_key, seen_parent> parents{};
    std::map<queue::parts_key, queue::tally_report> tallies{};
    std::map<std::string, std::string> done_parts{};
  };

  [[nodiscard]] host& host_of(shard_id shard) { return hosts_.at(shard.value - 1U); }
  void fail(const std::string& finding);
  void drive_soon(host& own, duration delay);
  void drive(host& own);
  void call(host& from, const call_effect& effect);
  void move_messages(shard_id from, shard_id to);
  void step_task(shard_id shard, const queue::pending_work::due_task& task);

  // parts_properties.cpp
  void check_entry(host& own, const queue::command& command, const queue::reply& reply);
  void check_tallies(host& own);
  void check_erasure(const queue::tally_report& erased);
  void check_parents(host& own, const queue::command& command);
  void check_done_parts(host& own);

  instant now_{1'700'000'000'000};
  std::vector<host> hosts_;
  std::multimap<instant, std::function<void()>> events_;
  std::set<round_name> sealed_, completed_, resumed_;
  bool has_lost_trails_ = false; ///< a shard was stopped for longer than trails are kept
};

} // namespace burrow::test
