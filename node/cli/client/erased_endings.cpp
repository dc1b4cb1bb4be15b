#include "node/cli/client/erased_endings.hpp"

#include "cluster/queue/types/settings.hpp"
#include "node/base/text.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

namespace burrow {
namespace {

std::uint64_t ending_bytes_per_partition(const cli_json& settings) {
  const bool is_set = settings.contains("keep_finished_bytes") && settings.at("keep_finished_bytes").is_number();
  const auto limit = is_set ? count_in(settings, "keep_finished_bytes") : queue::keep_finished_bytes_default;
  if (limit == 0) return std::numeric_limits<std::uint64_t>::max();
  return (limit - 1) / std::max<std::uint64_t>(count_in(settings, "partitions"), 1) + 1;
}

} // namespace

bool names_ending_limit(const cli_json& patch) {
  return patch.contains("keep_finished") || patch.contains("keep_finished_bytes") || patch.contains("partitions");
}

std::string erased_endings_warning(optional_reads& reads, const named_queue& target, const cli_json& before,
                                   const cli_json& after) {
  const auto old_keep_s = count_in(before, "keep_finished"), keep_s = count_in(after, "keep_finished");
  const auto bytes_max = ending_bytes_per_partition(after);
  const bool is_shorter = keep_s < old_keep_s, is_smaller = bytes_max < ending_bytes_per_partition(before);
  if (old_keep_s == 0 || (!is_shorter && !is_smaller)) return {};

  const auto stats = reads.get("the number of endings", target.path() + "/~stats", "visible").value;
  if (stats.is_null()) return fmt::format("this change may erase endings of {}, with their results", target.shown());
  if (ending_count(stats) == 0) return {};
  const auto bytes = count_in(stats.at("finished"), "bytes");
  const auto kept =
      fmt::format("the {} of {} ({})", human_count(ending_count(stats), "ending"), target.shown(), human_size(bytes));
  if (keep_s == 0) return fmt::format("this change erases {}, including all results", kept);

  std::vector<std::string> erased;
  if (is_shorter) erased.push_back("any that are older than " + human_time(static_cast<double>(keep_s)));
  if (is_smaller && bytes > bytes_max)
    erased.push_back(fmt::format("the oldest beyond {}{}", human_size(bytes_max),
                                 count_in(after, "partitions") > 1 ? " in each partition" : ""));
  return erased.empty() ? "" : fmt::format("of {}, this change erases {}", kept, fmt::join(erased, ", and "));
}

std::uint64_t ending_count(const cli_json& stats) {
  return stats.contains("finished") ? count_in(stats.at("finished"), "count") : 0;
}

} // namespace burrow
