#include "node/admin/backup/backup_registry.hpp"

#include "cluster/backup/restore.hpp"
#include "node/admin/common/shard_client.hpp"

namespace burrow {
namespace {

error registry_unavailable() { return {errc::unavailable, "the metadata shard did not respond; retry later"}; }

} // namespace

result<backup_registry::values> backup_registry::read() const {
  const queue::query query{{}, queue::registry_get{std::string(backup::registry_prefix)}};
  const auto found = shards_.read_one<queue::registry_answer>({{0}, query});
  if (!found) return registry_unavailable();
  return values(found->items.begin(), found->items.end());
}

result<void> backup_registry::write(const std::string& key, std::string value,
                                    std::optional<std::string_view> expected) const {
  queue::registry_put command{key, std::move(value)};
  if (expected) command.if_hash = hash_of(*expected);
  const auto reply = shards_.propose_one({0}, {{}, {}, std::move(command)});
  const auto* const done = reply ? std::get_if<queue::done_reply>(&*reply) : nullptr;
  if (done != nullptr && done->problem == errc::ok) return {};
  if (done != nullptr && done->problem == errc::etag_mismatch) return errc::etag_mismatch;
  return registry_unavailable();
}

} // namespace burrow
