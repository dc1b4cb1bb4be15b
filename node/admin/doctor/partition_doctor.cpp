#include "node/admin/doctor/partition_doctor.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

constexpr std::size_t named_queues_max = 10;

} // namespace

std::vector<finding> diagnose_unrepaired(const std::vector<unrepaired_queue>& queues) {
  std::vector<finding> out;
  for (const auto& one : queues)
    if (out.size() < named_queues_max)
      out.push_back({severity::bad, "partitions", one.name.tenant + '/' + one.name.queue,
                     "some messages cannot be reached: " + one.reason, one.advice});
  return out;
}

std::vector<finding> diagnose_partitions(const std::vector<partitioned_queue>& queues) {
  std::vector<finding> out;
  std::size_t unnamed = 0;
  for (const auto& one : queues) {
    if (one.keyed >= one.partitions) continue;
    if (out.size() == named_queues_max) {
      ++unnamed;
      continue;
    }
    const auto name = one.name.tenant + '/' + one.name.queue;
    out.push_back(
        {severity::warn, "partitions", name,
         fmt::format("messages with a group, id or producer use {} of its {} partitions", one.keyed, one.partitions),
         fmt::format("to use all, pause inserts, let the queue drain and its remembered keys expire, and run "
                     "burrow queue settings {} partitions={}",
                     name, one.partitions)});
  }
  if (unnamed > 0)
    out.push_back({severity::warn, "partitions", "queues", fmt::format("the same applies to {} more", unnamed),
                   "compare keyed_partitions with partitions in burrow queue show"});
  return out;
}

} // namespace burrow
