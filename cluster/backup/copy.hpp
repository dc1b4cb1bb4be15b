// Copies shards from the nodes' checkpoints into objects, and checks them on the way. It holds one object and one page
// in memory.
#pragma once

#include "cluster/backup/cut.hpp"
#include "cluster/backup/objects.hpp"

namespace burrow::backup {

/// An object below this fraction of the full size is written again together with its neighbours, so that frequent
/// backups do not pile up tiny objects.
inline constexpr std::size_t small_object_divisor = 16;

struct copy_options {
  std::size_t object_bytes = std::size_t{8} << 20; ///< an object is closed once it has this size
  const manifest* previous = nullptr;              ///< the backup whose bodies may be shared
  const listing* existing = nullptr;               ///< its intact objects; required with `previous`
};

/// Fills `out.shards`, and adds to `progress`. `out` must have its id and cluster. Errors: unavailable and corrupt (of
/// a checkpoint), stopped, and those of the target.
[[nodiscard]] result<void> copy_shards(checkpoint_access& cluster, const cut& from, target& to,
                                       const copy_options& options, job_progress& progress, manifest& out);

} // namespace burrow::backup
