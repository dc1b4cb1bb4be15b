#include "cluster/codec/admin_orders.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/codec/admin_codec.hpp"
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/members.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "cluster/raft/raft_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::codec {
namespace {

using namespace placement;
using codec::read;
using codec::write;

error bad_order(const char* what) { return {errc::malformed, what}; }

/// Who is in a list is there once, and is somebody.
bool sound(const std::vector<raft::member>& list) {
  if (list.size() > limits::raft_members_max / 2) return false;
  for (auto at = list.begin(); at != list.end(); ++at)
    if (at->replica.value == 0 || at->node.value == 0 || std::find(list.begin(), at, *at) != at) return false;
  return true;
}

bool sound(const raft::configuration& c) {
  return !c.voters.empty() && sound(c.voters) && sound(c.leaving) && sound(c.learners);
}

bool is_member(const raft::configuration& c, const raft::member& who) {
  const auto in = [&](const auto& list) { return std::ranges::find(list, who) != list.end(); };
  return in(c.voters) || in(c.leaving) || in(c.learners);
}

result<shard_seen> read(const proto::seen_shard& in) {
  if (in.shard() > limits::shards_max || in.leader() == 0) return bad_order("report has an invalid shard or leader");
  shard_seen out{{static_cast<std::uint16_t>(in.shard())}, {in.leader()}, {in.term()}, codec::read(in.config()),
                 {in.configured()}, in.changing(), {}, in.bytes()};
  if (!sound(out.config)) return bad_order("report has an invalid membership");
  for (const auto& m : in.members()) {
    member_seen seen{codec::read(m.who()), m.heard(),      m.caught_up(),   {m.caught_up_since_ms()}, m.lag(),
                     m.damaged(),          m.installing(), m.copied_bytes()};
    const bool twice = std::ranges::find(out.members, seen.who, &member_seen::who) != out.members.end();
    if (twice || !is_member(out.config, seen.who)) return bad_order("report lists a duplicate replica or a non-member");
    out.members.push_back(seen);
  }
  for (const auto& v : in.votes()) {
    if (!is_node_name(v.zone()) || find_votes(out.votes, v.zone()) != nullptr)
      return bad_order("votes for an invalid or repeated zone");
    if (out.votes.size() == limits::raft_members_max) return bad_order("votes for too many zones");
    out.votes.push_back({v.zone(), v.votes(), v.wins(), v.below_half(), v.by_setting()});
  }
  return out;
}

void write_shard(proto::seen_shard& shard, const shard_seen& s) {
  shard.set_shard(s.shard.value);
  shard.set_leader(s.leader.value);
  shard.set_term(s.term.value);
  codec::write(*shard.mutable_config(), s.config);
  shard.set_configured(s.configured.value);
  shard.set_changing(s.changing);
  shard.set_bytes(s.bytes);
  for (const auto& m : s.members) {
    auto& seen = *shard.add_members();
    codec::write(*seen.mutable_who(), m.who);
    seen.set_heard(m.heard);
    seen.set_caught_up(m.caught_up);
    seen.set_caught_up_since_ms(m.caught_up_since.ms);
    seen.set_lag(m.lag);
    seen.set_damaged(m.damaged);
    seen.set_installing(m.installing);
    seen.set_copied_bytes(m.copied_bytes);
  }
  for (const auto& v : s.votes) {
    auto& votes = *shard.add_votes();
    votes.set_zone(v.zone);
    votes.set_votes(v.votes);
    votes.set_wins(v.wins);
    votes.set_below_half(v.below_half);
    votes.set_by_setting(v.by_setting);
  }
}

} // namespace

void write_order(proto::report_order& out, const report_order& in) {
  write(*out.mutable_cluster(), in.cluster);
  out.set_epoch(in.epoch);
  out.set_now_ms(in.now.ms);
  for (const auto replica : in.damaged) out.add_damaged(replica.value);
  for (const auto& s : in.shards) write_shard(*out.add_shards(), s);
}

std::vector<report_order> split_report(report_order whole) {
  constexpr std::size_t bytes_around_shard = 4; // its tag and length
  // The rest is for the other fields, of which `damaged` can have 8 KiB.
  constexpr std::size_t room = limits::control_order_bytes_max - 9 * limits::kib;
  auto shards = std::exchange(whole.shards, {});
  std::vector<report_order> parts{whole};
  std::size_t used = 0;
  for (auto& shard : shards) {
    proto::seen_shard encoded;
    write_shard(encoded, shard);
    const auto bytes = encoded.ByteSizeLong() + bytes_around_shard;
    if (used + bytes > room) {
      parts.push_back({whole.cluster, whole.epoch, whole.now, {}});
      used = 0;
    }
    used += bytes;
    parts.back().shards.push_back(std::move(shard));
  }
  return parts;
}

