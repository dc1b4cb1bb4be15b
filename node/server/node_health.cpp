#include "node/server/node_health.hpp"

#include "actors/common/thread_name.hpp"
#include "cluster/placement/safety.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <spdlog/spdlog.h>

#include <utility>

namespace burrow {
namespace {

using membership::disk_condition;

constexpr std::chrono::seconds disk_sample_interval{1}; ///< the unit of disk.timeout
/// The checks need no key, and each round queries the leader of shard 0.
constexpr std::chrono::milliseconds check_round_pause{100};
constexpr std::size_t pending_checks_max = 1024;

} // namespace

node_health::node_health(const settings& with, node_id self, std::shared_ptr<const rocks_store> store)
    : directory_(with.data)
    , disk_timeout_s_(with.disk_timeout)
    , self_(self)
    , store_(std::move(store)) {}

void node_health::watch_disk(disk_listener announce) {
  disk_thread_ = std::thread([this, listener = std::move(announce)] { run_disk_watch(listener); });
}

void node_health::serve(gateway& to, cluster_source cluster) {
  const std::lock_guard lock(mutex_);
  gateway_ = &to;
  cluster_ = std::move(cluster);
  gateway_->set_not_ready(not_ready());
  check_thread_ = std::thread([this] { run_checks(); });
}

void node_health::set_not_ready(std::vector<std::string> reasons) {
  const std::lock_guard lock(mutex_);
  reasons_ = std::move(reasons);
  if (gateway_ != nullptr) gateway_->set_not_ready(not_ready());
}

std::vector<std::string> node_health::not_ready() const {
  auto out = reasons_;
  if (disk_->is_directory_missing)
    out.insert(out.begin(), "the data directory is missing");
  else if (disk_->is_hung())
    out.insert(out.begin(), "the disk is hung: writes do not complete");
  return out;
}

void node_health::check(health_check kind, health_receiver done) {
  std::unique_lock lock(mutex_);
  if (!stopping_ && pending_.size() < pending_checks_max) {
    pending_.push_back({kind, std::move(done)});
    return wake_.notify_all();
  }
  const char* const reason = stopping_ ? "it is stopping" : "too many health checks are waiting";
  lock.unlock();
  done({reason});
}

void node_health::stop() {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  gateway_ = nullptr;
  const auto unanswered = std::exchange(pending_, {});
  lock.unlock();
  wake_.notify_all();
  for (const auto& one : unanswered) one.done({"it is stopping"});
  for (auto* const thread : {&disk_thread_, &check_thread_})
    if (thread->joinable()) thread->join();
}

void node_health::run_disk_watch(const disk_listener& announce) {
  name_thread("disk-watch");
  membership::disk_monitor monitor(disk_timeout_s_);
  std::unique_lock lock(mutex_);
  do {
    const auto now = monitor.observe(disk_->sample(store_->file_syncs()));
    const auto before = disk_->condition.exchange(now);
    if (now == before) continue;
    if (gateway_ != nullptr) gateway_->set_not_ready(not_ready());
    lock.unlock();
    if (announce) announce(now);
    // Last, because the log may be on the same disk.
    if (now == disk_condition::hung && !disk_->is_directory_missing)
      spdlog::error("the disk is hung: a write to {} has failed, or has not completed within disk.timeout ({} s). This "
                    "node is not ready until writes complete again",
                    directory_, disk_timeout_s_);
    else if (before == disk_condition::hung)
      spdlog::info("the disk of {} completes writes again", directory_);
    lock.lock();
  } while (!wake_.wait_for(lock, disk_sample_interval, [this] { return stopping_; }));
}

/// A check gets a view that was requested after the check arrived. An older one might miss a node that just stopped.
void node_health::run_checks() {
  name_thread("health");
  std::unique_lock lock(mutex_);
  do {
    wake_.wait(lock, [this] { return stopping_ || !pending_.empty(); });
    if (stopping_) return;
    const auto round = std::exchange(pending_, {});
    lock.unlock();
    const auto seen = cluster_ ? cluster_() : std::nullopt;
    const auto behind = evaluate(health_check::caught_up, seen), needed = evaluate(health_check::safe_to_stop, seen);
    for (const auto& one : round) one.done(one.kind == health_check::caught_up ? behind : needed);
    lock.lock();
  } while (!wake_.wait_for(lock, check_round_pause, [this] { return stopping_; }));
}

std::vector<std::string> node_health::evaluate(health_check kind, const std::optional<cluster_groups>& seen) {
  if (kind == health_check::caught_up) {
    const std::lock_guard lock(mutex_);
    if (auto reasons = not_ready(); !reasons.empty() || !cluster_) return reasons;
  }
  if (!cluster_) return {"this is the only node"};
  if (!seen || !seen->whole) return {"the state of the cluster is unknown: no leader of shard 0 has responded"};
  return kind == health_check::caught_up ? placement::why_not_caught_up(seen->view, self_)
                                         : placement::why_not_safe_to_stop(seen->view, self_);
}

} // namespace burrow
