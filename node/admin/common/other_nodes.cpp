#include "node/admin/common/other_nodes.hpp"

#include "actors/common/timed_receive.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace burrow {
namespace {

constexpr auto groups_time = std::chrono::seconds(5);

} // namespace

std::optional<cluster_groups> other_nodes::groups() const {
  if (!cluster_) return std::nullopt;
  caf::scoped_actor self(system_);
  std::optional<cluster_groups> out;
  self->send(cluster_->placement, get_cluster{caf::actor_cast<caf::actor>(self)});
  receive_within(self, groups_time, [&](cluster_groups& m) { out = std::move(m); });
  return out;
}

std::vector<node_id> other_nodes::answering(const cluster_groups& seen) {
  std::vector<node_id> out;
  for (const auto& n : seen.view.nodes) {
    const auto m = std::ranges::find(seen.members, n.node, &membership::member::id);
    if (n.state != placement::node_state::gone && m != seen.members.end() && membership::is_here(m->state))
      out.push_back(n.node);
  }
  return out;
}

std::map<node_id, node_shown> other_nodes::ask(const std::vector<node_id>& nodes, const codec::admin_query& query,
                                               duration patience) const {
  std::map<node_id, node_shown> out;
  if (!cluster_ || nodes.empty()) return out;
  caf::scoped_actor self(system_);
  self->send(cluster_->status_server, look_at_nodes{nodes, query, caf::actor_cast<caf::actor>(self)});
  const auto until = std::chrono::steady_clock::now() + patience;
  bool late = false;
  while (out.size() < nodes.size() && !late) {
    const auto left = std::max(until - std::chrono::steady_clock::now(), std::chrono::steady_clock::duration::zero());
    late = !receive_within(self, left, [&](node_shown& m) { out.insert_or_assign(m.node, std::move(m)); });
  }
  return out;
}

std::vector<std::string> other_nodes::ask_all(const codec::admin_query& query) const {
  const auto seen = groups();
  auto others = seen ? answering(*seen) : std::vector<node_id>{};
  std::erase(others, self_);
  std::vector<std::string> out;
  for (auto& [node, shown] : ask(others, query)) out.push_back(std::move(shown.text));
  return out;
}

} // namespace burrow
