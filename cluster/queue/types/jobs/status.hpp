// The state, progress and result of a job, and the query that reads them (version_0_6). A job is a message, named by
// its shown id. records/endings.hpp keeps the status of those that have ended.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <array>

namespace burrow::queue {

// The machine stores results and progress as text. The gateway checks that they are JSON.
inline constexpr std::size_t job_result_bytes_max = 64 * limits::kib;
inline constexpr std::size_t job_progress_bytes_max = limits::kib;
inline constexpr std::size_t job_lookup_ids_max = 100;
inline constexpr std::size_t job_label_bytes_max = 128;
inline constexpr duration running_time_max = std::chrono::hours(24 * 366);
/// Of the results in the response to one lookup.
inline constexpr std::size_t job_lookup_bytes_max = limits::mib;

/// Part of the disk format: never renumber.
enum class job_state : std::uint8_t {
  visible = 0,
  delayed = 1,
  claimed = 2,
  done = 3,    ///< removed with a receipt, or by a take that deletes only visible messages
  dead = 4,    ///< sent to a dead-letter queue
  deleted = 5, ///< any other requested removal, including a redrive out of the queue
  expired = 6,
  dropped = 7, ///< by drop_oldest
};
inline constexpr std::array<std::string_view, 8> job_state_names{"visible", "delayed", "claimed", "done",
                                                                 "dead",    "deleted", "expired", "dropped"};
[[nodiscard]] constexpr std::string_view name_of(job_state state) {
  return job_state_names.at(static_cast<std::size_t>(state));
}

/// Why the result of a job was not stored. Part of the disk and log formats: never renumber.
enum class result_omission : std::uint8_t { none = 0, quota = 1, low_disk = 2, too_large = 3, invalid = 4 };
inline constexpr std::array<std::string_view, 5> result_omission_names{"", "quota", "low_disk", "too_large", "invalid"};
[[nodiscard]] constexpr std::string_view name_of(result_omission reason) {
  return result_omission_names.at(static_cast<std::size_t>(reason));
}

struct job_status {
  job_state state = job_state::visible;
  message_id id{};            ///< the internal one, which tells apart two jobs of one name
  std::uint32_t attempts = 0; ///< message::claims
  instant created{};
  instant ended{};                ///< no_instant while it is live
  instant due{}, first_claimed{}; ///< while it is live: message::hidden_until and message::first_claimed
  std::string progress{};         ///< empty = none
  std::string result{};           ///< likewise
  result_omission result_omitted = result_omission::none;
  std::optional<job_error> last_error{};
  std::string dead_queue{}, dead_reason{}; ///< if it is dead; the reason as in dead_letter_origin
  bool lacks_result = false;               ///< it has a result, which jobs_answer::limit_results() has left out
  // Of an ending from version_0_9 on.
  std::string kind{}, task_id{};      ///< from its metadata, at most job_label_bytes_max each
  std::optional<duration> running{};  ///< if it is done, and its worker has reported that time
  std::optional<parent_link> parts{}; ///< of a live parent, once it has waited (version_0_10)
  bool operator==(const job_status&) const = default;

  [[nodiscard]] bool has_ended() const { return state >= job_state::done; }
};

/// ~jobs. Answer: jobs_answer.
struct get_jobs {
  std::vector<std::string> ids; ///< at most job_lookup_ids_max
  bool with_results = false;
  bool operator==(const get_jobs&) const = default;
};

struct jobs_answer {
  std::vector<std::optional<job_status>> items; ///< one for each id; nothing = unknown
  instant now{};
  instant kept_since{}; ///< as in ending_totals
  std::uint32_t keep_finished_s = 0;
  bool operator==(const jobs_answer&) const = default;

  /// Leaves out the results that do not fit into job_lookup_bytes_max.
  void limit_results() {
    std::size_t room = job_lookup_bytes_max;
    for (auto& job : items) {
      if (!job) continue;
      if (job->result.size() > room) {
        std::string().swap(job->result);
        job->lacks_result = true;
      }
      room -= job->result.size();
    }
  }
};

/// DELETE ~jobs/ID: erases the ending of a job (version_0_7). Reply: done_reply. Its problem is already_exists if the
/// job is live, and message_not_found if the id is unknown.
struct erase_job {
  std::string id;
  bool operator==(const erase_job&) const = default;
};

/// The endings that a queue stores.
struct ending_totals {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0; ///< as they count towards keep_finished_bytes and the account
  instant kept_since{};    ///< every later ending is kept; no_instant = keep_finished is off
  bool operator==(const ending_totals&) const = default;

  ending_totals& operator+=(const ending_totals& partition) {
    count += partition.count;
    bytes += partition.bytes;
    kept_since = std::max(kept_since, partition.kept_since);
    return *this;
  }
};

} // namespace burrow::queue
