// Calls the SQS dialect without a socket: requests in, operations and answers out.
#pragma once

#include "actors/gateway/aws/dialect_sqs.hpp"

#include <doctest/doctest.h>

#include <list>
#include <string>

namespace burrow::sqs {

struct sqs_client {
  explicit sqs_client(options with = {})
      : made(std::move(with), node()) {}

  static dialect_environment node() {
    dialect_environment out;
    out.seal_keys = {{1, std::string(32, 'k')}};
    out.defaults = server();
    return out;
  }

  static queue::defaults server() {
    queue::defaults out;
    out.ttl = std::chrono::seconds{7};
    out.hide = std::chrono::seconds{8};
    out.body_bytes_max = 4 << 20;
    out.claimed_max = 100;
    return out;
  }

  struct text {
    std::string type, action, query, path;
    http_request request;
  };
  /// The request stays here, since what is made of it looks into it.
  http_request& request(std::string type, std::string action, std::string body) {
    auto& kept = texts.emplace_back();
    kept.type = std::move(type);
    kept.action = std::move(action);
    auto& r = kept.request;
    r.method = http_method::post;
    r.target = r.path = "/";
    r.host = "queues:9324";
    r.received = instant{1'700'000'000'000};
    r.fields.emplace_back("Content-Type", kept.type);
    if (!kept.action.empty()) r.fields.emplace_back("X-Amz-Target", kept.action);
    r.body = std::move(body);
    r.request_id = "id-1";
    return r;
  }
  http_request& json(const std::string& action, std::string body) {
    return request("application/x-amz-json-1.0", "AmazonSQS." + action, std::move(body));
  }
  http_request& form(std::string body) { return request("application/x-www-form-urlencoded", "", std::move(body)); }

  /// Answers operation after operation with `outcomes`; what is left of them when the answer is there is a mistake.
  http_response ask(http_request& r, std::list<operation_result> outcomes = {}) {
    operations.clear();
    plan under_way = made.begin(r);
    if (under_way.response) {
      CHECK(outcomes.empty());
      return *under_way.response;
    }
    for (;;) {
      REQUIRE_FALSE(outcomes.empty());
      operations.push_back(under_way.operation);
      auto outcome = std::move(outcomes.front());
      outcomes.pop_front();
      if (under_way.resume(r, outcome)) continue;
      CHECK(outcomes.empty());
      return under_way.response.value();
    }
  }
  template <class T>
  const T& asked(std::size_t i) const {
    REQUIRE(i < operations.size());
    REQUIRE(std::holds_alternative<T>(operations[i]->what));
    return std::get<T>(operations[i]->what);
  }

  dialect_sqs made;
  std::list<text> texts;
  std::vector<std::shared_ptr<operation>> operations; ///< of the last request
};

template <class T>
operation_result came(T what) {
  operation_result out;
  out.what = std::move(what);
  return out;
}
inline operation_result settings_of_queue(queue::settings value = {}, std::uint64_t revision = 5) {
  return came(queue::settings_answer{std::move(value), revision});
}
inline operation_result no_queue() { return settings_of_queue({}, 0); }

inline std::string field_of(const http_response& r, std::string_view name) {
  for (const auto& [n, value] : r.fields)
    if (n == name) return value;
  return {};
}

} // namespace burrow::sqs
