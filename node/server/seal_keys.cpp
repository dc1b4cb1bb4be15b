#include "node/server/seal_keys.hpp"

#include "node/base/files/data_directory.hpp"

#include <fmt/format.h>

#include <cstdlib>

namespace burrow {
namespace {

constexpr std::string_view seal_prefix = "seal/";
/// A node that starts replays its log first, and serves nobody without them.
constexpr std::chrono::seconds seal_keys_awaited{10};

} // namespace

result<std::vector<seal_key>> seal_keys(caf::actor_system& system, metadata_reach metadata) {
  metadata.patience = seal_keys_awaited;
  const auto found = read_or_found(system, metadata, std::string(seal_prefix), fmt::format("{}{:010}", seal_prefix, 1),
                                   random_bytes(32));
  if (!found && found.error() == errc::unavailable)
    return error{
        errc::unavailable,
        fmt::format(
            "shard 0, which stores the key that seals receipts, is out of service; see the log for the cause. {}",
            damaged_metadata_remedy)};
  if (!found) return found.error();
  std::vector<seal_key> keys;
  for (const auto& [key, value] : *found)
    keys.push_back({static_cast<std::uint32_t>(std::strtoul(key.c_str() + seal_prefix.size(), nullptr, 10)), value});
  return keys;
}

} // namespace burrow
