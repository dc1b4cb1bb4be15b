// What the conformance suite cannot cause on a real node: every error of the server, lost races, and the passing of
// time.
#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/zaqar/dialect_zaqar.hpp"
#include "actors/gateway/zaqar/signed_url.hpp"
#include "actors/gateway/zaqar/subscription_json.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <set>

namespace burrow::test {
namespace {

/// One request, whose operations the test answers itself.
struct zaqar_exchange {
  explicit zaqar_exchange(bool authenticates = false) {
    dialect_environment node;
    node.seal_keys = {{1, std::string(32, 'k')}};
    node.keys = authenticates;
    spoken = zaqar::describe()->create(node);
    request.received = instant{1'800'000'000'000};
    request.fields = {{"Client-ID", "3381af922b9e11e3b19171861300734c"}, {"X-Project-ID", "p"}};
  }
  void begin(std::string_view method, std::string_view path, std::string body = {}) {
    request.method_text = method;
    request.path = path;
    request.body = std::move(body);
    made = spoken->begin(request);
    response = made.response;
  }
  template <class Result>
  void reply(Result result, operation_result outcome = {}) {
    REQUIRE(!response);
    outcome.what = std::move(result);
    if (!made.resume(request, outcome)) response = made.response.value();
  }
  template <class Operation>
  [[nodiscard]] const Operation& pending() const {
    REQUIRE(!response);
    return std::get<Operation>(made.operation->what);
  }

