#include "actors/transport/control/missing_links.hpp"

#include <fmt/format.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include <utility>

namespace burrow {

missing_links::missing_links(std::shared_ptr<prometheus::Registry> registry, log_sink warn)
    : registry_(std::move(registry))
    , gauge_(prometheus::BuildGauge()
                 .Name("burrow_control_links_missing")
                 .Help("Running peers that have had a data connection to this node, but no control connection, for "
                       "more than 10 s.")
                 .Register(*registry_)
                 .Add({}))
    , warn_(std::move(warn)) {}

void missing_links::sample(const std::map<node_id, missing_link>& missing) {
  std::vector<std::string> warnings;
  std::unique_lock lock(mutex_);
  std::erase_if(outages_, [&](const auto& one) { return !missing.contains(one.first); });
  for (const auto& [peer, link] : missing) {
    auto& known = outages_[peer];
    known.link = link;
    if (!link.is_alive || known.is_reported()) continue;
    ++known.samples;
    if (known.is_reported())
      warnings.push_back(fmt::format("no control connection to node {} at {} for {} s, although its data connection "
                                     "is up: {}",
                                     link.name, link.address, samples_tolerated, link.reason));
  }
  lock.unlock(); // the log may block
  gauge_.Set(static_cast<double>(reported().size()));
  for (const auto& line : warnings) warn_(line);
}

std::vector<missing_link> missing_links::reported() const {
  std::vector<missing_link> links;
  const std::lock_guard lock(mutex_);
  for (const auto& [peer, known] : outages_)
    if (known.is_reported()) links.push_back(known.link);
  return links;
}

} // namespace burrow
