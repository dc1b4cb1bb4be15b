#include "node/base/resources/node_resources.hpp"

#include "actors/common/thread_name.hpp"
#include "node/base/resource_usage.hpp"
#include "node/base/resources/disk_reserve.hpp"

#include <spdlog/spdlog.h>

namespace burrow {
namespace {

/// Space returns in two runs: one finds the garbage, and the next empties files that few live bodies keep.
constexpr std::chrono::seconds reclaim_every{10};
constexpr std::chrono::minutes pressure_warned_every{1};

} // namespace

node_resources::node_resources(const settings& with, std::uint64_t shards, std::shared_ptr<rocks_store> store,
                               std::shared_ptr<prometheus::Registry> registry)
    : settings_(with)
    , sizes_(sizing_of(with, shards))
    , store_(std::move(store))
    , memory_(with.memory)
    , files_(with.data)
    , metrics_(std::move(registry))
    , stall_warned_at_(memory_guard::clock::now() - pressure_warned_every)
    , exhaustion_warned_at_(stall_warned_at_)
    , thread_([this] { reclaim_periodically(); }) {
  metrics_.sized_for(with.cores, with.memory);
  spdlog::info("{}", sizing_text(with, sizes_));
}

node_resources::~node_resources() { stop(); }

insert_pressure node_resources::check_pressure() {
  const auto now = memory_guard::clock::now();
  const bool stalled = store_->stalled(), lacks_memory = memory_.check_short(now),
             lacks_files = files_.check_short(now);
  metrics_.inserts_paused(stalled, lacks_memory, lacks_files);
  const bool is_exhausted = lacks_memory || lacks_files;
  if (!stalled && !is_exhausted) return insert_pressure::none;
  if (auto& warned_at = is_exhausted ? exhaustion_warned_at_ : stall_warned_at_;
      now - warned_at >= pressure_warned_every) {
    warned_at = now;
    if (is_exhausted)
      spdlog::warn(
          "inserts are refused for now, because the node is close to its {}. Takes and acknowledgements continue",
          lacks_memory ? "memory limit" : "limit of open files");
    else
      spdlog::warn("inserts of busy accounts are refused for now, because the disk cannot keep up with the writes. "
                   "Takes and acknowledgements continue");
  }
  if (lacks_files) return insert_pressure::no_files;
  return lacks_memory ? insert_pressure::no_memory : insert_pressure::slow_store;
}

void node_resources::refresh_metrics() {
  metrics_.measure_threads();
  metrics_.files_counted(count_store_files(settings_.data), store_files_max(open_files_limit()));
  metrics_.store_measured(store_->stats(), disk_reserve());
}

std::uint64_t node_resources::disk_reserve() const {
  return disk_reserve_of(settings_, store_->space().total, store_->sst_bytes());
}

void node_resources::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void node_resources::reclaim_periodically() {
  name_thread("reclaimer");
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, reclaim_every, [this] { return stopping_.load(); })) {
    lock.unlock();
    if (auto reclaimed = store_->reclaim_space(stopping_); !reclaimed)
      spdlog::warn("store: the space of deleted messages was not freed: {}", reclaimed.error().context);
    lock.lock();
  }
}

} // namespace burrow
