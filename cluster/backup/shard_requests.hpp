// The commands and queries of a restore. Each one is resent while its shard is busy or has no leader.
#pragma once

#include "cluster/backup/cluster_access.hpp"

namespace burrow::backup {

/// The problem that a reply reports, or errc::ok.
[[nodiscard]] errc problem_in(const result<queue::reply>& reply);
/// The error of a restore whose request was refused.
[[nodiscard]] error restore_refused(shard_id shard, errc problem);

/// Returns the shard's final reply, which may be a refusal. Errors: unavailable, stopped.
[[nodiscard]] result<queue::reply> exchange_command(restore_access& cluster, const shard_command& command);
/// The same, but a refusal is an error.
[[nodiscard]] result<void> send_command(restore_access& cluster, const shard_command& command);

/// Errors: unavailable, stopped.
[[nodiscard]] result<queue::answer> exchange_query(restore_access& cluster, shard_id shard, const queue::query& query);

/// The same, for a query whose result has this type.
template <class Result>
[[nodiscard]] result<Result> read_from(restore_access& cluster, shard_id shard, const queue::query& query) {
  auto found = exchange_query(cluster, shard, query);
  if (!found) return found.error();
  if (auto* const expected = std::get_if<Result>(&*found)) return std::move(*expected);
  return restore_refused(shard, errc::moved);
}

} // namespace burrow::backup
