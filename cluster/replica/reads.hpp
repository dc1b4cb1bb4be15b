// Linearizable reads that wait: for the index that the core says, for that index to be applied, for what they need of
// the state to be loaded. One at a time is tried; applies go on meanwhile.
#pragma once

#include "cluster/replica/context.hpp"

#include <list>
#include <map>
#include <optional>
#include <vector>

namespace burrow {

class read_queue {
 public:
  explicit read_queue(replica_context& with)
      : in_(with) {}

  void add(question what);
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

  /// Whether some were added since the last ask_core().
  [[nodiscard]] bool has_new() const { return !new_.empty(); }
  /// Has the core find the index for each that was added. Only while it leads.
  void ask_core();
  /// What the core found. Returns the answer if there can be none.
  [[nodiscard]] std::optional<answer_effect> indexed(const raft::read_result& found);

  struct answered {
    question what;
    queue::answer found;
  };
  /// begin_pass(), then next_answer() until there is none, tries each once. Errors: of the store.
  void begin_pass() { next_ = waiting_.begin(); }
  [[nodiscard]] result<std::optional<answered>> next_answer();

  /// Nobody is answered any more. Returns who asked, in order.
  [[nodiscard]] std::vector<correlation_id> drop_all();

 private:
  struct waiting_read {
    question what;
    log_index index; ///< 0: not known yet
    load_holder loads;
    bool needs_load = false; ///< and waits for its turn
  };
  using place = std::list<waiting_read>::iterator;
  [[nodiscard]] bool may_be_tried(const waiting_read& r) const;
  [[nodiscard]] result<std::optional<answered>> try_one(place at);

  replica_context& in_;
  std::list<waiting_read> waiting_;
  place next_ = waiting_.end();
  std::vector<place> new_; ///< not yet given to the core
  std::map<raft::read_id, place> at_core_;
  std::size_t loading_ = 0; ///< that have loaded something, or are about to
};

} // namespace burrow
