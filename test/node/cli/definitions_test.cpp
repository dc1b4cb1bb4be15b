#include "node/cli/commands/definitions/definitions.hpp"

#include "node/cli/commands/definitions/apply_check.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

result<definitions> parse_sections(const std::string& sections) {
  return parse_definitions(R"({"burrow_definitions": 1, )" + sections + "}");
}

apply_plan plan_between(const std::string& current, const std::string& wanted, bool prune = false) {
  const auto from = parse_sections(current), to = parse_sections(wanted);
  REQUIRE(from.ok());
  REQUIRE(to.ok());
  return plan_apply(*from, *to, {.prune = prune, .creates_secrets = true, .now_unix = 1'000'000'000});
}

std::string steps_text(const apply_plan& plan) {
  std::string out;
  for (const auto& step : plan.steps) out += step.action + " " + step.name + "; ";
  return out;
}

/// Why the plan between two YAML files would fail; empty if it would not.
std::string refusal_between(const std::string& current, const std::string& wanted, const apply_facts& facts = {}) {
  auto from = parse_definitions("{burrow_definitions: 1, " + current + "}").value();
  for (auto* const section : {&from.tenants, &from.queues, &from.subscriptions, &from.schedules})
    if (!*section) section->emplace();
  if (!from.keys) from.keys.emplace();
  const auto to = parse_definitions("{burrow_definitions: 1, " + wanted + "}").value();
  const auto plan = plan_apply(from, to, {.creates_secrets = true, .now_unix = 1'000'000'000});
  const auto refused = find_refused_step(from, facts, plan);
  return refused ? refused->reason : "";
}

} // namespace

TEST_CASE("a definitions file with a mistake is refused with its place") {
  const std::pair<const char*, const char*> cases[] = {
      {R"("queus": [])", "did you mean queues?"},
      {R"("tenants": [{"tenant": "a"}, {"tenant": "a"}])", "item 2 of tenants: a is listed twice"},
      {R"("tenants": [{"tenant": "a", "queues": -1}])", "non-negative integer"},
      {R"("tenants": [{"tenant": "a", "weight": 0}])", "weight must be"},
      {R"("tenants": [7])", "expected an object"},
      {R"("subscriptions": [{"source": "a/b"}])", "either url or queue"},
      {R"("subscriptions": [{"source": "a/b", "queue": "a/c"}])", "without the account"},
      {R"("subscriptions": [{"source": "a/b", "queue": "c", "max_attempts": 3}])", "max_attempts needs url"},
      {R"("subscriptions": [{"source": "a/b", "url": "u", "headers": {"A": 1}}])", "a string or null"},
      {R"("subscriptions": [{"source": "a/b", "queue": "c"}, {"source": "a/b", "queue": "c"}])", "listed twice"},
      {R"("keys": [{"secret": "x"}])", "unknown field"},
      {R"("keys": [{"role": "boss"}])", "role must be"},
      {R"("queues": [{"queue": "a/../b"}])", "ACCOUNT/QUEUE"},
      {R"("queues": [{"queue": "a/b", "settings": {"priorities": 11}}])", "priorities must be an integer from 1 to 10"},
      {R"("queues": [{"queue": "a/b", "settings": {"order": 1}}])", "one of fifo, lifo"},
      {R"("queues": [{"queue": "a/b", "settings": {"max_bytes": "5GX"}}])", "such as 50GiB, not \"5GX\""},
      {R"("queues": [{"queue": "a/b", "settings": {"dead_letter": "c"}}])", "dead_letter must be null or an object"},
      {R"("queues": [{"queue": "a/b", "settings": {"groups": "fifo", "order": "lifo"}}])", "groups require"},
      {"\"keys\": [{},\n{\"expires\": \"soon\"}]", "line 2: item 2 of keys: expires must be a time"}};
  for (const auto& one : cases) {
    const auto parsed = parse_sections(one.first);
    REQUIRE_FALSE(parsed.ok());
    CHECK_MESSAGE(parsed.error().context.find(one.second) != std::string::npos, parsed.error().context);
  }
}

TEST_CASE("apply ignores how equal queue settings are written") {
  const auto plan = plan_between(
      R"("queues": [{"queue": "a/b", "settings": {"paused": {"insert": false, "take": true}, "max_body": 9}}])",
      R"("queues": [{"queue": "a/b", "settings": {"max_body": 9, "paused": {"take": true}, "zone": null,
         "labels": {}, "partitions": 1}}])");
  CHECK(steps_text(plan).empty());
}

