// The queries that one node sends to the others on behalf of an operator or a background job (proto/status.proto).
// node/admin/api/admin_api.cpp replies to them. A node replies to a query that it does not know with an empty text.
#pragma once

#include "cluster/base/ids.hpp"

#include <map>
#include <string>
#include <variant>

namespace burrow::codec {

/// The queries without arguments. The numbers are sent between nodes.
enum class simple_query : std::uint8_t {
  unknown = 0,
  load = 1,
  doctor = 2,
  upgrade = 3,
  refusals = 4,
  backup_finished = 5, ///< tells the node to read the backup's status from the registry
  directory_identity = 6,
};

struct history_query {
  std::uint64_t seconds = 0;
  bool operator==(const history_query&) const = default;
};

struct takers_query {
  hash128 queue;
  bool operator==(const takers_query&) const = default;
};

struct audit_query {
  std::string since; ///< RFC 3339, in UTC; empty: all
  std::string about; ///< occurs anywhere in the line, ignoring case
  std::uint64_t limit = 100;
  // For the next page: leave out later entries, and the newest `skip` entries at exactly this time.
  std::string until{};
  std::uint64_t skip = 0;
  bool operator==(const audit_query&) const = default;
};

struct sign_outs_query {
  std::string entry; ///< to add to the node's list; empty: return the list
  bool operator==(const sign_outs_query&) const = default;
};

struct checkpoint_query {
  /// The numbers are sent between nodes.
  enum class kind : std::uint8_t { create = 1, scan = 2, drop = 3 };

  kind action = kind::drop;
  std::uint64_t cut = 0;
  std::map<shard_id, log_index> barriers{}; ///< create: the entry that each shard's state must include
  // scan: a range of a column family, and the position of the requested slice in the encoded page.
  std::uint8_t family = 0;
  std::string from{}, to{};
  std::uint64_t offset = 0;
  bool operator==(const checkpoint_query&) const = default;
};

/// What an account has sent and received through the node.
struct traffic_query {
  std::string account;
  bool operator==(const traffic_query&) const = default;
};

using admin_query = std::variant<simple_query, history_query, takers_query, audit_query, sign_outs_query,
                                 checkpoint_query, traffic_query>;

} // namespace burrow::codec
