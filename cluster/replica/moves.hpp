// Moves between shards and steps of tasks, as far as a leader drives them: what leaves is read and handed over, what
// has arrived is to be logged as left, tasks get their steps. Nothing is kept that the state does not have (mover.hpp).
// What is to be logged is only said here: the replica proposes.
#pragma once

#include "cluster/queue/machine.hpp"
#include "cluster/replica/mover.hpp"
#include "cluster/replica/reads.hpp"

#include <map>
#include <optional>
#include <variant>
#include <vector>

namespace burrow {

class move_driver {
 public:
  /// Reads what leaves, and what tasks will meet, through `reads`; calls of other shards become effects.
  move_driver(replica_context& with, read_queue& reads);

  // Replies that wait until what their command has begun to move has left, or for a second.
  void expect(correlation_id who, const queue::reply& reply);
  void reply(reply_effect what);
  void reply_overdue() { push(held_.overdue(in_.now.steady)); }

  // Moves.
  void note(shard_id to) { moves_.note(to); }
  void note_open(shard_id to) { moves_.note_open(to); }
  /// Gives up late calls and begins to read what is to be sent next. False if nothing is.
  bool start_reads();
  [[nodiscard]] std::optional<mover::settled> take_settled() { return moves_.take_settled(); }
  void left(const queue::left& applied);

  // Outcomes of its own reads and calls. They return a task whose next step is to be proposed.
  [[nodiscard]] static bool is_own(correlation_id read);
  [[nodiscard]] std::optional<queue::task_id> read_done(answer_effect found);
  [[nodiscard]] std::optional<queue::task_id> called(correlation_id call, const result<queue::answer>& outcome);
  [[nodiscard]] std::optional<queue::task_id> called(correlation_id call, const result<queue::reply>& outcome);

  // Tasks.
  void start_tasks(const queue::pending_work& due);
  [[nodiscard]] bool is_driving(queue::task_id task) const { return tasks_.contains(task); }
  [[nodiscard]] queue::command next_step(queue::task_id task);
  void step_applied(queue::task_id task) { tasks_.erase(task); }
  void put_off(queue::task_id task);

  /// When there is something to do because of time; `drives`: not only for replies that wait.
  [[nodiscard]] std::optional<duration> wake(bool drives) const;
  /// Leadership has ended: all replies that wait are given.
  void clear();

 private:
  struct driven_task {
    queue_ref queue;
    bool busy = false; ///< something of it is under way; else it waits until not_before
    duration late{0};  ///< when calls are given up
    duration not_before{0};
    std::vector<place> taken;
    std::size_t calls = 0; ///< open ones
    std::uint64_t upto = 0;
    std::optional<queue::part_report> report{};
  };
  struct part_call {
    queue::task_id task;
    shard_id to;
  };
  struct name_call {
    queue::task_id task;
    shard_id to;
    std::vector<place> places;
    queue::query query{}; ///< kept for the other partitions of the queue; empty in the calls to them
  };
  using read_purpose = std::variant<shard_id, queue::task_id>;

  void push(std::vector<reply_effect> replies);
  /// Loads the bodies up to `body_bytes_max` too; 0 = none.
  void start_read(queue::query what, std::uint32_t body_bytes_max, read_purpose why);
  void send_leaving(shard_id to, answer_effect found);
  [[nodiscard]] std::optional<queue::task_id> ask_for_names(queue::task_id task, const result<queue::answer>& ahead);
  void call_part(queue::task_id task, const queue::look_ahead_answer::part_call& request);
  /// Without a report, the task is put off.
  [[nodiscard]] std::optional<queue::task_id> part_responded(part_call call, std::optional<queue::part_report> report);
  void ask_other_partitions(const name_call& first, const std::vector<shard_id>& shards);
  void put_off_late_tasks();

  replica_context& in_;
  read_queue& reads_;
  mover moves_;
  held_replies held_;
  std::map<queue::task_id, driven_task> tasks_;
  std::map<correlation_id, read_purpose> own_reads_;
  std::map<correlation_id, name_call> name_calls_;
  std::map<correlation_id, part_call> part_calls_;
  std::uint64_t last_read_ = 0, last_call_ = 0;
};

} // namespace burrow
