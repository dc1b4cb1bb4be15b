// The cores and memory that this process may use: the machine's, limited by its affinity mask and its cgroup.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace burrow {

/// The strictest limits of the process's cgroup and its ancestors. Empty means no limit.
struct cgroup_limits {
  std::optional<std::uint64_t> cores; ///< the CPU quota, rounded up
  std::optional<std::uint64_t> memory_bytes;
};

/// Reads cgroup v1 and v2. `root` is put before every path, for tests. Files that cannot be read impose no limit.
[[nodiscard]] cgroup_limits read_cgroup_limits(const std::string& root = {});

struct machine_resources {
  std::uint64_t cores = 1;
  std::uint64_t memory_bytes = 0;
};

[[nodiscard]] machine_resources detect_resources();

} // namespace burrow
