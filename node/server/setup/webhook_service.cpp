#include "node/server/setup/webhook_service.hpp"

#include "actors/gateway/delivery/directory_actor.hpp"
#include "actors/gateway/delivery/sender_actor.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>

namespace burrow {

webhook_service::webhook_service(caf::actor_system& system, const settings& with,
                                 std::shared_ptr<const secret_keys> keys, std::shared_ptr<listener_table> listeners)
    : system_(system)
    , ca_file_(with.webhooks_ca)
    , memory_bytes_(with.memory)
    , listeners_(listeners ? std::move(listeners) : std::make_shared<listener_table>()) {
  const auto is_listener = [table = listeners_](const ip_address& address, std::uint16_t port) {
    return table->contains(address, port);
  };
  rules_ = std::make_shared<const webhooks::policy>(
      webhooks::policy_options{webhooks::address_guard::parse(with.webhooks_allow).value(), with.webhooks_mail_url,
                               std::move(keys), is_listener});
}

result<void> webhook_service::start(const caf::actor& supervisor, const std::vector<std::uint16_t>& own_ports,
                                    std::shared_ptr<prometheus::Registry> registry) {
  listeners_->set_own_ports(own_ports);
  auto started = webhooks::client::start(
      {rules_, ca_file_, read_clocks, std::move(registry), webhooks::budget_limits_for(memory_bytes_)});
  if (!started) return started.error();
  client_ = std::move(*started);
  directory_ = webhooks::spawn_directory(system_, {supervisor, rules_, read_clocks});
  // Without it no webhook would be sent, and nothing would show why.
  directory_->attach_functor([](const caf::error& reason) {
    if (reason && reason != caf::exit_reason::normal && reason != caf::exit_reason::kill)
      end_process({errc::unavailable, "the webhook directory exited: " + caf::to_string(reason)});
  });
  caf::anon_send(supervisor, use_webhooks{directory_, webhooks::sender_spawner_of(client_)});
  return {};
}

webhook_service::~webhook_service() {
  if (!directory_) return;
  caf::scoped_actor self{system_};
  self->monitor(directory_);
  self->send(directory_, stop_atom_v);
  self->receive([](const caf::down_msg&) {}, caf::after(std::chrono::seconds{5}) >> [] {});
  caf::anon_send_exit(directory_, caf::exit_reason::kill);
  client_->stop();
}

} // namespace burrow
