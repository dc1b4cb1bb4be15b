#include "node/admin/backup/store_copy.hpp"

#include "actors/text/timestamp.hpp"
#include "cluster/backup/copy.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"
#include "node/base/text.hpp"
#include "node/offline/backup_verify.hpp"
#include "node/offline/targets/open_target.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <future>

namespace burrow {
namespace {

/// Nothing writes to the store, so it serves as the checkpoint of every shard.
class idle_store_access final : public backup::checkpoint_access {
 public:
  idle_store_access(const store& data, backup::cluster_access& coordinator)
      : data_(data)
      , coordinator_(coordinator) {}

  result<scan_page> scan(node_id, std::uint64_t, family where, const std::string& from,
                         const std::string& to) override {
    return data_.scan(where, {.from = from, .to = to, .items_max = 4096, .bytes_max = limits::mib}, read_tier::disk);
  }
  /// Only keeps the lease, because the progress that is shown is that of the restore.
  result<void> report(const backup::job_progress&) override { return coordinator_.report({}); }

 private:
  const store& data_;
  backup::cluster_access& coordinator_;
};

/// Applying the log reports no progress and may outlast the lease, so it runs on another thread.
result<restored_backup> unpack_store_copy(backup::cluster_access& coordinator, const std::string& directory,
                                          const std::string& data) {
  std::atomic<bool> is_wanted = true;
  auto unpacking = std::async(std::launch::async, [&] {
    return restore_backup(directory, data, [&](std::uint64_t, std::uint64_t) { return is_wanted.load(); },
                          {restored_keys::on});
  });
  while (unpacking.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
    if (const auto running = coordinator.report({}); !running) {
      is_wanted = false;
      return running.error(); // the future's destructor waits for the thread
    }
  }
  return unpacking.get();
}

result<void> write_as_cluster_backup(backup::cluster_access& coordinator, const restored_backup& unpacked,
                                     const std::string& data, backup::target& to) {
  rocks_options options;
  options.directory = data;
  options.read_only = true;
  options.block_cache_bytes = 8 * limits::mib;
  const auto opened = rocks_store::open(options);
  if (!opened) return opened.error();
  const auto& original = unpacked.manifest;
  backup::manifest converted;
  converted.program = original.version;
  converted.cluster = original.identity.cluster;
  converted.routing = {original.identity.shards, original.identity.shards_per_tenant};
  converted.created = parse_timestamp(original.created).value_or(no_instant);
  converted.id = backup::make_id(converted.created, converted.cluster);
  idle_store_access source(**opened, coordinator);
  backup::job_progress unused;
  for (std::uint16_t n = 0; n <= original.identity.shards; ++n) {
    const shard_id shard{n};
    backup::cut one_shard;
    one_shard.reached[shard] = log_index{};
    one_shard.nodes[shard] = unpacked.identity.node;
    // The state of a shard whose log could not be applied lacks acknowledged messages.
    result<void> copied = error{errc::corrupt, backup::about(shard) + "it is out of service"};
    if (std::ranges::count(original.not_whole, n) + std::ranges::count(unpacked.unapplied, shard) == 0)
      copied = backup::copy_shards(source, one_shard, to, {}, unused, converted);
    if (copied) continue;
    if (copied.code() != errc::corrupt) return copied;
    spdlog::warn("the copy of the store is restored without {}", copied.error().context);
    converted.missing.push_back(shard);
  }
  return to.put(backup::manifest_name(converted.id), backup::encode(converted));
}

result<void> check_room_for_store_copy(const std::string& directory, const std::string& scratch,
                                       std::uint64_t reserve) {
  const auto original = read_manifest(directory);
  if (!original) return original.error();
  std::error_code ignored;
  const auto needed = 2 * original->bytes() + reserve;
  if (std::filesystem::space(scratch, ignored).available >= needed) return {};
  return error{errc::no_space, fmt::format("reading this copy of a store needs {} free in the node's data directory",
                                           human_size(needed))};
}

} // namespace

bool is_store_copy(const std::string& location) {
  std::error_code ignored;
  return !looks_like_url(location) && std::filesystem::exists(location + '/' + backup_manifest::file_name, ignored);
}

result<std::unique_ptr<backup::target>> convert_store_copy(backup::cluster_access& coordinator,
                                                           const std::string& directory, const std::string& scratch,
                                                           std::uint64_t reserve) {
  const auto data = scratch + "/store", objects = scratch + "/objects";
  if (const auto prepared = prepare_directory_target(objects); !prepared) return prepared.error();
  if (const auto fits = check_room_for_store_copy(directory, scratch, reserve); !fits) return fits.error();
  const auto unpacked = unpack_store_copy(coordinator, directory, data);
  if (!unpacked) return unpacked.error();
  auto converted = open_target({.location = objects, .reserve = reserve});
  if (!converted) return converted;
  if (const auto written = write_as_cluster_backup(coordinator, *unpacked, data, **converted); !written)
    return written.error();
  std::error_code ignored;
  std::filesystem::remove_all(data, ignored);
  return converted;
}

} // namespace burrow
