// The only place where a node's parts are made and connected, and taken down again in order: data directory, store, CAF
// system, supervision tree, seal keys, gateway. Decides nothing about messages.
#pragma once

#include "node/base/settings/settings.hpp"

#include <functional>
#include <map>
#include <memory>

namespace burrow {

inline constexpr std::string_view dev_reset_path = "/admin/v1/reset";

/// What `burrow serve` adds to the settings of a single node.
struct start_options {
  bool defers_clients = false; ///< it is not ready, and serves only its admin listeners, until admit_clients()
  /// Gets the socket of each POST to dev_reset_path, and must not block. Null: that route does not exist.
  std::function<void(int socket)> reset{};
};

/// A running node. Made by open(), which returns when it serves; stop() drains.
class node {
 public:
  /// Errors name the setting at fault where there is one: config_invalid (exit 2), all others exit 1.
  [[nodiscard]] static result<std::unique_ptr<node>> open(const loaded_settings& with,
                                                          const start_options& extras = {});
  virtual ~node() = default;

  /// What to tell people: the addresses actually bound, whether the cluster is new.
  struct facts {
    std::vector<std::string> http, admin;                          ///< URLs
    std::map<std::string_view, std::vector<std::string>> dialects; ///< URLs of the other dialects, by name
    bool new_cluster = false;
    double seconds = 0; ///< that the start took
  };
  [[nodiscard]] virtual const facts& about() const = 0;
  virtual void admit_clients() = 0;
  /// No new connections, waiters answered, busy connections finish, everything written, store closed. Blocks.
  virtual void stop() = 0;
};

} // namespace burrow
