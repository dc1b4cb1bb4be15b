// What the server knows about a dialect apart from its requests. Each dialect's folder has one function that returns
// its description, and node/server/dialects.cpp lists them.
#pragma once

#include "actors/gateway/api/seal.hpp"
#include "actors/webhooks/rules/policy.hpp"
#include "cluster/queue/types/schedule.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

class dialect;
namespace oidc {
class authenticator;
}
namespace queue {
struct settings;
}

/// The properties of a node that any dialect may depend on. A dialect gets its own settings through its description.
struct dialect_environment {
  std::string zone;
  std::vector<seal_key> seal_keys;
  sealer::life_of account_life;
  /// When an account last revoked its pre-signed URLs; no_instant if never. Null: there are no tenants.
  std::function<instant(std::string_view account)> urls_revoked{};
  queue::defaults defaults;
  queue::dedupe_bounds dedupe;
  std::size_t waiters_max = 0;
  bool public_metrics = false;   ///< public listeners serve /metrics
  bool keys = false;             ///< requests must authenticate
  bool rates = false;            ///< accounts have rate limits
  bool partial_redrives = false; ///< the node runs plans that have a `part`
  std::shared_ptr<const burrow::webhooks::policy> webhooks = burrow::webhooks::policy::standard();
  std::uint64_t subscriptions_max = queue::subscriptions_per_account_default; ///< of an account; 0 = no limit
  /// The machine version that is in force on this node. Null: the latest.
  std::function<std::uint16_t()> machine_version{};
  std::uint64_t schedules_max = queue::schedules_per_account_default; ///< of an account; 0 = no limit
  /// Whether an account had this number in another cluster. Null: there are no tenants.
  std::function<bool(std::string_view account, std::uint64_t number)> has_alias{};
  std::shared_ptr<oidc::authenticator> web_identities{}; ///< null: auth does not include oidc
};

/// Maps the name of a queue to the name that a client may see.
using queue_renamer = std::function<std::string_view(std::string_view)>;

/// All views refer to static text.
struct dialect_description {
  /// The setting that holds the addresses of its listeners.
  std::string_view name;
  /// Called once for each thread.
  std::function<std::unique_ptr<dialect>(const dialect_environment&)> create;
  /// The values of plan::route. Their metrics exist even if the dialect has no listener.
  std::vector<std::string_view> routes;
  /// First path segments, such as "/v1.0", that this dialect serves on all public listeners.
  std::vector<std::string_view> reserved_paths;
  /// Whether its listeners also serve the dashboard and the views of accounts.
  bool serves_dashboard = false;
  /// Rewrites the names of other queues that the dialect stores in a queue's labels; null if it stores none. This
  /// applies to the results of all dialects, even if this one has no listener.
  void (*rename_queues)(queue::settings&, const queue_renamer&) = nullptr;
};

/// The first entry is the default dialect. It serves admin listeners and formats the errors of the server's own paths.
using dialect_list = std::vector<std::shared_ptr<const dialect_description>>;

} // namespace burrow
