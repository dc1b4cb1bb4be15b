#include "actors/common/cluster_version.hpp"

#include "cluster/queue/types/version.hpp"

#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

prometheus::Gauge& version_metric(prometheus::Registry& registry, const char* name, const char* help) {
  return prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add({});
}

} // namespace

cluster_version::cluster_version(std::shared_ptr<prometheus::Registry> registry, std::uint32_t format)
    : registry_(std::move(registry))
    , version_gauge_(version_metric(*registry_, "burrow_cluster_version",
                                    "The cluster version that this node has stored; see burrow upgrade status."))
    , pending_gauge_(version_metric(*registry_, "burrow_upgrade_pending",
                                    "1 while this node supports a later version than the cluster has finalized."))
    , in_force_(queue::version_oldest_served) {
  raise(format);
}

void cluster_version::raise(std::uint32_t format) {
  const auto version = std::max(in_force(), static_cast<std::uint16_t>(format));
  in_force_ = version;
  version_gauge_.Set(version);
  pending_gauge_.Set(version < queue::version_supported ? 1 : 0);
}

} // namespace burrow
