#include "node/server/key_readiness.hpp"

#include "node/base/node_metrics.hpp"

#include <fmt/format.h>
#include <prometheus/gauge.h>
#include <spdlog/spdlog.h>

#include <utility>

namespace burrow {
namespace {

/// After a long start or a pause, the first digest of a peer can take this long in a healthy cluster.
constexpr duration key_warning_delay{3'000};

} // namespace

key_readiness::key_readiness(const settings& with, std::shared_ptr<const identity_store> identities,
                             prometheus::Registry& registry)
    : needs_keys_(with.auth != "none")
    , stale_after_s_(with.auth_stale)
    , identities_(std::move(identities))
    , gauge_(auth_stale_gauge(registry)) {}

void key_readiness::start() {
  const std::lock_guard lock(mutex_);
  is_serving_ = true;
}

std::optional<std::string> key_readiness::review(duration now) {
  const std::lock_guard lock(mutex_);
  const bool refuses_keys = needs_keys_ && is_serving_ && !identities_->is_fresh(now);
  gauge_.Set(refuses_keys ? 1 : 0);
  if (!refuses_keys) {
    refusing_since_.reset();
    if (std::exchange(has_warned_, false)) spdlog::info("auth: this node accepts keys again");
    return std::nullopt;
  }
  const auto cause = identities_->is_behind()
                         ? std::string("it lacks a change to the keys that another node has")
                         : fmt::format("no other node has reached it over the control transport for {} s (auth.stale)",
                                       stale_after_s_);
  if (!refusing_since_) refusing_since_ = now;
  if (now - *refusing_since_ >= key_warning_delay && !std::exchange(has_warned_, true))
    spdlog::warn("auth: this node refuses all keys and is not ready, because {}. Run burrow doctor on this node",
                 cause);
  return "it refuses all keys, because " + cause;
}

} // namespace burrow
