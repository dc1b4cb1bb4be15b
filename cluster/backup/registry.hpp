// What shard 0's registry records about backups, and the decisions that follow from it: who may run a job, when a
// scheduled backup is due, and whether a tenant restore continues an earlier one.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <optional>
#include <string>

namespace burrow::backup {

inline constexpr const char* lease_key = "backup/job";           ///< a `lease`
inline constexpr const char* cancel_key = "backup/cancel";       ///< the decimal `job` that should stop
inline constexpr const char* last_key = "backup/last";           ///< the last complete backup, as the API shows it
inline constexpr const char* scheduled_key = "backup/scheduled"; ///< when the last one to `backup.to` began, in ms
inline constexpr const char* restore_key = "backup/restore";     ///< a `restore_record`
inline constexpr const char* problem_key = "backup/problem";     ///< what went wrong with the latest one to `backup.to`
/// Where the check of shared objects stopped, in `backup.to` and in any other target.
inline constexpr const char *checked_key = "backup/checked", *checked_elsewhere_key = "backup/checked-elsewhere";

inline constexpr duration lease_length{30'000};

/// One backup or tenant restore runs at a time. The lease is changed only by compare-and-swap, and stays in the
/// registry after its job, so that every node can show the result.
struct lease {
  std::uint64_t job = 0; ///< random
  node_id node;
  instant began, until; ///< by the coordinator's clock; once the job has finished, `until` is that time
  bool finished = false;
  std::string status; ///< for the API; not interpreted here
  bool operator==(const lease&) const = default;

  [[nodiscard]] bool is_running(instant now) const { return !finished && now < until; }
  /// `self` must not be running a job. Its own lease is then from before a restart.
  [[nodiscard]] bool may_be_taken(node_id self, instant now) const { return !is_running(now) || node == self; }
};

[[nodiscard]] std::string encode(const lease& value);
/// Anything else, including an empty value, is a lease that has expired.
[[nodiscard]] lease decode_lease(std::string_view bytes);

/// When to start the next scheduled backup. After a job that did not satisfy the schedule, the next one waits a little,
/// so that a broken target does not hold up moves all the time.
[[nodiscard]] instant next_backup_time(instant last_success, instant last_job_end, duration every, instant now);

/// The latest tenant restore.
struct restore_record {
  hash128 request; ///< of the backup's id, the tenant and the account
  std::uint64_t life = 0;
  bool finished = true;
  bool operator==(const restore_record&) const = default;

  /// Only the latest restore can continue, because shards ignore the numbers of an earlier life.
  [[nodiscard]] bool is_continued_by(const hash128& next) const { return !finished && request == next; }
  /// The record of a restore that starts now.
  [[nodiscard]] restore_record followed_by(const hash128& next, instant now) const;
};

[[nodiscard]] std::string encode(const restore_record& value);
[[nodiscard]] restore_record decode_restore_record(std::string_view bytes);

} // namespace burrow::backup
