// What groups cost the queue machine, over a map in memory: inserts, takes and acknowledgements beside those of a queue
// without them, a take behind a deep group that is held back, and the walk after a change of the setting.
// usage: bench_groups [messages]      default: 1 000 000 for the deep ones
#include "cluster/queue/types/version.hpp"
#include "test/bench/queue_machine.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

using namespace burrow;
using namespace burrow::bench;
using namespace burrow::queue;

namespace {

struct grouped : machine {
  explicit grouped(group_mode mode) {
    run({{{}, {}, set_version{version_supported}}});
    set(mode);
  }
  void set(group_mode mode) {
    configure what;
    what.action = configure_action::merge;
    what.to.named = bit_of(setting::groups);
    what.to.values.rules.groups = mode;
    run({of(what)});
  }
  /// Messages in batches of ten, of `groups` groups in turn; of none if there are 0.
  void send(std::size_t count, std::size_t groups, const std::string& prefix = "g") {
    for (std::size_t n = 0; n < count;) {
      insert what;
      what.fallback.ttl = std::chrono::hours(96);
      what.fallback.tenant_bytes_max = std::uint64_t{1} << 40;
      for (int k = 0; k < 10; ++k, ++n) {
        auto& item = what.items.emplace_back();
        item.body = static_cast<std::uint32_t>(k);
        item.body_size = 1024;
        if (groups != 0) item.attributes.group = prefix + std::to_string(n % groups);
      }
      run({of(std::move(what))});
    }
  }
  /// Microseconds of the work, and nothing of what the map then keeps.
  template <class Work>
  double time(Work work) {
    spent = 0;
    work();
    return static_cast<double>(spent) / 1000;
  }
};

struct costs {
  double insert = 0, take = 0, acknowledge = 0; ///< microseconds for ten
};

costs measure(group_mode mode, std::size_t groups) {
  constexpr std::size_t count = 200'000;
  grouped m(mode);
  costs out;
  out.insert = m.time([&] { m.send(count, groups); }) * 10 / count;
  std::vector<std::vector<target>> held;
  std::size_t found = 0;
  // A few claims at a time, as workers have them: in order a group gives nothing more while one of its is held.
  const std::size_t at_once = std::clamp<std::size_t>(groups / 10, 1, 64);
  while (found < count) {
    out.take += m.time([&] {
      for (std::size_t n = 0; n < at_once; ++n) found += held.emplace_back(m.claim()).size();
    });
    out.acknowledge += m.time([&] {
      for (auto& targets : held) m.run({of(queue::remove{std::move(targets)})});
    });
    held.clear();
  }
  out.take *= 10.0 / count;
  out.acknowledge *= 10.0 / count;
  return out;
}

void compare() {
  auto none = measure(group_mode::none, 0);
  std::printf("%-30s insert 10 %6.1f us, take 10 %6.1f us, acknowledge 10 %6.1f us\n", "none", none.insert, none.take,
              none.acknowledge);
  for (const auto mode : {group_mode::fair, group_mode::fifo}) {
    for (const std::size_t groups : {0, 10, 1000, 100'000}) {
      none = measure(group_mode::none, 0); // in turns: the machine's speed changes meanwhile
      const auto cost = measure(mode, groups);
      const auto name =
          std::string{mode == group_mode::fair ? "fair, " : "fifo, "} + std::to_string(groups) + " groups";
      std::printf("%-30s insert one %+5.1f us, take 10 %.2f x, acknowledge 10 %.2f x\n", name.c_str(),
                  (cost.insert - none.insert) / 10, cost.take / none.take, cost.acknowledge / none.acknowledge);
    }
  }
}

/// One of a group is held, so that the rest of it waits; what is sent behind it is taken.
void take_behind(std::size_t blocked) {
  grouped m(group_mode::fifo);
  m.send(blocked, 1, "stuck");
  take one;
  one.hide = std::chrono::hours(1);
  m.run({of(one)});
  m.send(10'000, 10'000); // none is acknowledged, so each needs a group of its own
  m.state.gets = m.state.scans = 0;
  const double took = m.time([&] {
    for (int n = 0; n < 1000; ++n) m.claim();
  }) / 1000;
  std::printf("take 10 behind %8zu blocked: %5.1f us, %.1f gets, %.1f scans\n", blocked, took,
              static_cast<double>(m.state.gets) / 1000, static_cast<double>(m.state.scans) / 1000);
}

void regroup(std::size_t count) {
  grouped m(group_mode::none);
  m.send(count, 1000);
  std::size_t steps = 0;
  const double took = m.time([&] {
    m.set(group_mode::fifo);
    // Takes find nothing until all are sorted.
    while (m.claim().empty() && steps++ < count) m.run({of(queue::clock{})});
  });
  std::printf("%zu messages sorted into 1000 groups: %.1f s in %zu entries, %.0f us each\n", count, took / 1e6, steps,
              took / static_cast<double>(steps));
}

} // namespace

int main(int argc, char** argv) {
  const std::size_t deep = argc > 1 ? static_cast<std::size_t>(std::stoll(argv[1])) : 1'000'000;
  compare();
  for (const auto blocked : {std::size_t{10}, deep}) take_behind(blocked);
  regroup(deep);
  return 0;
}
