// Groups of messages in the line of their queue. A take goes through the line from its front. A message without a group
// stands in it by itself; a group stands there once, however many messages it has, and not at all while it may give
// none. In `fifo` that is where its oldest message lies, as long as that one is visible; in `fair` where its turn is.
// What backlog.cpp does to messages is told here, so that records of groups, followers and the line always agree.
#pragma once

#include "cluster/queue/records/group_records.hpp"
#include "cluster/queue/records/work.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow::queue {

/// By which mode a message stands in line. One without a group, or whose group is no name, stands by itself: `none`.
[[nodiscard]] group_mode mode_of_group(const queue_record& q, const message& m);
[[nodiscard]] inline group_mode mode_of(const queue_record& q, const message& m) {
  return m.attributes.group.empty() || !q.has_groups() ? group_mode::none : mode_of_group(q, m);
}

// Only for messages whose mode is not `none`. `m` is as it is now; of one that goes, as it was.
void group_gains(work& w, queue_state& q, const message& m);
void group_loses(work& w, queue_state& q, const message& m);
/// It was hidden, shown, or claimed, or is not claimed any more.
void group_turns(work& w, queue_state& q, const message& m, bool was_visible, bool was_claimed);

/// Whether a take may have this visible message, whatever stands in line before it.
[[nodiscard]] bool may_be_taken(work& w, queue_state& q, const message& m);
/// Whether no other message of its group comes before it, where there is an order.
[[nodiscard]] bool is_next_of_group(work& w, queue_state& q, const message& m);

/// A group at the front of the line, by its turn: the place of the message that it gives. Nothing: it has left the line
/// for having as many in flight as it may, or has let others pass for holding much more than they do.
[[nodiscard]] std::optional<place> take_turn(work& w, queue_state& q, const std::string& group);
/// The message is about to be taken: the group gets in line again at the end when it has another.
void end_turn(work& w, queue_state& q, const std::string& group);

/// Places that follow this one in its group, in order: at most `most`, and one at least if there is any.
[[nodiscard]] std::vector<place> followers_of(work& w, queue_state& q, const std::string& group, place after,
                                              std::size_t most);

/// The settings say another mode, or let groups claim more, than those by which the queue's messages stand in line.
/// Clock entries index them anew (regroup()).
void begin_regroup(work& w, queue_state& q, group_mode was);
/// Goes on with that, in all queues, at most `messages_max` messages.
void regroup(work& w, std::size_t messages_max);

} // namespace burrow::queue
