// The transport's thread: its peers and their streams, its connections, and the one timer that sweeps them. Everything
// here but what says otherwise is touched by that thread alone.
#pragma once

#include "actors/transport/tls/certificate_watch.hpp"
#include "actors/transport/connection.hpp"
#include "actors/transport/discovery.hpp"
#include "actors/transport/listener.hpp"
#include "actors/transport/metrics.hpp"
#include "actors/transport/start.hpp"
#include "cluster/base/random.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <set>

namespace burrow::transport {

/// Lets one line of a sort through in a while.
class line_limiter {
 public:
  static constexpr std::size_t sorts = 2 * refusal_names.size() + 1;

  /// How many of its sort were left out since the last one; nothing: so is this one.
  [[nodiscard]] std::optional<std::size_t> next(std::size_t sort, steady_time now);

 private:
  struct last_line {
    steady_time at{};
    std::size_t since = 0;
  };
  std::array<last_line, sorts> last_{};
};

class core {
public:
  explicit core(peer_transport_options options);
  ~core();
  core(const core&) = delete;
  core& operator=(const core&) = delete;

  // Before the thread runs.
  result<void> listen() { return listener_.open(options_.address, options_.port); }
  result<void> load_certificates() { return certificates_.load(); }
  void begin();

  // The thread, and its end.
  void end();
  /// After io().run() has returned.
  void clear();
  [[nodiscard]] net::io_context& io() { return io_; }
  [[nodiscard]] std::uint16_t port() const { return listener_.port(); }

  // What the contract asks (peer_transport.hpp).
  void know(node_id id, std::string name, std::string host, std::uint16_t port);
  void forget(node_id id);
  void become(node_identity self);
  void set_stored_version(std::uint16_t version) { options_.versions.stored = version; }
  void ask(std::string host, std::uint16_t port, std::string question, std::function<void(result<std::string>)> done);
  void drain();
  [[nodiscard]] outbox& waiting() { return outbox_; } ///< any thread
  [[nodiscard]] metrics& counts() { return metrics_; } ///< any thread

  // What connections ask and tell.
  [[nodiscard]] const node_identity& self() const { return options_.self; }
  [[nodiscard]] std::shared_ptr<net::ssl::context> tls() const { return certificates_.context(); }
  [[nodiscard]] const peer_transport_options& options() const { return options_; }
  [[nodiscard]] standing standing_of(const node_identity& who) const;
  /// Whether a node that may have this stream gets it now: not if our own call is further on.
  [[nodiscard]] refusal called_by(const std::shared_ptr<connection>& one);
  [[nodiscard]] bool may_greet(const connection& one) const;
  [[nodiscard]] discovery& locator() { return discovery_; }
  /// A node of this cluster listens at that seed.
  void found_at(const node_identity& who, const peer_address& address);
  void opened(const std::shared_ptr<connection>& one);
  void ended(const std::shared_ptr<connection>& one);
  void received(frame_received what) { options_.sinks.received(std::move(what)); }
  void question(const std::shared_ptr<connection>& one, std::string text);
  void refused(const connection& one, refusal why, std::string_view more = "");
  void refused_by(const connection& one, refusal why);

 private:
  using level = peer_transport_sinks::level;
  /// One stream of a peer; at most one of each.
  struct lane {
    std::shared_ptr<connection> up, calling, called; ///< open; dialed by us; accepted, before its `go`
    std::unique_ptr<steady_timer> again;
    unsigned failures = 0;
  };
  struct peer {
    std::string name, host;
    std::uint16_t port = 0;
    std::uint64_t life = 0;
    bool known = false;
    std::optional<peer_address> found_at; ///< the seed where it responded; dialed instead of `host` until that fails
    lane fast, bulk;
    [[nodiscard]] peer_address address() const { return found_at.value_or(peer_address{host, port}); }
    [[nodiscard]] lane& of(stream_kind stream) { return stream == stream_kind::bulk ? bulk : fast; }
  };
  /// Lets answers come in from any thread for as long as there is a loop to post to.
  struct gate {
    std::mutex mutex;
    net::io_context* io = nullptr;
  };

  void adopt(tcp_socket socket);
  void sweep();
  void dial(node_id id, stream_kind stream);
  void dial_later(node_id id, stream_kind stream, duration delay);
  [[nodiscard]] duration delay_of(node_id id, unsigned failures);
  void lane_down(node_id id, peer& of, stream_kind stream, std::string_view why);
  void tell(node_id id, bool up, std::uint64_t life);
  void remove_if_strange(node_id id);
  void say(level how, std::string text) const;

  peer_transport_options options_;
  metrics metrics_;
  outbox outbox_;
  random random_;
  std::shared_ptr<gate> gate_ = std::make_shared<gate>();
  line_limiter limiter_;
  certificate_watch certificates_{options_, metrics_};
  discovery discovery_{*this, options_};
  bool ending_ = false;
  // Connections keep their sockets in this loop; what is below goes before it.
  net::io_context io_{1};
  net::executor_work_guard<io_executor> work_{io_.get_executor()};
  listener listener_{io_, [this](tcp_socket socket) { adopt(std::move(socket)); }};
  steady_timer sweep_timer_{io_}, end_timer_{io_};
  std::map<node_id, peer> peers_;
  std::set<std::shared_ptr<connection>> connections_;
};

} // namespace burrow::transport
