// The state of an upgrade, from what each node reports: whether it can be finalized, and when that happens by itself.
#pragma once

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// What a node says about itself.
struct upgrade_report {
  std::uint16_t version = 0; ///< the cluster version that it has stored
  std::uint64_t uptime_s = 0;
  std::optional<std::uint64_t> finalize_after_s; ///< no value: upgrade.finalize is manual
  std::vector<std::uint16_t> shards_behind;      ///< replicas that still run an earlier version than the node supports
  bool operator==(const upgrade_report&) const = default;
};

[[nodiscard]] std::string encode_upgrade_report(const upgrade_report& report);
[[nodiscard]] std::optional<upgrade_report> decode_upgrade_report(std::string_view text);

struct upgrade_node {
  std::string name, program;
  bool alive = false;
  std::uint16_t supported = 0; ///< the highest version that its program supports
  std::optional<upgrade_report> report;
};

struct upgrade_state {
  std::uint16_t version = 0;   ///< the cluster version
  std::uint16_t supported = 0; ///< by this node's program
  bool has_leader = true;      ///< whether shard 0 has one
  std::vector<upgrade_node> nodes;

  [[nodiscard]] bool is_finalized() const { return version >= supported; }
  /// Whether it is finalized, every node has stored that, and every shard has switched.
  [[nodiscard]] bool is_complete() const;
  /// Why it cannot be finalized now, and what to do; empty if it can, or already is.
  [[nodiscard]] std::string obstacle() const;
  /// Seconds until it is finalized automatically, if no node restarts. No value if that will not happen.
  [[nodiscard]] std::optional<std::uint64_t> automatic_in_s() const;
  /// Shards with a replica that has not switched, in ascending order.
  [[nodiscard]] std::vector<std::uint16_t> shards_behind() const;
};

/// The schema Upgrade, without `last_backup`.
[[nodiscard]] nlohmann::ordered_json upgrade_json(const upgrade_state& state);

} // namespace burrow
