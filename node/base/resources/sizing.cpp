#include "node/base/resources/sizing.hpp"

#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/replica/replica_limits.hpp"
#include "node/base/resources/disk_reserve.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace burrow {
namespace {

/// A share of the memory in whole MiB, within limits that are given in MiB.
std::uint64_t memory_share(const settings& s, std::uint64_t divisor, std::uint64_t least, std::uint64_t most) {
  return std::clamp<std::uint64_t>(s.memory / divisor / limits::mib, least, most) * limits::mib;
}

/// Each thread keeps memory of its own, so a small container on a large host does not get a thread per core.
std::uint64_t usable_cores(const settings& s) { return std::min(s.cores, s.memory / (64 * limits::mib)); }

// Up to three cores, the HTTP thread also runs the actors, and the log writer and RocksDB use the rest. With three
// workers or more, a busy HTTP or transport thread hands actors over to them (actors/common/loop_scheduler.cpp).
std::uint64_t http_threads_for(const settings& s) { return std::clamp<std::uint64_t>(usable_cores(s) / 2, 1, 16); }
std::uint64_t actor_threads_for(const settings& s) {
  return usable_cores(s) < 4 ? 2 : std::clamp<std::uint64_t>(usable_cores(s) / 2, 3, 16);
}
std::uint64_t connections_for(const settings& s) {
  return std::min<std::uint64_t>(s.memory / (128 * limits::kib), limits::http_connections_max);
}
std::uint64_t block_cache_for(const settings& s) { return memory_share(s, 32, 4, 32); }
// Memtables that wait for a flush can add twice this.
std::uint64_t write_buffer_for(const settings& s) { return memory_share(s, 16, 8, 64); }
// A start reads the WAL into memory.
std::uint64_t wal_for(const settings& s) { return memory_share(s, 8, 16, 128); }

/// A share of the volume in whole MiB. A volume of unknown size counts as large.
std::uint64_t volume_share(std::uint64_t volume_bytes, std::uint64_t divisor, std::uint64_t most) {
  return volume_bytes == 0 ? most : std::min(volume_bytes / divisor / limits::mib * limits::mib, most);
}
std::uint64_t wal_on(const settings& s, std::uint64_t volume_bytes) {
  return volume_share(volume_bytes, 64, wal_for(s));
}
/// An automatic disk.low is not resolved yet, and is then above any share.
std::uint64_t disk_stop_on(const settings& s, std::uint64_t volume_bytes) {
  const auto share = volume_share(volume_bytes, 16, limits::disk_stop_bytes);
  return share < s.disk_low ? share : s.disk_low / 4;
}
std::uint64_t disk_low_on(const settings& s, std::uint64_t volume_bytes) {
  // Even a very large store.wal does not raise it beyond this. `doctor` warns if that does not fit.
  const auto most = std::max(limits::disk_low_bytes - limits::disk_stop_bytes, volume_bytes / 25);
  return std::max(volume_share(volume_bytes, 4, limits::disk_low_bytes),
                  s.disk_stop + volume_share(volume_bytes, 2, std::min(working_space_of(s), most)));
}

struct automatic_setting {
  std::uint64_t settings::*target;
  /// With neither function, the value is detected.
  std::uint64_t (*derive)(const settings&) = nullptr;
  std::uint64_t (*derive_on)(const settings&, std::uint64_t volume_bytes) = nullptr;
};
/// Each setting depends only on those before it.
constexpr std::array<automatic_setting, 10> automatic_settings{{{&settings::cores},
                                                                {&settings::memory},
                                                                {&settings::http_threads, http_threads_for},
                                                                {&settings::actor_threads, actor_threads_for},
                                                                {&settings::http_connections, connections_for},
                                                                {&settings::block_cache, block_cache_for},
                                                                {&settings::write_buffer, write_buffer_for},
                                                                {&settings::wal, nullptr, wal_on},
                                                                {&settings::disk_stop, nullptr, disk_stop_on},
                                                                {&settings::disk_low, nullptr, disk_low_on}}};

bool is_row_of(const setting_row& row, const automatic_setting& one) {
  const auto* const target = std::get_if<std::uint64_t settings::*>(&row.target);
  return target != nullptr && *target == one.target;
}

} // namespace

bool is_automatic(const setting_row& row) {
  return std::ranges::any_of(automatic_settings, [&](const auto& one) { return is_row_of(row, one); });
}

std::string default_of(const setting_row& row) { return is_automatic(row) ? "auto" : value_of(row, settings{}); }

void resolve_automatic_settings(loaded_settings& loaded, const machine_resources& machine, std::uint64_t volume_bytes) {
  auto& values = loaded.values;
  // A node for tests stores little, and its disk is often nearly full.
  if (values.dev) volume_bytes = std::min<std::uint64_t>(volume_bytes, limits::gib);
  for (const auto& one : automatic_settings) {
    const auto& row = *std::ranges::find_if(settings_table(), [&](const auto& r) { return is_row_of(r, one); });
    if (loaded.is_set(row.key) && values.*one.target != automatic_value) continue;
    loaded.sources[static_cast<std::size_t>(&row - settings_table().data())] = "default"; // which `auto` is
    const auto detected =
        one.target == &settings::cores ? machine.cores : machine.memory_bytes / limits::mib * limits::mib;
    const auto value = one.derive != nullptr      ? one.derive(values)
                       : one.derive_on != nullptr ? one.derive_on(values, volume_bytes)
                                                  : detected;
    values.*one.target = std::clamp(value, row.low, row.high);
  }
  values.disk_low_grows = !loaded.is_set("disk.low") && !loaded.is_set("disk.low_per_cent");
}

node_sizing sizing_of(const settings& with, std::uint64_t shards) {
  const auto per_shard = with.memory / 8 / std::max<std::uint64_t>(1, shards);
  node_sizing out;
  out.readers = std::clamp<std::size_t>(usable_cores(with) / 4, limits::readers, 8);
  // At most two compactions, which is what the disk reserve allows for.
  out.store_jobs = usable_cores(with) < 16 ? 2 : 4;
  // The largest request must fit.
  out.http_buffer_bytes = memory_share(with, 8, 24, limits::http_buffered_bytes_max / limits::mib);
  // What is queued when the disk becomes low is still written, first to the WAL and then to tables.
  const auto queued_mib_max = std::clamp<std::uint64_t>((with.disk_low - with.disk_stop) / 3 / limits::mib, 24,
                                                        limits::writer_queued_bytes_max / limits::mib);
  out.writer_queue_bytes = memory_share(with, 8, 24, queued_mib_max);
  out.shard_cache_bytes = std::clamp<std::size_t>(per_shard, 128 * limits::kib, limits::shard_cache_bytes_max);
  out.replication_bytes = std::clamp<std::size_t>(per_shard, 256 * limits::kib, limits::raft_inflight_bytes_max);
  return out;
}

std::string sizing_text(const settings& with, const node_sizing& sizes) {
  return fmt::format("sized for {} cores and {} of memory: http.threads {}, actors.threads {}, {} readers, {} store "
                     "jobs; http.connections {}, store.block_cache {}, store.write_buffer {}, store.wal {}, HTTP "
                     "buffers {}, caches per shard {}",
                     with.cores, human_size(with.memory), with.http_threads, with.actor_threads, sizes.readers,
                     sizes.store_jobs, with.http_connections, human_size(with.block_cache),
                     human_size(with.write_buffer), human_size(with.wal), human_size(sizes.http_buffer_bytes),
                     human_size(sizes.shard_cache_bytes));
}

} // namespace burrow
