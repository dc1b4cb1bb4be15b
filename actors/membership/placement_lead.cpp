// What the placement actor does where shard 0 leads: it keeps the map there, plans, and lets nodes in. Nothing is told
// to anybody before it is committed, and whatever is read or written is checked against what lies in shard 0, so that
// two leaders at one moment, an old one and its successor, do no harm.
#include "actors/membership/placement_shell.hpp"

#include "cluster/codec/admin_codec.hpp"
#include "cluster/placement/announced.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using namespace placement;

constexpr duration write_patience{10'000};
constexpr std::size_t queued_requests_max = 256;
constexpr std::string_view both_prefix = "placement/";

/// The steps for a move_order or pin_order; none if it is not valid in this view.
std::vector<step> requested_steps(const cluster_view& view, const hash128& cluster, const admin_message& request) {
  if (const auto* const pin = std::get_if<pin_order>(&request); pin != nullptr && pin->cluster == cluster)
    return pin_steps(view, pin->shard, pin->to);
  if (const auto* const move = std::get_if<move_order>(&request); move != nullptr && move->cluster == cluster)
    return move_plan(view, move->shard, move->from, move->to).steps;
  return {};
}

shard_map with_version(shard_map map, std::uint16_t version) {
  map.version = version;
  ++map.epoch;
  return map;
}

} // namespace

void placement_shell::begin_leading() {
  lead_.emplace(now());
  writing_.reset();
  read_shard0();
}

void placement_shell::read_shard0() {
  if (replicas_.empty() || !replicas_.front()) return;
  lead_->asked = ++last_number_;
  shard_work work;
  work.questions.push_back({correlation_id{lead_->asked}, {{}, queue::registry_get{std::string(both_prefix)}}, false});
  work.from = me();
  self_->send(replicas_.front(), std::move(work));
}

void placement_shell::on_results(const shard_results& m) {
  for (const auto& a : m.answers) traffic_.on_result(a);
  if (!lead_) return;
  for (const auto& a : m.answers) {
    if (a.to.value != lead_->asked) continue;
    lead_->asked = 0;
    const auto* const found = a.outcome ? std::get_if<queue::registry_answer>(&*a.outcome) : nullptr;
    if (found != nullptr) took(*found);
  }
  for (const auto& r : m.replies) {
    if (!writing_ || writing_->left == 0) continue;
    const auto* const done = r.outcome ? std::get_if<queue::done_reply>(&*r.outcome) : nullptr;
    if (done == nullptr || done->problem != errc::ok) writing_->failed = true;
    if (--writing_->left == 0) written();
  }
  run_queued();
}

void placement_shell::took(const queue::registry_answer& m) {
  auto& lead = *lead_;
  lead.stored_map.clear();
  lead.stored_nodes.clear();
  lead.map = {};
  lead.nodes.clear();
  for (const auto& [key, value] : m.items) {
    if (key == map_key) {
      auto map = codec::decode_map(value);
      if (!map) return say("cannot read the shard map; placement is suspended");
      lead.map = std::move(map).value();
      lead.stored_map = value;
    } else if (key.starts_with(node_prefix)) {
      auto entry = codec::decode_node_entry(value);
      if (!entry) return say("cannot read a node's entry; placement is suspended");
      lead.stored_nodes[entry->node] = value;
      lead.nodes.push_back(std::move(entry).value());
    }
  }
  if (lead.map.epoch == 0) return found_cluster(); // asked again at the next tick
  const auto own = duties_of(lead.map, o_.self.node);
  // By a map that does not know its own leader every replica here would be erased.
  if (own.empty() || own.front().shard.value != 0)
    return say("this node leads shard 0 but is not in the shard map; placement is suspended");
  lead.read = true;
  publish();
}

/// The cluster is as old as this process: the map is written, and then read back like any other.
void placement_shell::found_cluster() {
  if (known_.map.epoch == founding_epoch) return write(known_.map, known_.nodes, {}, nullptr);
  auto map = founding_map(o_.self.node, o_.shards, lead_->reports.fresh(now()));
  if (!map) return;
  map->version = stored_version(o_);
  write(std::move(*map), {o_.self}, {}, nullptr);
}

