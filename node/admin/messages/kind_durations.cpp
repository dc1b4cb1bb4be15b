#include "node/admin/messages/kind_durations.hpp"

#include "node/admin/common/cluster_names.hpp"
#include "node/admin/messages/ending_pages.hpp"

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr std::size_t ending_pages_max = 10;

struct finished_kind {
  std::string kind;
  std::size_t done = 0;
  std::vector<duration> times{};
};

/// The commonest first.
json finished_kinds_json(const std::map<std::string, finished_kind>& by_kind) {
  std::vector<finished_kind> ranked;
  ranked.reserve(by_kind.size());
  for (const auto& [kind, one] : by_kind) ranked.push_back(one);
  std::ranges::stable_sort(ranked, std::ranges::greater{}, &finished_kind::done);
  json list = json::array();
  for (auto& [kind, done, times] : ranked) {
    std::ranges::sort(times);
    list.push_back({{"kind", kind.empty() ? json() : json(kind)},
                    {"done", done},
                    {"timed", times.size()},
                    {"median_ms", times.empty() ? json() : json(times[times.size() / 2].count())},
                    {"slowest_ms", times.empty() ? json() : json(times.back().count())}});
  }
  return list;
}

} // namespace

result<json> kind_durations(const shard_client& shards, const queue_ref& name) {
  const auto partitions = shards.partitions_of(name);
  if (!partitions) return errc::not_leader;
  std::map<std::string, finished_kind> by_kind;
  queue::endings_answer last;
  const auto rounds = std::max<std::size_t>(1, ending_pages_max / partitions->size());
  for (std::size_t round = 0; round < rounds && (round == 0 || last.next); ++round) {
    auto page = read_ending_page(shards, *partitions, {.state = queue::job_state::done, .before = last.next});
    if (!page) return errc::not_leader;
    last = std::move(*page);
    for (const auto& [position, job] : last.items) {
      auto& row = by_kind.try_emplace(job.kind, finished_kind{job.kind}).first->second;
      ++row.done;
      if (job.running) row.times.push_back(*job.running);
    }
  }
  const instant since = last.next ? last.next->ended : last.kept_since;
  return json{{"keep_finished", last.keep_finished_s},
              {"since", last.keep_finished_s == 0 ? json() : json(at_text(since))},
              {"kinds", finished_kinds_json(by_kind)}};
}

} // namespace burrow
