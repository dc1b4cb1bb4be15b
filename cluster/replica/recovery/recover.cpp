#include "cluster/replica/recovery/recover.hpp"

#include "cluster/codec/admin_codec.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "cluster/replica/log/stored.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>
#include <map>

namespace burrow {
namespace {

using namespace placement;

constexpr std::string_view placement_prefix = "placement/";

/// Nothing if this node has nothing of the shard.
result<std::optional<held_copy>> copy_of(const store& data, shard_id shard) {
  const auto found = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (!found && found.code() != errc::corrupt) return found.error();
  held_copy out;
  out.shard = shard;
  if (const auto record = found && found->found ? codec::decode_replica(shard, found->value) : errc::corrupt; record) {
    out.replica = record->replica;
    out.known = record->hard.term;
    out.life = record->life;
  }
  replica_options options;
  options.shard = shard;
  const auto stored = load_replica(data, options);
  if (!stored && stored.code() != errc::corrupt) return stored.error();
  out.damaged = !stored;
  if (!stored) return std::optional(out);
  const auto& s = **stored;
  if (s.fresh) return std::optional<held_copy>{};
  out.last = s.tail.empty() ? s.applied.index : s.tail.back().index;
  out.term = s.tail.empty() ? s.applied.term : s.tail.back().term;
  out.at = shifted(s.applied.time, s.applied.offsets.date);
  for (const auto& e : s.tail)
    if (const auto* const local = static_cast<const local_entry*>(e.payload.decoded.get()))
      out.at = std::max(out.at, shifted(local->command.now, local->command.offsets.date));
  return std::optional(out);
}

/// Applies all that the shard's log holds. What has damage then is put together anew from what can be read.
result<void> go_on_with(store& data, const new_identity& as, recovered_store& out) {
  auto renewed = reidentify_replica(data, as);
  if (!renewed && renewed.code() != errc::corrupt) return renewed;
  if (!as.apply) return {};
  const auto damage = find_damage(data, as.shard);
  if (!damage) return damage.error();
  if (renewed && !*damage) return {};
  const auto repaired = repair_shard(data, as);
  if (!repaired && repaired.code() != errc::corrupt) return repaired.error();
  if (repaired) {
    out.repaired.push_back(as.shard);
    out.lost_messages += repaired->state.lost_messages;
  } else {
    out.damaged.emplace_back(as.shard, damage->value_or(repaired.error().context));
  }
  return {};
}

/// The metadata shard knows the lost nodes and where everything was: it gets the new map instead.
result<void> write_map(store& data, node_id self, const recovery& plan) {
  offline_replica metadata(data, {0}, self);
  if (auto started = metadata.start(); !started) return started;
  const auto known = metadata.ask({{}, queue::registry_get{std::string(placement_prefix)}});
  if (!known) return known.error();
  std::map<std::string, std::string> wanted{{std::string(map_key), codec::encode_map(plan.map)}};
  for (const auto& n : plan.nodes) wanted[node_key(n.node)] = codec::encode_node_entry(n);
  for (const auto& [key, value] : std::get<queue::registry_answer>(*known).items) wanted.try_emplace(key);
  for (auto& [key, value] : wanted) {
    const auto done = metadata.run({{}, {}, queue::registry_put{key, std::move(value)}});
    if (!done) return done.error();
    if (std::get<queue::done_reply>(*done).problem != errc::ok)
      return error{errc::corrupt, "the shard map was rejected"};
  }
  const auto last = metadata.finish();
  return last ? result<void>{} : result<void>(last.error());
}

} // namespace

result<std::vector<held_copy>> held_copies(const store& data, std::uint16_t shards) {
  std::vector<held_copy> out;
  for (std::uint16_t n = 0; n <= shards; ++n) {
    auto one = copy_of(data, {n});
    if (!one) return one.error();
    if (*one) out.push_back(**one);
  }
  return out;
}

result<recovered_store> recover_store(store& data, node_id self, const recovery& plan,
                                      const std::set<shard_id>& quarantined) {
  recovered_store out;
  for (std::uint16_t n = 0; n <= plan.shards; ++n) {
    const auto& one = plan.by_shard[n];
    new_identity as{{n}, self, one.voter.replica, !quarantined.contains({n}), one.term, one.life};
    result<void> done;
    if (one.voter.node == self) {
      done = one.kept ? go_on_with(data, as, out) : begin_replica(data, as, one.begins);
    } else if (const auto own = std::ranges::find(one.behind, self, &raft::member::node); own != one.behind.end()) {
      as.replica = own->replica;
      done = detach_replica(data, as);
    }
    if (!done) return done.error();
  }
  const bool metadata = plan.by_shard[0].voter.node == self;
  const bool served = std::ranges::none_of(out.damaged, [](const auto& d) { return d.first.value == 0; });
  if (metadata && !served)
    return error{errc::corrupt, "the metadata shard cannot be repaired: " + out.damaged[0].second};
  if (metadata)
    if (auto done = write_map(data, self, plan); !done) return done.error();
  const auto stored = data.get(family::raft_state, keys::node_wide("node"), read_tier::disk);
  if (!stored) return stored.error();
  // A recovery does not finalize an upgrade, so the directory keeps its format.
  const auto before = codec::decode_node(stored->value);
  const auto format = before ? before->format : keys::format_latest;
  write_batch batch;
  const codec::node_record who{self, plan.cluster, plan.shards, plan.shards_per_tenant, format};
  batch.put(family::raft_state, keys::node_wide("node"), codec::encode_node(who));
  if (auto done = data.write(batch); !done) return done.error();
  if (auto done = data.sync(); !done) return done.error();
  return out;
}

} // namespace burrow