TEST_CASE("apply adds partitions and never removes any") {
  const std::string four = R"("queues": [{"queue": "a/b", "settings": {"partitions": 4}}])";
  CHECK(plan_between(four, R"("queues": [{"queue": "a/b", "settings": {"partitions": 6}}])").steps.size() == 1);
  for (const auto* const wanted : {R"("queues": [{"queue": "a/b", "settings": {"partitions": 2}}])",
                                   R"("queues": [{"queue": "a/b"}])", R"("queues": [])"}) {
    const auto plan = plan_between(four, wanted, true);
    CHECK(plan.steps.empty());
    CHECK(plan.warnings.size() == 1);
  }
  const auto plan = plan_between(four, R"("queues": [{"queue": "a/b", "settings": {"partitions": 1, "max_body": 9}}])");
  REQUIRE(plan.steps.size() == 1);
  CHECK(plan.steps[0].body.at("partitions") == 4);
}

TEST_CASE("apply removes a dead-letter rule before it sets the reverse one") {
  const auto plan =
      plan_between(R"("queues": [{"queue": "t/b", "settings": {"dead_letter": {"queue": "a", "max_claims": 1}}}])",
                   R"("queues": [{"queue": "t/a", "settings": {"dead_letter": {"queue": "b", "max_claims": 1}}},
         {"queue": "t/b"}])");
  CHECK(steps_text(plan) == "change t/b; create t/a; ");
}

TEST_CASE("apply disables keys, but neither enables one nor creates a disabled or expired one") {
  const auto plan = plan_between(R"("keys": [{"id": "leaked", "label": "a", "disabled": true}, {"id": "k"}])",
                                 R"("keys": [{"id": "leaked", "label": "a"}, {"id": "k", "disabled": true},
                                    {"label": "off", "disabled": true}, {"expires": "2001-01-01T00:00:00Z"},
                                    {"label": "new", "expires": "2001-09-09T01:47:40.000Z"}])");
  REQUIRE(steps_text(plan) == "change k; create owner (new); ");
  CHECK(plan.steps[1].body.at("expires_s").get<int>() == 60);
  CHECK(plan.warnings.size() == 1);
}

TEST_CASE("apply keeps the working one of several keys with equal rights") {
  const std::string rotated = R"("keys": [{"id": "a", "disabled": true}, {"id": "b", "expires": "2001-01-01T00:00:00Z"},
                                 {"id": "c", "expires": "2002-01-01T00:00:00Z"}, {"id": "d"}])";
  CHECK(steps_text(plan_between(rotated, R"("keys": [{}])", true)) == "delete a; delete b; delete c; ");
  CHECK(steps_text(plan_between(rotated, R"("keys": [{"disabled": true}, {}])")).empty());
}

TEST_CASE("apply does not resume a tenant") {
  const auto plan =
      plan_between(R"("tenants": [{"tenant": "a", "suspended": true}])", R"("tenants": [{"tenant": "a"}])");
  CHECK(plan.steps.empty());
  CHECK(plan.warnings.size() == 1);
}

TEST_CASE("apply prunes only the sections of the file, and operator keys last") {
  const std::string current =
      R"("queues": [{"queue": "a/b"}], "keys": [{"id": "own", "role": "operator"}, {"id": "k", "tenant": "z"}])";
  CHECK(plan_between(current, R"("keys": [])").not_in_file == 2);
  CHECK(steps_text(plan_between(current, R"("keys": [])")).empty());
  CHECK(steps_text(plan_between(current, R"("keys": [])", true)) == "delete k; delete own; ");
}

TEST_CASE("apply creates a webhook only with all that it needs") {
  const auto plan = plan_between(R"("subscriptions": [])", R"("subscriptions": [
      {"source": "a/b", "queue": "c", "expires": "2001-09-09T01:47:40.000Z"},
      {"source": "a/b", "queue": "expired", "expires": "2001-01-01T00:00:00Z"},
      {"source": "a/b", "url": "https://h/1", "headers": {"A": "b"}},
      {"source": "a/b", "url": "https://h/2", "headers": {"A": null}},
      {"source": "a/b", "url": "https://h/3", "format": "zaqar"}])");
  REQUIRE(steps_text(plan) == "create a/b -> https://h/1; create a/b -> queue c; ");
  CHECK(plan.steps[0].path == "/v1.0/a/b/~subscriptions");
  CHECK(plan.steps[1].body.at("ttl").get<int>() == 60);
  CHECK(plan.warnings.size() == 2);
}

