#include "actors/replica/clock_watch.hpp"

#include "actors/common/node_messages.hpp"
#include "cluster/replica/time/clock_steps.hpp"

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

namespace burrow {
namespace {

class clock_watch {
 public:
  static constexpr const char* actor_name = "clock_watch";

  clock_watch(shell<clock_watch>* self, clock_watch_options options)
      : self_(self)
      , clock_(std::move(options.clock))
      , last_(clock_()) {
    self_->send(options.supervisor, get_replicas{caf::actor_cast<caf::actor>(self_)});
    check();
  }

  caf::behavior behavior() {
    return {
        [this](tick_atom) { check(); },
        [this](const replicas& all) { replicas_ = all.by_shard; },
    };
  }

 private:
  void check() {
    self_->delayed_send(self_, std::chrono::seconds(1), tick_atom_v);
    const clock_reading before = std::exchange(last_, clock_());
    const instant expected = before.wall + (last_.steady - before.steady);
    if (clocks_agree(last_.wall, expected)) return;
    spdlog::warn("the clock of this node was stepped by {:+} s",
                 std::chrono::round<std::chrono::seconds>(last_.wall - expected).count());
    for (const auto& handle : replicas_)
      if (handle) self_->send(handle, wake_group{});
  }

  shell<clock_watch>* self_;
  clock_source clock_;
  clock_reading last_;
  std::vector<caf::actor> replicas_;
};

} // namespace

caf::actor spawn_clock_watch(caf::actor_system& system, clock_watch_options options) {
  return system.spawn(run_shell<clock_watch, clock_watch_options>, std::move(options));
}

} // namespace burrow
