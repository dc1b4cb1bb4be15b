// How this node was, for charts: what it used and did, by the clock of its process. Other nodes ask for theirs.
#pragma once

#include "actors/common/shell.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/time_line.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <functional>
#include <mutex>
#include <string_view>

namespace burrow {

/// cpu: cores; memory, disk: bytes in use; the others a second.
inline constexpr std::array<std::string_view, 7> node_series{"cpu",    "memory", "disk", "requests",
                                                             "failed", "insert", "claim"};
using node_point = std::array<float, node_series.size()>;

class node_history {
 public:
  /// `counters`: returns the counters of /admin/v1/load. The sampling job calls it.
  node_history(job_runner& jobs, std::function<nlohmann::ordered_json()> counters, clock_source clock);
  node_history(const node_history&) = delete;
  node_history& operator=(const node_history&) = delete;

  [[nodiscard]] nlohmann::ordered_json page(duration span);

 private:
  void run(job& self);

  std::function<nlohmann::ordered_json()> counters_;
  clock_source clock_;
  std::mutex mutex_;
  time_line<node_point> line_;
};

/// What a node did between two looks at its counters; nothing if it was started in between.
[[nodiscard]] std::optional<node_point> point_between(const nlohmann::ordered_json& before,
                                                      const nlohmann::ordered_json& now);
/// Of a node that does not answer: nothing is known.
[[nodiscard]] nlohmann::ordered_json unknown_history(duration span, instant now);

} // namespace burrow