void placement_shell::answer_asking() {
  if (lead_->asking.empty() || !lead_->knows_leaders(now())) return;
  const report_order whole{o_.cluster, lead_->map.epoch, now(), lead_->reports.fresh(now())};
  const auto pages = codec::split_report(whole);
  for (const auto& [node, request] : std::exchange(lead_->asking, {})) {
    if (node == o_.self.node) {
      looked(node, {request.number, whole});
    } else {
      for (std::uint32_t page = 0; page < pages.size(); ++page)
        o_.send(node, codec::encode_admin(groups_reply{request.number, pages[page], page, page + 1 < pages.size()}));
    }
  }
}

cluster_view placement_shell::view() const {
  return {lead_->map,
          lead_->nodes,
          nodes_in(seen_),
          lead_->reports.fresh(now()),
          lead_->transfers,
          now(),
          o_.plan,
          zones_.recent(now()),
          status_ ? status_->sync_time : duration{0}};
}

void placement_shell::plan() {
  if (writing_ && writing_->since + write_patience < now()) {
    for (const auto& told : writing_->then)
      if (told) told(false);
    writing_.reset();
    lead_->read = false;
  }
  if (writing_) return;
  if (!lead_->read) return read_shard0();
  // A restore or a recovery creates a map without the version of its data, and a start may have raised that.
  if (const auto version = stored_version(o_); lead_->map.version < version)
    return write(with_version(lead_->map, version), lead_->nodes, {}, nullptr);
  // Any node may have moved or been upgraded, this one too.
  auto nodes = with_announced(lead_->nodes, members_);
  for (auto& n : nodes) {
    if (n.node != o_.self.node) continue;
    auto mine = o_.self;
    mine.state = n.state;
    if (placement::find_name(nodes, mine.name) != nullptr) mine.name = n.name;
    if (mine != n) n = std::move(mine);
  }
  if (nodes != lead_->nodes) return write(lead_->map, std::move(nodes), {}, nullptr);
  auto steps = placement::plan(view());
  if (steps.empty()) return;
  auto next = applied(lead_->map, lead_->nodes, steps);
  write(std::move(next.map), std::move(next.nodes), std::move(steps), nullptr);
}

void placement_shell::write(shard_map map, std::vector<node_entry> nodes, std::vector<step> steps,
                            std::function<void(bool)> then) {
  if (writing_ || replicas_.empty() || !replicas_.front()) {
    if (then) then(false);
    return;
  }
  auto& lead = *lead_;
  // Others see by the epoch alone that something is new.
  if (nodes != lead.nodes && map.epoch == lead.map.epoch) ++map.epoch;
  writing_.emplace();
  writing_->then.push_back(std::move(then));
  writing_->since = now();
  shard_work work;
  work.from = me();
  const auto put = [&](std::string key, std::string value, const std::string& before) {
    if (value == before) return;
    queue::command c;
    c.what = queue::registry_put{std::move(key), std::move(value), false, hash_of(before)};
    work.proposals.push_back({correlation_id{++last_number_}, std::move(c), {}, false});
  };
  put(std::string(map_key), codec::encode_map(map), lead.stored_map);
  for (const auto& n : nodes) {
    const auto before = lead.stored_nodes.find(n.node);
    put(node_key(n.node), codec::encode_node_entry(n), before == lead.stored_nodes.end() ? "" : before->second);
  }
  for (const auto& [node, before] : lead.stored_nodes)
    if (find(nodes, node) == nullptr) put(node_key(node), "", before);
  writing_->left = work.proposals.size();
  writing_->map = std::move(map);
  writing_->nodes = std::move(nodes);
  writing_->steps = std::move(steps);
  if (writing_->left == 0) return written();
  self_->send(replicas_.front(), std::move(work));
}

void placement_shell::written() {
  auto done = std::move(*writing_);
  writing_.reset();
  auto& lead = *lead_;
  if (done.failed) {
    lead.read = false;
    read_shard0();
  } else {
    if (lead.map.epoch > 0 && done.map.version > lead.map.version)
      say("the upgrade to cluster version " + std::to_string(done.map.version) + " was finalized");
    const bool news = done.map != lead.map || done.nodes != lead.nodes;
    lead.map = std::move(done.map);
    lead.nodes = std::move(done.nodes);
    lead.stored_map = codec::encode_map(lead.map);
    lead.stored_nodes.clear();
    for (const auto& n : lead.nodes) lead.stored_nodes[n.node] = codec::encode_node_entry(n);
    lead.read = true;
    if (news) publish();
    order(done.steps);
  }
  for (const auto& told : done.then)
    if (told) told(!done.failed);
}

