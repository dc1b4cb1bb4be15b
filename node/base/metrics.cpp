#include "node/base/metrics.hpp"

#include "actors/common/actor_metrics.hpp"
#include "actors/common/cluster_metrics.hpp"
#include "actors/gateway/access/keystone/metrics.hpp"
#include "actors/common/cluster_version.hpp"
#include "actors/gateway/access/oidc/metrics.hpp"
#include "actors/webhooks/metrics.hpp"
#include "actors/scheduler/scheduler_actor.hpp"
#include "actors/gateway/server/gateway_metrics.hpp"
#include "actors/transport/control/missing_links.hpp"
#include "actors/transport/metrics.hpp"
#include "node/base/node_metrics.hpp"
#include "node/base/metric_page.hpp"
#include "node/base/resources/resource_metrics.hpp"

#include <prometheus/registry.h>

#include <algorithm>

namespace burrow {
namespace {

std::string kind_of(prometheus::MetricType type) {
  switch (type) {
    case prometheus::MetricType::Counter: return "counter";
    case prometheus::MetricType::Gauge: return "gauge";
    case prometheus::MetricType::Histogram: return "histogram";
    case prometheus::MetricType::Summary: return "summary";
    default: return "untyped";
  }
}

} // namespace

std::vector<metric_line> metric_lines() {
  const auto registry = std::make_shared<prometheus::Registry>();
  const actor_metrics actors(registry);
  const cluster_metrics cluster(registry);
  const missing_links control_links(registry, {});
  const cluster_version version(registry, 0);
  const gateway_metrics http(registry);
  const keystone::metrics tokens(registry);
  oidc::metrics{registry}.set_issuer("example", false, {}); // a family is listed only if it has a series
  const node_metrics node(registry);
  const resource_metrics resources(registry);
  transport::metrics{registry}.set_zone(node_id{1}, "example");
  const webhooks::metrics deliveries(registry);
  schedules::register_metrics(*registry);
  std::vector<metric_line> out;
  for (const auto& family : registry->Collect()) {
    std::string labels;
    if (!family.metric.empty())
      for (const auto& label : family.metric.front().label) labels += (labels.empty() ? "" : ", ") + label.name;
    out.push_back({family.name, kind_of(family.type), labels, family.help});
  }
  for (const auto& row : scraped_metrics())
    out.push_back({std::string(row.name), row.is_counter() ? "counter" : "gauge", std::string(row.labels),
                   std::string(row.help)});
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return out;
}

} // namespace burrow
