// Sessions that were signed out before they expired. A cookie is valid by itself, so without this list a copy of it
// would go on working. Thread-safe.
#pragma once

#include "actors/gateway/access/session.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace burrow {

class ended_sessions {
 public:
  /// Beyond this many entries for one key, the oldest are replaced by one that ends all its sessions up to that time.
  static constexpr std::size_t per_key_max = 64;

  [[nodiscard]] bool contains(const session& which) const;
  /// The entry that ends one session: a line of text.
  [[nodiscard]] static std::string entry_of(const session& which);
  /// Adds entries, ignoring malformed and expired ones. Returns whether any was new.
  bool merge(std::string_view entries, instant now);
  /// All entries, for merge() at another node or after a restart.
  [[nodiscard]] std::string entries() const;

 private:
  /// Expiry in seconds, and session::serial. Serial 0 stands for all sessions that expire by then.
  using entry = std::pair<std::int64_t, std::uint32_t>;
  [[nodiscard]] static bool covers(const std::set<entry>& ended, entry which);
  bool add(std::string_view key, entry which);

  mutable std::mutex mutex_;
  std::map<std::string, std::set<entry>, std::less<>> by_key_;
};

} // namespace burrow
