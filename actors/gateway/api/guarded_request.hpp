// A request that builds an insert or a take from the settings of its queue. It starts with this node's cached settings
// (server/recent_settings.hpp), which may be out of date. The command therefore carries their revision
// (cluster/queue/types/compat/settings_guard.hpp), and the leader's settings are read only if the shard refuses that
// revision or the request itself is refused.
#pragma once

#include "actors/gateway/api/step.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"

#include <memory>

namespace burrow {

/// Create it with std::make_shared. Its steps keep it alive.
class guarded_request : public std::enable_shared_from_this<guarded_request> {
 public:
  virtual ~guarded_request() = default;

  /// The first step, and the next one after a command has failed with errc::queue_not_found.
  [[nodiscard]] step read_settings();

 protected:
  explicit guarded_request(queue_ref source)
      : queue_(std::move(source)) {}

  /// Builds the command, or refuses the request. It may be called several times. A `revision` of 0 means no settings.
  [[nodiscard]] virtual step build(const queue::settings& settings, std::uint64_t revision) = 0;

  /// Whether the settings that build() got last may have come from the cache.
  [[nodiscard]] bool may_be_cached() const { return reads_ == 1; }

  /// The `request_hash` of a command that was built from this revision. If the settings were read from the leader
  /// during the request, a later change is concurrent with it, and only a deletion matters.
  [[nodiscard]] hash128 guard(std::uint64_t revision) const {
    return may_be_cached() ? queue::settings_guard(revision) : queue::incarnation_guard(revision);
  }

  /// perform() on the request's queue.
  template <class Result, class Then>
  [[nodiscard]] step run(operation_body body, Then then) {
    return perform<Result>(
        queue_, std::move(body),
        [self = shared_from_this(), next = std::move(then)](const Result& result) -> step { return next(result); });
  }

 private:
  const queue_ref queue_;
  unsigned reads_ = 0;
};

} // namespace burrow