void write_order(proto::group_order& out, const group_order& in) {
  write(*out.mutable_cluster(), in.cluster);
  if (const auto* const change = std::get_if<change_members>(&in.what)) {
    out.set_shard(change->shard.value);
    out.set_leader(change->leader.value);
    auto& wanted = *out.mutable_members();
    codec::write(*wanted.mutable_expected(), change->expected);
    codec::write(*wanted.mutable_voters(), change->voters);
    codec::write(*wanted.mutable_learners(), change->learners);
    return;
  }
  const auto& move = std::get<transfer>(in.what);
  out.set_shard(move.shard.value);
  out.set_leader(move.from.value);
  out.set_transfer_to(move.to.value);
}

result<admin_message> read_order(const proto::report_order& in) {
  if (!in.has_cluster()) return bad_order("report has no cluster id");
  if (static_cast<std::size_t>(std::max(in.shards_size(), in.damaged_size())) > std::size_t{limits::shards_max} + 1)
    return error{errc::too_large, "report has too many shards"};
  report_order out{read(in.cluster()), in.epoch(), {in.now_ms()}, {}};
  for (const auto& s : in.shards()) {
    auto shard = read(s);
    if (!shard) return shard.error();
    out.shards.push_back(std::move(shard).value());
  }
  for (const auto replica : in.damaged()) out.damaged.push_back({replica});
  return admin_message{std::move(out)};
}

result<admin_message> read_order(const proto::group_order& in) {
  if (!in.has_cluster() || in.shard() > limits::shards_max || in.leader() == 0)
    return bad_order("command has an invalid cluster, shard or leader");
  const shard_id shard{static_cast<std::uint16_t>(in.shard())};
  if (in.what_case() == proto::group_order::kTransferTo) {
    if (in.transfer_to() == 0) return bad_order("leadership transfer has no target");
    return admin_message{group_order{read(in.cluster()), transfer{shard, {in.leader()}, {in.transfer_to()}}}};
  }
  if (in.what_case() != proto::group_order::kMembers) return bad_order("unknown command type");
  change_members out{shard, {in.leader()}, codec::read(in.members().expected()), codec::read(in.members().voters()),
                     codec::read(in.members().learners())};
  if (!sound(out.expected) || !sound(out.voters) || !sound(out.learners) || out.voters.empty())
    return bad_order("command has an invalid membership");
  return admin_message{group_order{read(in.cluster()), std::move(out)}};
}

void write_order(proto::groups_request& out, const groups_request& in) {
  write(*out.mutable_cluster(), in.cluster);
  out.set_number(in.number);
  out.set_accepts_pages(true);
}

void write_order(proto::groups_reply& out, const groups_reply& in) {
  out.set_number(in.number);
  write_order(*out.mutable_groups(), in.groups);
  out.set_page(in.page);
  out.set_is_continued(in.is_continued);
}

void write_order(proto::move_order& out, const move_order& in) {
  write(*out.mutable_cluster(), in.cluster);
  out.set_shard(in.shard.value);
  out.set_from(in.from.value);
  out.set_to(in.to.value);
}

void write_order(proto::pin_order& out, const pin_order& in) {
  write(*out.mutable_cluster(), in.cluster);
  out.set_shard(in.shard.value);
  out.set_to(in.to.value);
}

result<admin_message> read_order(const proto::groups_request& in) {
  if (!in.has_cluster()) return bad_order("request has no cluster id");
  return admin_message{groups_request{read(in.cluster()), in.number()}};
}

result<admin_message> read_order(const proto::groups_reply& in) {
  auto groups = read_order(in.groups());
  if (!groups) return groups.error();
  if (in.page() > limits::shards_max) return bad_order("view has more pages than shards");
  return admin_message{
      groups_reply{in.number(), std::get<report_order>(std::move(groups).value()), in.page(), in.is_continued()}};
}

result<admin_message> read_order(const proto::move_order& in) {
  if (!in.has_cluster() || in.shard() > limits::shards_max || in.from() == 0 || in.to() == 0)
    return bad_order("move request has an invalid cluster, shard or node");
  const shard_id shard{static_cast<std::uint16_t>(in.shard())};
  return admin_message{move_order{read(in.cluster()), shard, {in.from()}, {in.to()}}};
}

result<admin_message> read_order(const proto::pin_order& in) {
  if (!in.has_cluster() || in.shard() > limits::shards_max) return bad_order("a pin without a valid cluster or shard");
  return admin_message{pin_order{read(in.cluster()), {static_cast<std::uint16_t>(in.shard())}, {in.to()}}};
}

void write_order(proto::finalize_order& out, const finalize_order& in) {
  write(*out.mutable_cluster(), in.cluster);
  out.set_version(in.version);
}

result<admin_message> read_order(const proto::finalize_order& in) {
  if (!in.has_cluster() || in.version() > 0xFFFF) return bad_order("finalize command has no valid cluster or version");
  return admin_message{finalize_order{read(in.cluster()), static_cast<std::uint16_t>(in.version())}};
}

} // namespace burrow::codec
