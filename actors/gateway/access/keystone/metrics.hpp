// The metrics burrow_keystone_*. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <memory>

namespace prometheus {
class Counter;
class Gauge;
class Histogram;
class Registry;
} // namespace prometheus

namespace burrow::keystone {

enum class call_kind : std::uint8_t { sign_in, probe, token, ec2_signature, ec2_secret, project };
enum class call_result : std::uint8_t { ok, rejected, failed };
enum class cache_result : std::uint8_t { hit, stale, miss, overflow };

class metrics {
 public:
  explicit metrics(std::shared_ptr<prometheus::Registry> registry);

  void count_call(call_kind kind, call_result how, double seconds);
  void count_check(cache_result how);
  void set_up(bool up);
  void set_cache_entries(std::size_t count);

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  std::array<std::array<prometheus::Counter*, 3>, 6> calls_{};
  std::array<prometheus::Counter*, 4> checks_{};
  prometheus::Histogram* seconds_;
  prometheus::Gauge* up_;
  prometheus::Gauge* entries_;
};

} // namespace burrow::keystone
