#include "actors/transport/control/control_dialer.hpp"

#include "actors/common/shell.hpp"
#include "actors/transport/control/control_scribe.hpp"
#include "actors/transport/host_cache.hpp"

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <caf/io/basp_broker.hpp>

#include <map>
#include <set>
#include <utility>

namespace burrow {
namespace {

struct dialer_options {
  std::shared_ptr<transport::control_sockets> sockets;
  caf::actor published;
};

class dialer {
 public:
  static constexpr const char* actor_name = "control_dialer";

  dialer(shell<dialer>* self, dialer_options options)
      : self_(self)
      , keep_alive_(caf::actor_cast<caf::actor>(self))
      , o_(std::move(options))
      , broker_(self->system().middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"))) {
    self_->monitor(o_.published);
    o_.sockets->start([this](result<transport::ready_socket> socket) {
      if (socket) publish_on(std::move(*socket));
    });
  }
  ~dialer() { o_.sockets->stop(); }
  dialer(const dialer&) = delete;
  dialer& operator=(const dialer&) = delete;

  caf::behavior behavior() {
    self_->set_down_handler([this](const caf::down_msg& m) {
      if (m.source == o_.published) return self_->quit();
      std::erase_if(connected_, [&](const auto& one) { return one.second == m.source; });
    });
    return {
        [this](const control_dial& request) { dial(request); },
        [this](const control_dial& request, caf::io::scribe_ptr& connection) { greet(request, std::move(connection)); },
        [this](const control_dial& request, const std::string& reason) { fail(request, reason); },
    };
  }

 private:
  /// On the thread of the sockets.
  void publish_on(transport::ready_socket socket) const {
    caf::anon_send(broker_, caf::publish_atom::value,
                   transport::make_control_scribe(self_->system(), std::move(socket)), o_.sockets->port(),
                   caf::actor_cast<caf::strong_actor_ptr>(o_.published), std::set<std::string>{});
  }

  void dial(const control_dial& request) {
    auto found = hosts_.lookup(request.host);
    if (found.addresses.empty()) return fail(request, found.pending() ? "its name is not resolved yet" : found.failure);
    if (const auto known = connected_.find({found.addresses.front(), request.port}); known != connected_.end())
      return reply(request, known->second);
    auto done = [request, me = caf::actor_cast<caf::actor>(self_)](result<transport::ready_socket> socket) {
      if (!socket) return caf::anon_send(me, request, std::string(socket.error().context));
      caf::anon_send(me, request, transport::make_control_scribe(me.home_system(), std::move(*socket)));
    };
    o_.sockets->dial(std::move(found.addresses), request.port, std::move(done));
  }

  /// The broker responds within its connection timeout.
  void greet(const control_dial& request, caf::io::scribe_ptr connection) {
    const std::pair address{connection->addr(), request.port};
    self_->request(broker_, caf::infinite, caf::connect_atom::value, std::move(connection), request.port)
        .then(
            [this, request, address](const caf::node_id&, const caf::strong_actor_ptr& found,
                                     const std::set<std::string>&) {
              const auto peer = caf::actor_cast<caf::actor>(found);
              if (!peer) return fail(request, "another program responds at its address");
              self_->monitor(peer);
              connected_.insert_or_assign(address, peer);
              reply(request, peer);
            },
            [this, request](const caf::error& why) {
              fail(request, why == caf::sec::connection_timeout ? "it accepted the connection, but did not respond"
                                                                : o_.sockets->explain_early_close());
            });
  }

  void reply(const control_dial& request, caf::actor peer) {
    self_->send(request.from, control_dialled{request.peer, request.attempt, std::move(peer)}, std::string{});
  }
  void fail(const control_dial& request, std::string reason) {
    self_->send(request.from, control_dialled{request.peer, request.attempt, {}}, std::move(reason));
  }

  shell<dialer>* self_;
  /// Until it quits. Otherwise a dial could drop the last handle on the sockets' thread, which would then join itself.
  const caf::actor keep_alive_;
  const dialer_options o_;
  const caf::actor broker_;
  transport::host_cache hosts_;
  /// A peer that is slow to respond to `hello`, or refuses it, is asked again over the same connection. The key is the
  /// numeric address, because a name may have led to another node for a while.
  std::map<std::pair<std::string, std::uint16_t>, caf::actor> connected_;
};

} // namespace

caf::actor spawn_control_dialer(caf::actor_system& system, std::shared_ptr<transport::control_sockets> sockets,
                                caf::actor published) {
  return system.spawn(run_shell<dialer, dialer_options>, dialer_options{std::move(sockets), std::move(published)});
}

} // namespace burrow
