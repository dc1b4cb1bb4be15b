// Named claims and list filters. model_test.cpp mixes them with all other commands.
#include "cluster/queue/records/idempotency_records.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

namespace burrow::test {
namespace {

struct named_claims_fixture : machine_fixture {
  named_claims_fixture() {
    run({{{}, {}, queue::set_version{queue::version_named_claims}}});
    run_one<queue::settings_reply>(queue::configure{});
  }

  static queue::take named_take(std::uint32_t limit, duration hide = 100s) {
    queue::take what;
    what.limit = limit;
    what.hide = hide;
    what.named = true;
    what.grace = 60s;
    return what;
  }
  claim_id claim_by_name(std::uint32_t limit, duration hide = 100s) {
    return run_one<queue::take_reply>(named_take(limit, hide)).items.at(0).claim;
  }
  queue::messages_answer show(claim_id id) { return ask<queue::messages_answer>(queue::get_claim{id}); }
  queue::targets_reply renew(claim_id id, duration hide) {
    return run_one<queue::targets_reply>(queue::renew{id, hide, 60s});
  }
  static std::string names_in(const queue::messages_answer& found) {
    std::string out;
    for (const auto& m : found.items) out += m.name;
    return out;
  }
  std::string filtered(queue::message_filter filter) {
    queue::list_messages what;
    what.match_hidden = true;
    what.filter = std::move(filter);
    return names_in(ask<queue::messages_answer>(what));
  }
};

} // namespace

TEST_CASE_FIXTURE(named_claims_fixture, "a named claim outlives its messages and ends with its ttl") {
  put(named({"a", "b", "c"}));
  const auto id = claim_by_name(2);
  CHECK(names_in(show(id)) == "ab");
  run_one<queue::targets_reply>(queue::remove{{{"a", {}}, {"b", {}}, {"c", {}}}});
  pass(99s);
  REQUIRE(show(id).claim.has_value());
  CHECK(show(id).items.empty());
  pass(1s);
  CHECK(!show(id).claim);
  CHECK(renew(id, 100s).items.at(0).problem == errc::message_not_found);
  pass(10s);
  tick();
  CHECK(!state.pairs.contains(queue::key::memory(ref)));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(named_claims_fixture, "a named claim is renewed and released without messages that it has lost") {
  put(named({"a", "b"}));
  const auto first = claim_by_name(2);
  run_one<queue::targets_reply>(queue::change{{{"a", {}}}, std::nullopt, 0s});
  const auto second = claim_by_name(1, 500s);
  pass(90s);
  CHECK(renew(first, 200s).items.size() == 1);
  pass(150s);
  REQUIRE(names_in(show(first)) == "b");
  CHECK(now - show(first).claim->renewed == 150s);
  CHECK(show(first).claim->expires - now == 50s);
  renew(first, 0s);
  CHECK(!show(first).claim);
  CHECK(names_in(list()) == "b");
  CHECK(names_in(show(second)) == "a");
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(named_claims_fixture, "the grace of a named claim extends only messages that would expire in it") {
  put(items(1, 50s));
  put(items(1, 120s));
  put(items(1, 0s));
  const auto id = claim_by_name(3);
  const auto held = show(id).items;
  CHECK(held.at(0).expires == now + 160s);
  CHECK(held.at(1).expires == now + 120s);
  CHECK(held.at(2).expires == no_instant);
  queue::configure limit;
  limit.to.named = bit_of(queue::setting::max_ttl);
  limit.to.values.rules.max_ttl_s = 220;
  run_one<queue::settings_reply>(limit);
  renew(id, 200s);
  CHECK(show(id).items.at(1).expires == now + 220s);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(named_claims_fixture, "a named claim ends with its queue and when it is undone") {
  put(named({"a", "b"}));
  const auto undone = claim_by_name(1);
  run_one<queue::done_reply>(queue::unclaim{undone, {read("a").place}});
  CHECK(!show(undone).claim);
  const auto id = claim_by_name(1);
  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  run_one<queue::settings_reply>(deletion);
  CHECK(!show(id).claim);
  run_one<queue::settings_reply>(queue::configure{});
  CHECK(!show(id).claim);
}

TEST_CASE_FIXTURE(named_claims_fixture, "a named claim that took a message twice holds it once") {
  put(named({"a"}));
  auto twice = named_take(2);
  twice.match_hidden = true;
  twice.only.assign(2, read("a").place);
  const auto id = run_one<queue::take_reply>(twice).items.at(0).claim;
  CHECK(renew(id, 0s).items.size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(named_claims_fixture, "a named claim beyond the limit of keys takes nothing") {
  put(named({"a", "b"}));
  const auto id = claim_by_name(1);
  auto bounded = named_take(1);
  bounded.bounds.keys_max = 1;
  CHECK(run_one<queue::take_reply>(bounded).problem == errc::dedupe_full);
  CHECK(stats().claimed == 1);
  renew(id, 0s);
  CHECK(run_one<queue::take_reply>(bounded).count == 1);
}

TEST_CASE_FIXTURE(named_claims_fixture, "the retry of a release of a named claim gets the first reply") {
  put(named({"a"}));
  const queue::renew release{claim_by_name(1), 0s, 0s};
  run({{ref, {7, 1, 1, false}, release}});
  run({{ref, {7, 1, 1, true}, release}});
  CHECK(std::get<queue::targets_reply>(last.replies[0]).items.at(0).problem == errc::ok);
}

TEST_CASE_FIXTURE(named_claims_fixture, "a list filter selects by sender, by kind of hiding and by id") {
  auto what = named({"a", "b", "c", "d"});
  what.items[1].hide = 100s;
  what.items[2].attributes.sender = "me";
  put(what);
  claim(1, 100s);
  CHECK(filtered({{}, "me"}) == "abd");
  CHECK(filtered({{}, {}, true, false}) == "bcd");
  CHECK(filtered({{}, {}, false, true}) == "acd");
  CHECK(filtered({{}, "me", true, true}) == "d");
  CHECK(filtered({{"d", "missing", "a"}, {}}) == "da");
}

} // namespace burrow::test
