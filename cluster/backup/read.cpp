#include "cluster/backup/read.hpp"

#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>
#include <utility>

namespace burrow::backup {
namespace {

struct wanted_bodies {
  std::vector<body_key> keys;
  body_sum sum;
  bool is_sorted = false;

  void add_for_message(const queue::body_ref& body) {
    keys.push_back({body.index, body.n});
    if (!body.shared) sum.add(body);
  }
  /// The records of shared bodies follow all messages. Such a body is wanted if one of its messages is.
  void add_if_held(const queue::body_ref& body) {
    if (!std::exchange(is_sorted, true)) std::ranges::sort(keys);
    if (std::ranges::binary_search(keys, body_key{body.index, body.n})) sum.add(body);
  }
};

result<std::string> decrypt(const target& from, const manifest& backup, const std::string& name,
                            const std::string& bytes) {
  if (!from.cipher)
    return error{errc::config_invalid,
                 "backup " + backup.id + " is encrypted; pass its key with --key-file, or backup.key_file on a node"};
  auto plain = from.cipher->decrypt(backup.key_id, bytes);
  if (plain) return plain;
  if (plain.code() == errc::corrupt) return error{errc::corrupt, name + " is corrupt: it cannot be decrypted"};
  return error{errc::config_invalid, "wrong key: the key file lacks the key that encrypted backup " + backup.id +
                                         "; use the file of that time"};
}

/// Returns false if the object is damaged and the visitor has a report for that.
result<bool> read_object(target& from, const manifest& backup, const std::string& name, const object_ref& expected,
                         const shard_visitor& visitor, const pair_visitor& visit) {
  auto bytes = fetch_object(from, name, expected);
  if (bytes && !backup.key_id.empty()) bytes = decrypt(from, backup, name, *bytes);
  if (!bytes && (bytes.code() != errc::corrupt || visitor.damage == nullptr)) return bytes.error();
  if (!bytes)
    visitor.damage->objects.push_back(bytes.error().context);
  else if (auto visited = for_each_pair(*bytes, visit); !visited)
    return visited.error();
  if (auto observed = visitor.object_read(expected.size); !observed) return observed.error();
  return bytes.ok();
}

/// The outcome for a shard that lacks something because of the latest damaged object.
result<void> note_loss(damage_report& damage, shard_id shard) {
  if (!damage.accepts_loss)
    return error{errc::corrupt,
                 damage.objects.back() + "; choose another backup with --id, or restore the rest with --accept-loss"};
  damage.shards.insert(shard);
  return {};
}

/// Visits what can be decoded of a damaged object. Without its tag, nothing of an encrypted one can be trusted.
result<void> salvage(target& from, const manifest& backup, const std::string& name, const pair_visitor& visit) {
  if (!backup.key_id.empty()) return {};
  const auto bytes = from.get(name);
  if (!bytes) return bytes.code() == errc::corrupt ? result<void>{} : bytes.error();
  static_cast<void>(for_each_pair(*bytes, visit)); // the caller finds out which bodies are lost
  return {};
}

result<wanted_bodies> read_state(target& from, const manifest& backup, const shard_copy& copy,
                                 const shard_visitor& visit) {
  wanted_bodies wanted;
  hash128 state_hash;
  const pair_visitor take = [&](std::string_view key, std::string_view value) -> result<void> {
    state_hash = state_hash + hash_of(key, value);
    const auto body = body_named_by(key, value);
    if (!body) return body.error();
    const bool is_wanted = visit.pair(key, value);
    if (!*body) return {};
    if (key.front() == queue::key::shared_body_family)
      wanted.add_if_held(**body);
    else if (is_wanted)
      wanted.add_for_message(**body);
    return {};
  };
  bool is_whole = true;
  for (std::size_t n = 0; n < copy.state.size(); ++n) {
    const auto intact = read_object(from, backup, state_name(backup.id, copy.shard, n), copy.state[n], visit, take);
    if (!intact) return intact.error();
    if (auto accepted = *intact ? result<void>{} : note_loss(*visit.damage, copy.shard); !accepted)
      return accepted.error();
    is_whole = is_whole && *intact;
  }
  if (is_whole && state_hash != copy.applied.state_hash)
    return error{errc::corrupt, "the state does not match its hash"};
  std::ranges::sort(wanted.keys);
  return wanted;
}

result<void> read_bodies(target& from, const manifest& backup, const shard_copy& copy, const wanted_bodies& wanted,
                         const shard_visitor& visit) {
  body_sum found;
  const pair_visitor take = [&](std::string_view key, std::string_view bytes) -> result<void> {
    const auto body = decode_body_key(key);
    if (!body) return error{errc::corrupt, "the key of a body cannot be decoded"};
    if (!std::ranges::binary_search(wanted.keys, *body)) return {};
    found.add(*body, bytes);
    if (visit.body) visit.body(key, bytes);
    return {};
  };
  bool has_damage = visit.damage != nullptr && visit.damage->shards.contains(copy.shard);
  for (const auto& object : copy.bodies) {
    const auto next = std::ranges::lower_bound(wanted.keys, body_key{object.first, 0});
    if (next == wanted.keys.end() || next->index > object.last) continue;
    const auto name = body_name(backup.cluster, copy.shard, object);
    const auto intact = read_object(from, backup, name, object.content, visit, take);
    if (!intact) return intact.error();
    if (*intact) continue;
    has_damage = true;
    // A damaged key must not replace a body of another object.
    const pair_visitor take_own = [&](std::string_view key, std::string_view bytes) {
      const auto body = decode_body_key(key);
      return body && body->index >= object.first && body->index <= object.last ? take(key, bytes) : result<void>{};
    };
    if (auto done = salvage(from, backup, name, take_own); !done) return done;
    if (auto observed = visit.object_read(0); !observed) return observed;
  }
  if (found == wanted.sum) return {};
  return has_damage ? note_loss(*visit.damage, copy.shard)
                    : error{errc::corrupt, "the bodies do not match the messages"};
}

} // namespace

result<void> read_shard(target& from, const manifest& backup, const shard_copy& copy, const shard_visitor& visit) {
  const auto wanted = read_state(from, backup, copy, visit);
  auto done = wanted ? read_bodies(from, backup, copy, *wanted, visit) : wanted.error();
  if (done.code() == errc::corrupt) return error{errc::corrupt, about(copy.shard) + done.error().context};
  return done;
}

result<void> load_shard(target& from, const manifest& backup, const shard_copy& copy, store& into,
                        const std::function<bool(std::string_view, std::string_view)>& wanted,
                        const read_observer& observer, damage_report* damage) {
  const auto prefix = keys::prefix(copy.shard, generation{});
  write_batch batch;
  shard_visitor visit;
  visit.damage = damage;
  visit.pair = [&](std::string_view key, std::string_view value) {
    if (!wanted(key, value)) return false;
    batch.put(family::queue, prefix + std::string(key), std::string(value));
    return true;
  };
  visit.body = [&](std::string_view key, std::string_view bytes) {
    batch.put(family::body, prefix + std::string(key), std::string(bytes));
  };
  visit.object_read = [&](std::uint64_t bytes) -> result<void> {
    if (!batch.empty())
      if (auto written = into.write(std::exchange(batch, {})); !written) return written;
    return observer(bytes);
  };
  return read_shard(from, backup, copy, visit);
}

} // namespace burrow::backup
