// Configures the actors that use the store (the log writer and the readers) and the memory of the replicas.
#pragma once

#include "actors/supervision/node_supervisor.hpp"
#include "node/base/idle_memory.hpp"
#include "node/base/resources/node_resources.hpp"
#include "node/server/damage_watch.hpp"

#include <memory>

namespace burrow {

/// The references must outlive the actors.
struct store_services {
  std::shared_ptr<rocks_store> store;
  std::shared_ptr<damaged_replicas> damaged;
  idle_memory& idle;
  node_resources& resources;
};

/// `options` must already have its metrics, flights and disk.
void set_store_actors(node_supervisor_options& options, const settings& with, const store_services& node);

} // namespace burrow
