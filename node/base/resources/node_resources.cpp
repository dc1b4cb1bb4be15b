#include "node/base/resources/node_resources.hpp"

#include "actors/common/thread_name.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/storage/format.hpp"
#include "node/base/files/cluster_files.hpp"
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
    , metrics_(std::move(registry))
    , warned_at_(memory_guard::clock::now() - pressure_warned_every)
    , thread_([this] { reclaim_periodically(); }) {
  metrics_.sized_for(with.cores, with.memory);
  spdlog::info("{}", sizing_text(with, sizes_));
}

node_resources::~node_resources() { stop(); }

bool node_resources::check_pressure() {
  const auto now = memory_guard::clock::now();
  const bool stalled = store_->stalled(), is_short = memory_.check_short(now);
  metrics_.inserts_paused(stalled, is_short);
  if ((stalled || is_short) && now - warned_at_ >= pressure_warned_every) {
    warned_at_ = now;
    spdlog::warn("inserts are refused for now, because {}. Takes and acknowledgements continue",
                 stalled ? "the disk cannot keep up with the writes" : "the node is close to its memory limit");
  }
  return stalled || is_short;
}

void node_resources::refresh_metrics() {
  metrics_.measure_threads();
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

unsigned http_threads_of(const loaded_settings& with, std::uint32_t format) {
  const auto wanted = with.values.http_threads;
  if (with.is_set("http.threads") || format >= keys::format_of_machine(queue::version_many_gateways))
    return static_cast<unsigned>(wanted);
  const auto map = read_cluster_file(with.values.data);
  const auto threads = http_threads_before_version_5(wanted, map && *map ? (**map).nodes.size() : 1);
  if (threads < wanted)
    spdlog::info("using {} HTTP threads instead of {} until the node restarts after the cluster's upgrade", threads,
                 wanted);
  return static_cast<unsigned>(threads);
}

} // namespace burrow
