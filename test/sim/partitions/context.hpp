// What all parts of the world share: virtual time, the seeded generator, the findings, and the counts of rare cases.
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/base/random.hpp"
#include "cluster/sim/findings.hpp"
#include "test/sim/partitions/plan.hpp"

#include <array>
#include <functional>
#include <map>
#include <string_view>

namespace burrow::partition_sim {

using namespace std::chrono_literals;

/// The cases without which a range of seeds proves little. Counting a name that is not listed here is an error.
inline constexpr auto case_names = std::to_array<std::string_view>({"messages_acknowledged",
                                                                    "messages_claimed",
                                                                    "leader_changes",
                                                                    "dispatcher_crashes",
                                                                    "late_parts",
                                                                    "polls_resent",
                                                                    "unknown_inserts",
                                                                    "kept_replies",
                                                                    "replies_moved",
                                                                    "replies_behind",
                                                                    "partitions_added",
                                                                    "keyed_raised",
                                                                    "keyed_raised_again",
                                                                    "keyed_held_back",
                                                                    "queues_ended",
                                                                    "late_copies",
                                                                    "split_batches",
                                                                    "inserts_repeated",
                                                                    "claims_replayed",
                                                                    "claims_undone",
                                                                    "split_receipts",
                                                                    "dead_letters",
                                                                    "redriven",
                                                                    "redirected",
                                                                    "empty_polls",
                                                                    "watches_answered",
                                                                    "watches_lost",
                                                                    "cursor_pages",
                                                                    "purges",
                                                                    "statistics_compared",
                                                                    "inserts_spread",
                                                                    "replays_across_growth"});

using case_counts = std::map<std::string_view, std::uint64_t>;

class context {
 public:
  explicit context(const plan& drawn);

  [[nodiscard]] instant now() const { return now_; }
  /// Events of the same time run in the order in which they were scheduled.
  void at(instant time, std::function<void()> event);
  void after(duration delay, std::function<void()> event) { at(now_ + delay, std::move(event)); }
  /// Runs events until the condition holds, something is found, or the time has passed. Returns the condition.
  bool run_until(const std::function<bool()>& condition, duration limit);
  void run_for(duration length);

  [[nodiscard]] duration draw(duration low, duration high);
  /// Whether a fault of this rate happens now.
  [[nodiscard]] bool fault(std::uint64_t per_mille) { return has_faults && chance.chance(per_mille); }
  void count(std::string_view name, std::uint64_t times = 1) { cases.at(name) += times; }
  /// Records a finding. The run ends with the first.
  void fail(std::string checker, const std::string& what);

  /// Creates a body that no other message has.
  [[nodiscard]] shared_bytes new_body();
  [[nodiscard]] const shared_bytes& body(const hash128& hash) const { return bodies_.at(hash); }
  /// Names a message in a finding.
  [[nodiscard]] std::string name_of(const hash128& hash) const { return std::string(body(hash).view()); }

  const plan setup;
  random chance;
  sim::findings found;
  case_counts cases;
  bool has_faults = true;
  std::uint64_t steps = 0;
  std::uint64_t trace = 0; ///< a hash of the times of all events

 private:
  static constexpr instant start{1'700'000'000'000};
  instant now_ = start;
  std::multimap<instant, std::function<void()>> events_;
  std::map<hash128, shared_bytes> bodies_;
};

[[nodiscard]] inline std::string on_shard(shard_id shard) { return " on shard " + std::to_string(shard.value); }

} // namespace burrow::partition_sim
