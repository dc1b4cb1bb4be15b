// One group while something changes in it: who comes next, who follows, and its turn in line. Private to groups.cpp.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace burrow::queue {

class opened_group {
 public:
  opened_group(work& w, queue_state& q, group_mode mode, const std::string& name)
      : now(w.groups().open(key::message_group(q.record.number, mode, name)))
      , w_(w)
      , q_(q)
      , mode_(mode)
      , name_(name) {}
  group_record& now;

  /// One that comes after the next message.
  void add_follower(place at);
  void remove_follower(place at);
  /// The first follower becomes the next message, which lay at `after`; false: there is none.
  bool advance(place after);
  /// At most `most` that lie behind `after`, and one at least if there is any.
  [[nodiscard]] std::vector<place> followers(place after, std::size_t most);

  [[nodiscard]] bool is_at_bound() const;
  /// Puts the group at the end of the line if it has something to give, and may.
  void line_up();
  void leave_line();

  /// In line, or not any more: a turn, or a message at its place.
  void enter(std::uint64_t at, std::string_view name = {});
  void leave(std::uint64_t at, std::string_view name = {});

 private:
  [[nodiscard]] std::string follower(place at) const { return key::follower(q_.record.number, mode_, name_, at); }
  [[nodiscard]] draft::page keys_behind(place after, std::size_t most);
  /// Followers with keys come into the record, now that it names none.
  void refill(place after);

  work& w_;
  queue_state& q_;
  const group_mode mode_;
  const std::string& name_;
};

} // namespace burrow::queue
