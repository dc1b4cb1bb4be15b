// Which proposal goes into the next entry: round robin by tenant, with as many in a row as the tenant weighs, bounded
// in all directions, no tenant with more of what is in flight than it would have beside one of weight 1, while another
// waits (cluster/README.md rule 20). Pure book-keeping.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/replica/effect.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

struct admission_options {
  std::size_t waiting_commands_max; ///< of all tenants; one tenant may have half of them
  std::size_t waiting_bytes_max;    ///< likewise
  std::size_t flight_commands_max;  ///< in entries that are not applied yet
  std::size_t entry_commands_max;
  std::size_t entry_bytes_max;      ///< what is larger gets an entry of its own
  std::size_t entry_work_max;
  static admission_options standard();
};

/// What a proposal counts against admission_options::waiting_bytes_max.
[[nodiscard]] std::size_t waiting_bytes_of(const proposal& p);

class admission {
public:
  explicit admission(admission_options options = admission_options::standard()) : options_(options) {}

  /// Queues a proposal; moves from it only if it is accepted. Error: busy. `unwritten_max`: how many of its
  /// tenant's may be on their way to the disk from now on, times its weight (flight_limit.hpp).
  result<void> add(proposal& what, std::optional<std::size_t> unwritten_max = {});
  /// What the next entry carries, empty if nothing may go now. Counts as in flight until done(). O(commands taken).
  [[nodiscard]] std::vector<proposal> take_entry();
  /// A command of this tenant that take_entry() gave out is on disk here; once for each, before done().
  void written(const tenant_id& tenant);
  /// It is applied or failed.
  void done(const tenant_id& tenant);
  /// Gives up everything that waits.
  [[nodiscard]] std::vector<proposal> drop_all();

  /// The tenant's commands that wait or are not on disk yet, divided by its weight.
  [[nodiscard]] std::size_t backlog_of(const tenant_id& tenant) const;
  [[nodiscard]] std::size_t waiting() const { return waiting_; }
  [[nodiscard]] std::size_t waiting_bytes() const { return bytes_; }
  [[nodiscard]] std::size_t in_flight() const { return flight_; }

private:
  struct waiting_proposal {
    proposal what;
    std::size_t bytes = 0, work = 0;
  };
  struct line {
    std::deque<waiting_proposal> waiting;
    std::size_t waiting_bytes = 0, flight = 0, unwritten = 0;
    std::uint32_t weight = 1, in_a_row = 0;
    std::optional<std::size_t> unwritten_max;
  };
  [[nodiscard]] bool may_go(const line& l) const;

  admission_options options_;
  std::map<tenant_id, line, std::less<>> tenants_; ///< with something waiting or in flight
  std::deque<std::map<tenant_id, line, std::less<>>::iterator> turns_; ///< with something waiting
  std::size_t waiting_ = 0, bytes_ = 0, flight_ = 0;
};

} // namespace burrow
