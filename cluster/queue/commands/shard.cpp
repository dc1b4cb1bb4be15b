// The commands of the whole shard, except those of moves.
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/redate.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/sweep.hpp"

namespace burrow::queue {

done_reply run(work& txn, const clock&) {
  const std::size_t budget = txn.budget();
  work_off_shard(txn, txn.budget());
  if (txn.ok()) continue_redating(txn);
  if (txn.ok()) advance_lines(txn, txn.budget());
  if (txn.ok()) regroup(txn, txn.budget());
  if (txn.ok()) sweep(txn);
  return {.problem = errc::ok, .changed = txn.budget() != budget, .value = {}};
}

done_reply run(work& txn, const registry_put& put) {
  if (txn.shard().value != 0 || !is_name(put.key) || put.value.size() > limits::registry_value_bytes_max)
    return {.problem = errc::invalid_parameter, .changed = false, .value = {}};
  const std::string key = key::registry(put.key);
  const auto stored = txn.state().get(key);
  if (!txn.ok()) return {};
  const std::string current = stored.value_or(std::string());
  if ((stored && put.only_if_absent) || current == put.value)
    return {.problem = errc::ok, .changed = false, .value = current};
  if (put.if_hash && *put.if_hash != hash_of(current))
    return {.problem = errc::etag_mismatch, .changed = false, .value = current};
  if (put.value.empty())
    txn.state().erase(key, current);
  else
    txn.state().put(key, put.value, stored);
  return {.problem = errc::ok, .changed = true, .value = put.value};
}

done_reply run(work& txn, const set_version& request) {
  const bool is_known = request.version >= version_first && request.version <= version_supported;
  const bool is_later = is_known && request.version > txn.version();
  if (is_later) raise_version(txn, request.version);
  return {.problem = is_known ? errc::ok : errc::invalid_parameter, .changed = is_later, .value = {}};
}

done_reply run(work& txn, const begin_life& request) {
  const bool is_later = request.life > txn.shard_state().life;
  if (txn.ok() && is_later) txn.edit_shard().life = request.life;
  return {.problem = errc::ok, .changed = is_later, .value = {}};
}

} // namespace burrow::queue
