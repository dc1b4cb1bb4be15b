// Carries the tallies of a shard to their parents, as far as its leader drives that (queue/commands/parts/README.md).
//
//   list_tallies --> check_parents --+--> report_parts     at the parents' shard, if they are outdated
//     this shard    the parents'     '--> revise_tallies   at this shard, if they have moved or are gone
//
// A tally is listed at once when it is complete, within a second of another change, and otherwise every ten seconds.
// That last pass makes up for everything that is lost, so nothing here has to outlast a leadership. Both queries are
// reads: parents that only wait cost no log entry until their delays need renewing.
#pragma once

#include "cluster/replica/effect.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace burrow {

class part_reporter {
 public:
  /// `start` tells this instance from the earlier ones of its replica, whose responses may still arrive.
  part_reporter(shard_id own, std::uint64_t start);

  /// Whether the shard's state has any tally.
  void set_has_tallies(bool has_tallies) { has_tallies_ = has_tallies; }
  void note(const queue::tally_change& change);

  /// The calls that are due at this steady time, also those to its own shard.
  [[nodiscard]] std::vector<call_effect> take_calls(duration now);
  [[nodiscard]] static bool is_own(correlation_id call);
  void called(correlation_id call, const result<queue::answer>& outcome);
  void called(correlation_id call, const result<queue::reply>& outcome);

  /// When take_calls() has something to do.
  [[nodiscard]] std::optional<duration> wake() const;
  /// Leadership has ended.
  void clear();

 private:
  enum class purpose : std::uint8_t { list_changed, list_all, check, write };
  struct open_call {
    purpose why = purpose::write;
    shard_id to{};
    std::vector<queue::tally_report> reports{};
    std::vector<queue::tally_ref> listed{}; ///< of list_changed
    duration late{0};
  };

  void ask(open_call call, queue::query query);
  void propose(open_call call, queue::action command);
  [[nodiscard]] correlation_id open(open_call call);
  [[nodiscard]] bool may_list(purpose why) const;
  void list_changed();
  void listed(const open_call& call, const queue::tallies_answer& page);
  void checked(const open_call& call, const queue::parents_answer& parents);
  void failed(const open_call& call);

  shard_id own_;
  std::uint64_t last_call_;
  duration now_{0}; ///< at the last take_calls()
  bool has_tallies_ = false;
  std::set<queue::tally_ref> due_;     ///< to be listed now
  std::set<queue::tally_ref> changed_; ///< to be listed at `next_changed_`
  duration next_changed_{0};
  std::optional<queue::tally_ref> pass_after_; ///< where the pass over all tallies continues
  duration pass_started_{0}, next_page_{0};
  bool is_listing_changed_ = false, is_listing_all_ = false;
  std::map<correlation_id, open_call> calls_; ///< in the order of their deadlines
  std::vector<call_effect> unsent_;
};

} // namespace burrow
