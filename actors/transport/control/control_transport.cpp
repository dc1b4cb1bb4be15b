#include "actors/transport/control/control_transport.hpp"

#include "actors/common/cluster_metrics.hpp"
#include "actors/common/rate_limit.hpp"
#include "actors/transport/control/control_dialer.hpp"
#include "actors/transport/control/control_peers.hpp"
#include "actors/transport/control/dial_queue.hpp"
#include "actors/transport/control/missing_links.hpp"
#include "cluster/codec/control_codec.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

constexpr duration pause_min{100}, pause_max{2'000}, welcome_patience{2'000}, visit_patience{1'500};
constexpr duration relay_valid_for{5'000};
constexpr std::size_t credit_step = limits::control_credit / 2;

struct control_shell_options {
  control_transport_options transport;
  std::shared_ptr<transport::control_sockets> sockets;
};

class control_shell {
public:
  static constexpr const char* actor_name = "control_transport";

  control_shell(shell<control_shell>* self, control_shell_options options)
      : self_(self)
      , o_(std::move(options.transport))
      , dialer_(spawn_control_dialer(self->system(), std::move(options.sockets), me())) {}

  caf::behavior behavior() {
    self_->set_down_handler([this](const caf::down_msg& m) { lost(m.source); });
    if (o_.missing) self_->send(self_, tick_atom_v);
    return {
        [this](const control_envelope& m) { received(m); },
        [this](const control_gossip_send& m) { post(m.to, codec::control_gossip{m.bytes}); },
        [this](const control_order_send& m) { post_order(m); },
        [this](const peer_link& m) { reachable(m); },
        [this](const members_changed& m) { members_ = m.members; },
        [this](tick_atom) { sample_links(); },
        [this](const control_dialled& m, const std::string& failure) { dialled(m, failure); },
        [this](const control_retry& m) { retry(m); },
        [this](const control_know& m) { know(m); },
        [this](const control_forget& m) {
          if (const auto at = peers_.out.find(m.peer); at != peers_.out.end()) {
            drop(*at);
            peers_.out.erase(at);
          }
        },
        [this](const control_become& m) { become(m); },
        [this](const control_sinks& m) { sinks_ = m; },
        [this](stop_atom) { self_->quit(); },
    };
  }

private:
  using item = std::pair<const node_id, control_out>;
  [[nodiscard]] duration now() const { return o_.clock().steady; }
  [[nodiscard]] caf::actor me() { return caf::actor_cast<caf::actor>(self_); }
  void send(const caf::actor& to, const codec::control_message& m) {
    self_->send(to, control_envelope{codec::encode_control(m)});
  }
  [[nodiscard]] codec::control_hello own() const {
    return {o_.self.cluster, o_.self.node, o_.self.name, o_.self.life, codec::control_version};
  }

  // ---- our links ----------------------------------------------------------------------------------------------

  void know(const control_know& m) {
    if (m.peer == o_.self.node) return;
    auto at = peers_.out.find(m.peer);
    if (at == peers_.out.end()) {
      if (peers_.out.size() >= limits::members_max) return;
      at = peers_.out.try_emplace(m.peer).first;
      at->second.reachable = reachable_[m.peer];
    } else if (at->second.host != m.host || at->second.port != m.port) {
      drop(*at);
    }
    at->second.name = m.name;
    at->second.host = m.host;
    at->second.port = m.port;
    begin(*at);
  }

  void reachable(const peer_link& m) {
    // Of peers that we have not been told of yet, too: membership hears of both in no particular order.
    if (m.up && reachable_.size() >= 2 * limits::members_max) reachable_.clear();
    reachable_[m.peer] = m.up;
    const auto at = peers_.out.find(m.peer);
    if (at == peers_.out.end()) return;
    at->second.reachable = m.up;
    if (dials_.cancel(m.peer)) at->second.dialling = false;
    if (!m.up) return;
    at->second.pause = pause_min;
    at->second.timed_out = false;
    begin(*at);
  }

  /// Of two nodes the one with the lower id dials, and the other one answers over that connection (adopt); it dials by
  /// itself only when nobody came. Two connections at one moment leave CAF without a route from one to the other:
  /// what comes has no sender then, for as long as the connection lives.
  void begin(item& peer) {
    if (dials_first(peer.first)) return dial(peer);
    auto& p = peer.second;
    if (!p.reachable || p.handle || p.dialling) return;
    if (const auto from = peers_.caller(peer.first)) return adopt(peer, from);
    if (p.waiting) return;
    p.waiting = true;
    self_->delayed_send(self_, visit_patience, control_retry{peer.first, p.attempt});
  }
  [[nodiscard]] bool dials_first(node_id peer) const { return o_.self.node < peer; }

  void adopt(item& peer, const caf::actor& from) {
    dials_.cancel(peer.first);
    peer.second.drop(); // the answer to a dial under way is stale then
    linked(peer, from);
  }

  void dial(item& peer) {
    auto& p = peer.second;
    if (!p.reachable || p.handle || p.dialling || o_.self.cluster == hash128{}) return;
    // The peer's connection serves both directions, and its own port may be closed.
    if (const auto from = peers_.caller(peer.first)) return adopt(peer, from);
    p.dialling = true;
    dials_.add(peer.first, ++p.attempt, p.timed_out);
    start_dials();
  }

  void start_dials() {
    while (const auto next = dials_.start_next(now())) {
      const auto& p = peers_.out.at(next->peer);
      self_->send(dialer_, control_dial{next->peer, next->attempt, p.host, p.port, me()});
    }
  }

  void dialled(const control_dialled& m, const std::string& failure) {
    const auto took = dials_.finish(m.peer, m.attempt, now());
    start_dials();
    const auto at = peers_.out.find(m.peer);
    if (at == peers_.out.end() || at->second.attempt != m.attempt) return;
    auto& p = at->second;
    p.dialling = false;
    p.timed_out = !m.handle && took >= limits::control_connect_time_max;
    if (!m.handle) return fail(*at, failure);
    // No hello: that member's own link may be in use.
    if (const auto owner = peers_.owner_of(m.handle.address()); owner != node_id{} && owner != m.peer)
      return fail(*at, wrong_node_text(owner));
    linked(*at, m.handle);
  }

  [[nodiscard]] std::string wrong_node_text(node_id responder) const {
    const auto known = peers_.out.find(responder);
    return fmt::format("node {} responds at its address",
                       known != peers_.out.end() ? known->second.name : std::to_string(responder.value));
  }

  /// Leaves exactly one monitor on the handle, until it ends. Links share handles with each other and with
  /// control_peers::in, and CAF's demonitor removes all monitors at once, so none of them may call it.
  void watch(const caf::actor& handle) {
    self_->demonitor(handle);
    self_->monitor(handle);
  }

  void linked(item& peer, const caf::actor& handle) {
    auto& p = peer.second;
    // Never compared with an earlier one: after a partition the new proxy equals the dead one.
    p.handle = handle;
    p.waiting = false; // an attempt that was put off before is not needed, and its retry would not clear this
    watch(p.handle);
    send(p.handle, own());
    // Who does not answer in time is dialled again: a request to a dead proxy is told nothing.
    self_->delayed_send(self_, welcome_patience, control_retry{peer.first, p.attempt});
  }

  /// Ends the link or the attempt, and schedules the next one.
  void fail(item& peer, std::string reason) {
    auto& p = peer.second;
    p.failure = std::move(reason);
    if (p.handle) drop(peer);
    if (p.waiting || !p.reachable) return;
    p.waiting = true;
    const auto first = dials_first(peer.first) ? duration{0} : visit_patience;
    self_->delayed_send(self_, first + p.pause, control_retry{peer.first, p.attempt});
    p.pause = std::min(pause_max, p.pause * 2);
  }

  void retry(const control_retry& m) {
    const auto at = peers_.out.find(m.peer);
    if (at == peers_.out.end()) return;
    auto& p = at->second;
    if (p.waiting && !p.handle) p.waiting = false;
    if (p.attempt == m.attempt && p.handle && !p.welcome) {
      p.failure = "it did not respond to the handshake";
      drop(*at);
    }
    dial(*at);
  }

  /// Its handle is worth nothing any more.
  void drop(item& peer) {
    auto& p = peer.second;
    const bool was_up = p.welcome;
    dials_.cancel(peer.first);
    p.drop();
    if (was_up) tell(peer.first, false);
  }

  void tell(node_id peer, bool up) {
    o_.metrics->links(up ? 1 : -1);
    if (sinks_.membership) self_->send(sinks_.membership, control_link{peer, up});
    if (sinks_.orders) self_->send(sinks_.orders, control_link{peer, up});
  }

  void lost(const caf::actor_addr& address) {
    peers_.in.erase(address);
    for (auto* const peer : peers_.by_handle(address)) fail(*peer, "the connection was lost");
  }

  void sample_links() {
    self_->delayed_send(self_, missing_links::sample_interval, tick_atom_v);
    if (!members_) return;
    std::map<node_id, missing_link> missing;
    for (const auto& member : *members_) {
      const auto at = peers_.out.find(member.id);
      if (at == peers_.out.end() || !at->second.reachable) continue;
      const auto& link = at->second;
      if (link.welcome && peers_.caller(member.id)) continue;
      missing[member.id] = {link.name, member.facts.cluster,
                            link.welcome ? "it has no link in the other direction; see its log" : link.failure,
                            member.state == membership::member_state::alive};
    }
    o_.missing->sample(missing);
  }

  void become(const control_become& m) {
    o_.self = m.self;
    peers_.in.clear();
    for (auto& peer : peers_.out) {
      drop(peer);
      begin(peer);
    }
  }

  void post(node_id to, const codec::control_message& m) {
    const auto at = peers_.out.find(to);
    if (at == peers_.out.end() || !at->second.welcome) return o_.metrics->dropped();
    auto bytes = codec::encode_control(m);
    if (bytes.size() > limits::control_message_bytes_max || !at->second.add(std::move(bytes)))
      return o_.metrics->dropped();
    pump(at->second);
  }

  /// The network may be cut between the two nodes alone.
  void post_order(const control_order_send& m) {
    // The peer would refuse it, and end the link.
    if (m.bytes.size() > limits::control_order_bytes_max) {
      warn(fmt::format("control transport: dropped a message of {} bytes for node {}, which exceeds the limit of {}",
                       m.bytes.size(), m.to.value, limits::control_order_bytes_max));
      return o_.metrics->dropped();
    }
    const auto target = peers_.out.find(m.to);
    const bool needs_relay = target != peers_.out.end() && !target->second.is_linked();
    const node_id relay = needs_relay ? peers_.choose_relay(target->second, now()) : node_id{};
    if (relay == node_id{}) return post(m.to, codec::control_order{m.kind, m.bytes});
    post(relay, codec::control_order{m.kind, m.bytes, m.to});
  }

  void pump(control_out& p) {
    while (p.credit > 0 && !p.backlog.empty()) self_->send(p.handle, control_envelope{p.take()});
  }

  // ---- what peers say -----------------------------------------------------------------------------------------

  void received(const control_envelope& m) {
    const auto from = caf::actor_cast<caf::actor>(self_->current_sender());
    if (!from) return;
    const auto what = codec::decode_control(m.bytes);
    if (!what) return refuse(from, control_refusal::garbage, "malformed message");
    std::visit([&](const auto& content) { on(from, content); }, *what);
  }

  void on(const caf::actor& from, const codec::control_hello& m) {
    if (m.version != codec::control_version)
      return refuse(from, control_refusal::version, "different protocol version");
    if (m.cluster != o_.self.cluster || m.cluster == hash128{})
      return refuse(from, control_refusal::cluster, "different cluster");
    if (m.node == o_.self.node || m.name == o_.self.name)
      return refuse(from, control_refusal::identity, "id or name in use");
    for (const auto& [id, known] : peers_.out)
      if (known.welcome && id != m.node && known.name == m.name)
        return refuse(from, control_refusal::identity, "name in use");
    const auto earlier = peers_.in.extract(from.address());
    std::erase_if(peers_.in, [&](const auto& i) { return i.second.peer == m.node; });
    if (peers_.in.size() >= limits::members_max) return refuse(from, control_refusal::flood, "too many peers");
    watch(from);
    // A repeated hello keeps the credit that is owed: it may have been meant for another member.
    peers_.in[from.address()] = {m.node, earlier.empty() ? 0 : earlier.mapped().taken};
    send(from, codec::control_welcome{own()});
    const auto peer = peers_.out.find(m.node);
    if (peer != peers_.out.end() && !peer->second.handle) adopt(*peer, from);
  }

  void on(const caf::actor& from, const codec::control_welcome& m) {
    for (auto* const peer : peers_.by_handle(from.address()))
      if (!peer->second.welcome) welcomed(*peer, m);
  }

  void welcomed(item& peer, const codec::control_welcome& m) {
    if (m.who.node != peer.first || m.who.cluster != o_.self.cluster || m.who.version != codec::control_version) {
      // Its address is another's by now.
      refused(control_refusal::identity,
              "node " + std::to_string(m.who.node.value) + " responded in place of another node");
      return fail(peer, wrong_node_text(m.who.node));
    }
    auto& p = peer.second;
    p.welcome = true;
    p.credit = limits::control_credit;
    p.pause = pause_min;
    tell(peer.first, true);
  }

  void on(const caf::actor& from, const codec::control_refused& m) {
    for (auto* const peer : peers_.by_handle(from.address())) {
      warn("control transport: node " + std::to_string(peer->first.value) + " refused this node: " + m.why);
      fail(*peer, "it refused this node: " + m.why);
    }
  }

  void on(const caf::actor& from, const codec::control_credit& m) {
    for (auto* const peer : peers_.by_handle(from.address())) {
      auto& p = peer->second;
      if (!p.welcome) continue;
      p.credit = std::min(limits::control_credit, p.credit + m.messages);
      pump(p);
    }
  }

  void on(const caf::actor& from, const codec::control_gossip& m) {
    if (const auto* in = admitted(from); in != nullptr && sinks_.membership)
      self_->send(sinks_.membership, control_gossip_said{in->peer, m.bytes});
  }

  void on(const caf::actor& from, const codec::control_order& m) {
    const auto* const in = admitted(from);
    if (in == nullptr) return;
    if (m.relay_to != node_id{}) return post(m.relay_to, codec::control_order{m.kind, m.bytes, {}, in->peer});
    if (const auto origin = peers_.out.find(m.relayed_from); origin != peers_.out.end()) {
      origin->second.relay = in->peer;
      origin->second.relay_valid_until = now() + relay_valid_for;
    }
    const node_id sender = m.relayed_from != node_id{} ? m.relayed_from : in->peer;
    if (sinks_.orders) self_->send(sinks_.orders, control_order_said{sender, m.kind, m.bytes});
  }

  /// Who it is, if it has introduced itself and does not flood us; credit is given back in steps.
  const control_in* admitted(const caf::actor& from) {
    const auto at = peers_.in.find(from.address());
    if (at == peers_.in.end()) {
      refuse(from, control_refusal::identity, "no handshake");
      return nullptr;
    }
    auto& in = at->second;
    if (!in.take(now())) {
      peers_.in.erase(at);
      refuse(from, control_refusal::flood, "too many messages");
      return nullptr;
    }
    if (++in.taken == credit_step) {
      in.taken = 0;
      send(from, codec::control_credit{credit_step});
    }
    return &in;
  }

  void refuse(const caf::actor& from, control_refusal why, const std::string& text) {
    refused(why, text);
    // Not one for each: a stranger that reads nothing would have us keep them all.
    if (replies_.allows(now())) send(from, codec::control_refused{text});
  }
  void refused(control_refusal why, const std::string& text) {
    o_.metrics->refused(why);
    warn("control transport: refused a peer: " + text);
  }
  void warn(const std::string& text) {
    if (o_.warn && rate_.allows(now())) o_.warn(text);
  }

  shell<control_shell>* self_;
  control_transport_options o_;
  caf::actor dialer_;
  control_sinks sinks_;
  control_peers peers_;
  member_list members_;
  dial_queue dials_;                  ///< has no waiting dial for a peer that was dropped
  std::map<node_id, bool> reachable_; ///< as the peer transport said last
  rate_limit rate_, replies_{duration{10}};
};

} // namespace

result<control_transport> start_control_transport(caf::actor_system& system, control_transport_options options) {
  BURROW_ASSERT(options.clock && system.has_middleman());
  if (!options.metrics) options.metrics = std::make_shared<cluster_metrics>(nullptr);
  const auto sockets = std::make_shared<transport::control_sockets>(options.tls, options.metrics);
  if (const auto opened = sockets->listen(options.host, options.port); !opened)
    return error{errc::io_failed, "cluster port " + opened.error().context};
  auto actor =
      system.spawn(run_shell<control_shell, control_shell_options>, control_shell_options{std::move(options), sockets});
  return control_transport{std::move(actor), sockets->port()};
}

} // namespace burrow
