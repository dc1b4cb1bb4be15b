// Metrics of the node's threads, memory and blob files.
#pragma once

#include "cluster/storage/rocks/rocks_store.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace prometheus {
class Counter;
class Gauge;
class Registry;
template <class T>
class Family;
} // namespace prometheus

namespace burrow {

/// Any thread.
class resource_metrics {
 public:
  explicit resource_metrics(std::shared_ptr<prometheus::Registry> registry);

  void sized_for(std::uint64_t cores, std::uint64_t memory_bytes);
  void inserts_paused(bool by_store, bool by_memory, bool by_files);
  void files_counted(std::uint64_t files, std::uint64_t files_max);
  void store_measured(const store_stats& stats, std::uint64_t reserve_bytes);
  /// Adds the CPU time that each thread has used since the last call. Reads one file per thread.
  void measure_threads();

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  prometheus::Family<prometheus::Counter>* thread_cpu_;
  prometheus::Gauge *cores_, *memory_, *paused_by_store_, *paused_by_memory_, *reserve_, *blob_bytes_, *blob_garbage_;
  prometheus::Gauge *paused_by_files_, *files_, *files_max_;
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> ticks_; ///< already counted, by thread id
};

} // namespace burrow
