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
  for (const auto& named : options_.seeds) {
    for (auto& host : hosts_.lookup(named.host).addresses) {
      const peer_address address{std::move(host), named.port};
      if (is_own(address) || seeds_.size() >= bounds::seed_addresses_max) continue;
      const auto known = before.find(address);
      seeds_.emplace(address, known == before.end() ? seed{} : known->second);
    }
  }
}

std::vector<std::shared_ptr<connection>> discovery::search(steady_time now,
                                                           const std::function<bool(node_id)>& connected) {
  std::vector<std::shared_ptr<connection>> probes;
  if (now < search_at_ || options_.self.cluster == hash128{}) return probes;
  search_at_ = now + bounds::search_every;
  resolve_seeds();
  for (auto& [address, state] : seeds_) {
    if (!state.probe.expired() || connected(state.node)) continue;
    const auto& probe = probes.emplace_back(std::make_shared<connection>(home_, stream_kind::join, node_id{}));
    state = {node_id{}, probe};
    probe->dial(address.host, address.port);
  }
  return probes;
}

void discovery::identified(const connection& probe) {
  const auto& who = probe.theirs().who;
  const auto at = std::ranges::find_if(seeds_, [&](const auto& s) { return s.second.probe.lock().get() == &probe; });
  if (at == seeds_.end() || who.cluster != options_.self.cluster) return;
  at->second.node = who.node;
  home_.found_at(who, at->first);
}

} // namespace burrow::transport
