// Commands of one entry keep their shares of the work bound; delayed messages; the guard on settings.
#include "cluster/queue/types/shares.hpp"

#include "cluster/queue/types/compat/settings_guard.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

using namespace std::chrono_literals;

struct shares_fixture : test::machine_fixture {
  void switch_to(std::uint16_t version) { run({{{}, {}, set_version{version}}}); }
  std::uint64_t set_rules(const queue_rules& rules, std::uint32_t named) {
    configure what;
    what.to.named = named;
    what.to.values.rules = rules;
    const auto result = run_one<settings_reply>(what);
    REQUIRE(result.problem == errc::ok);
    return result.revision;
  }
  static take claim_of(std::uint32_t limit) {
    take what;
    what.limit = limit;
    what.hide = 30s;
    return what;
  }
  template <class Reply>
  std::ptrdiff_t succeeded(std::size_t command) const {
    return std::ranges::count_if(std::get<Reply>(last.replies[command]).items,
                                 [](const auto& item) { return item.problem == errc::ok; });
  }

  const queue_ref other{"bob", "one"};
};

TEST_CASE_FIXTURE(shares_fixture, "shares: a take behind hidden messages leaves the later commands theirs") {
  switch_to(version_shares - 1);
  put_many(3000, {}, 1h);
  put(items(1));
  run({{other, {}, named({"a", "b"})}});
  const std::vector<command> entry{
      {ref, {}, claim_of(1)}, {other, {}, items(700)}, {other, {}, remove{{{"a", {}}, {"b", {}}}}}};
  run(entry);
  CHECK(succeeded<insert_reply>(1) == 0); // released behaviour
  switch_to(version_shares);
  run(entry);
  CHECK(std::get<take_reply>(last.replies[0]).more);
  CHECK(succeeded<insert_reply>(1) == 700);
  CHECK(succeeded<targets_reply>(2) == 2);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(shares_fixture, "shares: due deadlines and displaced messages cost no other command its share") {
  switch_to(version_shares);
  queue_rules rules;
  rules.max_messages = 3000;
  rules.overflow = overflow_rule::drop_oldest;
  set_rules(rules, bit_of(setting::max_messages) | bit_of(setting::overflow));
  put_many(3000, {}, 1s);
  pass(2s);
  action first = claim_of(10);
  SUBCASE("a take") {}
  SUBCASE("a purge") { first = purge{}; }
  SUBCASE("an insert into a full queue") { first = items(300); }
  auto batch = items(500);
  for (auto& item : batch.items) item.body += 300;
  run({{ref, {}, first}, {other, {}, batch}});
  if (std::holds_alternative<insert>(first)) CHECK(succeeded<insert_reply>(0) == 300);
  CHECK(succeeded<insert_reply>(1) == 500);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(shares_fixture, "shares: a take whose share does not reach what is due asks for another step") {
  switch_to(version_shares);
  run({{other, {}, items(1000, {}, 1s)}}); // due first, so the entry's own sweep does not come to `ref`
  put(items(1, {}, 2s));
  pass(3s);
  run({{ref, {}, claim_of(1)}, {other, {}, items(799)}});
  const auto first = std::get<take_reply>(last.replies[0]);
  CHECK(first.count == 0);
  CHECK(first.more);
  CHECK(claim(1, 30s).count == 1);
}

TEST_CASE_FIXTURE(shares_fixture, "one take finds the messages on both sides of any number of delayed ones") {
  switch_to(version_supported);
  queue_rules rules;
  SUBCASE("without groups") {}
  SUBCASE("with fair groups") { rules.groups = group_mode::fair; }
  set_rules(rules, bit_of(setting::groups));
  put(named({"first"}));
  put_many(5000, {}, 1h);
  put(named({"last"}));
  const auto taken = claim(10, 2h);
  REQUIRE(taken.count == 2);
  CHECK(taken.items[0].name == "first");
  CHECK(taken.items[1].name == "last");
  CHECK(check() == "");
  pass(1h);
  CHECK(claim(10, 30s).count == 10);
}

TEST_CASE_FIXTURE(shares_fixture, "a guarded insert or take needs the settings that it names") {
  const auto results = [&](const hash128& guard) {
    auto put_one = items(1);
    auto take_one = claim_of(1);
    put_one.request_hash = take_one.request_hash = guard;
    const errc problem = put(put_one).problem;
    CHECK(run_one<take_reply>(take_one).problem == problem);
    return problem;
  };
  switch_to(version_settings_guard - 1);
  CHECK(results(incarnation_guard(1)) == errc::ok); // as a node of 0.1.0 applies it
  switch_to(version_settings_guard);
  CHECK(results(incarnation_guard(1)) == errc::queue_not_found);
  const auto old = set_rules({}, 0), current = set_rules({}, 0);
  CHECK(results(settings_guard(old)) == errc::queue_not_found);
  CHECK(results(settings_guard(current)) == errc::ok);
  CHECK(results(incarnation_guard(old)) == errc::ok);
  CHECK(stats().claimed == 3);
  CHECK(check() == "");
}

} // namespace
} // namespace burrow::queue
