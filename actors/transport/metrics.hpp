// The transport's figures; the rows are in actors/common/metric_table.cpp. Any thread, unless noted.
#pragma once

#include "actors/transport/outbox.hpp"
#include "actors/transport/wire.hpp"

#include <array>
#include <map>
#include <memory>
#include <span>

namespace prometheus {
class Registry;
class Counter;
class Gauge;
} // namespace prometheus

namespace burrow::transport {

enum class dropped : std::uint8_t { down, full, too_large, lost };

class metrics {
public:
  /// Without a registry it counts all the same, for itself.
  explicit metrics(std::shared_ptr<prometheus::Registry> registry);

  void connections(stream_kind stream, int change);
  void refused(refusal why);
  void dial_failed();
  void stalled();
  void sent(std::size_t frames, std::size_t bytes);
  void received(std::size_t frames, std::size_t bytes);
  void dropped_frames(dropped why, std::size_t frames);
  void certificates(std::int64_t expires_s);
  void reload_failed();

  // Bytes by zone. Only on the transport's thread.
  void set_zone(node_id peer, const zone_id& zone);
  void forget_zone(node_id peer) { zone_bytes_.erase(peer); }
  /// Counts nothing while the peer's zone is unknown.
  void sent_to(node_id peer, std::span<const frame> frames);

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  std::array<prometheus::Gauge*, 3> connections_{};
  std::array<prometheus::Counter*, refusal_names.size()> refused_{};
  std::array<prometheus::Counter*, 4> dropped_{};
  std::array<prometheus::Counter*, 2> frames_{}, bytes_{}; ///< in, out
  prometheus::Counter *dial_failed_, *stalled_, *reload_failed_;
  prometheus::Gauge *expires_, *reload_failing_;
  std::map<node_id, std::array<prometheus::Counter*, 4>> zone_bytes_; ///< of the peer's zone, by kind of traffic
};

} // namespace burrow::transport
