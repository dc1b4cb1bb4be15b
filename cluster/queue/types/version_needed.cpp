#include "cluster/queue/types/version_needed.hpp"

#include "cluster/queue/types/version.hpp"

namespace burrow::queue {

// Only what is newer than version_oldest_served needs a case here, and no command has such a part yet.
std::uint16_t version_needed(const action& /*command*/) { return version_first; }

error upgrade_required(std::uint16_t version) {
  return {errc::unavailable,
          "This request needs version " + std::to_string(version) +
              " of the queue machine, which is not enabled yet. Upgrade all nodes, run burrow upgrade finalize, then "
              "retry.",
          error_cause::upgrade_pending};
}

} // namespace burrow::queue
