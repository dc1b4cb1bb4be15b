// Signatures, request formats and retry delays.
#include "actors/webhooks/request.hpp"
#include "actors/webhooks/rules/retry.hpp"
#include "actors/webhooks/rules/signature.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>

namespace burrow::webhooks {
namespace {

constexpr instant sent_time{1'800'000'000'000};

queue::subscription_view view_with_secret(const std::string& sealed) {
  queue::subscription_view view{.source = {"shop", "orders"}};
  view.record.options.url = "https://receiver.invalid/";
  view.record.secret = sealed;
  return view;
}

std::string header_in(const outbound_request& request, std::string_view name) {
  const auto found = std::ranges::find(request.headers, name, &outbound_headers::value_type::first);
  return found == request.headers.end() ? "(none)" : found->second;
}

std::vector<std::int64_t> delays_in_seconds(const std::optional<queue::retry_policy>& rules, std::uint32_t attempts) {
  std::vector<std::int64_t> out;
  for (std::uint32_t attempt = 1; attempt < attempts; ++attempt)
    out.push_back(retry_delay(rules, attempt, 0).count() / 1000);
  return out;
}

TEST_CASE("webhook signature: a known vector") {
  std::string key(32, '\0');
  std::iota(key.begin(), key.end(), '\0');
  CHECK(signature_header(std::vector{key}, "m1", 1'800'000'000, R"({"n":1})") ==
        "v1,AMlJ6KpbVLZ00RM1RvokDya2E2x6KhXH6YGJgHezeVY=");
  CHECK(parse_secret(secret_text(key)) == key);
  for (const auto& wrong :
       {secret_text(key).substr(1), secret_text(key) + " ", secret_text(key.substr(9)), secret_text(key + key + "x")})
    CHECK_FALSE(parse_secret(wrong).has_value());
}

TEST_CASE("webhook retries: a policy of SNS has a given number of back-off retries") {
  queue::retry_policy rules{1, 1, 10, 40, 2, queue::backoff_function::linear, 4};
  CHECK(delays_in_seconds(rules, attempts_of(rules)) == std::vector<std::int64_t>{0, 10, 10, 20, 30, 40, 40, 40});
  rules.backoff_retries = 1;
  CHECK(delays_in_seconds(rules, attempts_of(rules)) == std::vector<std::int64_t>{0, 10, 10, 40, 40});
  rules = {0, 0, 20, 20, 0, queue::backoff_function::geometric, 0};
  CHECK(attempts_of(rules) == 1);
}

TEST_CASE("webhook signature: a sealed secret opens only with the key that sealed it") {
  const policy rules{{}}, other{{}};
  const auto secret = rules.create_secret();
  CHECK(rules.open_secret(secret.sealed) == parse_secret(secret.text));
  CHECK(rules.import_secret(secret.text)->text == secret.text);
  CHECK(rules.create_secret().text != secret.text);
  CHECK(destination_of(view_with_secret(secret.sealed), {1}, other)->problem.find("Rotate") != std::string::npos);
}

TEST_CASE("webhook signature: the previous secret signs until its time is up") {
  const policy rules{{}};
  const auto current = rules.create_secret(), previous = rules.create_secret();
  auto view = view_with_secret(current.sealed);
  view.record.previous_secret = previous.sealed;
  view.record.previous_secret_expires = sent_time + duration{1};
  const auto to = destination_of(view, {1}, rules);
  const queue::message message;
  const auto by = [&](const new_secret& secret) {
    return signature_header(std::vector{parse_secret(secret.text).value_or("")}, message.id.text26(), 1'800'000'000,
                            "x");
  };
  CHECK(header_in(*request_of(*to, message, "x", sent_time), "webhook-signature") == by(current) + " " + by(previous));
  CHECK(header_in(*request_of(*to, message, "x", sent_time + duration{1}), "webhook-signature") == by(current));
}

TEST_CASE("webhook request: the raw format sends the client's body, and no header that it could break") {
  const policy rules{{}};
  const auto to = destination_of(view_with_secret(rules.create_secret().sealed), {1}, rules);
  queue::message message;
  message.body.size = 11;
  message.attributes.trailer_bytes = 7;
  message.attributes.content_type = "text/plain\r\nX-Added: 1";
  const auto request = request_of(*to, message, "bodytrailer", sent_time).value();
  CHECK(request.body == "body");
  CHECK(header_in(request, "content-type") == "application/octet-stream");
  CHECK(header_in(request, "webhook-timestamp") == "1800000000");
}

TEST_CASE("webhook request: a valid trace in meta is sent, unless the message has its own") {
  const policy rules{{}};
  const auto to = destination_of(view_with_secret(rules.create_secret().sealed), {1}, rules);
  const std::string in_meta = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  const std::string own = "00-4bf92f3577b34da6a3ce929d0e0e4736-1111111111111111-01";
  queue::message message;
  const auto sent_trace = [&] {
    const auto request = request_of(*to, message, "", sent_time).value();
    return header_in(request, "traceparent") + " " + header_in(request, "tracestate");
  };
  message.attributes.meta = {{"traceparent", "invalid"}, {"tracestate", "a=1"}};
  CHECK(sent_trace() == "(none) (none)");
  message.attributes.meta["traceparent"] = in_meta;
  CHECK(sent_trace() == in_meta + " a=1");
  message.attributes.traceparent = own;
  CHECK(sent_trace() == own + " (none)");
}

TEST_CASE("webhook request: Zaqar's format is JSON for any body, and a body is no template") {
  const policy rules{{}};
  auto view = view_with_secret(rules.create_secret().sealed);
  view.record.options.format = queue::delivery_format::zaqar;
  queue::message message;
  message.created = sent_time;
  message.expires = sent_time + duration{300'000};
  const auto notification = [](const std::string& body) {
    return R"({"body": )" + body + R"(, "ttl": 300, "queue_name": "orders", "Message_Type": "Notification"})";
  };
  CHECK(request_of(*destination_of(view, {1}, rules), message, "\xFF", sent_time)->body ==
        notification(R"({"base64": "/w=="})"));
  view.record.options.post_data = R"(["$zaqar_message$", "$zaqar_message$"])";
  const auto once = notification(std::string{message_placeholder});
  CHECK(request_of(*destination_of(view, {1}, rules), message, message_placeholder, sent_time)->body ==
        "[" + once + ", " + once + "]");
}

TEST_CASE("webhook request: a notification cannot grow beyond its limit") {
  const policy rules{{}};
  auto view = view_with_secret(rules.create_secret().sealed);
  const std::string control_bytes(300'000, '\x01');
  view.record.options.format = queue::delivery_format::zaqar;
  CHECK(request_of(*destination_of(view, {1}, rules), {}, control_bytes, sent_time).ok());
  view.record.options.post_data = R"(["$zaqar_message$", "$zaqar_message$", "$zaqar_message$"])";
  CHECK(request_of(*destination_of(view, {1}, rules), {}, control_bytes, sent_time).code() == errc::too_large);
}

TEST_CASE("webhook request: the memory of a message covers its notification") {
  const policy rules{{}};
  auto view = view_with_secret(rules.create_secret().sealed);
  view.record.options.format = queue::delivery_format::zaqar;
  for (const char* const post_data : {"none", R"("$zaqar_message$")", R"(["$zaqar_message$", "$zaqar_message$"])"}) {
    view.record.options.post_data = post_data;
    const auto to = destination_of(view, {1}, rules);
    queue::message message;
    message.body.size = 10'000;
    const std::string body(message.body.size, '\x01');
    CHECK(memory_of(*to, message) >= body.size() + request_of(*to, message, body, sent_time)->body.size());
  }
}

TEST_CASE("webhook request: only 2xx is success, and an error fits the record") {
  CHECK(outcome_of(outbound_response{299}, sent_time).kind == outcome_kind::delivered);
  for (const int status : {301, 404, 500})
    CHECK(outcome_of(outbound_response{status}, sent_time).kind == outcome_kind::http_error);
  const auto failed = outcome_of(error{errc::unavailable, "a\n\xFF" + std::string(300, 'x')}, sent_time);
  CHECK(failed.kind == outcome_kind::connection_error);
  CHECK(failed.error == "a??" + std::string(197, 'x'));
}

TEST_CASE("webhook retries: the delay doubles from 5 s to an hour, plus jitter") {
  CHECK(delays_in_seconds({}, 13) ==
        std::vector<std::int64_t>{5, 10, 20, 40, 80, 160, 320, 640, 1280, 2560, 3600, 3600});
  CHECK(retry_delay({}, 1000, 0) == duration{3'600'000});
  CHECK(retry_delay({}, 1, 1999) == duration{5'999});
}

TEST_CASE("webhook retries: Zaqar's policy") {
  queue::retry_policy rules;
  CHECK(delays_in_seconds(rules, attempts_of(rules)) ==
        std::vector<std::int64_t>{0, 0, 0, 5, 5, 5, 5, 10, 15, 20, 25, 30, 30, 30});
  rules = {0, 0, 5, 30, 0, queue::backoff_function::arithmetic};
  CHECK(delays_in_seconds(rules, attempts_of(rules)) == std::vector<std::int64_t>{5, 8, 13, 20, 30});
  rules = {0, 0, 2, 32, 1, queue::backoff_function::exponential};
  CHECK(delays_in_seconds(rules, attempts_of(rules)) == std::vector<std::int64_t>{2, 3, 6, 11, 18, 32, 32});
  rules = {UINT32_MAX, UINT32_MAX, 0, UINT32_MAX, UINT32_MAX, queue::backoff_function::geometric};
  CHECK(attempts_of(rules) == 1000);
}

TEST_CASE("webhook retries: Retry-After is seconds or a date, within limits") {
  CHECK(parse_retry_after("120", sent_time) == duration{120'000});
  CHECK(parse_retry_after("0", sent_time) == duration{1'000});
  CHECK(parse_retry_after("999999999999", sent_time) == duration{3'600'000});
  CHECK(parse_retry_after(std::string(30, '9'), sent_time) == duration{3'600'000});
  CHECK(parse_retry_after("Fri, 15 Jan 2021 08:01:00 GMT", sent_time) == duration{1'000});
  CHECK(parse_retry_after("Fri, 15 Jan 2027 08:01:00 GMT", sent_time) == duration{60'000});
  for (const char* const wrong : {"", "-1", "1.5", "soon GMT"})
    CHECK_FALSE(parse_retry_after(wrong, sent_time).has_value());
}

} // namespace
} // namespace burrow::webhooks
