// What all queues of the cluster hold and do, kept in memory for whoever looks: lists of a hundred thousand are sorted
// and searched here, not by asking the shards each time. A job asks them while somebody looks, and else once a
// minute, for the history; a shard that nothing was written to since is not asked again.
#pragma once

#include "actors/common/shell.hpp"
#include "cluster/placement/route.hpp"
#include "cluster/queue/types/effect.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/queues/queue_history.hpp"
#include "node/admin/survey/survey.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

class list_cursor;

struct survey_options {
  const shard_client& shards;
  clock_source clock;
  bool (*has_deny_policy)(const queue::settings&) = nullptr;
  std::size_t examined_max = 0; ///< limits.scan_queues
};

class queue_survey {
 public:
  /// With more queues than this nothing is kept for a node that nobody watches.
  static constexpr std::size_t unwatched_queues_max = 10'000;

  queue_survey(job_runner& jobs, survey_options options);
  queue_survey(const queue_survey&) = delete;
  queue_survey& operator=(const queue_survey&) = delete;

  /// The last one; waits a moment for the first, or where the last one is old. Null: it takes longer. Any thread.
  [[nodiscard]] std::shared_ptr<const survey> latest();
  /// The same for `doctor`, which waits up to five seconds until no queue's health is unknown.
  [[nodiscard]] std::shared_ptr<const survey> latest_complete();
  /// The last one, however old. Neither waits nor starts a survey.
  [[nodiscard]] std::shared_ptr<const survey> cached();
  [[nodiscard]] queue_history& history() { return history_; }
  [[nodiscard]] const delivery_events& events() const { return events_; }

 private:
  struct seen_shard {
    std::uint64_t applied = 0;
    duration at{0};
  };
  /// With `new_by`, waits until then for a new survey even if the last one is recent.
  [[nodiscard]] std::shared_ptr<const survey> await(std::optional<job::clock::time_point> new_by);
  void run(job& self);
  [[nodiscard]] duration pause() const;
  [[nodiscard]] std::shared_ptr<const survey> take(const survey& before, std::size_t most);
  [[nodiscard]] std::set<shard_id> changed_shards(duration now);
  struct listing {
    queue_list queues;
    std::set<std::pair<tenant_id, shard_id>> asked;
    std::size_t count = 0; ///< of queues, as far as tenants were named
    instant date;          ///< of the last shard that listed queues
  };
  static void follow(list_cursor& cursor, listing& into, std::size_t most);
  [[nodiscard]] std::optional<bool> list_queues(const std::set<shard_id>& of, const queue_list& before,
                                                queue_list& into, std::size_t most);
  /// The date by which the shards go. It differs from this node's clock if that is wrong.
  [[nodiscard]] instant date_at(const clock_reading& own) const;
  [[nodiscard]] bool look_into(queue_list& queues, const std::set<shard_id>& listed, instant now);

  const survey_options o_;
  queue_history history_;
  delivery_events events_;
  std::map<shard_id, seen_shard> seen_;     ///< used only by the job
  std::optional<clock_reading> shard_date_; ///< the last listing::date and when it was read; used only by the job

  std::mutex mutex_;
  std::shared_ptr<const survey> latest_;
  duration looked_at_{-1};      ///< steady; below 0: nobody ever did
  duration ended_{0}, took_{0}; ///< the last one
  bool hurry_ = false;
  std::shared_ptr<job> job_; ///< its progress is the number of finished surveys
};

} // namespace burrow
