// The queue machine over a map in memory, and the processor time that it took: what the benchmarks of queues share.
#pragma once

#include "cluster/queue/machine.hpp"
#include "test/support/cluster/map_view.hpp"

#include <chrono>
#include <cstdio>
#include <ctime>

namespace burrow::bench {

inline const queue_ref target_queue{"tenant", "queue"};
constexpr instant start{1'700'000'000'000};

// Processor time of this thread: the machine that this runs on may be busy with other things.
inline std::int64_t cpu_ns() {
  timespec t{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return t.tv_sec * 1'000'000'000 + t.tv_nsec;
}
// What asking for it costs, which would else count for each entry.
inline std::int64_t cost_of_asking() {
  const std::int64_t began = cpu_ns();
  for (int n = 0; n < 1000; ++n) cpu_ns();
  return (cpu_ns() - began) / 1000;
}

struct machine {
  test::map_view state;
  std::uint64_t index = 0;

  std::int64_t spent = 0;
  std::int64_t asking = cost_of_asking();

  std::vector<queue::reply> run(std::vector<queue::command> commands) {
    const queue::entry_command entry{std::move(commands)};
    const queue::apply_meta meta{shard_id{1}, log_index{++index}, {start.ms + static_cast<std::int64_t>(index / 20)}};
    const auto began = cpu_ns();
    auto out = queue::apply(meta, entry, state);
    spent += cpu_ns() - began - asking;
    if (const auto wrong = state.accept(out.changes); !wrong.empty()) std::fprintf(stderr, "%s\n", wrong.c_str());
    return std::move(out.replies);
  }

  /// Takes ten for an hour: what acknowledges them.
  std::vector<queue::target> claim() {
    queue::take what;
    what.limit = 10;
    what.hide = std::chrono::hours(1);
    const auto replies = run({{target_queue, {}, what}});
    std::vector<queue::target> out;
    for (const auto& item : std::get<queue::take_reply>(replies[0]).items) {
      auto& one = out.emplace_back();
      one.id = item.shown_id();
      one.guard.receipt = item.claim;
      one.guard.receipt_claims = item.claims;
      one.guard.receipt_place = item.place;
    }
    return out;
  }
};

inline queue::command of(queue::action what) { return {target_queue, {}, std::move(what)}; }

} // namespace burrow::bench
