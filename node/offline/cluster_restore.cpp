#include "node/offline/cluster_restore.hpp"

#include "actors/identity/secret_keys.hpp"
#include "cluster/backup/restore.hpp"
#include "cluster/codec/identity_codec.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/replica/recovery/restart_ttls.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <filesystem>

namespace burrow {
namespace {

result<void> check_free_space(const std::string& data, std::uint64_t needed) {
  std::error_code cause;
  const auto available = std::filesystem::space(data, cause).available;
  if (cause || available >= needed) return {};
  return error{errc::no_space,
               fmt::format("{} has {} free, but the backup needs {}", data, human_size(available), human_size(needed))};
}

result<std::set<std::uint32_t>> sealing_keys_in(backup::target& from, const backup::manifest& manifest,
                                                bool accepts_loss) {
  backup::damage_report damage{accepts_loss};
  std::set<std::uint32_t> numbers;
  const auto note = [&](std::string_view key, std::string_view value) {
    const auto index = key.front() == queue::key::registry_family ? identity::page_in_key(key.substr(1)) : std::nullopt;
    if (const auto page = index ? codec::decode_identity_page(*index, value) : errc::corrupt)
      for (const auto& credential : page->credentials) numbers.insert(secret_keys::number_of(credential).value_or(0));
    return false;
  };
  const auto unobserved = [](std::uint64_t) { return result<void>{}; };
  if (auto done = backup::read_shard(from, manifest, *manifest.find({0}), {note, nullptr, unobserved, &damage}); !done)
    return done.error();
  numbers.erase(0); // that key is in the backup
  return numbers;
}

result<void> fill_store(backup::target& from, const backup::manifest& manifest, const std::string& data,
                        const restore_choices& choices, const backup::read_observer& observer, restored_cluster& out) {
  rocks_options options;
  options.directory = data;
  auto store = rocks_store::open(options);
  if (!store) return store.error();
  random replica_ids(random_number());
  if (auto done = backup::restore_store(from, manifest, **store, out.identity.node, replica_ids, observer, &out.damage);
      !done)
    return done;
  for (const auto& copy : manifest.shards)
    if (auto restarted = choices.restarts_ttl ? restart_ttls(**store, copy.shard, read_clocks().wall) : result<void>{};
        !restarted)
      return restarted;
  if (choices.keys == restored_keys::off) {
    const auto disabled = turn_keys_off(**store, out.identity.node);
    if (!disabled) return disabled.error();
    out.keys_off = *disabled;
  }
  write_batch batch;
  batch.put(family::raft_state, keys::node_wide("node"), codec::encode_node(out.identity));
  if (auto done = (*store)->write(batch); !done) return done;
  return (*store)->close();
}

} // namespace

result<restored_cluster> restore_cluster(backup::target& from, const backup::manifest& manifest,
                                         const std::string& source, const std::string& data,
                                         const restore_choices& choices, const backup::read_observer& observer) {
  if (manifest.find({0}) == nullptr || manifest.shards.size() + manifest.missing.size() != manifest.routing.shards + 1U)
    return error{errc::corrupt, "the manifest does not describe every shard"};
  restored_cluster out;
  out.identity = {{random_number() | 1U},
                  {random_number(), random_number()},
                  manifest.routing.shards,
                  manifest.routing.per_tenant,
                  keys::format_latest};
  out.damage.accepts_loss = choices.accepts_loss;
  auto sealing = sealing_keys_in(from, manifest, choices.accepts_loss);
  if (!sealing) return sealing.error();
  out.sealing_keys = std::move(*sealing);
  const auto lock = begin_restore(data, source);
  if (!lock) return lock.error();
  auto done = check_free_space(data, manifest.bytes());
  if (done) done = fill_store(from, manifest, data, choices, observer, out);
  if (done)
    done = audit(data, {"restore",
                        audit_user(),
                        "done",
                        {},
                        {{"from", source},
                         {"id", manifest.id},
                         {"lost_messages", std::to_string(out.damage.lost_messages)},
                         {"cluster_id_before", hex_id(manifest.cluster)},
                         {"cluster_id", hex_id(out.identity.cluster)}}});
  if (done) done = replace_file(data, restored_file, source + '\n');
  if (done) done = remove_file(data, restoring_file);
  ::close(*lock);
  if (!done) return done.error();
  return out;
}

nlohmann::ordered_json loss_json(const backup::damage_report& damage, std::size_t listed_max) {
  auto objects = nlohmann::ordered_json::array(), listed = nlohmann::ordered_json::array();
  for (std::size_t n = 0; n < std::min(damage.objects.size(), listed_max); ++n) objects.push_back(damage.objects[n]);
  for (std::size_t n = 0; n < std::min(damage.lost.size(), listed_max); ++n) {
    const auto& one = damage.lost[n];
    listed.push_back({{"account", one.queue.tenant}, {"queue", one.queue.queue}, {"id", one.id}, {"why", one.why}});
  }
  auto shards = nlohmann::ordered_json::array();
  for (const auto shard : damage.shards) shards.push_back(shard.value);
  return {{"objects", std::move(objects)},
          {"shards", std::move(shards)},
          {"messages", damage.lost_messages},
          {"listed", std::move(listed)}};
}

} // namespace burrow
