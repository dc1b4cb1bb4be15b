// Formats of a data directory: what a program must know to read it. The number stands in the node's record.
#pragma once

#include "cluster/storage/keys.hpp"

namespace burrow::keys {

/// The keys of `format_version`, but shards may run this version of the queue machine (version.hpp), whose number
/// the format has. A program that knows only a format before refuses the directory by this; it would take such shards
/// for damaged.
[[nodiscard]] constexpr std::uint32_t format_of_machine(std::uint16_t version) {
  return version > format_version ? version : format_version;
}
inline constexpr std::uint32_t format_latest = 13;

[[nodiscard]] constexpr bool reads_format(std::uint32_t format) {
  return format >= format_version && format <= format_latest;
}

} // namespace burrow::keys
