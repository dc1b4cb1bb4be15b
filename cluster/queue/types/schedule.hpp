// Recurring schedules: their commands, queries and results. See commands/schedules/README.md.
#pragma once

#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace burrow::queue {

inline constexpr std::uint64_t schedules_per_queue_max = 1000, schedules_per_account_default = 1000;
inline constexpr std::size_t schedule_body_bytes_max = 65'536, cron_bytes_max = 512, schedule_word_bytes_max = 64;
inline constexpr std::uint32_t schedule_every_s_min = 10, schedule_every_s_max = 366 * 86'400;
inline constexpr std::uint32_t schedules_page_max = 1000;
inline constexpr duration schedule_retry_interval{10'000};

/// Either `cron` with `time_zone`, or `every_s`. The machine compares the texts, but never interprets them.
struct schedule_timing {
  std::string cron{}, time_zone{};
  std::uint32_t every_s = 0;
  bool operator==(const schedule_timing&) const = default;
};

struct schedule_message {
  std::string body{};
  std::optional<std::uint32_t> ttl_s{}; ///< 0 = never; without it the queue's default applies
  message_attributes attributes{};
  bool operator==(const schedule_message&) const = default;
};

struct schedule_attempt {
  instant due{}, at{};
  std::string result{}; ///< `sent`, `skipped`, or the reason why nothing was sent
  bool operator==(const schedule_attempt&) const = default;
};

struct schedule {
  queue_ref queue{};
  std::string name{};
  std::uint64_t revision = 0; ///< changes with the definition, but not with a run; unique in the shard
  schedule_timing timing{};
  bool skips_overlap = false, paused = false;
  instant created{};
  instant since{};    ///< due times are later than this, and `every_s` counts from it
  instant due{};      ///< the earliest one that is not settled; no_instant = paused, or the leader has to compute it
  instant retry_at{}; ///< after a refusal; otherwise no_instant
  std::uint64_t missed = 0;
  std::optional<schedule_attempt> last{};
  std::optional<schedule_message> message{}; ///< only if the query asked for it
  bool is_held = false;                      ///< an operator has paused it, so a put does not resume it by default
  bool is_bulk_hold = false; ///< with `is_held`: it was paused with all others, and is resumed with them
  bool operator==(const schedule&) const = default;
};

/// What the leader computed from a schedule. Unless the schedule still has `revision` and `expected`, a command with it
/// fails with etag_mismatch.
struct schedule_run {
  std::string name{};
  std::uint64_t revision = 0;
  instant expected{};       ///< schedule::due as it was read
  instant due{};            ///< the time that runs
  instant next{};           ///< the one after it; no_instant = unknown
  std::uint64_t missed = 0; ///< due times before `due` that are not settled
  bool operator==(const schedule_run&) const = default;

  /// A client has asked for it (version_job_progress). It settles no due time, and ignores a pause.
  [[nodiscard]] bool is_manual() const { return due == no_instant; }
};

/// Part of the log format: never renumber.
enum class schedule_action : std::uint8_t {
  put = 0,
  set_paused = 1,
  erase = 2,
  skip = 3,    ///< settles `run.due` without a message
  postpone = 4 ///< `run.due` becomes the due time, and is tried again later if it has passed
};

/// Reply: done_reply, with `changed` if the schedule is new. Problems: schedule_not_found, quota_exceeded,
/// invalid_name, invalid_parameter (a delivery queue), partitioned (the message has a group), group_required,
/// body_too_large, ttl_too_long, etag_mismatch, busy.
struct change_schedule {
  schedule_action action = schedule_action::put;
  /// Its name is always required. A put may give `due` as the first due time after `expected`, which saves the leader
  /// an entry.
  schedule_run run{};
  schedule_timing timing{};
  schedule_message message{};
  bool skips_overlap = false, paused = false;
  std::string result{}; ///< of `postpone`; empty = the last attempt stays
  defaults fallback{};
  /// In the log: of this shard, 0 = no limit. Before that: of the account, as for `fallback`.
  std::uint64_t schedules_max = 0;
  /// From version 7: with `paused` it sets schedule::is_held, and a put without `paused` ends such a pause.
  bool sets_hold = false;
  bool is_bulk_hold = false; ///< for a schedule that `sets_hold` pauses
  bool operator==(const change_schedule&) const = default;
};

/// A page of a queue's schedules, ordered by name.
struct list_schedules {
  std::string name{}; ///< only this one; empty = all
  std::string after{};
  std::uint32_t limit = schedules_page_max;
  bool with_messages = false;
  bool operator==(const list_schedules&) const = default;
};
struct schedules_answer {
  std::vector<schedule> items{};
  bool more = false; ///< `items` is then not empty
  instant now{};
  bool operator==(const schedules_answer&) const = default;
};

struct due_schedule {
  queue_ref queue{};
  std::string name{};
  instant at{};
  std::uint64_t revision = 0;
  bool operator==(const due_schedule&) const = default;
};
/// A page of the shard's schedules that need the leader now, earliest first. Names no queue.
struct list_due_schedules {
  instant after{}; ///< with `after_revision`: the last item of the previous page
  std::uint64_t after_revision = 0;
  bool operator==(const list_due_schedules&) const = default;
};
struct due_schedules_answer {
  std::vector<due_schedule> items{}; ///< at most schedules_page_max
  bool more = false;                 ///< `items` is then not empty
  bool operator==(const due_schedules_answer&) const = default;
};

[[nodiscard]] bool is_valid(const schedule_timing& timing);
/// Whether every value is within its limit, except for the attributes of the message and `fallback`.
[[nodiscard]] bool is_valid(const change_schedule& command);
/// What a schedule counts towards the stored bytes of its account.
[[nodiscard]] std::uint64_t counted_bytes(const schedule_message& message);

} // namespace burrow::queue
