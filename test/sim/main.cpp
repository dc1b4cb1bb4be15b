// Runs seeds of the simulation and prints what they met; of the first that fails, one line that replays it.
//   burrow_sim --seed 4711              one seed, with its plan and trace
//   burrow_sim --from 1 --count 1000    a range
//   burrow_sim --seconds 60             fresh seeds for so long, from the clock on
//   burrow_sim --kept FILE              each line begins with a world and a seed
//   --world raft|replicas|partitions    the cores alone (as if not given), whole replicas with their clients, or
//                                       partitioned queues (partitions/world.hpp)
//   --each-case 10                      fails unless the seeds of partitions met each of its cases so often
//   --needs schedule_runs               fails unless that counter is at least the number of seeds
//   burrow_sim --sampled FILE             1 % of the ranges that FILE (last_run.json) names, drawn anew each time
// long_run.py continues after a failure, and writes last_run.json.
#include "cluster/sim/replicas/replica_world.hpp"
#include "test/sim/partitions/world.hpp"

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <unistd.h>
#include <vector>

using namespace burrow;

namespace {

// A broken invariant of the core aborts. The line that replays it must come all the same.
std::uint64_t running_seed = 0;
std::string running_world = "raft";

bool is_world(const std::string& name) { return name == "raft" || name == "replicas" || name == "partitions"; }

std::string read_commit() {
  std::string out;
  if (auto* const from = popen("git rev-parse --short HEAD 2>/dev/null", "r")) {
    char text[64] = {};
    if (std::fgets(text, sizeof text, from) != nullptr) out = text;
    pclose(from);
  }
  while (!out.empty() && out.back() == '\n') out.pop_back();
  return out.empty() ? "unknown" : out;
}
/// As it was when the run began: a long one may see others come.
const std::string& commit() {
  static const auto known = read_commit();
  return known;
}

void print_replay(std::uint64_t seed) {
  std::cout << "replay: burrow_sim --world " << running_world << " --seed " << seed << " --commit " << commit()
            << std::endl;
}

void on_abort(int) {
  char text[128];
  const int size =
      std::snprintf(text, sizeof text, "aborted\nreplay: burrow_sim --world %s --seed %llu\n0 passed, 1 failed\n",
                    running_world.c_str(), static_cast<unsigned long long>(running_seed));
  if (write(STDOUT_FILENO, text, static_cast<std::size_t>(size)) < 0) _exit(2);
  _exit(1);
}

struct arguments {
  std::optional<std::uint64_t> seed;
  std::uint64_t from = 1, count = 0, seconds = 0, each_case = 0;
  std::string kept, sampled, needs;
};

arguments parse(int argc, char** argv) {
  if (argc % 2 == 0) {
    std::cerr << "burrow_sim: each option needs a value; test/sim/main.cpp lists them\n";
    std::exit(2);
  }
  arguments out;
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string name = argv[i], value = argv[i + 1];
    const auto number = std::strtoull(value.c_str(), nullptr, 10);
    if (name == "--seed")
      out.seed = number;
    else if (name == "--from")
      out.from = number;
    else if (name == "--count")
      out.count = number;
    else if (name == "--seconds")
      out.seconds = number;
    else if (name == "--each-case")
      out.each_case = number;
    else if (name == "--needs")
      out.needs = value;
    else if (name == "--kept")
      out.kept = value;
    else if (name == "--sampled")
      out.sampled = value;
    else if (name == "--world" && is_world(value))
      running_world = value;
    else if (name != "--commit") {
      std::cerr << "burrow_sim: unknown option " << name << "\n";
      std::exit(2);
    }
  }
  return out;
}

struct totals {
  std::uint64_t seeds = 0, failed = 0, steps = 0, first = 0, last = 0;
  sim::coverage met;
  partition_sim::case_counts cases;
};

std::string plan_text(std::uint64_t seed) {
  if (running_world == "partitions") return partition_sim::draw_plan(seed).text();
  return running_world == "replicas" ? sim::draw_replica_plan(seed).text() : sim::draw_plan(seed).text();
}

sim::outcome run_world(std::uint64_t seed, partition_sim::case_counts& cases) {
  if (running_world == "raft") return sim::run(sim::draw_plan(seed));
  if (running_world == "replicas") return sim::run_replicas(sim::draw_replica_plan(seed));
  const auto result = partition_sim::run(partition_sim::draw_plan(seed));
  for (const auto& [name, count] : result.cases) cases[name] += count;
  return {result.wrong, result.steps, result.trace, {}};
}

