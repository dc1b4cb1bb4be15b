// The contents of an object: pairs in ascending order of their keys, each as a sized key and a sized value. Keys are
// relative to their shard and generation. The key of a body is `index:8 n:4`.
//
// Objects are checked with xxh3-128, like everything else that Burrow stores. A cryptographic hash would cost the node
// more, and would stop no attacker, because the manifest is stored in the same place.
#pragma once

#include "cluster/backup/manifest.hpp"
#include "cluster/queue/types/message.hpp"

#include <functional>

namespace burrow::backup {

using pair_visitor = std::function<result<void>(std::string_view key, std::string_view value)>;

void append_pair(std::string& bytes, std::string_view key, std::string_view value);
/// Stops at the visitor's first error. Error: corrupt.
[[nodiscard]] result<void> for_each_pair(std::string_view bytes, const pair_visitor& visit);

/// Reads an object and checks it. Errors: corrupt (missing or damaged), and those of the target.
[[nodiscard]] result<std::string> fetch_object(target& from, const std::string& name, const object_ref& expected);

/// Identifies a body within its shard.
struct body_key {
  log_index index;
  std::uint32_t n = 0;
  auto operator<=>(const body_key&) const = default;
};
[[nodiscard]] std::optional<body_key> decode_body_key(std::string_view key);

/// The body that a pair of the state refers to, if any. Each stored body has exactly one reference that is not
/// `shared`: its only message, or the record that counts its holders. Error: corrupt.
[[nodiscard]] result<std::optional<queue::body_ref>> body_named_by(std::string_view key, std::string_view value);

/// Compares two sets of bodies in constant memory: equal sets have equal sums.
class body_sum {
 public:
  void add(const queue::body_ref& body);
  void add(const body_key& key, std::string_view bytes);
  bool operator==(const body_sum&) const = default;

 private:
  hash128 sum_;
};

/// The prefix for an error about one shard.
[[nodiscard]] std::string about(shard_id shard);

} // namespace burrow::backup
