// Chooses the recipients of each insert into a topic, and chooses again if the topic has changed. A deterministic state
// machine without I/O, which the dispatcher drives (README.md).
#pragma once

#include "cluster/queue/types/version.hpp"
#include "cluster/routing/router.hpp"
#include "cluster/routing/topics/split_batch.hpp"
#include "cluster/routing/topics/topic_cache.hpp"

#include <deque>
#include <map>
#include <set>

namespace burrow::publishing {

using partitioning::operation_ptr;
using partitioning::request_number;
using partitioning::result_ptr;
/// Chosen by the publisher, from 1.
using step_number = std::uint64_t;

struct publisher_options {
  filter_compiler compile = nullptr; ///< required once a subscription has a filter
  std::size_t cache_bytes_max = std::size_t{16} << 20U;
};

/// Run the operation, and report exactly one result with completed().
struct send_step {
  step_number step = 0;
  operation_ptr op;
};
/// Emitted exactly once for each request that is not withdrawn.
struct finish_publish {
  request_number request = 0;
  result_ptr outcome;
};
using effect = std::variant<send_step, finish_publish>;

/// Whether an insert stored nothing because it lacks the current recipients. Pass it to start() then.
[[nodiscard]] bool needs_recipients(const operation_result& outcome);

/// Times are those of a monotonic clock, and are never no_instant.
class publisher {
 public:
  explicit publisher(const publisher_options& options);

  /// Whether it is an insert into a queue that was a topic when it was last read.
  [[nodiscard]] bool wants(const operation& op) const {
    return std::holds_alternative<queue::insert>(op.what) &&
           (cache_.contains(op.queue) || (!lines_.empty() && lines_.contains(op.queue)));
  }
  /// The operation must be an insert, and is not modified. Request numbers ascend in the order of arrival.
  void start(request_number request, operation_ptr op, instant now);
  void completed(step_number step, result_ptr outcome, instant now);
  /// Sends nothing more for the request. An attempt that is on its way may still be stored.
  void withdraw(request_number request);
  void tick(instant now);

  /// When to call tick(); no_instant = never.
  [[nodiscard]] instant next_deadline() const { return turns_.empty() ? no_instant : turns_.begin()->first; }
  /// Carry them out in order. Calling the publisher meanwhile is allowed.
  [[nodiscard]] std::vector<effect> take_effects();
  [[nodiscard]] bool has_effects() const { return !effects_.empty(); }
  [[nodiscard]] std::size_t cached_bytes() const { return cache_.bytes(); }

 private:
  struct publish_request {
    operation_ptr op;
    step_number began_after = 0; ///< the last step before it started
    topic_ptr topic{};           ///< for its next or current attempt; null = the queue is no topic
    bool is_fresh = false;       ///< `topic` was read after the request began
    unsigned attempts = 0;
    std::unique_ptr<split_batch> batch{}; ///< once it is sent in parts
    bool is_held = false;                 ///< it waits for an earlier request in `lines_`
  };
  /// A tenant that has recently spent time on filters.
  struct tenant_pace {
    std::int64_t paid_at_ns = 0;
    std::deque<request_number> waiting{};
  };

  void look_up_topic(request_number number);
  void read_topic(request_number number);
  void topic_read(const queue_ref& name, step_number step, const operation_result& outcome);
  [[nodiscard]] result<topic_ptr> learn_topic(const queue_ref& name, step_number step,
                                              const queue::subscriptions_answer& listed);
  void attempt_in_turn(request_number number);
  void attempt(request_number number);
  void send(request_number number, operation_ptr op);
  void part_completed(request_number number, result_ptr outcome);
  /// Whether an earlier request is in the line of its topic. If so, it joins that line.
  [[nodiscard]] bool join_line(request_number number);
  void leave_line(const queue_ref& topic, request_number number);
  void refuse_held_behind(request_number number);
  void resume_held();
  void retry(request_number number);
  void finish(request_number number, result_ptr outcome);

  void charge(const tenant_id& tenant, std::uint64_t units);
  /// When the tenant may evaluate filters again.
  [[nodiscard]] static instant next_turn(const tenant_pace& pace);

  filter_compiler compile_;
  topic_cache cache_;
  instant now_;
  step_number last_step_ = 0;
  std::unordered_map<request_number, publish_request> requests_;
  std::unordered_map<step_number, request_number> attempts_;
  std::unordered_map<step_number, queue_ref> reads_;
  std::unordered_map<queue_ref, std::vector<request_number>> readers_; ///< they share one read of their topic
  /// For each topic with a split batch under way: that batch, and the later requests, which must not overtake it.
  std::unordered_map<queue_ref, std::set<request_number>> lines_;
  std::deque<request_number> released_; ///< held requests whose turn has come; empty between calls
  std::unordered_map<tenant_id, tenant_pace> paces_;
  std::multimap<instant, tenant_id> turns_; ///< exactly one for each tenant in `paces_`
  std::vector<effect> effects_;
};

} // namespace burrow::publishing
