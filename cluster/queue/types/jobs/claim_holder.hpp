// The worker that holds the claim of a message (version_0_9). It is stored with the message, because a node's memory
// is limited, and is lost with its host.
#pragma once

#include "cluster/base/time.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace burrow::queue {

inline constexpr std::size_t worker_name_bytes_max = 64;

/// Printable ASCII, so that a name is safe in a header and on a terminal.
[[nodiscard]] inline bool is_worker_name(std::string_view name) {
  return !name.empty() && name.size() <= worker_name_bytes_max &&
         std::ranges::all_of(name, [](char c) { return c >= ' ' && c <= '~'; });
}

struct claim_holder {
  std::string worker; ///< users' text; never empty
  instant claimed;
  instant heard;     ///< the claim, or its last extension with a receipt
  instant started{}; ///< no_instant until the worker reports that the job runs
  bool operator==(const claim_holder&) const = default;
};

} // namespace burrow::queue
