// The numbers and switches of a subscription. A row drives the native JSON, its validation, its OpenAPI schemas and
// with them the dashboard's types, the flags of the CLI, and `burrow apply` and `export`.
#pragma once

#include "cluster/queue/types/settings_table.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <array>
#include <type_traits>

namespace burrow {

/// A switch is 0 or 1.
struct control_access {
  std::uint64_t (*get)(const queue::subscription_view&) = nullptr;
  /// Null for a setting of the delivery queue, which is not among the options.
  void (*set)(queue::delivery_controls&, std::uint64_t) = nullptr;
};

template <auto Member>
constexpr control_access in_controls() {
  using number = std::remove_reference_t<decltype(queue::delivery_controls{}.*Member)>;
  return {
      [](const queue::subscription_view& view) -> std::uint64_t { return view.record.options.controls.*Member; },
      [](queue::delivery_controls& controls, std::uint64_t value) { controls.*Member = static_cast<number>(value); }};
}
template <auto Member>
constexpr control_access in_delivery_queue() {
  return {[](const queue::subscription_view& view) -> std::uint64_t { return view.*Member; }, nullptr};
}

struct subscription_row {
  const char* name; ///< in JSON
  const char* flag;
  queue::setting_type type; ///< count, seconds or boolean
  std::uint64_t min, max;
  control_access access;
  const char* description; ///< in OpenAPI
  const char* create_help;
  const char* set_help;            ///< for a switch: of its flag with `no-`
  const char* needs_url = nullptr; ///< if set, the error for a subscription to a queue

  [[nodiscard]] bool is_switch() const { return type == queue::setting_type::boolean; }
  [[nodiscard]] std::uint64_t default_value() const { return access.get({}); }
};

// clang-format off
inline constexpr auto subscription_rows = std::to_array<subscription_row>({
    {"concurrency", "concurrency", queue::setting_type::count, 1, queue::webhook_concurrency_max,
     in_controls<&queue::delivery_controls::concurrency>(), "Requests in flight",
     "Requests in flight, 1 to 256. Default: 8.",
     "Requests in flight, 1 to 256. Default: unchanged.",
     "Only a subscription to a URL can have a concurrency."},
    {"timeout", "request-timeout", queue::setting_type::seconds, 1, queue::webhook_timeout_s_max,
     in_controls<&queue::delivery_controls::timeout_s>(), "Seconds",
     "Time for each request, at most 5m. Default: 15s.",
     "Time for each request, at most 5m. Default: unchanged.",
     "Only a subscription to a URL can have a timeout."},
    {"rate", "rate", queue::setting_type::count, 0, queue::webhook_rate_max,
     in_delivery_queue<&queue::subscription_view::rate>(), "Requests or copies per rate_period; 0 means no limit",
     "Send at most N requests or copies per --rate-period. Default: no limit.",
     "Requests or copies per --rate-period; 0 means no limit. Default: unchanged."},
    {"rate_period", "rate-period", queue::setting_type::seconds, 1, queue::webhook_rate_period_s_max,
     in_delivery_queue<&queue::subscription_view::rate_period_s>(), "Seconds",
     "Period of --rate, at most 1d. Default: 1s.",
     "Period of --rate, at most 1d. Default: unchanged."},
    {"max_backlog", "max-backlog", queue::setting_type::count, 0, queue::subscription_backlog_max,
     in_controls<&queue::delivery_controls::max_backlog>(), "0 means no limit",
     "Beyond N waiting copies, dead-letter or discard the oldest. Default: no limit.",
     "Limit of waiting copies; 0 means no limit. Default: unchanged."},
    {"copy_arrivals", "copy-arrivals", queue::setting_type::boolean, 0, 1,
     in_controls<&queue::delivery_controls::copies_arrivals>(), "Also copy dead letters, redrives and copies",
     "Also copy dead letters, redriven messages and copies that enter the queue.",
     "Copy only messages that clients send."},
    {"send_attributes", "send-attributes", queue::setting_type::boolean, 0, 1,
     in_controls<&queue::delivery_controls::sends_attributes>(), "Send the group and metadata as headers",
     "Send the group, metadata and SQS attributes of each message as headers.",
     "Stop sending them.",
     "A target queue always gets the attributes. This option is for a URL."},
});
// clang-format on

} // namespace burrow
