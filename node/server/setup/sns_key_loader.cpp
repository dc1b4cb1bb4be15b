#include "node/server/setup/sns_key_loader.hpp"

#include <spdlog/spdlog.h>

#include <utility>

namespace burrow {
namespace {

// Anyone can ask for a certificate that does not exist. Such requests share their reads of shard 0.
constexpr std::size_t certificate_waiters_max = 1024;
constexpr std::chrono::milliseconds pause_between_key_loads{50};

} // namespace

sns_key_loader::sns_key_loader(caf::actor_system& system, metadata_reach shard,
                               std::shared_ptr<const secret_keys> secrets)
    : system_(system)
    , shard_(std::move(shard))
    , secrets_(std::move(secrets)) {}

std::optional<webhooks::sns_signer> sns_key_loader::request_signer() {
  const std::lock_guard lock{mutex_};
  if (loaded_.signer || is_stopped_) return loaded_.signer;
  wants_signer_ = true;
  wake();
  return std::nullopt;
}

std::string sns_key_loader::certificate(std::string_view id) const {
  const std::lock_guard lock{mutex_};
  const auto found = loaded_.certificates.find(id);
  return found == loaded_.certificates.end() ? std::string{} : found->second;
}

void sns_key_loader::reload(std::function<void(bool)> done) {
  std::unique_lock lock{mutex_};
  if (is_stopped_ || waiters_.size() >= certificate_waiters_max) {
    lock.unlock();
    return done(false);
  }
  waiters_.push_back(std::move(done));
  wake();
}

void sns_key_loader::wake() {
  if (!thread_.joinable()) thread_ = std::thread{[this] { run(); }};
  changed_.notify_one();
}

void sns_key_loader::run() {
  std::unique_lock lock{mutex_};
  bool has_warned = false;
  for (;;) {
    changed_.wait(lock, [this] { return is_stopped_ || wants_signer_ || !waiters_.empty(); });
    if (is_stopped_) return;
    const bool generates = std::exchange(wants_signer_, false);
    auto waiters = std::exchange(waiters_, {});
    lock.unlock();
    auto keys = load_sns_keys(system_, shard_, *secrets_, generates);
    const bool is_loaded = static_cast<bool>(keys);
    if (!is_loaded && generates && !std::exchange(has_warned, true))
      spdlog::warn("SNS messages to URLs are waiting for their signing key, which shard 0 stores: {} {}",
                   to_string(keys.code()), keys.error().context);
    lock.lock();
    if (is_loaded) loaded_ = std::move(*keys);
    lock.unlock();
    for (const auto& done : std::exchange(waiters, {})) done(is_loaded);
    lock.lock();
    changed_.wait_for(lock, pause_between_key_loads, [this] { return is_stopped_; });
  }
}

void sns_key_loader::stop() {
  std::unique_lock lock{mutex_};
  is_stopped_ = true;
  const auto waiters = std::exchange(waiters_, {});
  lock.unlock();
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  for (const auto& done : waiters) done(false);
  shard_ = {}; // a handle would keep the actor system from shutting down
}

} // namespace burrow
