// The query that lists the endings of a queue, newest first (version_0_7).
#pragma once

#include "cluster/queue/types/jobs/status.hpp"

#include <compare>

namespace burrow::queue {

inline constexpr std::uint32_t ending_page_items_max = 100;
/// One query examines at most this many endings, and stops once they have this many bytes.
inline constexpr std::size_t ending_page_examined_max = 1000, ending_page_bytes_max = limits::mib;

/// The position of an ending in the index by time. All partitions share this order, so one position is a cursor for the
/// whole queue, and stays valid when partitions are added.
struct ending_position {
  instant ended{};
  std::uint32_t bytes = 0;
  std::string id{}; ///< the shown one
  auto operator<=>(const ending_position&) const = default;
};

/// ~finished. Answer: endings_answer.
struct list_endings {
  std::optional<job_state> state{};        ///< nothing = all
  std::optional<ending_position> before{}; ///< its time is a date; nothing = from the newest on
  std::uint32_t limit = ending_page_items_max;
  bool operator==(const list_endings&) const = default;
};

struct listed_ending {
  ending_position position;
  job_status job;
  bool operator==(const listed_ending&) const = default;
};

struct endings_answer {
  std::vector<listed_ending> items;      ///< may be empty before the end
  std::optional<ending_position> next{}; ///< the last one examined; nothing = no ending follows
  instant kept_since{};                  ///< as in ending_totals
  std::uint32_t keep_finished_s = 0;
  bool operator==(const endings_answer&) const = default;
};

} // namespace burrow::queue
