#include "actors/gateway/server/gateway_metrics.hpp"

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

prometheus::Counter& reload_failure_counter(prometheus::Registry& registry) {
  return prometheus::BuildCounter()
      .Name("burrow_http_certificate_reload_failures_total")
      .Help("Reloads of the HTTPS certificate files that failed; the previous ones stay in use.")
      .Register(registry)
      .Add({});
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

} // namespace

gateway_metrics::gateway_metrics(std::shared_ptr<prometheus::Registry> registry,
                                 std::span<const std::string_view> dialect_routes)
    : registry_(registry ? std::move(registry) : std::make_shared<prometheus::Registry>())
    , routes_(all_routes(dialect_routes))
    , requests_(routes_.size()) {
  auto& requests = prometheus::BuildCounter().Name("burrow_http_requests_total")
                     .Help("Requests answered, by route and class of status.").Register(*registry_);
  for (std::size_t r = 0; r < routes_.size(); ++r) {
    for (std::size_t c = 0; c < requests_[r].size(); ++c) {
      requests_[r][c] = &requests.Add({{"route", std::string{routes_[r]}}, {"status", std::to_string(c + 1) + "xx"}});
    }
  }
  auto& refused = prometheus::BuildCounter().Name("burrow_http_refused_total")
                    .Help("Requests and connections turned away by a bound of the gateway.").Register(*registry_);
  constexpr std::array<const char*, 6> reasons = {"connections", "buffers",   "malformed",
                                                  "too_slow",    "too_large", "handshake"};
  for (std::size_t i = 0; i < reasons.size(); ++i) refused_[i] = &refused.Add({{"reason", reasons[i]}});
  add_refusals(*registry_, "burrow_auth_refused_total", "Requests refused for who sent them, by reason.", turned_away_);
  add_refusals(*registry_, "burrow_auth_would_refuse_total",
               "Requests that auth = none lets pass and auth = keys would refuse, by reason.", would_turn_away_);
  pipelined_ = &prometheus::BuildCounter()
                    .Name("burrow_http_pipelined_requests_total")
                    .Help("Pipelined requests that shared the operation and sync of an earlier request.")
                    .Register(*registry_)
                    .Add({});
  refusals_delayed_ = &prometheus::BuildCounter()
                           .Name("burrow_http_refusals_delayed_total")
                           .Help("Refusals for a key or a rate that had to wait, as too many came at once.")
                           .Register(*registry_)
                           .Add({});
  auto& rates = prometheus::BuildCounter()
                    .Name("burrow_rate_limited_total")
                    .Help("Requests refused since their account was over its rate, by which one.")
                    .Register(*registry_);
  for (std::size_t i = 0; i < rate_limited_.size(); ++i)
    rate_limited_[i] = &rates.Add({{"reason", std::string{to_string(static_cast<identity::rate_kind>(i))}}});
  seconds_ = &prometheus::BuildHistogram().Name("burrow_http_request_seconds")
                .Help("From the last byte of a request to its answer being handed to the socket.")
                .Register(*registry_)
                .Add({}, prometheus::Histogram::BucketBoundaries{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1,
                                                                 0.25, 0.5, 1, 2.5, 10, 30, 120});
  auto& bytes = prometheus::BuildCounter().Name("burrow_http_bytes_total").Help("Bytes of requests and answers.")
                  .Register(*registry_);
  bytes_in_ = &bytes.Add({{"direction", "in"}});
  bytes_out_ = &bytes.Add({{"direction", "out"}});
  accepted_ = &prometheus::BuildCounter().Name("burrow_http_accepted_total").Help("Connections accepted.")
                 .Register(*registry_).Add({});
  connections_ = &prometheus::BuildGauge().Name("burrow_http_connections").Help("Connections open.")
                    .Register(*registry_).Add({});
  connections_max_ = &prometheus::BuildGauge().Name("burrow_http_connections_max")
                        .Help("Connections that may be open: http.connections, or what the open files leave.")
                        .Register(*registry_).Add({});
  closed_for_room_ = &prometheus::BuildCounter().Name("burrow_http_closed_for_room_total")
                        .Help("Idle connections closed because there were too many.").Register(*registry_).Add({});
  expires_ = &prometheus::BuildGauge()
                  .Name("burrow_http_certificate_expiry_seconds")
                  .Help("When tls.certificate expires, in seconds since 1970; 0 without TLS.")
                  .Register(*registry_)
                  .Add({});
  reload_failures_ = &reload_failure_counter(*registry_);
  streams_ = &prometheus::BuildGauge().Name("burrow_http_streams").Help("Event streams open.")
                .Register(*registry_).Add({});
  events_ = &prometheus::BuildCounter().Name("burrow_http_stream_events_total").Help("Messages sent in event streams.")
               .Register(*registry_).Add({});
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
void gateway_metrics::certificate_reload_failed() { reload_failures_->Increment(); }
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
void gateway_metrics::refused(reason why) { refused_[static_cast<std::size_t>(why)]->Increment(); }

std::string gateway_metrics::page() const { return prometheus::TextSerializer().Serialize(registry_->Collect()); }

} // namespace burrow
