// Restores a cluster backup into a new data directory. The node that starts on it has every shard, and others join it.
#pragma once

#include "cluster/backup/read.hpp"
#include "node/offline/backup_verify.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace burrow {

struct restored_cluster {
  codec::node_record identity;
  std::size_t keys_off = 0;             ///< keys that work once they are enabled
  std::set<std::uint32_t> sealing_keys; ///< the numbers that secret_key_file must contain
  backup::damage_report damage;
};

/// Until this has succeeded, no node starts on the directory. `source` is for the audit log. Errors: config_invalid
/// (`data` is in use), no_space, corrupt, io_failed.
[[nodiscard]] result<restored_cluster> restore_cluster(backup::target& from, const backup::manifest& manifest,
                                                       const std::string& source, const std::string& data,
                                                       const restore_choices& choices,
                                                       const backup::read_observer& observer);

/// The API's BackupLoss, with at most this many objects and messages.
[[nodiscard]] nlohmann::ordered_json loss_json(const backup::damage_report& damage, std::size_t listed_max);

} // namespace burrow
