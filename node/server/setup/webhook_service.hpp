// Starts and stops the delivery of webhooks on this node (actors/webhooks).
#pragma once

#include "actors/gateway/api/node_hooks.hpp"
#include "actors/webhooks/rules/policy.hpp"
#include "cluster/placement/route.hpp"
#include "node/base/settings/settings.hpp"
#include "node/server/setup/listener_table.hpp"
#include "node/server/setup/sns_key_loader.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <memory>
#include <vector>

namespace prometheus {
class Registry;
}

namespace burrow {

namespace webhooks {
class client;
}

class webhook_service {
 public:
  /// `listeners` is null on a node without a cluster.
  webhook_service(caf::actor_system& system, const settings& with, const std::shared_ptr<identity_store>& identities,
                  metadata_reach metadata, std::shared_ptr<listener_table> listeners);
  /// Gives requests in flight a few seconds to finish. The replicas must still be running.
  ~webhook_service();
  webhook_service(const webhook_service&) = delete;
  webhook_service& operator=(const webhook_service&) = delete;

  [[nodiscard]] const std::shared_ptr<const webhooks::policy>& rules() const { return rules_; }
  /// It may be called before start() and after the destructor, and then fails with `draining`.
  [[nodiscard]] webhook_tester tester() const;
  /// `own_ports` are those of the gateway. Errors: unavailable.
  [[nodiscard]] result<void> start(const caf::actor& supervisor, const std::vector<std::uint16_t>& own_ports,
                                   std::shared_ptr<prometheus::Registry> registry, const placement::routing& routing);

 private:
  class client_slot;

  caf::actor_system& system_;
  const std::string ca_file_, proxy_;
  const std::uint64_t memory_bytes_;
  const duration default_ttl_;
  const std::shared_ptr<listener_table> listeners_;
  const std::shared_ptr<sns_key_loader> sns_keys_;
  std::shared_ptr<const webhooks::policy> rules_;
  std::shared_ptr<webhooks::client> client_;
  const std::shared_ptr<client_slot> running_client_;
  caf::actor directory_;
};

} // namespace burrow
