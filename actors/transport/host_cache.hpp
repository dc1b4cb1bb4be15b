// Resolves host names without blocking the caller. Each lookup has its own thread, so a name whose server does not
// respond delays no other name. Asio's resolver would queue them all on one thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace burrow::transport {

struct resolved_host {
  std::vector<std::string> addresses; ///< numeric, in the resolver's order of preference
  std::string failure;                ///< why there are none
  bool temporary = false;             ///< the failure does not say that the name is unknown
  [[nodiscard]] bool pending() const { return addresses.empty() && failure.empty(); }
};

[[nodiscard]] bool is_numeric_host(const std::string& host);
/// Blocks for as long as the system's resolver takes. Do not call it on an I/O thread.
[[nodiscard]] resolved_host resolve_host(const std::string& host);

class host_cache {
 public:
  host_cache();

  /// Returns the latest result at once, and starts a new lookup if that result is older than a second. The result is
  /// pending until the first lookup ends. Known addresses are kept while the name server fails. Any thread.
  [[nodiscard]] resolved_host lookup(const std::string& host);

 private:
  struct table;
  std::shared_ptr<table> table_; ///< shared with running lookups, which cannot be cancelled and may outlive the cache
};

} // namespace burrow::transport
