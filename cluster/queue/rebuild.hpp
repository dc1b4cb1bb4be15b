// A shard's state put together anew from what can be read of a damaged one. Believed are messages, the settings of
// queues, their names and layouts, subscriptions, what leaves for or came from other shards, the marks of wide
// accounts, and the registry; everything that follows from these (counters, names of messages, ready keys, deadlines,
// the holders of shared bodies) is made again by the code that keeps it in a whole state. Left behind is what would be
// wrong by halves: redrive tasks, what queues remember of requests, and replies to gateways.
#pragma once

#include "cluster/queue/machine.hpp"
#include "cluster/queue/rebuild_report.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"

#include <functional>
#include <map>
#include <set>

namespace burrow::queue {

class work;

class rebuilder {
public:
  /// `into` is the new state, empty at first: what take() returns has to be visible there before the next pair().
  /// `at.index` numbers the deadlines and so has to be beyond all that the shard ever numbered; it goes up by one with
  /// each batch. `has_body` says whether a body is there as it was stored.
  rebuilder(apply_meta at, view& into, std::function<bool(const body_ref&)> has_body)
    : at_(at), into_(into), has_body_(std::move(has_body)) {}

  /// Each pair of the old state, in order of keys, the `applied` record left out.
  void pair(std::string_view key, std::string_view value);
  /// Enough for one batch.
  [[nodiscard]] bool full() const {
    return pending_.size() + leaving_.size() + bare_.size() + raw_.size() + subscriptions_.size() + schedules_.size() >=
           batch_max;
  }
  /// The pairs of the new state that follow from what came since the last call.
  [[nodiscard]] std::vector<delta::change> take();
  /// After the last take(). A queue's record says how many messages it had: those that never came are lost, too.
  [[nodiscard]] rebuild_report report() const;

private:
  static constexpr std::size_t batch_max = 500;
  struct old_queue {
    queue_ref ref;
    queue_record record;
    bool opened = false;
    std::uint64_t seen = 0; ///< messages that came, whole or not
  };
  void take_queue(std::string_view key, std::string_view value);
  void take_message(std::string_view key, std::string_view value);
  void take_leaving(std::string_view key, std::string_view value);
  void take_subscription(std::string_view key, std::string_view value);
  void take_schedule(std::string_view key, std::string_view value);
  void take_schedule_message(std::string_view key, std::string_view value);
  void put_leaving(work& w);
  void lose(const queue_ref& of, std::string id, std::string why);

  apply_meta at_;
  view& into_;
  std::function<bool(const body_ref&)> has_body_;
  std::set<std::uint64_t> swept_;                 ///< numbers of purged queues
  std::map<std::uint64_t, queue_ref> registered_; ///< names that the index of deadlines knows
  std::map<std::uint64_t, old_queue> queues_;
  std::vector<old_queue> bare_;                   ///< with settings, and no number
  std::vector<std::pair<std::uint64_t, stored_message>> pending_;
  std::vector<leaving_message> leaving_;          ///< its numbers are in the key
  std::vector<shard_id> leaving_to_;
  std::map<shard_id, pair_record> pairs_;         ///< counted anew
  std::vector<std::uint64_t> without_messages_;   ///< queues with settings, to be written if nothing comes
  std::vector<stored_subscription> subscriptions_;
  std::map<std::string, stored_schedule, std::less<>> awaiting_message_; ///< by the key of the message
  std::vector<std::pair<stored_schedule, schedule_message>> schedules_;
  std::vector<delta::change> raw_;
  rebuild_report report_;
};

} // namespace burrow::queue
