#include "actors/webhooks/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

namespace burrow::webhooks {

metrics::metrics(std::shared_ptr<prometheus::Registry> registry)
    : registry_(std::move(registry)) {
  constexpr std::array kind_names{"delivered", "http_error", "timeout", "connection_error", "refused"};
  auto& requests = prometheus::BuildCounter()
                       .Name("burrow_webhook_requests_total")
                       .Help("Webhook requests, by result: delivered (2xx), http_error, timeout, connection_error, or "
                             "refused (webhooks.allow forbids the address).")
                       .Register(*registry_);
  for (std::size_t kind = 0; kind < requests_.size(); ++kind)
    requests_[kind] = &requests.Add({{"result", kind_names.at(kind)}});

  auto& given_up = prometheus::BuildCounter()
                       .Name("burrow_webhook_given_up_total")
                       .Help("Messages whose last attempt failed, by action: dead_letter or dropped.")
                       .Register(*registry_);
  dead_lettered_ = &given_up.Add({{"action", "dead_letter"}});
  dropped_ = &given_up.Add({{"action", "dropped"}});
  gone_ = &prometheus::BuildCounter()
               .Name("burrow_webhook_paused_total")
               .Help("Responses with status 410, which pause their subscription.")
               .Register(*registry_)
               .Add({});
  throttled_ = &prometheus::BuildCounter()
                    .Name("burrow_webhook_throttled_total")
                    .Help("Requests that a receiver's rate limit refused, and that did not count as attempts.")
                    .Register(*registry_)
                    .Add({});
  seconds_ = &prometheus::BuildHistogram()
                  .Name("burrow_webhook_request_seconds")
                  .Help("Duration of webhook requests.")
                  .Register(*registry_)
                  .Add({}, prometheus::Histogram::BucketBoundaries{0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10});
  in_flight_ = &prometheus::BuildGauge()
                    .Name("burrow_webhook_requests_in_flight")
                    .Help("Webhook requests that are waiting for a response. The limit is 1024.")
                    .Register(*registry_)
                    .Add({});
  reserved_bytes_ = &prometheus::BuildGauge()
                         .Name("burrow_webhook_reserved_bytes")
                         .Help("Memory that is reserved for messages that are being loaded or sent to webhooks.")
                         .Register(*registry_)
                         .Add({});
}

void metrics::set_reserved_bytes(std::size_t bytes) { reserved_bytes_->Set(static_cast<double>(bytes)); }

void metrics::begin_request() { in_flight_->Increment(); }

void metrics::end_request(outcome_kind kind, double seconds) {
  in_flight_->Decrement();
  requests_.at(static_cast<std::size_t>(kind))->Increment();
  seconds_->Observe(seconds);
}

void metrics::count(disposition what) {
  if (what == disposition::dead_lettered) dead_lettered_->Increment();
  if (what == disposition::dropped) dropped_->Increment();
  if (what == disposition::paused) gone_->Increment();
  if (what == disposition::throttled) throttled_->Increment();
}

} // namespace burrow::webhooks
