#include "cluster/backup/read.hpp"

#include "cluster/queue/state/subscription_records.hpp"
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

result<void> read_object(target& from, const std::string& name, const object_ref& expected,
                         const read_observer& observer, const pair_visitor& visit) {
  const auto bytes = fetch_object(from, name, expected);
  if (!bytes) return bytes.error();
  if (auto visited = for_each_pair(*bytes, visit); !visited) return visited;
  return observer(expected.size);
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
  for (std::size_t n = 0; n < copy.state.size(); ++n) {
    const auto name = state_name(backup.id, copy.shard, n);
    if (auto done = read_object(from, name, copy.state[n], visit.object_read, take); !done) return done.error();
  }
  if (state_hash != copy.applied.state_hash) return error{errc::corrupt, "the state does not match its hash"};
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
  for (const auto& object : copy.bodies) {
    const auto next = std::ranges::lower_bound(wanted.keys, body_key{object.first, 0});
    if (next == wanted.keys.end() || next->index > object.last) continue;
    const auto name = body_name(backup.cluster, copy.shard, object);
    if (auto done = read_object(from, name, object.content, visit.object_read, take); !done) return done;
  }
  if (found != wanted.sum) return error{errc::corrupt, "the bodies do not match the messages"};
  return {};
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
                        const read_observer& observer) {
  const auto prefix = keys::prefix(copy.shard, generation{});
  write_batch batch;
  shard_visitor visit;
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
