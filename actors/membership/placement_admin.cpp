// What administration asks of the placement actor, on any node: a picture of the cluster, and changes. Both are decided
// by pure functions of what the planner sees, so any node that has asked the planner may show a plan; it is carried out
// where shard 0 leads, which checks it once more.
#include "actors/membership/placement_shell.hpp"

#include "cluster/codec/admin_codec.hpp"

#include <algorithm>

namespace burrow {
namespace {

using namespace placement;

constexpr duration look_patience{3'000};
constexpr std::size_t looking_max = 64;

} // namespace

// ---- views ---------------------------------------------------------------------------------------------------------

bool placement_view_requests::has_room() const { return waiting_.size() < looking_max; }

void placement_view_requests::add(std::uint64_t number, instant now, receiver then) {
  waiting_.emplace(number, waiting{now, std::move(then)});
}

std::vector<std::uint64_t> placement_view_requests::numbers() const {
  std::vector<std::uint64_t> out;
  for (const auto& [number, one] : waiting_) out.push_back(number);
  return out;
}

std::optional<report_order> placement_view_requests::add_page(node_id from, groups_reply page) {
  const auto found = waiting_.find(page.number);
  return found == waiting_.end() ? std::nullopt : found->second.pages.add(from, std::move(page));
}

placement_view_requests::receiver placement_view_requests::take(std::uint64_t number) {
  auto found = waiting_.extract(number);
  return found.empty() ? nullptr : std::move(found.mapped().then);
}

placement_view_requests::receiver placement_view_requests::take_late(instant now) {
  if (waiting_.empty() || waiting_.begin()->second.since + look_patience > now) return nullptr;
  return take(waiting_.begin()->first);
}

cluster_view placement_shell::view_here() const {
  if (lead_ && lead_->read) return view();
  return {known_.map, known_.nodes, nodes_in(seen_), {}, {}, now(), o_.plan};
}

void placement_shell::look(placement_view_requests::receiver then) {
  if (lead_ && lead_->knows_leaders(now())) return then(true, view_here());
  // Just after a start, this node can lead shard 0 before it has begun to plan.
  const bool has_planner = lead_ || o_.table->leads_here({0}) || !planners().empty();
  if (!has_planner || !looking_.has_room()) return then(false, view_here());
  const auto number = ++last_number_;
  looking_.add(number, now(), std::move(then));
  ticks_.next(self_, now(), duration{0}); // which asks
}

void placement_shell::looked(node_id from, groups_reply page) {
  const auto number = page.number;
  auto groups = looking_.add_page(from, std::move(page));
  if (!groups) return;
  const auto then = looking_.take(number);
  planner_epoch_ = groups->epoch;
  auto seen = view_here();
  seen.shards = as_of(std::move(*groups), now()).shards;
  then(true, std::move(seen));
}

void placement_shell::on_groups_reply(const get_cluster& m) {
  look([this, to = m.from](bool whole, cluster_view seen) {
    cluster_groups out;
    out.whole = whole;
    out.view = std::move(seen);
    out.members = members_;
    out.events.assign(events_.begin(), events_.end());
    self_->send(to, std::move(out));
  });
}

void placement_shell::on_request(const operator_request& m) {
  look([this, m](bool whole, cluster_view seen) {
    operator_answer out;
    // An outdated map would give a wrong plan, and could confirm an order that was never carried out.
    if (!whole || known_.map.epoch < std::max(planner_epoch_, seen.map.epoch)) {
      out.problem = errc::not_leader;
      return self_->send(m.from, std::move(out));
    }
    using kind = operator_request::kind;
    switch (m.what) {
    case kind::drain: out.plan = drain_plan(seen, m.node); break;
    case kind::undo: out.plan = undo_plan(seen, m.node); break;
    case kind::decommission: out.plan = decommission_plan(seen, m.node); break;
    case kind::move: out.plan = move_plan(seen, m.shard, m.node, m.to); break;
    case kind::transfer: out.plan = transfer_plan(seen, m.shard, m.to); break;
    case kind::unpin: out.plan = unpin_plan(seen, m.shard); break;
    case kind::rebalance: out.plan = rebalance_plan(seen); break;
    }
    if (m.what == kind::transfer && out.plan.allowed())
      out.plan.summary += " It stays there until you run: burrow shard unpin " + std::to_string(m.shard.value) + ".";
    const bool may = out.plan.allowed() || (m.force && out.plan.forceable);
    if (may && !m.dry_run && m.what != kind::rebalance)
      do_request(m, out, seen);
    else
      self_->send(m.from, std::move(out));
  });
}

void placement_shell::do_request(const operator_request& m, operator_answer out, const cluster_view& seen) {
  const auto submit_and_confirm = [&](const admin_message& order) {
    orders_.add({order, m.from, out, now()});
    submit(order);
    orders_.settle(known_, now());
    ticks_.next(self_, now(), o_.every_while_moving);
  };
  if (out.plan.state) {
    const auto* const node = find(seen.nodes, m.node);
    if (node == nullptr) return self_->send(m.from, std::move(out));
    return submit_and_confirm(node_order{o_.cluster, m.node, node->state, *out.plan.state, m.reason});
  }
  if (m.what == operator_request::kind::move) return submit_and_confirm(move_order{o_.cluster, m.shard, m.node, m.to});
  if (m.what == operator_request::kind::unpin) return submit_and_confirm(pin_order{o_.cluster, m.shard, {}});
  submit_and_confirm(pin_order{o_.cluster, m.shard, m.to});
}

} // namespace burrow
