#include "test/sim/partitions/plan.hpp"

#include "cluster/base/random.hpp"
#include "cluster/sim/checkers/job_lookups.hpp"

#include <array>
#include <string_view>

namespace burrow::partition_sim {
namespace {

constexpr std::array<std::string_view, 4> role_names{"jobs", "groups", "names", "log"};
constexpr std::uint64_t first_lookup_seed = 11'000'500'000, lookup_seeds = 500'000;
/// Earlier seeds keep their histories, because kept seeds and mutations refer to them.
constexpr std::uint64_t first_stop_seed = 11'001'000'000;
constexpr std::uint64_t first_scan_seed = 11'001'500'000, scan_seeds = 500'000;
constexpr std::uint64_t first_seed_after_scans = 1'799'030'000'000'000; // fresh seeds come from the clock

} // namespace

queue_ref queue_of(role of) { return {"acme", std::string(role_names.at(static_cast<std::size_t>(of)))}; }

queue_ref dead_letter_queue() { return {"acme", "dead"}; }

plan draw_plan(std::uint64_t seed) {
  random chance(seed);
  const auto time = [&](std::uint64_t low, std::uint64_t high) {
    return duration{static_cast<std::int64_t>(chance.between(low, high))};
  };
  const auto rate = [&](std::uint64_t high) { return chance.chance(600) ? chance.between(1, high) : 0; };
  plan out;
  out.seed = seed;
  out.shards = static_cast<std::uint16_t>(chance.between(3, 8));
  out.nodes = chance.between(1, 6);
  out.zones = chance.between(1, 3);
  out.roles.push_back(static_cast<role>(chance.below(role_names.size())));
  const auto second = static_cast<role>(chance.below(role_names.size()));
  if (chance.chance(400) && second != out.roles.front()) out.roles.push_back(second);
  out.length = time(8'000, 24'000);
  out.latency_max = time(1, 20);
  out.commit_max = time(1, 20);
  out.producer_pause_max = time(150, 1'200);
  out.worker_pause_max = time(20, 400);
  out.operators = chance.between(1, 2);
  out.layouts_max = chance.chance(200) ? 1 : 100;
  out.has_dead_letters = chance.chance(500);
  out.has_sequences = chance.chance(300);
  out.max_messages = chance.chance(250) ? chance.between(4, 24) : 0;
  out.loss = rate(40);
  out.stalls = rate(10);
  out.overload = rate(20);
  out.refused_sends = rate(40);
  out.crashes = rate(6);
  out.holds = rate(5);
  out.leader_changes = rate(50);
  out.keeps_endings = (seed >= first_lookup_seed && seed < first_lookup_seed + lookup_seeds) ||
                      (seed >= sim::first_seed_after_endings && chance.chance(500));
  if (seed >= first_stop_seed) out.stops = chance.between(10, 100);
  out.has_deleting_scans = (seed >= first_scan_seed && seed < first_scan_seed + scan_seeds) ||
                           (seed >= first_seed_after_scans && chance.chance(500));
  return out;
}

std::string plan::text() const {
  std::string out = "queues";
  for (const role of : roles) out += ' ' + queue_of(of).queue;
  const auto add = [&](std::string_view name, auto value) {
    out += ", " + std::string(name) + ' ' + std::to_string(value);
  };
  add("shards", shards);
  add("nodes", nodes);
  add("zones", zones);
  add("length", length.count());
  add("latency", latency_max.count());
  add("operators", operators);
  add("layouts", layouts_max);
  add("dead letters", has_dead_letters);
  add("endings", keeps_endings);
  add("deleting scans", has_deleting_scans);
  add("max_messages", max_messages);
  add("loss", loss);
  add("stalls", stalls);
  add("overload", overload);
  add("refused sends", refused_sends);
  add("crashes", crashes);
  add("holds", holds);
  add("leader changes", leader_changes);
  add("stops", stops);
  return out;
}

} // namespace burrow::partition_sim