TEST_CASE("apply changes a subscription without resuming it or showing its headers") {
  const auto item = subscription_definition(definitions::json::parse(R"({"account": "a", "source": "b", "id": "x",
      "url": "https://h/", "headers": {"A": "hush"}, "dead_letter": "d", "max_attempts": 30, "paused": true})"));
  definitions current;
  current.subscriptions.emplace().emplace(subscription_name(item), item);
  const auto text = definitions_text(current);
  CHECK(text.find("hush") == std::string::npos);
  const auto same = parse_definitions(text);
  const auto other = parse_sections(
      R"("subscriptions": [{"source": "a/b", "url": "https://h/", "headers": {"A": null, "B": "new"}}])");
  REQUIRE(same.ok());
  REQUIRE(other.ok());
  CHECK(plan_apply(current, *same, {}).steps.empty());

  const auto plan = plan_apply(current, *other, {});
  REQUIRE(plan.steps.size() == 1);
  CHECK(plan.steps[0].path == "/v1.0/a/b/~subscriptions/x");
  CHECK(plan.steps[0].body.dump() == R"({"dead_letter":null,"headers":{"A":"hush","B":"new"}})");
  CHECK(plan.steps[0].detail == R"(dead_letter: "d" -> unset, headers)");
  CHECK(plan.warnings.size() == 1);
}

TEST_CASE("apply does not prune subscriptions of the Zaqar API") {
  const auto plan = plan_between(
      R"("subscriptions": [{"source": "a/b", "url": "https://h/", "format": "zaqar"}, {"source": "a/b", "queue": "c"}])",
      R"("subscriptions": [])", true);
  CHECK(steps_text(plan) == "delete a/b -> queue c; ");
}

TEST_CASE("apply prunes a subscription only after it has created the replacement") {
  const std::string old = R"("subscriptions": [{"source": "a/b", "url": "http://h/1"}])";
  CHECK(steps_text(plan_between(old, R"("subscriptions": [{"source": "a/b", "url": "http://h/2"}])", true)) ==
        "create a/b -> http://h/2; delete a/b -> http://h/1; ");
  const auto blocked =
      plan_between(old, R"("subscriptions": [{"source": "a/b", "url": "http://h/2", "headers": {"A": null}}])", true);
  CHECK(blocked.steps.empty());
  CHECK(blocked.warnings.size() == 2);
}

TEST_CASE("apply changes the expiry of a subscription, and reports that of a key") {
  const auto with = [](const std::string& expires) {
    return R"("keys": [{"id": "k", "expires": )" + expires +
           R"(}], "subscriptions": [{"source": "a/b", "queue": "c", "expires": )" + expires + "}]";
  };
  auto current = parse_sections(with(R"("2001-09-10T00:00:00Z")")).value();
  current.subscriptions.value().begin()->second["id"] = "x";
  const auto plan_for = [&](const char* expires) {
    return plan_apply(current, parse_sections(with(expires)).value(), {.now_unix = 1'000'000'000});
  };
  const auto same = plan_for(R"("2001-09-10 02:00:01+02:00")"), past = plan_for(R"("2000-01-01")");
  CHECK(same.steps.size() + same.warnings.size() == 0);
  CHECK(past.steps.empty());
  CHECK(past.warnings.size() == 2);
  for (const auto& change : {std::pair{R"("2001-09-09T01:56:40Z")", 600}, {"null", 0}}) {
    const auto plan = plan_for(change.first);
    REQUIRE(plan.steps.size() == 1);
    CHECK(plan.steps[0].body.at("ttl").get<int>() == change.second);
    CHECK(plan.warnings.size() == 1);
  }
}

TEST_CASE("apply finds the step that the cluster would refuse") {
  const auto rule = [](const std::string& from, const std::string& to) {
    return "{queue: t/" + from + ", settings: {dead_letter: {queue: " + to + ", max_claims: 1}}}";
  };
  const std::string chain = "queues: [" + rule("a", "z") + ", " + rule("b", "a") + "]";
  CHECK(refusal_between(chain, "queues: [" + rule("a", "b") + ", " + rule("b", "z") + "]").empty());
  CHECK(refusal_between(chain, "queues: [" + rule("z", "b") + "]").ends_with("loop: z -> b -> a -> z"));
  const std::string key = "keys: [{tenant: t}]", copies = "subscriptions: [{source: t/a, queue: b}]";
  CHECK(refusal_between("", "tenants: [{tenant: t}], " + key).empty());
  CHECK(refusal_between("", key).starts_with("No tenant"));
  const std::string partitioned = "queues: [{queue: t/a, settings: {partitions: 2}}]";
  CHECK(refusal_between(copies, partitioned).find("with subscriptions") != std::string::npos);
  const std::string grouped = "schedules: [{queue: t/a, name: s, every: 1m, message: {body: x, group: g}}]";
  CHECK(refusal_between(grouped, partitioned).find("t/a/s has a group") != std::string::npos);
  CHECK(refusal_between(partitioned, grouped).find("cannot have a group") != std::string::npos);
  CHECK(refusal_between(partitioned, copies).find("several partitions") != std::string::npos);
  apply_facts facts;
  facts.queues_max = 2;
  CHECK(refusal_between("", copies, facts).empty());
  facts.queues = {"t/other", "u/other"};
  CHECK(refusal_between("", copies, facts).find("limits.queues") != std::string::npos);
}
