// Derives thread counts and the sizes of buffers and caches from the settings resources.cores and resources.memory.
#pragma once

#include "node/base/resources/machine.hpp"
#include "node/base/settings/settings.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace burrow {

/// Stands in a setting for `auto` until resolve_automatic_settings(). No range includes it.
inline constexpr std::uint64_t automatic_value = ~std::uint64_t{0};

/// Whether the setting accepts `auto`, which is then also its default.
[[nodiscard]] bool is_automatic(const setting_row& row);
/// The default as users write it: `auto`, or the value.
[[nodiscard]] std::string default_of(const setting_row& row);
/// Replaces each automatic setting that is not set, or is set to `auto`, with its value for this machine and for
/// the volume of the data directory.
void resolve_automatic_settings(loaded_settings& loaded, const machine_resources& machine, std::uint64_t volume_bytes);

/// The sizes that have no setting of their own.
struct node_sizing {
  std::size_t readers = 0;
  int store_jobs = 0;
  std::size_t http_buffer_bytes = 0;
  std::size_t writer_queue_bytes = 0;
  std::size_t shard_cache_bytes = 0;
  std::size_t replication_bytes = 0; ///< in flight from one shard to one follower
};
[[nodiscard]] node_sizing sizing_of(const settings& with, std::uint64_t shards);

/// One line for the log.
[[nodiscard]] std::string sizing_text(const settings& with, const node_sizing& sizes);

} // namespace burrow
