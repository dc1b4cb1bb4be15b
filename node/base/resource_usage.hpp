// What this process uses of its machine, as the kernel reports it now. Figures that cannot be read are 0.
#pragma once

#include <cstdint>
#include <string>

namespace burrow {

struct process_usage {
  double cpu_seconds = 0;
  std::uint64_t resident_bytes = 0, virtual_bytes = 0;
};
[[nodiscard]] process_usage read_process_usage();

/// These two list a directory in /proc, so they take time in proportion to their result.
[[nodiscard]] std::uint64_t count_open_files();
[[nodiscard]] std::uint64_t count_threads();
[[nodiscard]] std::uint64_t open_files_limit();

/// The columns of df. `size` also includes reserved blocks, so it can be far more than `used + available`.
struct disk_usage {
  std::uint64_t size = 0, used = 0, available = 0;
};
[[nodiscard]] disk_usage read_disk_usage(const std::string& path);
/// The column Use% of df: the used share of the space that the node can fill, rounded up.
[[nodiscard]] std::uint64_t used_per_cent(std::uint64_t used, std::uint64_t available);

} // namespace burrow
