// Times as the state keeps them.
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/base/time.hpp"
#include "cluster/queue/types/machine_limits.hpp"

namespace burrow::queue {

inline std::uint64_t ms(instant t) { return static_cast<std::uint64_t>(t.ms); }
inline instant read_instant(byte_reader& in) { return {static_cast<std::int64_t>(in.varint())}; }

/// When what is kept of a request is removed. Nothing waits for that moment: whether it counts is compared with its own
/// time. So they are looked at ten seconds' worth together, which costs a quiet shard one entry instead of hundreds.
inline instant removed_at(instant deadline) {
  const auto step = limits::clock_delay_max.count();
  return {(deadline.ms + step - 1) / step * step};
}

} // namespace burrow::queue
