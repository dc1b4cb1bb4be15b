// The messages that entries have written, for queues on which a long search has found nothing and waits. When that
// search is woken, only those messages can match, so it need not examine the others again.
//
// It is taken from the deltas, so no command can forget to report a change. It is no part of the state: a search
// that is older than what is kept here, or than this leader, examines the whole queue.
#pragma once

#include "cluster/queue/types/query.hpp"
#include "cluster/queue/types/view.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace burrow {

class message_writes {
 public:
  /// Keeps the writes to this queue after `mark.index`, which is the last applied one, for as long as a poll can wait.
  void follow(const queue::search_mark& mark, bool match_hidden, duration now);
  void note(log_index index, const queue::delta& changes, duration now);
  /// For list_messages::written. It may name messages that do not match.
  [[nodiscard]] std::optional<std::vector<place>> since_last_search(const queue::list_messages& search) const;

 private:
  struct write {
    log_index index;
    place at;
    std::uint64_t meta_bits; ///< a Bloom filter of the message's metadata
  };
  struct history {
    log_index after;         ///< `writes` is complete for the entries after this one
    bool has_hidden = false; ///< otherwise it leaves out claims and delays, which are most writes
    duration last_search{0};
    std::deque<write> writes; ///< oldest first
  };
  void note_change(log_index index, const queue::delta::change& change);

  std::map<std::uint64_t, history> queues_; ///< by the queue's number
  duration next_cleanup_{0};
};

} // namespace burrow
