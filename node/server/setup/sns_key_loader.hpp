// Loads the keys that sign SNS messages when this node first needs them. Only then does it start its thread.
#pragma once

#include "node/admin/identity/sns_keys.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

namespace burrow {

class sns_key_loader final : public webhooks::sns_keyring {
 public:
  sns_key_loader(caf::actor_system& system, metadata_reach shard, std::shared_ptr<const secret_keys> secrets);
  ~sns_key_loader() override { stop(); }
  sns_key_loader(const sns_key_loader&) = delete;
  sns_key_loader& operator=(const sns_key_loader&) = delete;

  [[nodiscard]] std::optional<webhooks::sns_signer> request_signer() override;
  [[nodiscard]] std::string certificate(std::string_view id) const override;
  void reload(std::function<void(bool)> done) override;
  /// Call it while the actor system is running. Later loads fail.
  void stop();

 private:
  /// The caller holds the mutex.
  void wake();
  void run();

  caf::actor_system& system_;
  metadata_reach shard_;
  const std::shared_ptr<const secret_keys> secrets_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  loaded_sns_keys loaded_;
  std::vector<std::function<void(bool)>> waiters_;
  bool wants_signer_ = false, is_stopped_ = false;
  std::thread thread_;
};

} // namespace burrow