void placement_shell::publish() {
  const map_order order{o_.cluster, lead_->map, lead_->nodes};
  lead_->published.replace(codec::encode_admin(order));
  for (const auto& n : lead_->nodes)
    if (n.node != o_.self.node && n.state != node_state::gone) publish_to(n.node);
  take(order);
}

void placement_shell::publish_to(node_id node) {
  if (lead_->published.is_in_transit(node, now())) return;
  lead_->published.note_sent(node, now());
  o_.send(node, lead_->published.encoded());
}

void placement_shell::order(const std::vector<step>& steps) {
  remember(lead_->transfers, steps, now(), o_.plan);
  step_lines_.add(steps, lead_->nodes, now());
  for (const auto& one : steps) {
    std::optional<group_order> out;
    node_id to;
    if (const auto* const change = std::get_if<change_members>(&one)) {
      out = group_order{o_.cluster, *change};
      to = change->leader;
    } else if (const auto* const move = std::get_if<placement::transfer>(&one)) {
      out = group_order{o_.cluster, *move};
      to = move->from;
      if (o_.metrics) o_.metrics->leader_move(reason_to_lead(lead_->map.shards[move->shard.value], move->to));
    }
    if (!out) continue;
    if (to == o_.self.node) carry_out(*out);
    else o_.send(to, codec::encode_admin(*out));
  }
}

void placement_shell::admit(join_in& m, const join_request& q) {
  if (!lead_->read || writing_ || lead_->map.version < stored_version(o_))
    return answer_join(m, no_admission(standing::member, "the cluster's metadata is being updated", o_.cluster));
  auto decision = placement::decide_join(
      {o_.cluster, o_.shards, o_.shards_per_tenant, lead_->map, lead_->nodes, nodes_in(seen_), lead_->map.version}, q);
  if (decision.write.empty()) return answer_join(m, std::move(decision.answer));
  auto nodes = lead_->nodes;
  std::erase_if(nodes, [&](const node_entry& n) {
    return std::ranges::find(decision.erase, n.node) != decision.erase.end();
  });
  for (auto& entry : decision.write) {
    const auto known = std::ranges::find(nodes, entry.node, &node_entry::node);
    if (known == nodes.end()) nodes.push_back(std::move(entry));
    else *known = std::move(entry);
  }
  say(q.self.name + " was admitted in zone " + q.self.zone);
  write(lead_->map, std::move(nodes), {}, [this, m, reply = std::move(decision.answer)](bool done) mutable {
    if (!done)
      return answer_join(m, no_admission(standing::member, "could not write the cluster's metadata", o_.cluster));
    if (lead_) {
      reply.map = lead_->map;
      reply.nodes = lead_->nodes;
    }
    answer_join(m, std::move(reply));
  });
}

// ---- operators -----------------------------------------------------------------------------------------------------

void placement_shell::submit(admin_message request) {
  if (!lead_) return tell_planner(request);
  if (lead_->queued.size() < queued_requests_max) lead_->queued.push_back(std::move(request));
  run_queued();
}

/// Only one write to shard 0 runs at a time, and each request is checked against the result of the one before.
void placement_shell::run_queued() {
  while (lead_ && lead_->read && !writing_ && !lead_->queued.empty()) {
    const auto request = std::move(lead_->queued.front());
    lead_->queued.pop_front();
    if (const auto* const m = std::get_if<node_order>(&request); m != nullptr && m->cluster == o_.cluster) {
      auto nodes = lead_->nodes;
      const auto at = std::ranges::find(nodes, m->node, &node_entry::node);
      if (at == nodes.end() || at->state != m->expected || at->state == node_state::gone) continue;
      at->state = m->wanted;
      say(at->name + " was set to " + std::string(to_string(m->wanted)) +
          (m->reason.empty() ? "" : ", forced: " + m->reason));
      write(lead_->map, std::move(nodes), {}, nullptr);
    } else if (const auto* const f = std::get_if<finalize_order>(&request); f != nullptr && f->cluster == o_.cluster) {
      if (f->version > lead_->map.version && can_finalize(lead_->nodes, members_, o_.self.node, f->version))
        write(with_version(lead_->map, f->version), lead_->nodes, {}, nullptr);
    } else if (auto steps = requested_steps(view(), o_.cluster, request); !steps.empty()) {
      auto next = applied(lead_->map, lead_->nodes, steps);
      write(std::move(next.map), std::move(next.nodes), std::move(steps), nullptr);
    }
  }
}

} // namespace burrow
