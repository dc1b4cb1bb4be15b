// The metrics that are computed for each scrape, as opposed to those that are counted in the registry. Their series
// come and go with queues, accounts and nodes.
#pragma once

#include <prometheus/metric_family.h>

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct scraped_metric {
  std::string_view name;   ///< a counter if it ends in _total, otherwise a gauge
  std::string_view labels; ///< names, separated by ", "
  std::string_view help;

  [[nodiscard]] bool is_counter() const { return name.ends_with("_total"); }
};
[[nodiscard]] std::span<const scraped_metric> scraped_metrics();

class metric_page {
 public:
  metric_page();

  /// `name` must be in scraped_metrics(), and `labels` must have a value for each of its labels, in their order.
  /// A label with an empty value is left out, which means the same to Prometheus.
  template <class Number>
  void add(std::string_view name, Number value, std::initializer_list<std::string_view> labels = {}) {
    add_series(name, static_cast<double>(value), labels);
  }
  /// In the Prometheus text format. Metrics without a series are described too.
  [[nodiscard]] std::string text() const;

 private:
  void add_series(std::string_view name, double value, std::initializer_list<std::string_view> labels);

  std::vector<prometheus::MetricFamily> families_; ///< in the order of scraped_metrics()
};

} // namespace burrow
