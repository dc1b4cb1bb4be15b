// Reads of the store that may block: keys and bodies that are not in memory, and what a replica starts from. A node has
// several. Holds nothing but what is pinned for installs, so its end loses those and the reads under way;
// both are asked for again.
#pragma once

#include "actors/common/shell.hpp"
#include "cluster/storage/store.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>
#include <optional>

namespace burrow {

struct reader_options {
  std::shared_ptr<store> data;
  /// What is known to be wrong with a shard before it is recovered; may be null.
  std::function<std::optional<error>(shard_id)> damage{};
  /// Called before a large read of bodies, which it may delay. May be null.
  std::function<void()> wait_for_memory{};
};

/// Understands load, recover and pin_session.
[[nodiscard]] caf::actor spawn_reader(caf::actor_system& system, reader_options options, bool detached = true);

} // namespace burrow
