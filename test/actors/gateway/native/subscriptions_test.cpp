// What the conformance suite cannot cause for ~subscriptions: lost races, an older leader, and the passing of time.
#include "test/support/gateway/gateway_dialect.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "actors/gateway/native/subscription_json.hpp"

#include <nlohmann/json.hpp>

namespace burrow::test {
namespace {

constexpr const char* one_subscription = "/v1.0/a/q/~subscriptions/00000000000000000000000001";

queue::subscription_view stored_webhook(std::uint64_t revision) {
  queue::subscription_view view;
  view.source = {"a", "q"};
  view.record.id = "00000000000000000000000001";
  view.record.options.url = "https://receiver.example/";
  view.record.options.dead_letter = "failed" + std::to_string(revision);
  view.revision = revision;
  return view;
}

TEST_CASE("subscriptions: a change that loses a race keeps the winner's options, and gives up in the end") {
  native n;
  auto& request = n.request("PATCH", one_subscription, {}, R"({"max_attempts": 4, "paused": true})");
  auto made = n.made.begin(request);
  operation_result outcome;
  std::uint64_t revision = 0;
  do {
    REQUIRE(++revision <= subscription_change_attempts_max);
    REQUIRE(std::holds_alternative<queue::list_subscriptions>(made.operation->what));
    outcome.what = queue::subscriptions_answer{{stored_webhook(revision)}};
    REQUIRE(made.resume(request, outcome));
    const auto& command = std::get<queue::subscribe>(made.operation->what);
    CHECK(command.if_revision == revision);
    CHECK(command.paused.value());
    CHECK(command.options.value().max_attempts == 4);
    CHECK(command.options.value().dead_letter == "failed" + std::to_string(revision));
    outcome.what = queue::subscription_reply{errc::etag_mismatch};
  } while (made.resume(request, outcome));
  CHECK(revision == subscription_change_attempts_max);
  CHECK(made.response.value().status == 503);
}

TEST_CASE("subscriptions: stored secrets are never shown, nor an overlap that has ended") {
  auto view = stored_webhook(1);
  view.record.secret = view.record.previous_secret = "sealed";
  view.record.previous_secret_expires = instant{2000};
  view.record.last_attempt = queue::delivery_attempt{instant{1}, 0, "cut: \xC3"};
  for (const std::int64_t now : {1999, 2000}) {
    const auto text = subscription_json(view, instant{now});
    const auto shown = nlohmann::json::parse(text);
    CHECK(text.find("sealed") == std::string::npos);
    CHECK(shown["previous_secret_expires"].is_null() == (now == 2000));
    CHECK(shown["last_attempt"]["status"].is_null());
    CHECK(shown["last_attempt"]["error"] == "cut: ?");
  }
}

TEST_CASE("subscriptions: only a URL reveals bodies, and a key's patterns cover the dead-letter queue") {
  native n;
  auto webhook = n.post_json("/v1.0/a/q/~subscriptions", R"({"url": "https://receiver.example/", "dead_letter": "d"})");
  CHECK(reveals_bodies(*webhook.operation));
  CHECK(!reveals_bodies(*n.post_json("/v1.0/a/q/~subscriptions", R"({"queue": "b"})").operation));
  CHECK(!reveals_bodies(*n.begin("PATCH", one_subscription, {}, R"({"paused": true})").operation));
  CHECK(confine_to_patterns({"q", "d"}, webhook, false));
  CHECK(!confine_to_patterns({"q"}, webhook, false));
  operation_result outcome{queue::subscription_reply{errc::ok, stored_webhook(1)}, {}, 0};
  hide_other_queues({"q"}, {}, outcome);
  CHECK(std::get<queue::subscription_reply>(outcome.what).item.value().record.options.dead_letter == "~hidden");
}

} // namespace
} // namespace burrow::test
