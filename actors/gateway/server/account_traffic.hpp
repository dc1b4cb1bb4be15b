// What each account has sent and received through this node since it started.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

enum class traffic_kind : std::uint8_t { requests, messages_in, messages_out, bytes_in, bytes_out };
inline constexpr std::array<const char*, 5> traffic_names{"requests", "messages_in", "messages_out", "bytes_in",
                                                          "bytes_out"};

/// Thread-safe. An account keeps its counters until the node stops, so no counter ever decreases.
class account_traffic {
 public:
  /// Both are indexed by traffic_kind.
  using totals = std::array<std::uint64_t, traffic_names.size()>;
  using counters = std::array<std::atomic<std::uint64_t>, traffic_names.size()>;

  /// Later accounts share the counters of `~other`. With 0, nothing is counted.
  explicit account_traffic(std::size_t accounts_max)
      : accounts_max_(accounts_max) {}

  /// Valid as long as this object. Null if the account is new and `may_add` is false.
  [[nodiscard]] counters* counters_of(const std::string& account, bool may_add);
  /// Nothing if the account is beyond the limit.
  [[nodiscard]] std::optional<totals> totals_of(const std::string& account) const;
  [[nodiscard]] std::map<std::string, totals> all() const;

 private:
  const std::size_t accounts_max_;
  mutable std::mutex mutex_;
  std::map<std::string, counters> accounts_;
};

/// Collects the traffic of one request at a time. It takes no lock while the account stays the same.
class traffic_meter {
 public:
  void add(traffic_kind kind, std::uint64_t amount) { pending_[static_cast<std::size_t>(kind)] += amount; }
  void forget(traffic_kind kind) { pending_[static_cast<std::size_t>(kind)] = 0; }

  enum class proof : std::uint8_t {
    credential, ///< the account is the name of a tenant
    success,    ///< it comes from a URL, and the request succeeded
    none        ///< it comes from a URL, and may be a typing error
  };
  /// Moves what was collected to the account. If that is empty, it is dropped.
  void charge(account_traffic& table, std::string_view account, proof known_by);

 private:
  account_traffic::totals pending_{};
  std::string account_;
  account_traffic::counters* counters_ = nullptr; ///< of `account_`
};

} // namespace burrow
