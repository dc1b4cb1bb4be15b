// Which of the reads that could be evaluated comes next, and when they must pause.
//
// Tenants take turns, one read at a time. A turn of the replica ends when its reads have looked at `pairs_max` pairs
// of the state. If reads remain, they continue only after a pause, so that the thread serves heartbeats, commands and
// other actors in between.
#pragma once

#include "cluster/replica/state/loads.hpp"

#include <functional>
#include <list>
#include <map>
#include <optional>

namespace burrow {

struct waiting_read {
  question what;
  std::uint64_t arrival = 0; ///< ascending
  load_holder loads{};       ///< a load refers to it, so reads move between lists only by splicing
};
using read_list = std::list<waiting_read>;

/// Whose share the read uses. Empty for the reads of the cluster itself.
[[nodiscard]] const tenant_id& tenant_of(const queue::query& query);

class read_turns {
 public:
  struct bounds {
    std::size_t pairs_max;
    /// Reads for which something is loaded. That stays in memory until they are answered.
    std::size_t loading_max, tenant_loading_max;
  };
  explicit read_turns(bounds limits)
      : bounds_(limits) {}

  /// Moves the first read of `from` to the end of its tenant's line.
  void add_first_of(read_list& from);

  void begin_turn(duration now);
  /// The read to evaluate now, or null. The caller then calls wait_for_load() or finish().
  [[nodiscard]] waiting_read* next(const std::function<bool(const tenant_id&)>& is_held_back);
  void spend(std::size_t pairs) { pairs_left_ -= std::min(pairs_left_, pairs); }
  /// False if the read may not start its load. It is then evaluated again when it may.
  [[nodiscard]] bool wait_for_load();
  /// The read must have released its loads.
  [[nodiscard]] question finish();

  /// When the replica needs a turn even without an input.
  [[nodiscard]] std::optional<duration> wake(duration now) const { return is_interrupted_ ? now : pause_end_; }
  [[nodiscard]] std::uint64_t pauses() const { return pauses_; }
  void move_all_to(read_list& out);

 private:
  struct line {
    read_list untried, awaiting_load, loading;
  };
  using line_map = std::map<tenant_id, line, std::less<>>;
  struct choice {
    line_map::iterator tenant;
    read_list* list;
    read_list::iterator read;
  };
  [[nodiscard]] bool may_load(const line& reads) const;
  [[nodiscard]] std::optional<choice> first_in(line_map::iterator tenant) const;

  bounds bounds_;
  line_map lines_;                              ///< none is empty
  line_map::iterator next_line_ = lines_.end(); ///< end() means the first
  choice current_{};                            ///< as next() has returned it
  std::size_t loading_ = 0;                     ///< of all lines
  std::size_t pairs_left_ = 0;
  bool is_interrupted_ = false; ///< the last turn has left reads that it could have evaluated
  std::optional<duration> pause_end_;
  std::uint64_t pauses_ = 0;
};

} // namespace burrow
