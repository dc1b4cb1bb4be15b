// Blocks of the store that compactions cannot read. The store is kept from trying for ever, and the shards that may
// have had something there are looked through; those that lack it are damaged. On a thread of its own, which sleeps
// until there is such a block: no shard waits for it.
#pragma once

#include "cluster/storage/rocks/rocks_store.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

namespace burrow {

/// The replicas that were found damaged so. Any thread.
class damaged_replicas {
 public:
  explicit damaged_replicas(std::shared_ptr<const store> data)
      : data_(std::move(data)) {}
  void add(shard_id shard, std::string why);
  /// For what is stored of the shard now: another replica may have taken the place of the damaged one.
  [[nodiscard]] std::optional<error> of(shard_id shard) const;

 private:
  /// 0: its record cannot be read. Nothing: there is none.
  [[nodiscard]] std::optional<replica_id> stored(shard_id shard) const;

  std::shared_ptr<const store> data_;
  mutable std::mutex mutex_;
  std::map<shard_id, std::pair<replica_id, std::string>> found_;
};

class damage_watch {
 public:
  /// `restart` has a replica begin anew, so that it asks `found`. Called on that thread.
  damage_watch(std::shared_ptr<rocks_store> store, std::uint16_t shards, std::shared_ptr<damaged_replicas> found,
               std::function<void(shard_id)> restart);
  ~damage_watch();
  damage_watch(const damage_watch&) = delete;
  damage_watch& operator=(const damage_watch&) = delete;

 private:
  void run();
  void look_through(const damaged_table& table);

  std::shared_ptr<rocks_store> store_;
  std::uint16_t shards_; ///< 0 to this
  std::shared_ptr<damaged_replicas> found_;
  std::function<void(shard_id)> restart_;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool due_ = false;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

} // namespace burrow
