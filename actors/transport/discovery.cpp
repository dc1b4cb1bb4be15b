#include "actors/transport/discovery.hpp"

#include "actors/transport/core.hpp"

#include <algorithm>
#include <utility>

namespace burrow::transport {

bool discovery::is_own(const peer_address& address) const {
  return address.port == home_.port() && address.host == options_.address;
}

std::vector<net::ip::tcp::endpoint> discovery::dial_order(const resolved_host& host, std::uint16_t port) {
  std::vector<net::ip::tcp::endpoint> out;
  for (const auto& text : host.addresses) {
    // One name may stand for all nodes, including this one.
    if (host.addresses.size() > 1 && is_own({text, port})) continue;
    error_code ec;
    if (const auto address = net::ip::make_address(text, ec); !ec) out.emplace_back(address, port);
  }
  // An address that drops packets, or where the wrong node responds, must not be the first one every time.
  if (out.size() > 1)
    std::rotate(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(random_.below(out.size())), out.end());
  return out;
}

void discovery::resolve_seeds() {
  const auto before = std::exchange(seeds_, {});
  unresolved_.clear();
  for (const auto& named : options_.seeds) {
    const auto hosts = hosts_.lookup(named.host).addresses;
    if (hosts.empty()) unresolved_.push_back(named);
    for (const auto& host : hosts) {
      const peer_address address{host, named.port};
      if (is_own(address) || seeds_.size() >= bounds::seed_addresses_max) continue;
      const auto known = before.find(address);
      auto& entry = seeds_.emplace(address, known == before.end() ? seed{} : known->second).first->second;
      entry.host = hosts.size() == 1 ? named.host : host;
    }
  }
}

std::vector<std::shared_ptr<connection>> discovery::search(steady_time now, bool is_peer_missing,
                                                           const std::function<bool(node_id)>& connected) {
  std::vector<std::shared_ptr<connection>> probes;
  if (options_.self.cluster == hash128{}) return probes;
  // An empty node that starts at a seed listens for these probes before it founds a cluster.
  const bool is_seed_down = std::ranges::any_of(seeds_, [](const auto& one) {
    return !one.second.is_self && (one.second.state == seed_state::closed || one.second.state == seed_state::silent);
  });
  const bool has_seed_left = std::ranges::any_of(
      seeds_, [&](const auto& one) { return one.second.state == seed_state::member && !connected(one.second.node); });
  const bool is_eager = is_peer_missing || is_seed_down || has_seed_left || !unresolved_.empty() ||
                        now < first_search_ + bounds::eager_search_for;
  if (first_search_ == steady_time{})
    first_search_ = now;
  else if (now < last_search_ + (is_eager ? bounds::search_every : bounds::idle_search_every))
    return probes;
  last_search_ = now;
  resolve_seeds();
  for (auto& [address, entry] : seeds_) {
    if (!entry.probe.expired() || connected(entry.node)) continue;
    const auto& probe = probes.emplace_back(std::make_shared<connection>(home_, stream_kind::join, node_id{}));
    entry.node = {};
    entry.probe = probe;
    probe->dial(address.host, address.port);
  }
  return probes;
}

std::pair<const peer_address, discovery::seed>* discovery::conclude(const connection& probe, seed_state state) {
  const auto at = std::ranges::find_if(seeds_, [&](const auto& s) { return s.second.probe.lock().get() == &probe; });
  if (at == seeds_.end()) return nullptr;
  at->second.probe.reset();
  at->second.state = state;
  at->second.is_self = false;
  return &*at;
}

void discovery::identified(const connection& probe) {
  // The handshake succeeds only with a node of this cluster, or of none.
  const auto& who = probe.theirs().who;
  const bool is_member = who.cluster == options_.self.cluster;
  auto* const found = conclude(probe, is_member ? seed_state::member : seed_state::empty);
  if (found == nullptr || !is_member) return;
  found->second.node = who.node;
  home_.found_at(who, found->first);
}

void discovery::refused(const connection& probe, refusal why) {
  const bool is_foreign = why == refusal::other_cluster || why == refusal::recovered || why == refusal::own_id;
  auto* const found = conclude(probe, is_foreign ? seed_state::foreign : seed_state::silent);
  if (found != nullptr) found->second.is_self = why == refusal::crossed;
}

void discovery::ended(const connection& probe) {
  const bool is_closed = probe.why() == error_code(net::error::connection_refused).message();
  conclude(probe, is_closed ? seed_state::closed : seed_state::silent);
}

std::vector<seed_report> discovery::reports() const {
  std::vector<seed_report> out;
  out.reserve(unresolved_.size() + seeds_.size());
  for (const auto& named : unresolved_) out.push_back({named.host, named.port, seed_state::silent});
  for (const auto& [address, entry] : seeds_)
    if (!entry.is_self) out.push_back({entry.host, address.port, entry.state});
  return out;
}

} // namespace burrow::transport
