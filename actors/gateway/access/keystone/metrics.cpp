#include "actors/gateway/access/keystone/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

namespace burrow::keystone {

metrics::metrics(std::shared_ptr<prometheus::Registry> registry)
    : registry_(std::move(registry)) {
  constexpr std::array call_names{"sign_in", "probe", "token", "ec2_signature", "ec2_secret", "project"};
  constexpr std::array result_names{"ok", "rejected", "failed"};
  auto& calls = prometheus::BuildCounter()
                    .Name("burrow_keystone_requests_total")
                    .Help("Requests to Keystone. rejected is a 4xx response; failed is any other error or a timeout.")
                    .Register(*registry_);
  for (std::size_t kind = 0; kind < calls_.size(); ++kind)
    for (std::size_t how = 0; how < result_names.size(); ++how)
      calls_[kind][how] = &calls.Add({{"call", call_names.at(kind)}, {"result", result_names.at(how)}});

  constexpr std::array check_names{"hit", "stale", "miss", "overflow"};
  auto& checks = prometheus::BuildCounter()
                     .Name("burrow_keystone_checks_total")
                     .Help("Checks of Keystone credentials. stale used an old validation because Keystone was "
                           "unavailable; overflow could not ask Keystone because too many validations were waiting.")
                     .Register(*registry_);
  for (std::size_t how = 0; how < checks_.size(); ++how) checks_[how] = &checks.Add({{"result", check_names.at(how)}});

  seconds_ = &prometheus::BuildHistogram()
                  .Name("burrow_keystone_request_seconds")
                  .Help("Duration of requests to Keystone.")
                  .Register(*registry_)
                  .Add({}, prometheus::Histogram::BucketBoundaries{0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5});
  up_ = &prometheus::BuildGauge()
             .Name("burrow_keystone_up")
             .Help("1 if this node can validate tokens, otherwise 0. Absent unless auth includes keystone.")
             .Register(*registry_)
             .Add({});
  entries_ = &prometheus::BuildGauge()
                  .Name("burrow_keystone_cache_entries")
                  .Help("Tokens, EC2 credentials and projects in the validation cache.")
                  .Register(*registry_)
                  .Add({});
}

void metrics::count_call(call_kind kind, call_result how, double seconds) {
  calls_.at(static_cast<std::size_t>(kind)).at(static_cast<std::size_t>(how))->Increment();
  seconds_->Observe(seconds);
}

void metrics::count_check(cache_result how) { checks_.at(static_cast<std::size_t>(how))->Increment(); }
void metrics::set_up(bool up) { up_->Set(up ? 1 : 0); }
void metrics::set_cache_entries(std::size_t count) { entries_->Set(static_cast<double>(count)); }

} // namespace burrow::keystone
