// The words of `burrow simulate`. What it runs is in simulator.cpp, which the first program of a new clone does
// without.
#include "node/cli/cli.hpp"

namespace burrow {
namespace {

int without_simulator(const cli_context&) {
  return cli_error(
      exit_failed,
      "this binary was built without the simulator; to add it, run `deploy/build release burrow` in the source tree");
}

constexpr cli_flag simulate_flags[] = {
    {"world", "WORLD", "raft simulates consensus only; replicas adds queues, stores and clients. Default: raft."},
    {"seconds", "N", "Time to run. Default: 10, or a single run with --seed."},
    {"seed", "S", "Seed of the first run. The same seed gives the same run. Default: the current time."},
};

} // namespace

std::vector<cli_command> simulate_commands() {
  return {{"simulate", "burrow simulate [--world raft|replicas] [--seconds N] [--seed S]",
           "Simulate the replication core under faults and check every step. This needs no running node.",
           "  burrow simulate --seconds 60\n"
           "  burrow simulate --seed 4711     # one reproducible run\n"
           "  burrow simulate --world replicas --seconds 60\n",
           simulate_flags, 0, 0, without_simulator}};
}

} // namespace burrow
