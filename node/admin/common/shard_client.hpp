// How views and jobs reach the shards. A node implements this with its actors (actor_shards.hpp), and tests with
// replicas in memory.
//
// This header includes the machine's commands. A header that the handlers include only declares the class.
#pragma once

#include "cluster/placement/route.hpp"
#include "cluster/queue/types/message_cursor.hpp"
#include "cluster/replica/effect.hpp"
#include "cluster/replica/replica_status.hpp"

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace burrow {

struct shard_read {
  shard_id shard;
  queue::query query;
  bool want_bodies = false;
};

struct shard_proposal {
  shard_id shard;
  queue::command command;
  std::vector<shared_bytes> bodies{};
};

/// The shards that hold a queue. Its queries and commands are for one partition, even if the layout changes meanwhile.
struct queue_partitions {
  queue_ref name;
  std::vector<shard_id> shards; ///< in the order of the partitions; never empty

  [[nodiscard]] std::size_t size() const { return shards.size(); }
  [[nodiscard]] shard_read query(std::size_t partition, decltype(queue::query::what) request) const {
    return {shards[partition], {name, std::move(request), queue::any_revision}};
  }
  /// The query for the page at a cursor, with hidden messages and without bodies.
  [[nodiscard]] shard_read page_query(std::size_t partition, const queue::message_cursor& cursor, std::size_t limit,
                                      bool newest_first = false) const;
  [[nodiscard]] queue::command command(queue::action action) const {
    return {name, {}, std::move(action), queue::any_revision};
  }
};

/// Thread-safe. A request goes to the leader of its shard, and blocks the caller for a limited time.
class shard_client {
 public:
  static constexpr duration default_timeout = std::chrono::seconds(5);
  /// Gets the index of a read that succeeded, and its result.
  using read_handler = std::function<void(std::size_t, answer_effect&)>;
  using replica_map = std::map<shard_id, replica_status>;

  virtual ~shard_client() = default;

  [[nodiscard]] virtual const placement::routing& routing() const = 0;
  /// Returns whether all reads succeeded. Results arrive in any order.
  virtual bool read(const std::vector<shard_read>& reads, const read_handler& on_result) const = 0;
  /// Returns a reply for each command. They may run in any order. After timed_out, a command may still have run.
  [[nodiscard]] virtual std::vector<result<queue::reply>> propose(std::vector<shard_proposal> commands,
                                                                  duration timeout) const = 0;
  /// The replicas that run on this node, or nothing after a timeout. Unlike a read, this wakes no idle shard.
  [[nodiscard]] virtual std::optional<replica_map> local_replicas() const = 0;

  /// Returns nothing if the read failed, or if its result has another type.
  template <class Result>
  [[nodiscard]] std::optional<Result> read_one(shard_read request) const {
    std::optional<Result> found;
    read({std::move(request)}, [&](std::size_t, answer_effect& response) {
      if (auto* const expected = std::get_if<Result>(&*response.outcome)) found = std::move(*expected);
    });
    return found;
  }
  [[nodiscard]] result<queue::reply> propose_one(shard_id shard, queue::command command) const;

  [[nodiscard]] shard_id home_of(const queue_ref& name) const { return placement::shard_of(name, routing()); }
  /// Returns nothing if the queue's home did not respond.
  [[nodiscard]] std::optional<queue_partitions> partitions_of(const queue_ref& name) const;
  /// Reads the page at a cursor, and advances the cursor. The page may be empty before the end. Returns nothing, and
  /// leaves the cursor as it is, if the shard did not respond.
  [[nodiscard]] std::optional<queue::messages_answer> read_page(shard_read page_query,
                                                                queue::message_cursor& cursor) const;
};

} // namespace burrow
