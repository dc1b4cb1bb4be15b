#include "node/server/damage_watch.hpp"

#include "cluster/codec/log_records.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "cluster/storage/keys.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>

namespace burrow {
namespace {

/// Flushes come every few seconds at most, and eight of them are merged.
constexpr std::chrono::seconds merge_every{20};

/// The store as it was at one moment, for who only reads: what a shard writes meanwhile is no damage. Answers nothing
/// more once it is to stop.
class still_store final : public store {
 public:
  still_store(const store& data, std::shared_ptr<const pinned_state> at, const std::atomic<bool>& stopping)
      : data_(data)
      , at_(std::move(at))
      , stopping_(stopping) {}
  result<void> write(const write_batch&) override { return errc::unavailable; }
  result<void> sync() override { return errc::unavailable; }
  [[nodiscard]] result<lookup> get(family f, std::string_view key, read_tier) const override {
    if (stopping_) return errc::draining;
    return at_->get(f, key);
  }
  [[nodiscard]] result<scan_page> scan(family f, const scan_request& request, read_tier) const override {
    if (stopping_) return errc::draining;
    return at_->scan(f, request);
  }
  [[nodiscard]] result<std::shared_ptr<const pinned_state>> pin() const override { return at_; }
  [[nodiscard]] std::uint64_t sequence() const override { return data_.sequence(); }
  [[nodiscard]] disk_space space() const override { return data_.space(); }

 private:
  const store& data_;
  std::shared_ptr<const pinned_state> at_;
  const std::atomic<bool>& stopping_;
};

/// What a shard lacks in such a range; nothing, if it needs nothing there. State and bodies are needed as they are; of
/// the log, and of the record that the replica has in memory, only a closer look can tell.
result<std::optional<std::string>> damage_in(const store& data, const unreadable_range& range, shard_id shard) {
  if (range.where != family::queue && range.where != family::body) return find_damage(data, shard);
  // Whoever looks for the next key behind the last readable one comes to the block.
  const auto own = keys::raft_state(shard);
  const scan_request request{std::max(own, range.after + '\0'), keys::after_prefix(own)};
  const auto next = data.scan(range.where, request, read_tier::disk);
  if (next) return std::optional<std::string>{};
  if (next.code() != errc::corrupt) return next.error();
  return std::optional<std::string>{next.error().context};
}

} // namespace

std::optional<replica_id> damaged_replicas::stored(shard_id shard) const {
  const auto record = data_->get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (record && !record->found) return std::nullopt;
  const auto read = record ? codec::decode_replica(shard, record->value) : result<codec::replica_record>(errc::corrupt);
  return read ? read->replica : replica_id{};
}

void damaged_replicas::add(shard_id shard, std::string why) {
  const auto replica = stored(shard).value_or(replica_id{});
  const std::lock_guard lock(mutex_);
  found_[shard] = {replica, std::move(why)};
}

std::optional<error> damaged_replicas::of(shard_id shard) const {
  std::unique_lock lock(mutex_);
  const auto at = found_.find(shard);
  if (at == found_.end()) return std::nullopt;
  const auto [replica, why] = at->second;
  lock.unlock();
  if (const auto now = stored(shard); now != replica) return std::nullopt;
  return error{errc::corrupt, why};
}

damage_watch::damage_watch(std::shared_ptr<rocks_store> store, std::uint16_t shards,
                           std::shared_ptr<damaged_replicas> found, std::function<void(shard_id)> restart)
    : store_(std::move(store))
    , shards_(shards)
    , found_(std::move(found))
    , restart_(std::move(restart))
    , thread_([this] { run(); }) {
  store_->on_damage([this] {
    const std::lock_guard lock(mutex_);
    due_ = true;
    wake_.notify_one();
  });
}

damage_watch::~damage_watch() {
  store_->on_damage({});
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void damage_watch::run() {
  std::unique_lock lock(mutex_);
  const auto called = [this] { return due_ || stopping_; };
  wake_.wait(lock, called);
  while (!stopping_) {
    due_ = false;
    lock.unlock();
    const auto met = store_->contain_damage();
    if (!met)
      spdlog::error("store: {}", met.error().context);
    else
      for (const auto& table : *met) look_through(table);
    lock.lock();
    wake_.wait_for(lock, merge_every, called);
  }
}

void damage_watch::look_through(const damaged_table& table) {
  spdlog::error("store: a block cannot be read, so its part of the store is no longer compacted: {}", table.why);
  const auto now = store_->pin();
  if (!now) return spdlog::error("store: {}", now.error().context);
  const still_store still(*store_, *now, stopping_);
  bool needed = false;
  for (const auto& range : table.ranges) {
    const auto [first, last] = range.shards();
    for (auto n = first.value; n <= std::min(last.value, shards_) && !stopping_; ++n) {
      const shard_id shard{n};
      const auto damage = damage_in(still, range, shard);
      if (!damage && !stopping_) spdlog::error("shard {}: {}", n, damage.error().context);
      if (!damage || !*damage) continue;
      needed = true;
      found_->add(shard, **damage);
      restart_(shard);
    }
  }
  if (!needed && !stopping_)
    spdlog::warn("store: no shard needs that block; to rewrite the store without it, stop the node and run `burrow "
                 "shard repair 0`");
}

} // namespace burrow
