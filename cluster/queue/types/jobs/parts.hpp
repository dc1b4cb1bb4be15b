// The commands and queries of jobs with parts (commands/parts/README.md; version_0_10).
#pragma once

#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/jobs/status.hpp"

#include <array>

namespace burrow::queue {

inline constexpr std::uint32_t parts_max = 100'000;
inline constexpr std::size_t part_page_items_max = 100;
inline constexpr std::size_t tally_batch_max = 256; ///< in one query or command
/// A parent that gets no report for this long sends its parts again.
inline constexpr duration parent_wait = std::chrono::minutes(15);

// ---- from clients ---------------------------------------------------------------------------------------------------

/// In a `change` with a receipt: gives the message a parent_link for this claim.
struct parts_plan {
  std::string queue{};
  std::string group{}; ///< empty = the default
  std::optional<std::uint32_t> total{};
  bool operator==(const parts_plan&) const = default;

  [[nodiscard]] std::string group_for(const message& parent) const {
    if (!group.empty()) return group;
    return parent.attributes.group.empty() ? parent.shown_id() : parent.attributes.group;
  }
};

/// Where a tally has last known its parent to be. The account is that of the tally.
struct parent_address {
  std::string queue{};
  shard_id shard{};
  message_id id{};
  std::uint64_t revision = 0; ///< the message has had at least this one there. Every move raises it
  bool operator==(const parent_address&) const = default;
};

/// The round of a parent from which a request for its tally comes.
struct parts_sender {
  parts_key key{};
  std::uint32_t round = 0;
  parent_address parent{};
  bool operator==(const parts_sender&) const = default;
};

/// Says that the round has sent all its parts. Reply: done_reply. Errors: parts_mismatch, receipt_stale (a later round
/// has begun), parts_unsupported, quota_exceeded.
struct seal_parts {
  parts_sender sender{};
  std::uint32_t total = 0;
  defaults fallback{};
  bool operator==(const seal_parts&) const = default;
};

/// Part of the wire format: never renumber.
enum class part_state : std::uint8_t { live = 0, done = 1, failed = 2 };
inline constexpr std::array<std::string_view, 3> part_state_names{"live", "done", "failed"};

[[nodiscard]] inline part_state part_state_of(const job_status& part) {
  if (!part.has_ended()) return part_state::live;
  const bool is_done = part.state == job_state::done && part.result_omitted == result_omission::none;
  return is_done ? part_state::done : part_state::failed;
}

/// Answer: parts_answer.
struct list_parts {
  parts_key key{};
  std::uint32_t from = 0; ///< the first number
  std::optional<part_state> state{};
  bool operator==(const list_parts&) const = default;
};

struct listed_part {
  std::uint32_t number = 0;
  job_status job{};
  bool operator==(const listed_part&) const = default;
};

struct parts_answer {
  bool is_found = false;
  part_counts counts{};
  std::uint32_t live = 0;
  std::vector<listed_part> items{};    ///< at most part_page_items_max, and about job_lookup_bytes_max of results
  std::optional<std::uint32_t> next{}; ///< nothing = this is the last page
  bool operator==(const parts_answer&) const = default;
};

/// A waiting parent of which no part has ended for an hour, or for its queue's `expected_wait`.
struct stalled_parent {
  std::string id{}; ///< as it is shown
  parent_link link{};
  bool operator==(const stalled_parent&) const = default;
};

/// The parents in a queue, and the tallies of the parts in it.
struct parts_summary {
  std::uint64_t waiting = 0;               ///< they count as delayed too
  std::optional<stalled_parent> stalled{}; ///< one of them; it is noticed up to ten seconds late
  std::uint64_t tallies = 0, tally_bytes = 0;
  bool operator==(const parts_summary&) const = default;

  parts_summary& operator+=(const parts_summary& partition) {
    waiting += partition.waiting;
    if (!stalled) stalled = partition.stalled;
    tallies += partition.tallies;
    tally_bytes += partition.tally_bytes;
    return *this;
  }
};

// ---- between leaders (cluster/replica/part_reporter.hpp). These name no queue ---------------------------------------

struct tally_ref {
  queue_ref queue{}; ///< of the parts
  parts_key key{};
  auto operator<=>(const tally_ref&) const = default;
};

/// An entry has changed a sealed tally.
struct tally_change {
  tally_ref tally{};
  bool is_complete = false;
};

/// It has totals, so it may be lost, repeated or late.
struct tally_report {
  tally_ref tally{};
  parent_address parent{};
  std::uint32_t round = 0;
  part_counts counts{};
  log_index revision{}; ///< the entry that last changed the tally
  bool operator==(const tally_report&) const = default;
};

/// Answer: tallies_answer.
struct list_tallies {
  std::vector<tally_ref> only{};    ///< at most tally_batch_max. If it is empty, a page of all is listed
  std::optional<tally_ref> after{}; ///< of such a page
  bool operator==(const list_tallies&) const = default;
};
struct tallies_answer {
  std::vector<tally_report> items{};
  bool more = false;
  bool operator==(const tallies_answer&) const = default;
};

/// What these reports would do at the parents' shard. Answer: parents_answer.
struct check_parents {
  std::vector<tally_report> reports{};
  bool operator==(const check_parents&) const = default;
};

/// Part of the wire format: never renumber.
enum class parent_status : std::uint8_t {
  current = 0,  ///< the report would change nothing, or the parent may be moving
  outdated = 1, ///< the report has to be logged
  moved = 2,
  gone = 3,
};
struct parent_check {
  parent_status status = parent_status::current;
  parent_address moved_to{};
  bool operator==(const parent_check&) const = default;
};
struct parents_answer {
  std::vector<parent_check> items{}; ///< one for each report
  bool operator==(const parents_answer&) const = default;
};

/// Updates the parents. Reply: done_reply; its problem is busy if some reports have to come again.
struct report_parts {
  std::vector<tally_report> items{};
  bool operator==(const report_parts&) const = default;
};

/// It has no effect if a later round has reached the tally.
struct tally_revision {
  tally_ref tally{};
  std::uint32_t round = 0;
  std::optional<parent_address> moved_to{}; ///< nothing erases the tally, and deletes its live parts
  bool operator==(const tally_revision&) const = default;
};
/// Reply: as for report_parts.
struct revise_tallies {
  std::vector<tally_revision> items{};
  bool operator==(const revise_tallies&) const = default;
};

} // namespace burrow::queue