  std::unique_ptr<dialect> spoken;
  http_request request;
  plan made;
  std::optional<http_response> response;
};

} // namespace

TEST_CASE("zaqar: no error has a status that python-zaqarclient takes for success") {
  const zaqar_exchange x;
  const std::set<int> known{400, 401, 403, 404, 405, 406, 409, 415, 500, 503};
  for (std::size_t n = 0; n < problem_types; ++n) {
    const auto type = static_cast<problem_type>(n);
    const auto response = x.spoken->refuse(x.request, {type, "caf\xE9", {}});
    CAPTURE(facts_of(type).slug);
    CHECK(known.contains(response.status));
    CHECK((response.status == 503) == (response.fields.back().first == "Retry-After"));
    CHECK(nlohmann::json::parse(response.body).size() == 2);
    if (facts_of(type).status == 429 || facts_of(type).status == 504) CHECK(response.status == 503);
    if (response.status == 503) CHECK((response.counted_status() >= 500) == (facts_of(type).status >= 500));
  }
}

TEST_CASE("zaqar: a post with outdated settings reads them again and creates the deleted queue") {
  zaqar_exchange x;
  x.begin("POST", "/v2/queues/q/messages", R"({"messages": [{"body": [1, 2]}]})");
  CHECK(x.made.options.allow_cached_settings);
  x.reply(queue::settings_answer{{}, 7});
  CHECK(x.pending<queue::insert>().request_hash == queue::settings_guard(7));
  x.reply(queue::insert_reply{{}, errc::queue_not_found});
  CHECK(!x.made.options.allow_cached_settings);
  x.reply(queue::settings_answer{});
  CHECK(x.pending<queue::configure>().guard.if_none_match);
  x.reply(queue::settings_reply{errc::already_exists, false, {}, 9});
  CHECK(x.pending<queue::insert>().request_hash == queue::incarnation_guard(9));
  CHECK(x.made.operation->bodies.at(0).view() == "[1, 2]");
  x.reply(error{errc::unknown_outcome});
  CHECK(x.response.value().status == 503);
}

TEST_CASE("zaqar: a delete without a claim loses against a claim between its read and its removal") {
  zaqar_exchange x;
  x.begin("DELETE", "/v2/queues/q/messages/m");
  queue::message m;
  x.reply(queue::message_answer{m, true, {}});
  CHECK(x.pending<queue::remove>().targets.at(0).guard.if_match.at(0) == m.version());
  queue::targets_reply overtaken;
  overtaken.items.push_back({errc::etag_mismatch, std::nullopt});
  x.reply(overtaken);
  m.claimed = true;
  x.reply(queue::message_answer{m, true, {}});
  CHECK(x.response.value().status == 403);
}

TEST_CASE("zaqar: a patch that always loses its race gives up with 503") {
  zaqar_exchange x;
  x.request.fields.emplace_back("Content-Type", "application/openstack-messaging-v2.0-json-patch");
  x.begin("PATCH", "/v2/queues/q", R"([{"op": "add", "path": "/metadata/a", "value": 1}])");
  for (std::uint64_t revision = 1; revision < 100 && !x.response; ++revision) {
    x.reply(queue::settings_answer{{}, revision});
    CHECK(x.pending<queue::configure>().guard.if_match.at(0) == revision);
    x.reply(queue::settings_reply{errc::etag_mismatch, false, {}, revision + 1});
  }
  CHECK(x.response.value().status == 503);
}

TEST_CASE("zaqar: a pre-signed URL ends when it expires and when authentication is turned on") {
  zaqar_exchange maker;
  maker.begin("POST", "/v2/queues/q/share", "{}");
  const auto shared = nlohmann::json::parse(maker.response.value().body);
  const auto signature = shared["signature"].get<std::string>(), expires = shared["expires"].get<std::string>();
  const auto account_granted = [&](bool authenticates, duration later) {
    zaqar_exchange user{authenticates};
    user.request.received = user.request.received + later;
    user.request.fields.emplace_back("URL-Signature", signature);
    user.request.fields.emplace_back("URL-Expires", expires);
    user.request.fields.emplace_back("URL-Methods", "GET");
    user.request.fields.emplace_back("URL-Paths", "/v2/queues/q/messages");
    user.begin("GET", "/v2/queues/q/messages");
    auto account = user.spoken->demand_of(user.request).account;
    CHECK(user.response.has_value() == account.empty());
    return account;
  };
  CHECK(account_granted(false, std::chrono::seconds{86'399}) == "p");
  CHECK(account_granted(false, std::chrono::seconds{86'400}).empty());
  CHECK(account_granted(true, duration{0}).empty());
}

TEST_CASE("zaqar: a subscription's retry policy precedes the queue's, unless either says otherwise") {
  const auto minimum_delay = [](const std::string& own, std::string_view of_queue) {
    const zaqar::subscription_body body{"https://receiver.example/", {}, R"({"_retry_policy": )" + own + "}"};
    const auto options = std::get<queue::subscription_options>(zaqar::with_changes({}, body, of_queue));
    CHECK((options.max_attempts == queue::subscription_options{}.max_attempts) == !options.retry);
    return options.retry ? options.retry->min_delay_s : 0U;
  };
  CHECK(minimum_delay("null", "") == 0);
  CHECK(minimum_delay("null", R"({"minimum_delay": -1})") == 0);
  CHECK(minimum_delay("null", R"({"minimum_delay": 2})") == 2);
  CHECK(minimum_delay(R"({"minimum_delay": 1})", R"({"minimum_delay": 2})") == 1);
  CHECK(minimum_delay(R"({"minimum_delay": 1})", R"({"ignore_subscription_override": true})") == 5);
  CHECK(minimum_delay(R"({"ignore_subscription_override": true})", R"({"minimum_delay": 2})") == 2);
}

TEST_CASE("zaqar: the options of a mailto subscriber reach the sender in its URL, and are not shown there") {
  for (const std::string subscriber : {"mailto:a@b.example", "mailto:a@b.example?subject=old"}) {
    queue::subscription_view view;
    auto& options = view.record.options;
    options = std::get<0>(zaqar::with_changes({}, {subscriber, {}, R"({"subject": "a&b"})"}, {}));
    CHECK(options.url == subscriber + (subscriber.ends_with("old") ? "&" : "?") + "subject=a%26b");
    CHECK(nlohmann::json::parse(zaqar::subscription_object(view, {}))["subscriber"] == subscriber);
    CHECK(std::get<0>(zaqar::with_changes(options, {{}, {}, "{}"}, {})).url == subscriber);
  }
}

TEST_CASE("zaqar: the id of a claim leads back to its partition, and only in its own queue") {
  const auto location_of_claim = [](shard_id shard) {
    zaqar_exchange x;
    x.begin("POST", "/v2/queues/q/claims");
    queue::take_reply taken;
    taken.items.emplace_back().claim = claim_id{26};
    operation_result from;
    from.shard = shard;
    from.bodies.emplace_back(std::string{"1"});
    x.reply(taken, from);
    return x.response->fields.back().second;
  };
  CHECK(location_of_claim({}) == "/v2/queues/q/claims/000000000000001a");
  const auto path = location_of_claim(shard_id{9});
  zaqar_exchange release;
  release.begin("DELETE", path);
  CHECK(release.pending<queue::renew>().claim == claim_id{26});
  CHECK(release.made.operation->shard == shard_id{9});
  const auto in_other_queue = "/v2/queues/other/claims" + path.substr(path.rfind('/'));
  zaqar_exchange show;
  show.begin("GET", in_other_queue);
  CHECK(show.response.value().status == 404);
}

TEST_CASE("zaqar: times in ISO 8601") {
  for (const auto* const text : {"2030-01-01", "2030-01-01T00:00", "2030-01-01 00:00:00.999999Z",
                                 "2030-01-01T02:30:00+02:30", "2029-12-31T23:00:00-0100", "2030-01-01T01:00:00+01"})
    CHECK(zaqar::iso_time(zaqar::parse_iso_time(text).value()) == "2030-01-01T00:00:00");
  for (const auto* const text : {"", "2030", "2030-02-30", "2030-01-01T24:00", "2030-01-01T", "2030-01-01T00:00:00x",
                                 "9999-12-31T23:59:59-01:00", "-030-01-01"})
    CHECK_MESSAGE(!zaqar::parse_iso_time(text), text);
}

} // namespace burrow::test
