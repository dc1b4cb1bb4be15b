#include "actors/forwarding/forward_net.hpp"

#include "actors/forwarding/forward_codec.hpp"

#include <caf/send.hpp>

#include <random>

namespace burrow {

// Ports begin anywhere, so that what was told an earlier life of this process reaches nobody in this one.
forward_net::forward_net(std::shared_ptr<leaders> table, zone_id zone, std::shared_ptr<actor_metrics> metrics)
  : table_(std::move(table)), zone_(std::move(zone)), metrics_(std::move(metrics)),
    next_port_(std::random_device{}()) {
  BURROW_ASSERT(table_);
  if (!metrics_) metrics_ = std::make_shared<actor_metrics>(nullptr);
}

void forward_net::attach(std::shared_ptr<peer_transport> transport) {
  const std::lock_guard lock(transport_mutex_);
  transport_.swap(transport); // the old one is destroyed outside the lock
}

void forward_net::serve_by(caf::actor who) {
  const std::lock_guard lock(mutex_);
  server_ = std::move(who);
}

void forward_net::received(node_id from, std::string bytes, caf::execution_unit* here) {
  const auto port = port_told(bytes);
  caf::actor to;
  {
    const std::lock_guard lock(mutex_);
    if (!port)
      to = server_;
    else if (const auto found = ports_.find(*port); found != ports_.end()) to = found->second;
  }
  if (to) to->eq_impl(caf::make_message_id(), nullptr, here, forward_in{from, std::move(bytes)});
}

void forward_net::lost(node_id peer, bool link) {
  table_->gone(peer);
  const std::lock_guard lock(mutex_);
  for (const auto& [number, port] : ports_) caf::anon_send(port, forward_lost{peer, link});
  if (server_) caf::anon_send(server_, forward_lost{peer, link});
}

std::uint32_t forward_net::open(caf::actor who) {
  const std::lock_guard lock(mutex_);
  while (next_port_ == 0 || ports_.contains(next_port_)) ++next_port_;
  ports_.emplace(next_port_, std::move(who));
  return next_port_++;
}

void forward_net::close(std::uint32_t port) {
  const std::lock_guard lock(mutex_);
  ports_.erase(port);
}

std::shared_ptr<forward_flight> forward_net::flight_with(node_id peer) {
  const std::lock_guard lock(mutex_);
  auto& found = flights_[peer];
  if (!found) found = std::make_shared<forward_flight>();
  return found;
}

bool forward_net::send(node_id to, std::string bytes) {
  std::unique_lock lock(transport_mutex_);
  const auto transport = transport_;
  lock.unlock();
  return transport && transport->send(to, {frame_kind::forward, {}, shared_bytes(std::move(bytes))});
}

} // namespace burrow
