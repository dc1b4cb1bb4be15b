#include "cluster/backup/objects.hpp"

#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"

namespace burrow::backup {

void append_pair(std::string& bytes, std::string_view key, std::string_view value) {
  byte_writer out(bytes);
  out.sized(key);
  out.sized(value);
}

result<void> for_each_pair(std::string_view bytes, const pair_visitor& visit) {
  for (byte_reader in(bytes); !in.done();) {
    const auto key = in.sized();
    const auto value = in.sized();
    if (!in.ok() || key.empty()) return error{errc::corrupt, "an object cannot be decoded"};
    if (auto visited = visit(key, value); !visited) return visited;
  }
  return {};
}

result<std::string> fetch_object(target& from, const std::string& name, const object_ref& expected) {
  auto bytes = from.get(name);
  if (!bytes) return bytes;
  if (bytes->size() != expected.size)
    return error{errc::corrupt,
                 name + " has " + std::to_string(bytes->size()) + " bytes instead of " + std::to_string(expected.size)};
  if (hash_of(*bytes) != expected.hash)
    return error{errc::corrupt, name + " is corrupt: its hash differs from the manifest"};
  return bytes;
}

std::optional<body_key> decode_body_key(std::string_view key) {
  byte_reader in(key);
  const body_key decoded{{in.u64()}, in.u32()};
  return in.done() ? std::optional(decoded) : std::nullopt;
}

result<std::optional<queue::body_ref>> body_named_by(std::string_view key, std::string_view value) {
  if (queue::key::is_leaving(key)) {
    if (const auto leaving = queue::decode_leaving(queue::key::move_of(key), value))
      return std::optional(leaving->moved.what.body);
  } else if (queue::key::is_message(key)) {
    if (const auto stored = queue::decode_message({queue::key::last_number(key)}, value))
      return std::optional(stored->item.body);
  } else if (key.starts_with(queue::key::shared_body_family)) {
    if (const auto shared = queue::decode_shared_body(key, value)) return std::optional(shared->body);
  } else {
    return std::optional<queue::body_ref>{};
  }
  return error{errc::corrupt, "a message cannot be decoded"};
}

void body_sum::add(const queue::body_ref& body) {
  std::string bytes;
  byte_writer out(bytes);
  out.u64(body.index.value);
  out.u32(body.n);
  out.u32(body.size);
  out.hash(body.hash);
  sum_ = sum_ + hash_of(bytes);
}

void body_sum::add(const body_key& key, std::string_view bytes) {
  add({key.index, key.n, static_cast<std::uint32_t>(bytes.size()), hash_of(bytes)});
}

std::string about(shard_id shard) { return "shard " + std::to_string(shard.value) + ": "; }

} // namespace burrow::backup
