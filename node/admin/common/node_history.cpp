#include "node/admin/common/node_history.hpp"

#include "node/admin/common/cluster_names.hpp"

#include <cmath>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr duration sample_every{5'000}, sample_good_for{7'000}, minute_good_for{75'000};

/// Three digits are more than a chart shows, and a day of them has to fit into one message between nodes.
json rounded(float value) {
  if (value >= 1000) return std::llround(value);
  return std::round(static_cast<double>(value) * 1000) / 1000;
}

json series_json(const time_page<node_point>& page) {
  json series = json::object();
  for (std::size_t i = 0; i < node_series.size(); ++i) {
    json values = json::array();
    for (const auto& point : page.points) values.push_back(point ? rounded((*point)[i]) : json());
    series[std::string(node_series[i])] = std::move(values);
  }
  return {{"from", at_text(page.from)}, {"step", page.step.count() / 1000}, {"series", std::move(series)}};
}

} // namespace

std::optional<node_point> point_between(const json& before, const json& now) {
  const auto figure = [](const json& of, const char* name) { return of.value(name, 0.0); };
  const auto over = figure(now, "uptime_s") - figure(before, "uptime_s");
  if (over <= 0) return std::nullopt;
  const auto rate = [&](const char* name) {
    return static_cast<float>(std::max(0.0, figure(now, name) - figure(before, name)) / over);
  };
  return node_point{rate("cpu_s"),
                    static_cast<float>(figure(now, "resident")),
                    static_cast<float>(figure(now, "disk_used")),
                    rate("requests"),
                    rate("requests_failed"),
                    rate("inserted"),
                    rate("taken")};
}

json unknown_history(duration span, instant now) {
  return series_json(time_line<node_point>{}.page(span, sample_good_for, now));
}

node_history::node_history(job_runner& jobs, std::function<json()> counters, clock_source clock)
    : counters_(std::move(counters))
    , clock_(std::move(clock)) {
  jobs.start_permanent([this](job& self) { run(self); });
}

json node_history::page(duration span) {
  const std::lock_guard lock(mutex_);
  const bool fine = span <= time_line<node_point>::fine_span;
  return series_json(line_.page(span, fine ? sample_good_for : minute_good_for, clock_().wall));
}

void node_history::run(job& self) {
  auto before = counters_();
  while (self.sleep_for(sample_every)) {
    auto now = counters_();
    const auto point = point_between(before, now);
    before = std::move(now);
    const std::lock_guard lock(mutex_);
    if (point) line_.add(clock_().wall, *point);
  }
}

} // namespace burrow
