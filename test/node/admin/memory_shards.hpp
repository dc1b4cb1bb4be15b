// A shard_client for the tests of views. Each shard is a real replica, with the queue machine, on the memory store and
// on simulated time. Shards do not call each other, so a dead-letter queue must be on the shard of its source.
#pragma once

#include "cluster/queue/types/copy_command.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/common/shard_client.hpp"
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

#include <set>

namespace burrow::test {

class memory_shards final : public shard_client {
 public:
  explicit memory_shards(std::uint16_t count = 1)
      : routing_{count, count} {
    for (shard_id shard{1}; shard.value <= count; ++shard.value) {
      replica_options options;
      options.shard = shard;
      options.version_known = queue::version_supported;
      groups_.try_emplace(shard, 1, 1, options);
    }
    pass(std::chrono::minutes(1)); // the leaders have then counted a full minute
  }

  std::set<shard_id> silent;        ///< these fail every request
  std::set<shard_id> led_elsewhere; ///< local_replicas() reports these as followers
  mutable std::map<shard_id, std::size_t> read_counts;

  [[nodiscard]] const placement::routing& routing() const override { return routing_; }

  bool read(const std::vector<shard_read>& reads, const read_handler& on_result) const override {
    std::size_t succeeded = 0;
    for (std::size_t i = 0; i < reads.size(); ++i) {
      ++read_counts[reads[i].shard];
      if (silent.contains(reads[i].shard)) continue;
      auto& group = groups_.at(reads[i].shard);
      auto response = await(group.at(1).answers, group.ask(1, reads[i].query));
      if (!response.outcome) continue;
      if (!reads[i].want_bodies) response.bodies.clear();
      ++succeeded;
      on_result(i, response);
    }
    return succeeded == reads.size();
  }

  [[nodiscard]] std::vector<result<queue::reply>> propose(std::vector<shard_proposal> commands,
                                                          duration) const override {
    std::vector<result<queue::reply>> replies(commands.size(), errc::timed_out);
    for (std::size_t i = 0; i < commands.size(); ++i) {
      const auto& [shard, command, bodies] = commands[i];
      auto& group = groups_.at(shard);
      if (!silent.contains(shard)) replies[i] = await(group.at(1).replies, group.propose(1, command, bodies)).outcome;
    }
    return replies;
  }

  [[nodiscard]] std::optional<replica_map> local_replicas() const override {
    replica_map running;
    for (auto& [shard, group] : groups_) running[shard] = group.subject(1).status();
    for (const shard_id shard : led_elsewhere) running.at(shard).leads = false;
    return running;
  }

  void pass(duration time) const {
    for (auto& [shard, group] : groups_) group.run(time);
  }
  /// Crashes every replica, so each shard gets a new leadership.
  void restart() {
    for (auto& [shard, group] : groups_) {
      group.stop(1);
      group.start(1);
    }
    pass(std::chrono::seconds(1));
  }
  [[nodiscard]] clock_reading now() const {
    auto& group = groups_.begin()->second;
    return group.now(group.at(1));
  }

  // ---- what clients do

  template <class Reply>
  Reply run(const queue_ref& name, queue::action action, std::size_t partition = 0,
            std::vector<shared_bytes> bodies = {}) {
    const auto holder = partitions_of(name).value_or(queue_partitions{});
    auto replies = propose({{holder.shards.at(partition), holder.command(std::move(action)), std::move(bodies)}}, {});
    REQUIRE(replies.at(0).ok());
    return std::get<Reply>(*replies.at(0));
  }

  /// Also copies the settings to the other partitions, as the router does.
  void configure(const queue_ref& name, const queue::queue_rules& rules) {
    queue::configure command;
    command.to.named = ~queue::setting_bits{0};
    command.to.values.rules = rules;
    for (const auto& [shard, group] : groups_)
      if (rules.partitions) command.new_shards.push_back(shard);
    REQUIRE(propose_one(home_of(name), {name, {}, command}).ok());
    const auto stored = read_one<queue::settings_answer>({home_of(name), {name, queue::get_settings{}}})
                            .value_or(queue::settings_answer{});
    REQUIRE(stored.revision != 0);
    for (const shard_id shard : stored.layout.shards)
      if (shard != home_of(name))
        REQUIRE(propose_one(shard, {name, {}, queue::copy_of(stored.value, stored.layout)}).ok());
  }

  /// The id of each message is also its body.
  void put(const queue_ref& name, const std::vector<std::string>& ids, std::size_t partition = 0) {
    for (const auto& id : ids) {
      queue::insert command;
      command.fallback.body_bytes_max = limits::kib;
      auto& item = command.items.emplace_back();
      item.name = id;
      item.body_size = static_cast<std::uint32_t>(id.size());
      item.body_hash = hash_of(id);
      REQUIRE(run<queue::insert_reply>(name, command, partition, {shared_bytes(id)}).items.at(0).problem == errc::ok);
    }
  }

  /// Claims up to 100 messages, and reports this outcome for each.
  void work(const queue_ref& name, queue::job_outcome outcome, std::size_t partition = 0,
            const std::string& error = {}) {
    queue::take claim;
    claim.limit = 100;
    claim.hide = std::chrono::seconds(30);
    queue::settle report;
    for (const auto& job : run<queue::take_reply>(name, claim, partition).items) {
      queue::condition receipt;
      receipt.receipt = job.claim;
      report.targets.push_back({job.shown_id(), receipt, outcome, {}, error});
    }
    REQUIRE_FALSE(report.targets.empty());
    for (const auto& item : run<queue::targets_reply>(name, report, partition).items) REQUIRE(item.problem == errc::ok);
  }

 private:
  template <class Effect>
  Effect await(std::map<correlation_id, Effect>& responses, correlation_id request) const {
    for (int waited = 0; waited < 1000 && !responses.contains(request); ++waited) pass(duration{1});
    REQUIRE(responses.contains(request));
    return std::move(responses.extract(request).mapped());
  }

  placement::routing routing_;
  mutable std::map<shard_id, replica_group> groups_;
};

} // namespace burrow::test
