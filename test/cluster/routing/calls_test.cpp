// Calls to a shard under seeded faults: changing leaders, cut links, lost results and restarted replicas.
#include "cluster/routing/dispatch/dispatcher.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using dispatching::call_kind;
using dispatching::request_number;

/// The dispatcher of node 1, which never reaches node 2. Node 3 reaches both.
class call_world : partitioning::cluster_view, dispatching::environment {
 public:
  struct call_record {
    call_kind kind = call_kind::read;
    int runs = 0, finishes = 0;
    errc outcome = errc::ok;
  };

  explicit call_world(std::uint64_t seed)
      : chance_(seed) {}

  /// Ten milliseconds. `faults` is their rate per mille.
  void step(std::uint64_t faults, bool starts_call) {
    now_ = now_ + duration{10};
    core_.set_time(now_);
    if (chance_.chance(faults / 10)) leader = {chance_.below(4)};
    if (chance_.chance(300)) believed_ = leader;
    const auto kind = chance_.chance(500) ? call_kind::read : call_kind::command;
    if (starts_call) calls[core_.start_call({1}, kind)].kind = kind;
    core_.tick();
    for (std::vector<dispatching::effect> effects; core_.has_effects();) {
      core_.take_effects(effects);
      for (const auto& effect : effects) carry_out(effect, faults);
    }
    if (chance_.chance(faults / 10)) core_.replica_lost({1});
  }

  node_id leader{2};
  std::map<request_number, call_record> calls;

 private:
  [[nodiscard]] partitioning::leader_location leader_of(shard_id) const override { return {believed_, {}}; }
  dispatching::queue_entry& entry_of(const operation&) override { return entry_; }
  [[nodiscard]] node_id known_leader(shard_id) const override { return believed_; }
  [[nodiscard]] bool holds_replica(shard_id) const override { return true; }
  [[nodiscard]] node_id another_holder(shard_id, node_id avoided, std::size_t attempt) const override {
    return {avoided.value == 0 ? 2 + attempt % 2 : 5 - avoided.value};
  }
  [[nodiscard]] std::uint32_t by_ref_above(const operation&, shard_id, node_id) const override { return 0; }
  void note_result(shard_id) override {}

  void carry_out(const dispatching::effect& effect, std::uint64_t faults) {
    if (const auto* const here = std::get_if<dispatching::call_here>(&effect)) {
      serve(here->number, {}, leader.value == 1, faults);
    } else if (const auto* const sent = std::get_if<dispatching::forward_call>(&effect)) {
      if (sent->to.value == 2) return core_.send_failed(sent->number, errc::unavailable);
      serve(sent->number, sent->to, leader.value > 1, faults);
    } else if (const auto* const done = std::get_if<dispatching::finish_call>(&effect)) {
      ++calls.at(done->number).finishes;
      if (done->failure != errc::ok) calls.at(done->number).outcome = done->failure;
    } else if (std::holds_alternative<dispatching::find_replicas>(effect)) {
      core_.replicas_found();
    }
  }

  void serve(request_number number, node_id from, bool reaches_leader, std::uint64_t faults) {
    call_record& record = calls.at(number);
    record.runs += reaches_leader ? 1 : 0;
    if (chance_.chance(faults)) return; // no result ever comes
    if (from.value != 0 && chance_.chance(faults)) return core_.call_lost(number);
    record.outcome = reaches_leader ? errc::ok : errc::not_leader;
    if (chance_.chance(faults)) record.outcome = errc::unknown_outcome;
    core_.call_returned(number, from, record.outcome);
  }

  random chance_;
  instant now_{1};
  node_id believed_;
  dispatching::queue_entry entry_{.shard = {1}};
  dispatching::dispatcher core_{{.self = {1}, .patience = duration{2000}, .leader_wait = duration{400}}, *this, *this};
};

TEST_CASE("calls: each ends once, a command runs at most once, and a refused one has not run") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    call_world world(seed);
    for (int step = 0; step < 1000; ++step) world.step(150, step < 600);
    for (const auto& entry : world.calls) {
      const auto& record = entry.second;
      REQUIRE(record.finishes == 1);
      if (record.kind == call_kind::read)
        REQUIRE(record.outcome != errc::unknown_outcome);
      else if (record.outcome == errc::unknown_outcome)
        REQUIRE(record.runs <= 1);
      else
        REQUIRE(record.runs == (record.outcome == errc::ok ? 1 : 0));
    }
  }
}

TEST_CASE("calls: all succeed while only the link to the leader is cut") {
  call_world world(1);
  for (int step = 0; step < 200; ++step) world.step(0, step < 100);
  for (const auto& entry : world.calls) CHECK((entry.second.finishes == 1 && entry.second.outcome == errc::ok));
}

} // namespace
} // namespace burrow::test
