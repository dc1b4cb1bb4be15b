// This node's part in a cluster backup: it keeps one checkpoint of its store, and serves pages of it to the
// coordinator.
//
// Queries travel like those for a node's status (common/other_nodes.hpp). Only one is in flight at a time, so a backup
// cannot crowd out membership on the control transport. A page that exceeds one message is fetched in slices.
#pragma once

#include "cluster/codec/admin_query.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <set>

namespace burrow {

using checkpoint_action = codec::checkpoint_query::kind;
/// Sends a query to one node. Returns an empty string if there was no reply.
using checkpoint_channel = std::function<std::string(const codec::checkpoint_query& query)>;

/// The shards in the reply to checkpoint_action::create.
[[nodiscard]] std::vector<shard_id> checkpointed_shards(std::string_view reply);
/// Errors: timed_out (no reply), unavailable, corrupt.
[[nodiscard]] result<scan_page> scan_checkpoint(const checkpoint_channel& ask, std::uint64_t cut_id, family where,
                                                const std::string& from, const std::string& to);

/// Thread-safe.
class checkpoint_server {
 public:
  /// `led_shards` returns the shards that this node leads. Removes the checkpoint of an earlier process.
  checkpoint_server(const std::string& data, std::shared_ptr<rocks_store> store,
                    std::function<std::set<shard_id>()> led_shards);
  ~checkpoint_server() { drop(); }
  checkpoint_server(const checkpoint_server&) = delete;
  checkpoint_server& operator=(const checkpoint_server&) = delete;

  [[nodiscard]] std::string reply_to(const codec::checkpoint_query& query);
  /// The cut whose checkpoint this node has, if any.
  [[nodiscard]] std::optional<std::uint64_t> cut() const;

 private:
  result<std::string> create(std::uint64_t cut_id, const std::map<shard_id, log_index>& barriers);
  result<std::string> slice(codec::checkpoint_query query);
  result<void> read_page(const codec::checkpoint_query& query);
  void drop();

  const std::string directory_;
  const std::shared_ptr<rocks_store> store_;
  const std::function<std::set<shard_id>()> led_shards_;
  mutable std::mutex mutex_;
  std::optional<std::uint64_t> cut_;
  std::unique_ptr<rocks_store> opened_; ///< at the first read, which is after the hold
  codec::checkpoint_query page_query_;  ///< with offset 0
  std::string page_;                    ///< the page whose slices are being fetched
};

} // namespace burrow
