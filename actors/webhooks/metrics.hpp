// The metrics burrow_webhook_*. Thread-safe.
#pragma once

#include "actors/webhooks/consumer.hpp"

#include <array>
#include <memory>

namespace prometheus {
class Counter;
class Gauge;
class Histogram;
class Registry;
} // namespace prometheus

namespace burrow::webhooks {

class metrics {
 public:
  explicit metrics(std::shared_ptr<prometheus::Registry> registry);

  void begin_request();
  void end_request(outcome_kind kind, double seconds);
  void count(disposition what);
  void set_reserved_bytes(std::size_t bytes);

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  std::array<prometheus::Counter*, 5> requests_{};
  prometheus::Counter *dead_lettered_, *dropped_, *gone_, *throttled_;
  prometheus::Histogram* seconds_;
  prometheus::Gauge *in_flight_, *reserved_bytes_;
};

} // namespace burrow::webhooks