/// False at the first failure.
bool run_one(std::uint64_t seed, totals& sum, bool talk) {
  running_seed = seed;
  const auto text = plan_text(seed);
  if (talk) std::cout << "seed " << seed << ": " << text << std::endl;
  const auto result = run_world(seed, sum.cases);
  if (sum.seeds++ == 0) sum.first = seed;
  sum.last = seed;
  sum.steps += result.steps;
  sum.met.add(result.met);
  if (talk) std::cout << result.steps << " steps, trace " << std::hex << result.trace << std::dec << "\n";
  if (result.wrong.empty()) return true;
  ++sum.failed;
  if (!talk) std::cout << "seed " << seed << ": " << text << "\n";
  std::cout << "FAILED " << result.wrong << " (after " << result.steps << " steps)\n";
  return false;
}

/// Lines of other kinds are for people.
bool run_kept(const std::string& path, totals& sum) {
  std::ifstream in(path);
  for (std::string line; std::getline(in, line);) {
    std::istringstream words(line);
    std::string world;
    std::uint64_t seed = 0;
    if (!(words >> world) || !is_world(world) || !(words >> seed)) continue;
    running_world = world;
    if (!run_one(seed, sum, false)) return false;
  }
  return true;
}

/// The number of this name that comes next.
std::uint64_t number_in(const std::string& text, const std::string& name, std::size_t from) {
  const auto at = text.find("\"" + name + "\":", from);
  return at == std::string::npos ? 0 : std::strtoull(text.c_str() + at + name.size() + 3, nullptr, 10);
}

bool run_sampled(const std::string& path, totals& sum) {
  std::ifstream in(path);
  std::stringstream file;
  file << in.rdbuf();
  const auto text = file.str();
  burrow::random chance(static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count()));
  for (const std::string world : {"raft", "replicas", "partitions"}) {
    const auto at = text.find("\"world\": \"" + world + '"');
    if (at == std::string::npos) continue;
    running_world = world;
    const auto first = number_in(text, "first_seed", at), last = number_in(text, "last_seed", at);
    for (auto left = (last - first + 1) / 100; left > 0; --left) {
      if (!run_one(chance.between(first, last), sum, false)) return false;
    }
  }
  return true;
}

void print(const totals& sum, double seconds) {
  std::cout << sum.seeds << " seeds (" << sum.first << " to " << sum.last << "), " << sum.steps << " steps in "
            << seconds << " s, " << static_cast<std::uint64_t>(static_cast<double>(sum.steps) / seconds)
            << " a second\n";
  if (running_world != "partitions")
    sum.met.each([](const char* name, std::uint64_t n) { std::cout << "  " << name << " " << n << "\n"; });
  for (const auto& [name, count] : sum.cases) std::cout << "  " << name << " " << count << "\n";
}

/// Each case that was too rare counts as a failure.
std::uint64_t count_rare_cases(const totals& sum, std::uint64_t least) {
  std::uint64_t rare = 0;
  for (const auto& [name, count] : sum.cases) {
    if (count >= least) continue;
    std::cout << "FAILED coverage: " << name << " occurred " << count << " times, fewer than " << least << "\n";
    ++rare;
  }
  return rare;
}

bool lacks_coverage(const totals& sum, const std::string& needed) {
  bool is_met = needed.empty();
  sum.met.each([&](const char* name, std::uint64_t count) { is_met |= name == needed && count >= sum.seeds; });
  if (!is_met) std::cout << "FAILED coverage: " << needed << " occurred less than once per seed\n";
  return !is_met;
}

bool run_all(const arguments& a, totals& sum) {
  if (a.seed) return run_one(*a.seed, sum, true);
  if (!a.kept.empty() && !run_kept(a.kept, sum)) return false;
  if (!a.sampled.empty() && !run_sampled(a.sampled, sum)) return false;
  for (std::uint64_t i = 0; i < a.count; ++i) {
    if (!run_one(a.from + i, sum, false)) return false;
  }
  if (a.seconds == 0) return true;
  using clock = std::chrono::steady_clock;
  const auto end = clock::now() + std::chrono::seconds(a.seconds);
  auto seed = a.from;
  if (seed == 1) seed = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count() / 1000);
  while (clock::now() < end) {
    if (!run_one(seed++, sum, false)) return false;
  }
  return true;
}

} // namespace

int main(int argc, char** argv) {
  std::signal(SIGABRT, on_abort);
  const auto a = parse(argc, argv);
  static_cast<void>(commit());
  totals sum;
  const auto begin = std::chrono::steady_clock::now();
  const bool good = run_all(a, sum);
  print(sum, std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count());
  if (!good) print_replay(running_seed); // behind the counters, where whoever reads only the end finds it
  const auto rare = good ? count_rare_cases(sum, a.each_case) + (lacks_coverage(sum, a.needs) ? 1 : 0) : 0;
  std::cout << sum.seeds - sum.failed << " passed, " << sum.failed + rare << " failed\n";
  return good && rare == 0 && sum.seeds > 0 ? 0 : 1;
}
