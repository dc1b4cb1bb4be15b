// What the control transport keeps of its peers: the outgoing link with what waits for its credit, and who of those
// that speak to us has introduced itself. Bookkeeping only: sends nothing and knows no clock.
#pragma once

#include "actors/common/peer_transport.hpp"
#include "actors/transport/control/control_limits.hpp"

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace burrow {

/// Our link to one peer.
struct control_out {
  std::string name, host;
  std::uint16_t port = 0;
  bool reachable = false; ///< as the peer transport says
  bool welcome = false;   ///< it answered our handshake
  bool dialling = false, waiting = false; ///< for the dialer; for the next attempt
  bool timed_out = false;                 ///< its last dial did
  std::uint64_t attempt = 0; ///< answers and retries of earlier ones are stale
  duration pause{100};       ///< before the next attempt
  caf::actor handle;         ///< null: none
  std::size_t credit = 0;
  std::deque<std::string> backlog; ///< encoded; at most limits::control_backlog_max
  std::size_t backlog_bytes = 0;
  node_id relay; ///< through which its last relayed order came
  duration relay_valid_until{0};
  std::size_t relays_tried = 0;
  std::string failure = "no attempt has ended yet"; ///< why the last attempt failed, or the link ended

  [[nodiscard]] bool is_linked() const { return welcome && reachable; }

  /// False: too much waits.
  bool add(std::string bytes) {
    if (backlog.size() >= limits::control_backlog_max) return false;
    if (backlog_bytes + bytes.size() > limits::control_backlog_bytes_max) return false;
    backlog_bytes += bytes.size();
    backlog.push_back(std::move(bytes));
    return true;
  }
  std::string take() {
    auto out = std::move(backlog.front());
    backlog.pop_front();
    backlog_bytes -= out.size();
    --credit;
    return out;
  }
  /// Nothing that was to go by the old handle goes by the next: it may be another life.
  void drop() {
    handle = nullptr;
    welcome = dialling = false;
    credit = backlog_bytes = 0;
    backlog.clear();
    ++attempt;
  }
};

/// A peer that speaks to us.
struct control_in {
  node_id peer;
  std::size_t taken = 0;      ///< messages, since it was given credit
  std::size_t this_second = 0; ///< and in the second that began at:
  duration second{0};

  /// Credit is given as messages are taken, so whoever ignores it shows by its rate alone: nobody who keeps to it and
  /// to the bounds of membership comes near this one. False: too many.
  bool take(duration now) {
    if (now - second >= std::chrono::seconds(1)) {
      second = now;
      this_second = 0;
    }
    return ++this_second <= limits::control_rate_max;
  }
};

struct control_peers {
  std::map<node_id, control_out> out;         ///< at most limits::members_max
  std::map<caf::actor_addr, control_in> in;   ///< at most limits::members_max

  /// Several links have the same handle if a dial has reached another member, until that member says who it is.
  [[nodiscard]] std::vector<std::pair<const node_id, control_out>*> by_handle(const caf::actor_addr& address) {
    std::vector<std::pair<const node_id, control_out>*> links;
    for (auto& item : out)
      if (item.second.handle && item.second.handle.address() == address) links.push_back(&item);
    return links;
  }

  /// The member that has introduced itself with this handle, in either direction; 0 if none has.
  [[nodiscard]] node_id owner_of(const caf::actor_addr& address) const {
    if (const auto caller = in.find(address); caller != in.end()) return caller->second.peer;
    for (const auto& [id, link] : out)
      if (link.welcome && link.handle.address() == address) return id;
    return {};
  }

  /// The handle with which this member has introduced itself; null if it has not.
  [[nodiscard]] caf::actor caller(node_id peer) const {
    const auto found = std::ranges::find_if(in, [&](const auto& one) { return one.second.peer == peer; });
    return found == in.end() ? caf::actor{} : caf::actor_cast<caf::actor>(found->first);
  }

  /// A peer through which to send to one that is not linked: the one that worked in the other direction, or else each
  /// in turn. 0 if there is none.
  [[nodiscard]] node_id choose_relay(control_out& target, duration now) const {
    std::vector<node_id> linked;
    for (const auto& [id, peer] : out) {
      if (!peer.is_linked()) continue;
      if (id == target.relay && now < target.relay_valid_until) return id;
      linked.push_back(id);
    }
    return linked.empty() ? node_id{} : linked[target.relays_tried++ % linked.size()];
  }
};

} // namespace burrow
