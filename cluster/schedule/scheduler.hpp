// Runs the due schedules of the shards that lead on this node. It keeps nothing that matters: a replica reports that
// something is due until that has changed, and the machine refuses a run that is stale.
//
//   shard_is_due --> list the due schedules --> accounts take turns --> read one --> insert --> report a refusal
#pragma once

#include "cluster/schedule/runs.hpp"

#include <deque>
#include <map>
#include <set>

namespace burrow::schedules {

struct account_terms {
  queue::defaults defaults{}; ///< with the account's limits
  bool is_suspended = false;
};

enum class run_result : std::uint8_t { sent, skipped, refused, unknown_time_zone };

struct scheduler_effects {
  struct listing {
    std::uint64_t number = 0;
    shard_id shard;
    queue::list_due_schedules query;
  };
  struct request {
    std::uint64_t number = 0;
    std::shared_ptr<operation> what;
  };
  struct attempt {
    run_result result = run_result::sent;
    duration late{0}; ///< from its due time until it was read
  };
  std::vector<listing> listings; ///< for the local replica; it is asked again if it does not respond
  std::vector<request> requests; ///< for a dispatcher; each must be completed
  std::vector<attempt> attempts; ///< for metrics, like `missed`
  std::uint64_t missed = 0;
};

/// `now` is a steady time.
class scheduler {
 public:
  static constexpr std::size_t running_max = 256, running_per_account_max = 16;

  scheduler(zone_finder find_zone, std::function<account_terms(const tenant_id&)> terms_of)
      : find_zone_(std::move(find_zone))
      , terms_of_(std::move(terms_of)) {}

  void shard_is_due(shard_id shard, duration now);
  /// `page` is null if the query failed.
  void listed(std::uint64_t number, const queue::due_schedules_answer* page, duration now);
  void completed(std::uint64_t number, const operation_result& outcome, duration now);
  [[nodiscard]] scheduler_effects take_effects();

 private:
  using schedule_name = std::pair<queue_ref, std::string>;
  struct shard_listing {
    std::uint64_t number = 0; ///< 0 = none is in flight
    duration next_at{0};
    std::size_t items = 0; ///< so far in this pass
  };
  struct account {
    std::deque<schedule_name> waiting;
    std::size_t running = 0;
    bool has_turn = false; ///< it is in `turns_`
  };
  struct task {
    schedule_name name;
    std::shared_ptr<operation> sent;
    duration late{0};
  };

  void list(shard_id shard, queue::list_due_schedules query, duration now);
  void update_turn(const tenant_id& tenant);
  void send(task current, operation next);
  void on_read(task current, const queue::schedules_answer& found);
  void on_insert(task current, errc problem, duration now);
  void count_change(const task& current);
  void finish(const task& current);
  void finish_after_error(const task& current, duration now);

  zone_finder find_zone_;
  std::function<account_terms(const tenant_id&)> terms_of_;
  std::map<shard_id, shard_listing> shards_;
  std::map<tenant_id, account> accounts_;
  std::deque<tenant_id> turns_;
  std::map<std::uint64_t, task> running_;
  std::set<schedule_name> known_;                         ///< waiting, running or in `failed_`
  std::deque<std::pair<duration, schedule_name>> failed_; ///< not tried again before that time
  std::uint64_t last_number_ = 0;
  scheduler_effects effects_;
};

} // namespace burrow::schedules
