#include "node/base/resources/machine.hpp"

#include "node/base/text.hpp"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>

namespace burrow {
namespace {

bool lists_controller(const std::string& list, const std::string& controller) {
  return (',' + list + ',').find(',' + controller + ',') != std::string::npos;
}

std::vector<std::string> words_in(std::istream&& text) { return {std::istream_iterator<std::string>(text), {}}; }

/// The process's cgroup in the v1 hierarchy of `controller`, or in the v2 hierarchy if `controller` is empty.
std::optional<std::string> own_cgroup(const std::string& root, const std::string& controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string id, controllers, path;
       std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, path);)
    if (lists_controller(controllers, controller)) return path;
  return std::nullopt;
}

/// The directories of that cgroup and of its visible ancestors.
std::vector<std::string> cgroup_directories(const std::string& root, const std::string& controller) {
  const auto own = own_cgroup(root, controller);
  std::vector<std::string> out;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; own && std::getline(mounts, line);) {
    // ID PARENT DEVICE ROOT MOUNT-POINT OPTIONS [TAGS...] - TYPE SOURCE SUPER-OPTIONS
    const auto fields = words_in(std::istringstream(line));
    if (fields.size() < 10) continue;
    const auto& type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2" : type != "cgroup" || !lists_controller(fields.back(), controller))
      continue;
    // A container without a cgroup namespace sees its full path, but only that part of the hierarchy is mounted.
    const auto mounted = fields[3] == "/" ? std::string{} : fields[3];
    if (!(*own + '/').starts_with(mounted + '/')) continue;
    for (auto below = own->substr(mounted.size()); !below.empty(); below.erase(below.rfind('/')))
      out.push_back(root + fields[4] + below);
    out.push_back(root + fields[4]);
  }
  return out;
}

/// Word number `index` of a file. No limit is written as `max` or -1, neither of which is a number here.
std::optional<std::uint64_t> limit_in(const std::string& path, std::size_t index = 0) {
  const auto words = words_in(std::ifstream(path));
  return index < words.size() ? parse_number(words[index]) : std::nullopt;
}

std::optional<std::uint64_t> cores_of_quota(std::optional<std::uint64_t> quota, std::optional<std::uint64_t> period) {
  if (!quota || period.value_or(0) == 0) return std::nullopt;
  return *quota / *period + (*quota % *period != 0 ? 1 : 0);
}

void lower_limit(std::optional<std::uint64_t>& limit, std::optional<std::uint64_t> other) {
  constexpr std::uint64_t unlimited = std::uint64_t{1} << 60U; // v1 writes a number close to 2^63
  if (other && *other > 0 && *other < limit.value_or(unlimited)) limit = other;
}

std::uint64_t cores_in_affinity_mask() {
  std::array<cpu_set_t, 8> mask{}; // the kernel refuses a mask with fewer bits than it has CPUs
  if (::sched_getaffinity(0, sizeof mask, mask.data()) != 0) return 1;
  return static_cast<std::uint64_t>(std::max(1, CPU_COUNT_S(sizeof mask, mask.data())));
}

} // namespace

cgroup_limits read_cgroup_limits(const std::string& root) {
  cgroup_limits out;
  for (const auto& at : cgroup_directories(root, "")) {
    lower_limit(out.cores, cores_of_quota(limit_in(at + "/cpu.max"), limit_in(at + "/cpu.max", 1)));
    lower_limit(out.memory_bytes, limit_in(at + "/memory.max"));
    lower_limit(out.memory_bytes, limit_in(at + "/memory.high")); // above it the kernel throttles the process
  }
  for (const auto& at : cgroup_directories(root, "cpu"))
    lower_limit(out.cores, cores_of_quota(limit_in(at + "/cpu.cfs_quota_us"), limit_in(at + "/cpu.cfs_period_us")));
  for (const auto& at : cgroup_directories(root, "memory"))
    lower_limit(out.memory_bytes, limit_in(at + "/memory.limit_in_bytes"));
  return out;
}

machine_resources detect_resources() {
  const auto cores = cores_in_affinity_mask();
  const auto memory =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto allowed = read_cgroup_limits();
  return {std::min(cores, allowed.cores.value_or(cores)), std::min(memory, allowed.memory_bytes.value_or(memory))};
}

} // namespace burrow
