// How a node with an empty directory comes by a cluster: it makes one, is let into one, or agrees on one with others
// (cluster/README.md rule 2). What is decided is in cluster/placement; here are the sockets, files and clock.
#pragma once

#include "actors/common/peer_transport.hpp"
#include "cluster/codec/log_records.hpp"
#include "node/base/files/cluster_files.hpp"

#include <functional>
#include <memory>
#include <mutex>

namespace burrow {

class join_watch;

/// Who answers questions of strangers; changes when the node is formed. Any thread.
class join_handler {
public:
  using answer = std::function<void(std::string)>;
  using handler = std::function<void(std::string question, std::string from, answer)>;
  explicit join_handler(std::shared_ptr<join_watch> watch)
      : watch_(std::move(watch)) {}
  void hand_to(handler whom);
  /// A node on hold admits no other, because its data may be the copy that the operator discards.
  void ask(std::string question, std::string from, answer to);
  [[nodiscard]] const std::shared_ptr<join_watch>& watched_join() const { return watch_; }

 private:
  const std::shared_ptr<join_watch> watch_;
  std::mutex mutex_;
  handler whom_;
};

/// Takes a reason why the node is not ready, for its health checks.
using unready_reporter = std::function<void(std::string)>;

struct formed {
  codec::node_record record; ///< who this node is from now on
  std::optional<placement::map_order> map; ///< as given with the admission; none: it is a new cluster
};

/// The id that a node without a store is known under: the drawn one, or, once it has promised to join a cluster, that
/// which it had then. Errors: corrupt, io_failed.
[[nodiscard]] result<node_id> own_id(const std::string& directory, node_id drawn);
/// The store says who this node is from now on. A later, empty store is another node's: it must not have the same id.
/// Error: io_failed.
[[nodiscard]] result<void> forget_promise(const std::string& directory);

/// For a directory without a store. One with a CLUSTER file joins that cluster again, whatever the settings say, and
/// asks the nodes it names, too. Blocks until there is a cluster, and says now and then whom it waits for. Errors:
/// config_invalid (refused, and why), unavailable (the process was asked to end), io_failed.
[[nodiscard]] result<formed> form(const settings& with, node_id self, peer_transport& transport, join_handler& joins,
                                  const unready_reporter& report);

} // namespace burrow
