#include "actors/gateway/server/gateway_metrics.hpp"

#include "actors/gateway/api/warning.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>

namespace burrow {
namespace {

/// A counter for each reason why a sender is refused.
void add_refusals(prometheus::Registry& to, const char* name, const char* help,
                  std::array<prometheus::Counter*, identity::refusals>& into) {
  auto& family = prometheus::BuildCounter().Name(name).Help(help).Register(to);
  for (std::size_t i = 1; i < into.size(); ++i)
    into[i] = &family.Add({{"reason", std::string{to_string(static_cast<identity::refusal>(i))}}});
}

prometheus::Counter* plain_counter(prometheus::Registry& registry, const char* name, const char* help) {
  return &prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add({});
}

prometheus::Gauge* plain_gauge(prometheus::Registry& registry, const char* name, const char* help) {
  return &prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add({});
}

prometheus::Histogram& insert_histogram(prometheus::Registry& registry) {
  return prometheus::BuildHistogram()
      .Name("burrow_http_insert_seconds")
      .Help("Duration of requests that insert messages. Unlike burrow_http_request_seconds it has no long polls.")
      .Register(registry)
      .Add({},
           prometheus::Histogram::BucketBoundaries{0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 2.5, 10});
}

prometheus::Family<prometheus::Counter>& warning_counters(prometheus::Registry& registry) {
  auto& family = prometheus::BuildCounter()
                     .Name("burrow_http_warnings_total")
                     .Help("Warnings in responses to requests of which a part had no effect.")
                     .Register(registry);
  for (const auto code : warning_code_names) family.Add({{"code", std::string{code}}});
  return family;
}

/// Each route once. "none" is first, and the dialects' routes precede the server's because they are looked up most.
std::vector<std::string_view> all_routes(std::span<const std::string_view> dialect_routes) {
  std::vector<std::string_view> out{"none"};
  const auto add = [&](std::string_view route) {
    if (std::ranges::find(out, route) == out.end()) out.push_back(route);
  };
  for (const auto route : dialect_routes) add(route);
  for (const auto* route : {"document", "stream", "health", "metrics", "admin", "malformed"}) add(route);
  return out;
}

prometheus::Histogram& request_histogram(prometheus::Registry& registry) {
  return prometheus::BuildHistogram()
      .Name("burrow_http_request_seconds")
      .Help("From the last byte of a request to its answer being handed to the socket.")
      .Register(registry)
      .Add({}, prometheus::Histogram::BucketBoundaries{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
                                                       1, 2.5, 10, 30, 120});
}

prometheus::Family<prometheus::Counter>& rate_limit_counters(prometheus::Registry& registry) {
  return prometheus::BuildCounter()
      .Name("burrow_rate_limited_total")
      .Help("Requests refused since their account was over its rate, by which one.")
      .Register(registry);
}

prometheus::Counter* buffer_wait_counter(prometheus::Registry& registry) {
  return plain_counter(registry, "burrow_http_buffer_waits_total",
                       "Times that a read or take waited, because its account had too many unread responses.");
}

} // namespace

gateway_metrics::gateway_metrics(std::shared_ptr<prometheus::Registry> registry,
                                 std::span<const std::string_view> dialect_routes)
    : registry_(registry ? std::move(registry) : std::make_shared<prometheus::Registry>())
    , routes_(all_routes(dialect_routes))
    , requests_(routes_.size())
    , seconds_(&request_histogram(*registry_))
    , insert_seconds_(&insert_histogram(*registry_))
    , warnings_(&warning_counters(*registry_))
    , room_waits_(buffer_wait_counter(*registry_)) {
  auto& requests = prometheus::BuildCounter()
                       .Name("burrow_http_requests_total")
                       .Help("Requests answered, by route and class of status.")
                       .Register(*registry_);
  for (std::size_t r = 0; r < routes_.size(); ++r) {
    for (std::size_t c = 0; c < requests_[r].size(); ++c) {
      requests_[r][c] = &requests.Add({{"route", std::string{routes_[r]}}, {"status", std::to_string(c + 1) + "xx"}});
    }
  }
  auto& refused = prometheus::BuildCounter()
                      .Name("burrow_http_refused_total")
                      .Help("Requests and connections turned away by a bound of the gateway.")
                      .Register(*registry_);
  constexpr std::array<const char*, 6> reasons = {"connections", "buffers",   "malformed",
                                                  "too_slow",    "too_large", "handshake"};
  for (std::size_t i = 0; i < reasons.size(); ++i) refused_[i] = &refused.Add({{"reason", reasons[i]}});
  add_refusals(*registry_, "burrow_auth_refused_total", "Requests refused for who sent them, by reason.", turned_away_);
  add_refusals(*registry_, "burrow_auth_would_refuse_total",
               "Requests that auth = none lets pass and auth = keys would refuse, by reason.", would_turn_away_);
  pipelined_ = plain_counter(*registry_, "burrow_http_pipelined_requests_total",
                             "Pipelined requests that shared the operation and sync of an earlier request.");
  refusals_delayed_ = plain_counter(*registry_, "burrow_http_refusals_delayed_total",
                                    "Refusals for a key or a rate that had to wait, as too many came at once.");
  auto& rates = rate_limit_counters(*registry_);
  for (std::size_t i = 0; i < rate_limited_.size(); ++i)
    rate_limited_[i] = &rates.Add({{"reason", std::string{to_string(static_cast<identity::rate_kind>(i))}}});
  auto& bytes = prometheus::BuildCounter()
                    .Name("burrow_http_bytes_total")
                    .Help("Bytes of requests and answers.")
                    .Register(*registry_);
  bytes_in_ = &bytes.Add({{"direction", "in"}});
  bytes_out_ = &bytes.Add({{"direction", "out"}});
  accepted_ = plain_counter(*registry_, "burrow_http_accepted_total", "Connections accepted.");
  connections_ = plain_gauge(*registry_, "burrow_http_connections", "Connections open.");
  connections_max_ = plain_gauge(*registry_, "burrow_http_connections_max",
                                 "Connections that may be open: http.connections, or what the open files leave.");
  closed_for_room_ = plain_counter(*registry_, "burrow_http_closed_for_room_total",
                                   "Idle connections closed because there were too many.");
  expires_ = plain_gauge(*registry_, "burrow_http_certificate_expiry_seconds",
                         "When tls.certificate expires, in seconds since 1970; 0 without TLS.");
  reload_failures_ =
      plain_counter(*registry_, "burrow_http_certificate_reload_failures_total",
                    "Reloads of the HTTPS certificate files that failed; the previous ones stay in use.");
  reload_failing_ =
      plain_gauge(*registry_, "burrow_http_certificate_reload_failing",
                  "1 while the HTTPS certificate files cannot be loaded, and the previous ones are in use.");
  streams_ = plain_gauge(*registry_, "burrow_http_streams", "Event streams open.");
  events_ = plain_counter(*registry_, "burrow_http_stream_events_total", "Messages sent in event streams.");
}

void gateway_metrics::answered(std::string_view route, int status, double seconds, std::size_t bytes_in,
                               std::size_t bytes_out) {
  const auto at = std::find(routes_.begin(), routes_.end(), route);
  const auto r = at == routes_.end() ? 0 : static_cast<std::size_t>(at - routes_.begin());
  requests_[r][static_cast<std::size_t>(std::clamp(status / 100, 1, 5) - 1)]->Increment();
  seconds_->Observe(seconds);
  bytes_in_->Increment(static_cast<double>(bytes_in));
  bytes_out_->Increment(static_cast<double>(bytes_out));
}

void gateway_metrics::connections(std::size_t open) { connections_->Set(static_cast<double>(open)); }
void gateway_metrics::connections_max(std::size_t most) { connections_max_->Set(static_cast<double>(most)); }
void gateway_metrics::closed_for_room() { closed_for_room_->Increment(); }
void gateway_metrics::certificate_expires(std::int64_t at_s) { expires_->Set(static_cast<double>(at_s)); }
void gateway_metrics::certificate_reload_failed() {
  reload_failures_->Increment();
  reload_failing_->Set(1);
}
void gateway_metrics::certificate_reloaded() { reload_failing_->Set(0); }
void gateway_metrics::warned(const std::string& code) { warnings_->Add({{"code", code}}).Increment(); }

void gateway_metrics::insert_answered(double seconds) { insert_seconds_->Observe(seconds); }
void gateway_metrics::streams(int change) { streams_->Increment(change); }
void gateway_metrics::events(std::size_t count, std::size_t bytes) {
  events_->Increment(static_cast<double>(count));
  bytes_out_->Increment(static_cast<double>(bytes));
}
void gateway_metrics::accepted() { accepted_->Increment(); }
void gateway_metrics::turned_away(identity::refusal why) {
  if (why != identity::refusal::none) turned_away_[static_cast<std::size_t>(why)]->Increment();
}
void gateway_metrics::rate_limited(identity::rate_kind kind) {
  rate_limited_[static_cast<std::size_t>(kind)]->Increment();
}
void gateway_metrics::would_turn_away(identity::refusal why) {
  if (why != identity::refusal::none) would_turn_away_[static_cast<std::size_t>(why)]->Increment();
}
void gateway_metrics::pipelined(std::size_t requests) { pipelined_->Increment(static_cast<double>(requests)); }
void gateway_metrics::refusal_delayed() { refusals_delayed_->Increment(); }
void gateway_metrics::waits_for_room() { room_waits_->Increment(); }
void gateway_metrics::refused(reason why) { refused_[static_cast<std::size_t>(why)]->Increment(); }

std::string gateway_metrics::page() const { return prometheus::TextSerializer().Serialize(registry_->Collect()); }

} // namespace burrow
