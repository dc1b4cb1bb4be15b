#include "cluster/placement/recovery.hpp"

#include "cluster/base/bytes.hpp"

#include <algorithm>
#include <tuple>

namespace burrow::placement {
namespace {

/// Far more indices than a shard can have used since the last entry that any survivor has seen (renewal_gap).
constexpr std::uint64_t unseen_indices = std::uint64_t{1} << 32;
/// Besides the one that goes on: with it there are as many as a shard has voters.
constexpr std::size_t copies_more = 2;

error wrong(std::string text) { return {errc::config_invalid, std::move(text)}; }

/// One id for the same survivors in the same state. Any entry that one of them gains makes it another.
hash128 id_of(const std::vector<survivor>& who) {
  std::string bytes;
  byte_writer out(bytes);
  out.sized("burrow recover");
  out.hash(who.front().cluster);
  for (const auto& s : who) {
    out.u64(s.self.node.value);
    for (const auto& c : s.copies) {
      out.u16(c.shard.value);
      for (const auto n : {c.replica.value, c.term.value, c.last.value, c.known.value, c.life}) out.u64(n);
    }
  }
  return hash_of(bytes);
}

result<void> check(const std::vector<survivor>& who) {
  if (who.empty()) return wrong("no surviving node was specified");
  for (std::size_t i = 0; i < who.size(); ++i) {
    const auto& s = who[i];
    if (i > 0 && s.self.node == who[i - 1].self.node) return wrong("node " + s.self.name + " was specified twice");
    if (s.cluster != who[0].cluster || s.shards != who[0].shards || s.shards_per_tenant != who[0].shards_per_tenant)
      return wrong("nodes " + who[0].self.name + " and " + s.self.name + " belong to different clusters");
  }
  return {};
}

using held_by = std::pair<const survivor*, const held_copy*>;

/// All that is held of a shard, the one to go on with first.
std::vector<held_by> copies_of(const std::vector<survivor>& who, shard_id shard) {
  std::vector<held_by> out;
  for (const auto& s : who)
    for (const auto& c : s.copies)
      // An empty log was never a member's: a group begins with an entry.
      if (c.shard == shard && (c.last.value > 0 || c.damaged)) out.emplace_back(&s, &c);
  const auto rank = [](const held_by& x) { return std::tuple(!x.second->damaged, x.second->term, x.second->last); };
  std::ranges::stable_sort(out, [&](const held_by& a, const held_by& b) { return rank(a) > rank(b); });
  return out;
}

} // namespace

std::vector<shard_id> recovery::lost() const {
  std::vector<shard_id> out;
  for (std::size_t n = 0; n < by_shard.size(); ++n)
    if (!by_shard[n].kept) out.push_back({static_cast<std::uint16_t>(n)});
  return out;
}

result<recovery> plan_recovery(std::vector<survivor> who) {
  std::ranges::sort(who, {}, [](const survivor& s) { return s.self.node; });
  if (auto fine = check(who); !fine) return fine.error();
  recovery out;
  out.cluster = id_of(who);
  out.shards = who[0].shards;
  out.shards_per_tenant = who[0].shards_per_tenant;
  log_index newest;
  instant latest{1000};
  for (auto& s : who) {
    out.map.epoch = std::max(out.map.epoch, s.epoch);
    out.map.next_replica = std::max(out.map.next_replica, s.next_replica);
    for (const auto& c : s.copies) {
      out.map.next_replica = std::max(out.map.next_replica, replica_id{c.replica.value + 1});
      newest = std::max(newest, c.last);
      latest = std::max(latest, c.at);
    }
    out.nodes.push_back(s.self);
    out.nodes.back().state = node_state::storage;
  }
  ++out.map.epoch;
  for (std::uint16_t n = 0; n <= out.shards; ++n) {
    const auto copies = copies_of(who, {n});
    recovered_shard one;
    one.term = {1};
    for (const auto& [s, c] : copies) {
      one.term = std::max(one.term, burrow::term{std::max(c->known, c->term).value + 1});
      one.life = std::max(one.life, c->life + 1);
    }
    const auto member_on = [&](const survivor& s) { return raft::member{{out.map.next_replica.value++}, s.self.node}; };
    if (copies.empty()) {
      one.voter = member_on(who[n % who.size()]);
      one.begins = {newest.value + unseen_indices};
      // Higher than any count of lives that came before: they are few, and seconds are many.
      one.life = static_cast<std::uint64_t>(latest.ms / 1000);
    } else {
      one.voter = member_on(*copies[0].first);
      one.kept = *copies[0].second;
      for (std::size_t i = 1; i < copies.size() && one.behind.size() < copies_more; ++i)
        if (!copies[i].second->damaged) one.behind.push_back(member_on(*copies[i].first));
    }
    shard_place place{{one.voter}, {}, {}, {one.voter.node}};
    for (const auto& m : one.behind) place.newcomers.push_back({m, {}});
    out.map.shards.push_back(std::move(place));
    out.by_shard.push_back(std::move(one));
  }
  if (auto fine = validate(out.map); !fine) return fine.error();
  return out;
}

} // namespace burrow::placement
