// Recent outcomes of validations, and the rules for when to ask Keystone again. Pure: time is an argument, and a token
// appears only as its hash.
//
//   age of a grant:  0 ......... 80% of cache ......... cache ......................... stale
//                    use it      use it, and refresh    wait for Keystone; use it only    forgotten
//                                in the background      if Keystone is unavailable
#pragma once

#include "actors/gateway/access/keystone/grant.hpp"

#include <list>
#include <map>

namespace burrow::keystone {

using cache_key = identity::secret_hash;

struct cache_limits {
  duration fresh{300'000};   ///< keystone.cache
  duration stale{1'800'000}; ///< keystone.stale; has no effect if it is below `fresh`
  std::size_t grants_max = 32'768;
  std::size_t refusals_max = 4096; ///< a separate limit, so that invalid tokens cannot evict valid ones
};

class cache {
 public:
  static constexpr duration refusal_time{10'000};
  /// After a failure, Keystone is not asked about the same credential for this long.
  static constexpr duration retry_time{2000};
  /// After a failure, requests use the old grant without waiting for this long.
  static constexpr duration outage_time{30'000};

  enum class action : std::uint8_t {
    none,    ///< `known` is final
    refresh, ///< `known` is final; also validate in the background
    wait     ///< validate, and wait for the outcome
  };
  struct advice {
    outcome known{};
    action next = action::wait;
    bool is_stale = false; ///< `known` is a grant older than cache_limits::fresh
  };

  explicit cache(const cache_limits& limits)
      : limits_(limits) {}

  /// `now` is the steady clock and `wall` the wall clock.
  [[nodiscard]] advice find(const cache_key& key, duration now, instant wall);
  /// Records a validation. Returns what its waiters get: after a failure, that is the old grant if it still counts.
  outcome record(const cache_key& key, outcome validated, duration now);
  void forget(const cache_key& key);
  [[nodiscard]] std::size_t size() const { return entries_.size(); }

 private:
  struct entry {
    outcome known;
    duration recorded_at{};
    std::optional<duration> failed_at{};        ///< of the last attempt to refresh a grant
    std::list<cache_key>::iterator use_order{}; ///< in order_of(known)
  };
  [[nodiscard]] std::list<cache_key>& order_of(const outcome& known) { return known.granted ? grants_ : refusals_; }
  /// Null if there is no entry, or it is too old.
  [[nodiscard]] entry* use_entry(const cache_key& key, duration now);

  const cache_limits limits_;
  std::map<cache_key, entry> entries_;
  std::list<cache_key> grants_, refusals_; ///< least recently used first
};

} // namespace burrow::keystone
