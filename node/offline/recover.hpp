// `burrow recover`: data directories of stopped nodes, the only ones left of their cluster, made nodes of a new cluster
// that goes on with what they hold. First a look, which changes nothing; what is decided is in
// cluster/placement/recovery.
#pragma once

#include "cluster/replica/recovery/recover.hpp"
#include "node/base/files/cluster_files.hpp"

#include <memory>
#include <string>
#include <vector>

namespace burrow {

/// One survivor, and where it is.
struct recover_source {
  std::string path;
  bool here = true; ///< a data directory of this machine; else a file that was written on the survivor's own
  placement::survivor what;
};

class recover_job {
 public:
  /// Reads each path: a data directory, which stays locked, or a file with what `burrow recover --output json` said on
  /// another machine. Errors: config_invalid (no such node, in use, a cluster of its own, ...), lost_writes, corrupt,
  /// io_failed.
  [[nodiscard]] static result<std::unique_ptr<recover_job>> open(const std::vector<std::string>& paths);
  virtual ~recover_job() = default;

  [[nodiscard]] virtual const std::vector<recover_source>& sources() const = 0;
  [[nodiscard]] virtual const placement::recovery& plan() const = 0;
  /// Nodes of the cluster, as far as the directories here know them, that are no survivors; by name.
  [[nodiscard]] virtual std::vector<placement::node_entry> given_up() const = 0;
  /// Recovers the directories of this machine, one after the other. Cut short it can be begun again. Errors: as open().
  [[nodiscard]] virtual result<std::vector<recovered_store>> carry_out(const std::string& reason) = 0;
};

} // namespace burrow
