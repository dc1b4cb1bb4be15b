// The records of groups that an entry has to do with, as this entry sees them: a take opens each several times, but it
// is decoded and stored once.
#pragma once

#include "cluster/queue/records/draft.hpp"
#include "cluster/queue/records/group_records.hpp"

#include <map>
#include <string>

namespace burrow::queue {

class open_groups {
 public:
  explicit open_groups(draft& state)
      : state_(state) {}

  /// Loaded when it is first asked for; without a next message if there is none. The reference stays good until
  /// store().
  [[nodiscard]] group_record& open(const std::string& key);
  /// Hands what has changed to the draft, and begins anew.
  void store();
  /// The draft is what it was when store() was last called.
  void roll_back() { close_all(); }

 private:
  struct slot {
    std::string stored; ///< its bytes in the draft; empty = none
    group_record now;
  };

  void close_all();

  draft& state_;
  std::map<std::string, slot, key_order> open_;
  decltype(open_)::iterator last_ = open_.end(); ///< one message opens its group several times in a row
};

} // namespace burrow::queue
