#include "actors/transport/start.hpp"

#include "actors/common/thread_name.hpp"
#include "actors/transport/core.hpp"
#include "cluster/base/assert.hpp"

#include <atomic>
#include <future>
#include <latch>
#include <thread>

namespace burrow {
namespace {

class asio_peer_transport final : public peer_transport {
 public:
  explicit asio_peer_transport(peer_transport_options options)
      : self_(options.self.node.value)
      , core_(std::move(options)) {}
  ~asio_peer_transport() override { asio_peer_transport::stop(); }

  result<void> open() {
    if (auto good = core_.load_certificates(); !good) return good;
    if (auto listening = core_.listen(); !listening) return listening;
    core_.begin();
    thread_ = std::thread([this] {
      begin_request_thread("peer");
      core_.io().run();
    });
    return {};
  }

  void know(node_id peer, std::string name, std::string host, std::uint16_t port) override {
    post([this, peer, port, n = std::move(name), h = std::move(host)]() mutable {
      core_.know(peer, std::move(n), std::move(h), port);
    });
  }
  void set_zone(node_id peer, zone_id zone) override {
    post([this, peer, z = std::move(zone)] { core_.counts().set_zone(peer, z); });
  }
  void forget(node_id peer) override {
    post([this, peer] {
      core_.forget(peer);
      core_.counts().forget_zone(peer);
    });
  }
  void become(node_identity self) override {
    self_ = self.node.value;
    post([this, who = std::move(self)]() mutable { core_.become(std::move(who)); });
  }
  void set_stored_version(std::uint16_t version) override {
    post([this, version] { core_.set_stored_version(version); });
  }

  bool send(node_id to, frame what) override {
    using pushed = transport::outbox::pushed;
    BURROW_ASSERT(what.kind != frame_kind::join); // has a stream of its own: ask()
    if (what.bytes.size() > transport::bounds::frame_bytes_max) return drop(transport::dropped::too_large);
    const bool own = to.value == self_.load(std::memory_order_relaxed);
    const auto done = own ? core_.waiting().push_own(std::move(what)) : core_.waiting().push(to, std::move(what));
    if (done == pushed::down) return drop(transport::dropped::down);
    if (done == pushed::full) return drop(transport::dropped::full);
    if (done == pushed::wake) post([this] { core_.drain(); });
    return true;
  }

  void ask(std::string host, std::uint16_t port, std::string question,
           std::function<void(result<std::string>)> done) override {
    // Whatever becomes of the transport, the asker hears of it once.
    if (question.size() > transport::bounds::join_bytes_max) return done(error{errc::too_large, "join request"});
    auto kept = std::make_shared<std::function<void(result<std::string>)>>(std::move(done));
    const bool posted = post([this, port, kept, h = std::move(host), q = std::move(question)]() mutable {
      core_.ask(std::move(h), port, std::move(q), std::move(*kept));
    });
    if (!posted) (*kept)(error{errc::draining, "the peer transport has stopped"});
  }

  [[nodiscard]] std::uint16_t port() const override { return core_.port(); }
  [[nodiscard]] boost::asio::io_context* loop() override { return &core_.io(); }

  void stop() override {
    {
      const std::lock_guard lock{mutex_};
      if (std::exchange(stopped_, true)) return;
      core_.waiting().end();
      core_.end();
    }
    if (thread_.joinable()) thread_.join();
    core_.clear();
  }

 private:
  template <class F>
  bool post(F what) {
    const std::lock_guard lock{mutex_};
    if (stopped_) return false;
    boost::asio::post(core_.io(), std::move(what));
    return true;
  }
  bool drop(transport::dropped why) {
    core_.counts().dropped_frames(why, 1);
    return false;
  }

  std::atomic<std::uint64_t> self_;
  std::mutex mutex_; ///< of stopped_
  bool stopped_ = false;
  transport::core core_;
  std::thread thread_;
};

void prepare_probe(peer_transport_options& options) {
  options.port = 0;
  options.self.cluster = {}; // so that no peer takes this process for the node
  options.registry = nullptr;
  options.sinks = {};
  options.sinks.received = [](const frame_received&) {};
}

} // namespace

result<std::unique_ptr<peer_transport>> start_peer_transport(peer_transport_options options) {
  if (!options.sinks.received) return error{errc::config_invalid, "the peer transport requires a receiver"};
  auto made = std::make_unique<asio_peer_transport>(std::move(options));
  if (auto opened = made->open(); !opened) return opened.error();
  return std::unique_ptr<peer_transport>{std::move(made)};
}

bool is_running_at(peer_transport_options options, const peer_address& address) {
  prepare_probe(options);
  options.patience = transport::bounds::dial_time_max;
  std::promise<bool> has_own_id;
  const auto prober = start_peer_transport(std::move(options));
  if (!prober) return false;
  (*prober)->ask(address.host, address.port, "?", [&](const result<std::string>& response) {
    has_own_id.set_value(!response && response.error().context.ends_with(to_string(transport::refusal::own_id)));
  });
  return has_own_id.get_future().get();
}

result<std::vector<greeted_peer>> greet_peers(peer_transport_options options,
                                              const std::vector<peer_address>& addresses) {
  prepare_probe(options);
  std::vector<greeted_peer> peers;
  std::latch ended(static_cast<std::ptrdiff_t>(addresses.size()));
  options.sinks.greeted = [&](greeted_peer peer) { peers.push_back(std::move(peer)); };
  const auto prober = start_peer_transport(std::move(options));
  if (!prober) return prober.error();
  for (const auto& address : addresses)
    (*prober)->ask(address.host, address.port, {}, [&](const result<std::string>&) { ended.count_down(); });
  ended.wait();
  (*prober)->stop();
  return peers;
}

} // namespace burrow
