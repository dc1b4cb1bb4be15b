// All inserts of one queue at one dispatcher. They share a job because they must keep their order: of two inserts with
// the same key, the one that arrived first is stored first, even if it has to be sent again. Two rules ensure that.
//
// 1. A partition gets one insert at a time until it has accepted the current revision. From then on it can only reject
//    that revision with `moved`, and does so for all later inserts too.
// 2. When the partitions or `keyed` change, nothing is routed until all inserts in flight have returned.
#pragma once

#include "cluster/routing/inserts/joined_insert.hpp"
#include "cluster/routing/job.hpp"

#include <map>
#include <unordered_map>

namespace burrow::partitioning {

class insert_job final : public job {
 public:
  insert_job(router_counters& counters, std::uint64_t seed)
      : counters_(counters),
        turn_(seed) {}

  void start(queue_context& queue, request what) override;
  /// Takes over an insert that was sent to the home without a layout.
  void adopt(queue_context& queue, const request& what, part_number sent);
  void completed(queue_context& queue, const part& sent, result_ptr outcome) override;

 private:
  struct pending_insert {
    operation_ptr what;
    joined_insert results;
    instant started;
    std::vector<shard_id> tried{}; ///< partitions that have turned its free items away
    unsigned moves = 0;
    [[nodiscard]] const queue::insert& command() const { return std::get<queue::insert>(what->what); }
  };
  /// The items of one request that go to one partition.
  struct chunk {
    request_number request = 0;
    item_list items;
    bool is_free = false;
  };
  struct sent_chunk {
    chunk what;
    std::uint64_t revision = 0;
    instant sent_at;
    bool is_outdated = false; ///< routed by other partitions or another `keyed`
  };
  /// The way to one partition.
  struct lane {
    std::multimap<request_number, chunk> waiting;
    std::size_t in_flight = 0;
    std::uint64_t accepted_revision = 0;
    instant avoided_until; ///< by free items
  };

  item_list add(const request& what, instant now);
  void advance(queue_context& queue);
  void follow_layout(const queue::layout& layout);
  void route(queue_context& queue, request_number number, const item_list& items);
  [[nodiscard]] shard_id choose_free(queue_context& queue, const pending_insert& pending);
  void flush(queue_context& queue, shard_id shard, lane& way);

  void on_reply(queue_context& queue, shard_id shard, const chunk& sent, operation_result& outcome);
  void on_error(queue_context& queue, shard_id shard, const chunk& sent, const error& why);
  [[nodiscard]] bool may_spill(const queue_context& queue, const chunk& sent) const;
  void spill(const queue_context& queue, shard_id from, request_number number, const item_list& items);
  void route_later(request_number number, const item_list& items);
  void fail(queue_context& queue, request_number number, const item_list& items, const error& why);
  void finish_if_complete(queue_context& queue, request_number number);

  router_counters& counters_;
  std::uint64_t turn_;
  std::unordered_map<request_number, pending_insert> pending_;
  std::map<request_number, item_list> unrouted_;
  std::map<shard_id, lane> lanes_;
  std::map<part_number, sent_chunk> in_flight_;
  std::size_t outdated_ = 0;     ///< of in_flight_
  std::vector<shard_id> shards_; ///< and keyed_: what the chunks in the lanes were routed by
  std::size_t keyed_ = 0;
};

} // namespace burrow::partitioning
