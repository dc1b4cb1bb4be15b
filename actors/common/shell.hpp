// What every actor here shares: its logic is a plain class that lives in the actor's state and so ends with the actor,
// handles included (a strong handle kept by a dead actor would keep others alive).
// Owns no decision.
#pragma once

#include "cluster/base/time.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <functional>
#include <memory>
#include <utility>

namespace burrow {

template <class Logic>
struct shell_state {
  const char* name = Logic::actor_name;
  std::unique_ptr<Logic> logic;
};

template <class Logic>
using shell = caf::stateful_actor<shell_state<Logic>>;

/// The body of an actor: `system.spawn(run_shell<Logic, Options>, std::move(options))`. `Logic(self, options)` first,
/// then its behavior().
template <class Logic, class Options>
caf::behavior run_shell(shell<Logic>* self, Options options) {
  // A message that nobody expects is a mistake of ours, but no reason to print to stderr from many threads.
  self->set_default_handler(caf::drop);
  self->state.logic = std::make_unique<Logic>(self, std::move(options));
  return self->state.logic->behavior();
}

using clock_source = std::function<clock_reading()>;

// CAF 0.17 tells atoms apart by their text alone, so these are Burrow's in the whole process.
using tick_atom = caf::atom_constant<caf::atom("b_tick")>;   ///< ticker → who asked: the time has come
using flush_atom = caf::atom_constant<caf::atom("b_flush")>; ///< to oneself: all that waited in the mailbox is in
using stop_atom = caf::atom_constant<caf::atom("b_stop")>;   ///< finish what is under way, answer waiters, then end
inline constexpr tick_atom tick_atom_v{};
inline constexpr flush_atom flush_atom_v{};
inline constexpr stop_atom stop_atom_v{};

} // namespace burrow
