// A lookup gives a state that its job has had between the request and the response, and never that of another job with
// its id. The states follow from the logged commands and from the list of messages, not from the stored endings. These
// queues have no ttl and drop nothing, so a message that leaves without a request has become a dead letter.
//
// Only a log entry ends a job. So an ending that was reported before its entry, and could still be undone, is an error,
// and so is any later change that no entry explains.
#pragma once

#include "cluster/queue/types/query.hpp"

#include <functional>
#include <map>
#include <span>

namespace burrow::sim {

/// Seeds from here on were not drawn by earlier releases, so any of them may keep endings.
inline constexpr std::uint64_t first_seed_after_endings = 1'798'800'000'000'000;

class job_lookups {
 public:
  using moment = std::uint64_t; ///< the time of the world, in any unit
  using state_reader = std::function<queue::answer(const queue::query&)>;

  /// For each command that has run on a followed queue.
  void ran(shard_id shard, const queue::command& command, const queue::reply& reply);
  /// After each entry that may have changed the queue.
  void applied(shard_id shard, const queue_ref& name, const state_reader& read, moment now);
  /// Call it when the response arrives. Returns what is wrong, or an empty text.
  [[nodiscard]] std::string check(const queue_ref& name, const queue::get_jobs& request,
                                  const queue::jobs_answer& response, moment started) const;

 private:
  struct job {
    message_id id{};
    bool is_live = false;
    std::optional<queue::job_state> ending{};
    std::string result{};
    instant ended{};
    instant dies_at{};           ///< when the claim of its last attempt runs out
    bool may_be_trimmed = false; ///< it has ended at the horizon or earlier, or can leave without an ending
    bool operator==(const job&) const = default;
    [[nodiscard]] bool explains(const std::optional<queue::job_status>& found) const;
  };
  struct job_version {
    moment since = 0;
    job state{};
  };
  struct job_history {
    job current;
    std::vector<job_version> versions{job_version{}};
    [[nodiscard]] std::span<const job_version> from(moment start) const;
  };
  struct partition {
    std::map<std::string, job_history> jobs;
    void end(const queue::message& item, bool is_done, const std::string& result_text = {});
  };

  [[nodiscard]] bool is_explained(const queue_ref& name, const std::string& id,
                                  const std::optional<queue::job_status>& found, moment started) const;

  std::map<queue_ref, std::map<shard_id, partition>> queues_;
};

} // namespace burrow::sim
