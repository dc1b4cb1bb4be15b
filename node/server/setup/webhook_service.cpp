#include "node/server/setup/webhook_service.hpp"

#include "actors/common/timed_receive.hpp"
#include "actors/webhooks/directory_actor.hpp"
#include "actors/webhooks/sender_actor.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/base/node_process.hpp"
#include "node/server/dialects.hpp"

#include <caf/all.hpp>

#include <mutex>

namespace burrow {
namespace {

webhooks::sns_site sns_site_of(const settings& with, std::shared_ptr<identity_store> identities,
                               std::shared_ptr<webhooks::sns_keyring> keys) {
  auto account_of = [known = std::move(identities), is_anonymous = with.auth == "none"](std::string_view tenant) {
    if (is_anonymous) return std::string{anonymous_account_number()};
    const auto owner = known->read([&](const auto& all) { return all.named(tenant); });
    return owner ? std::to_string(owner->number) : std::string{};
  };
  return {with.sqs_region, with.sqs_url, std::move(account_of), std::move(keys), sns_webhook_format()};
}

} // namespace

/// Shares the running client with the threads that test a webhook.
class webhook_service::client_slot {
 public:
  [[nodiscard]] std::shared_ptr<webhooks::client> load() const {
    const std::lock_guard lock(mutex_);
    return client_;
  }
  void store(std::shared_ptr<webhooks::client> client) {
    const std::lock_guard lock(mutex_);
    client_.swap(client);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<webhooks::client> client_;
};

webhook_service::webhook_service(caf::actor_system& system, const settings& with,
                                 const std::shared_ptr<identity_store>& identities, metadata_reach metadata,
                                 std::shared_ptr<listener_table> listeners)
    : system_(system)
    , ca_file_(with.webhooks_ca)
    , proxy_(with.webhooks_proxy)
    , memory_bytes_(with.memory)
    , default_ttl_(std::chrono::seconds(with.default_ttl))
    , listeners_(listeners ? std::move(listeners) : std::make_shared<listener_table>())
    , sns_keys_(std::make_shared<sns_key_loader>(system, std::move(metadata), identities->keys()))
    , running_client_(std::make_shared<client_slot>()) {
  const auto is_listener = [table = listeners_](const ip_address& address, std::uint16_t port) {
    return table->contains(address, port);
  };
  rules_ = std::make_shared<const webhooks::policy>(webhooks::policy_options{
      webhooks::address_guard::parse(with.webhooks_allow).value(), with.webhooks_mail_url, identities->keys(),
      is_listener, !proxy_.empty(), attributes_for_webhook, sns_site_of(with, identities, sns_keys_)});
}

webhook_tester webhook_service::tester() const {
  return [running = running_client_](const queue::subscription_view& view, std::function<void(operation_result)> done) {
    auto respond = [finish = std::move(done)](result<queue::delivery_attempt> attempt) {
      operation_result out;
      if (attempt)
        out.what = queue::subscription_reply{.item = queue::subscription_view{.record = {.last_attempt = *attempt}}};
      else
        out.what = attempt.error();
      finish(std::move(out));
    };
    const auto client = running->load();
    client ? client->test(view, std::move(respond)) : respond(errc::draining);
  };
}

result<void> webhook_service::start(const caf::actor& supervisor, const std::vector<std::uint16_t>& own_ports,
                                    std::shared_ptr<prometheus::Registry> registry, const placement::routing& routing) {
  listeners_->set_own_ports(own_ports);
  auto started = webhooks::client::start(
      {rules_, ca_file_, read_clocks, std::move(registry), webhooks::budget_limits_for(memory_bytes_), proxy_});
  if (!started) return started.error();
  client_ = std::move(*started);
  running_client_->store(client_);
  directory_ = webhooks::spawn_directory(system_, {supervisor, rules_, read_clocks, routing, default_ttl_});
  // Without it no webhook would be sent, and nothing would show why.
  directory_->attach_functor([](const caf::error& reason) {
    if (reason && reason != caf::exit_reason::normal && reason != caf::exit_reason::kill)
      end_process({errc::unavailable, "the webhook directory exited: " + caf::to_string(reason)});
  });
  caf::anon_send(supervisor, use_webhooks{directory_, webhooks::sender_spawner_of(client_)});
  return {};
}

webhook_service::~webhook_service() {
  running_client_->store(nullptr);
  sns_keys_->stop();
  if (!directory_) return;
  caf::scoped_actor self{system_};
  self->monitor(directory_);
  self->send(directory_, stop_atom_v);
  receive_within(self, std::chrono::seconds{5}, [](const caf::down_msg&) {});
  caf::anon_send_exit(directory_, caf::exit_reason::kill);
  client_->stop();
}

} // namespace burrow
