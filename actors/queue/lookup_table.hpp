// The job lookups of one queue actor, and when each of them reads. Pure.
//
//   add() --> in line --start_read()--> reading --hold()--> held --wake_*()--> in line
//
// A lookup is registered before its first read. If it is woken while it reads, the result may be older than the event,
// so hold() puts it back in line. Only wake_all() takes time in proportion to the number of lookups.
#pragma once

#include "cluster/base/time.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace burrow {

class lookup_table {
 public:
  using key = std::uint64_t;
  /// The id of a dispatcher, and its number for the request.
  using origin = std::pair<std::uint64_t, std::uint64_t>;

  /// Workers share the shard's limit on reads, so thousands of lookups must not read at once.
  static constexpr std::size_t reads_max = 32;

  /// `job_id` is empty if the lookup does not wait.
  void add(key lookup, origin from, std::string job_id);
  void remove(key lookup);

  /// The oldest lookup in line, if there is room for its read.
  [[nodiscard]] std::optional<key> start_read();
  /// Ends the read of a lookup whose job is still live.
  void hold(key lookup, duration until);

  void wake_job(const std::string& job_id);
  /// False if the request is not in the table.
  bool wake_request(origin from);
  void wake_due(duration now);
  void wake_all();

  /// duration::max() if no lookup is held.
  [[nodiscard]] duration next_due() const { return held_.empty() ? duration::max() : held_.begin()->first; }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] bool has_waiters() const { return !by_job_.empty(); }

 private:
  enum class stage : std::uint8_t { in_line, reading, woken_while_reading, held };
  struct entry {
    origin from;
    std::string job_id;
    stage at = stage::in_line;
    duration until{0}; ///< while it is held
  };

  void wake(key lookup);
  void leave_stage(key lookup, const entry& state);

  std::map<key, entry> entries_;
  std::map<origin, key> by_origin_;
  std::set<std::pair<std::string, key>> by_job_;
  std::set<key> line_;
  std::set<std::pair<duration, key>> held_;
  std::size_t reads_ = 0;
};

} // namespace burrow
