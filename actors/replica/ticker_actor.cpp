#include "actors/replica/ticker_actor.hpp"

#include "actors/common/messages.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

namespace burrow {
namespace {

/// CAF's clock stops while the machine sleeps, and ours does not. After a sleep, ticks are late by at most this.
constexpr duration ticker_timer_max{500};

class ticker {
public:
  static constexpr const char* actor_name = "ticker";

  ticker(shell<ticker>* self, ticker_options options) : self_(self), o_(std::move(options)) {}

  caf::behavior behavior() {
    return {
        [this](const wake_at& m) {
          set(m);
          arm();
        },
        [this](tick_atom, std::int64_t slot) {
          // Only this timer is over. If it came early, because CAF's clock differs a little from ours, it is set again.
          armed_.erase(duration{slot});
          fire();
          arm();
        },
        [this](stop_atom) { self_->quit(); },
    };
  }

private:
  void set(const wake_at& m) {
    const auto id = m.from.id();
    if (const auto old = due_of_.find(id); old != due_of_.end()) {
      due_.erase({old->second, id});
      due_of_.erase(old);
    }
    if (!m.steady) return;
    const auto grains = (m.steady->count() + o_.grain.count() - 1) / o_.grain.count();
    const auto slot = o_.grain * grains;
    due_of_.emplace(id, slot);
    due_.emplace(std::pair{slot, id}, m.from);
  }

  void fire() {
    const auto now = o_.clock().steady;
    while (!due_.empty() && due_.begin()->first.first <= now) {
      self_->send(due_.begin()->second, tick_atom_v);
      due_of_.erase(due_.begin()->first.second);
      due_.erase(due_.begin());
    }
  }

  void arm() {
    if (due_.empty()) return;
    if (!armed_.empty() && *armed_.begin() <= due_.begin()->first.first) return;
    const auto now = o_.clock().steady;
    const auto first = std::min(due_.begin()->first.first, now + ticker_timer_max);
    armed_.insert(first);
    const std::int64_t slot = first.count();
    if (first <= now) return self_->send(self_, tick_atom_v, slot);
    self_->delayed_send(self_, first - now, tick_atom_v, slot);
  }

  shell<ticker>* self_;
  ticker_options o_;
  std::map<std::pair<duration, caf::actor_id>, caf::actor> due_; ///< by time; one for each actor that waits
  std::unordered_map<caf::actor_id, duration> due_of_;
  std::set<duration> armed_; ///< times of the timers under way
};

} // namespace

caf::actor spawn_ticker(caf::actor_system& system, ticker_options options) {
  return system.spawn(run_shell<ticker, ticker_options>, std::move(options));
}

} // namespace burrow
