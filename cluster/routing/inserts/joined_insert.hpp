// Collects the results of an insert's items from its parts, and turns them into one reply.
#pragma once

#include "cluster/routing/inserts/keys.hpp"
#include "cluster/routing/router.hpp"

namespace burrow::partitioning {

class joined_insert {
 public:
  explicit joined_insert(std::size_t items);

  /// Notes what a part's reply says about all its items.
  void add_reply(const queue::insert_reply& reply, const zone_id& zone);
  /// `part_problem` is the problem of the reply that `result` is from.
  void set(std::size_t item, shard_id shard, queue::insert_result result, errc part_problem);
  /// These items have no reply.
  void fail(const queue::insert& whole, const item_list& items, const error& why);

  /// A problem that all items share becomes the problem of the request, and so does an error if no item has a reply.
  [[nodiscard]] result_ptr take_result();

 private:
  void resolve_missing_queue();

  queue::insert_reply reply_;
  std::vector<shard_id> shards_;
  zone_id zone_;
  std::optional<errc> shared_problem_; ///< nothing: no item has a reply yet
  std::optional<error> error_;
};

} // namespace burrow::partitioning
