// Whether a node whose directory belongs to a cluster may start as it is told to.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/codec/log_records.hpp"
#include "node/base/settings/settings.hpp"

namespace burrow {

/// What a member of a cluster may not do: start alone, where it would find no majority and open no port to find one;
/// or go on after a loss, where it would vote and acknowledge by what it has forgotten. But a single voter of a shard
/// has to: nobody else can lead it.
/// Errors: config_invalid (and why), corrupt, io_failed.
[[nodiscard]] result<void> check_member(const settings& with);

/// The cluster's own value always applies. A node that was given another one must not appear to use it.
/// Errors: config_invalid.
[[nodiscard]] result<void> check_shards_per_account(const loaded_settings& with, const codec::node_record& stored);

} // namespace burrow
