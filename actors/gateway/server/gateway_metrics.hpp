// The gateway's own figures. Handles are looked up once, here: a look-up by label costs a microsecond.
#pragma once

#include "cluster/identity/access.hpp"
#include "cluster/identity/shared_rate.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace prometheus {
class Counter;
template <typename T>
class Family;
class Gauge;
class Histogram;
class Registry;
} // namespace prometheus

namespace burrow {

class gateway_metrics {
 public:
  /// Creates a registry if none is given. `dialect_routes` are the routes beside the server's own; they may repeat, and
  /// must refer to static text.
  explicit gateway_metrics(std::shared_ptr<prometheus::Registry> registry,
                           std::span<const std::string_view> dialect_routes = {});

  /// One answered request. An unknown route counts as "none".
  void answered(std::string_view route, int status, double seconds, std::size_t bytes_in, std::size_t bytes_out);
  /// In addition to answered(), for a request that inserts messages.
  void insert_answered(double seconds);
  void warned(const std::string& code);
  void connections(std::size_t open);
  void connections_max(std::size_t most);
  void accepted();
  /// An idle connection was closed, since there were too many.
  void closed_for_room();
  void streams(int change);
  void events(std::size_t count, std::size_t bytes);
  /// A request or connection turned away by a bound of the gateway itself.
  enum class reason : std::uint8_t { connections, buffers, malformed, too_slow, too_large, handshake };
  void refused(reason why);
  /// Of the certificate that clients see, in seconds since 1970.
  void certificate_expires(std::int64_t at_s);
  void certificate_reload_failed();
  void certificate_reloaded();
  /// A request whose sender may not do this, or did not say who it is.
  void turned_away(identity::refusal why);
  /// A request whose account was over its rate.
  void rate_limited(identity::rate_kind kind);
  /// One of these had to wait for its turn.
  void refusal_delayed();
  /// A request has begun to wait for a buffer for its response.
  void waits_for_room();
  /// Pipelined requests that were merged into the operation of an earlier one.
  void pipelined(std::size_t requests);
  /// One that is served, since auth = none, and would be refused with keys.
  void would_turn_away(identity::refusal why);
  /// The whole registry as Prometheus text. Slow: not on an Asio thread.
  [[nodiscard]] std::string page() const;

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  std::vector<std::string_view> routes_;
  std::vector<std::array<prometheus::Counter*, 5>> requests_; ///< by route and class of status
  std::array<prometheus::Counter*, 6> refused_{};
  std::array<prometheus::Counter*, identity::refusals> turned_away_{}, would_turn_away_{};
  std::array<prometheus::Counter*, identity::rate_kinds> rate_limited_{};
  prometheus::Histogram *seconds_ = nullptr, *insert_seconds_ = nullptr;
  prometheus::Gauge* reload_failing_ = nullptr;
  prometheus::Counter *bytes_in_ = nullptr, *bytes_out_ = nullptr, *accepted_ = nullptr, *events_ = nullptr,
                      *closed_for_room_ = nullptr, *refusals_delayed_ = nullptr, *reload_failures_ = nullptr;
  prometheus::Family<prometheus::Counter>* warnings_ = nullptr;
  prometheus::Counter *pipelined_ = nullptr, *room_waits_ = nullptr;
  prometheus::Gauge *connections_ = nullptr, *connections_max_ = nullptr, *streams_ = nullptr, *expires_ = nullptr;
};

} // namespace burrow
