#include "node/server/setup/store_actors.hpp"

#include "actors/replica/log_writer_actor.hpp"
#include "actors/replica/reader_actor.hpp"
#include "node/base/node_process.hpp"
#include "node/server/disk_probe.hpp"
#include "node/server/file_watch.hpp"
#include "node/server/log_notices.hpp"

#include <algorithm>

namespace burrow {

void set_store_actors(node_supervisor_options& options, const settings& with, const store_services& node) {
  const auto& sizes = node.resources.sizes();
  log_writer_options writer;
  writer.data = node.store;
  writer.clock = read_clocks;
  writer.metrics = options.metrics;
  writer.flights = options.flights;
  writer.fatal = end_process;
  const auto files = std::make_shared<file_watch>(with.data, node.store, options.disk);
  writer.after_sync = [files, store = node.store](duration now) {
    files->check();
    if (auto marked = store->mark_synced(now.count()); !marked) end_process(marked.error());
  };
  writer.when_idle = [idle = &node.idle] { idle->idle(); };
  writer.when_disk_changes = [with, resources = &node.resources](const disk_state& now, const disk_space& space) {
    log_disk(with, now, space, resources->disk_reserve());
  };
  writer.low_bytes = [resources = &node.resources] { return resources->disk_reserve(); };
  writer.stop_bytes = with.disk_stop;
  writer.queued_bytes_max = sizes.writer_queue_bytes;
  writer.check_pressure = [resources = &node.resources] { return resources->check_pressure(); };
  writer.activity = options.disk;
  writer.probe = [files, probe = std::make_shared<disk_probe>(with.data)] {
    files->check();
    return probe->write_and_sync();
  };
  writer.probe_every = std::min(writer.probe_every, duration{std::chrono::seconds(with.disk_timeout)} / 2);
  options.make_log_writer = [writer](caf::actor_system& system) { return spawn_log_writer(system, writer); };

  reader_options reader;
  reader.data = node.store;
  reader.damage = [damaged = node.damaged](shard_id shard) { return damaged->of(shard); };
  reader.wait_for_memory = [resources = &node.resources] { resources->wait_for_memory(); };
  options.make_reader = [reader](caf::actor_system& system) { return spawn_reader(system, reader); };
  options.readers = sizes.readers;
  options.shard_cache_bytes = sizes.shard_cache_bytes;
  options.replication_bytes = sizes.replication_bytes;
}

} // namespace burrow
