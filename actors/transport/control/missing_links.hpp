// The members that are alive and have a data link to this node, but no control link. Such a node looks healthy, while
// keys, backups and placement orders do not reach it.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace prometheus {
class Gauge;
class Registry;
} // namespace prometheus

namespace burrow {

struct missing_link {
  std::string name, address; ///< of the peer
  std::string reason;
  bool is_alive = false; ///< by membership. A frozen peer keeps its data link, because its kernel still acknowledges
};

/// Thread-safe.
class missing_links {
 public:
  using log_sink = std::function<void(const std::string&)>;
  static constexpr duration sample_interval{1'000};
  /// A link is reported once it is missing in more samples than this. A pause of this node thus does not count.
  static constexpr unsigned samples_tolerated = 10;

  /// `warn` gets one line for each outage of a link.
  missing_links(std::shared_ptr<prometheus::Registry> registry, log_sink warn);

  /// Takes all links that are missing now.
  void sample(const std::map<node_id, missing_link>& missing);
  [[nodiscard]] std::vector<missing_link> reported() const;

 private:
  struct outage {
    missing_link link;
    unsigned samples = 0; ///< in which the peer was alive
    [[nodiscard]] bool is_reported() const { return samples > samples_tolerated; }
  };

  const std::shared_ptr<prometheus::Registry> registry_;
  prometheus::Gauge& gauge_;
  const log_sink warn_;
  mutable std::mutex mutex_;
  std::map<node_id, outage> outages_;
};

} // namespace burrow
