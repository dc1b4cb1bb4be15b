// While identity is prepared and still off: accounts whose clients would be refused once it is on.
#pragma once

#include "cluster/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace burrow {

/// Any thread.
class keyless_accounts {
 public:
  struct account {
    std::string name;
    std::uint64_t requests = 0; ///< since `first`
    instant first, last;
  };
  void note(const std::string& name, instant now) {
    const std::lock_guard lock(mutex_);
    auto at = seen_.find(name);
    if (at == seen_.end()) {
      if (seen_.size() >= accounts_max) forget(now);
      if (seen_.size() >= accounts_max) return;
      at = seen_.emplace(name, account{name, 0, now, now}).first;
    }
    ++at->second.requests;
    at->second.last = now;
  }
  /// Those with such a request within `forgotten_after`, in order of name.
  [[nodiscard]] std::vector<account> all(instant now) {
    const std::lock_guard lock(mutex_);
    forget(now);
    std::vector<account> out;
    for (const auto& [name, one] : seen_) out.push_back(one);
    return out;
  }

  static constexpr duration forgotten_after{600'000};
  /// Strangers may name as many as they like: others are not counted until one of these is forgotten.
  static constexpr std::size_t accounts_max = 1000;

 private:
  void forget(instant now) {
    std::erase_if(seen_, [&](const auto& one) { return one.second.last + forgotten_after < now; });
  }

  std::mutex mutex_;
  std::map<std::string, account, std::less<>> seen_;
};

} // namespace burrow
