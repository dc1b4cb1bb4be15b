// A group goes over to a later version of the queue machine: once, at one index, and only if it is let.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/replica/admission/optional_fields.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

std::uint16_t version_of(replica_group& g, std::uint64_t n) {
  const auto get = [&](family where, const std::string& key) {
    return g.at(n).disk.get(where, key, read_tier::disk).value().value;
  };
  const auto record = codec::decode_replica({1}, get(family::raft_state, keys::raft_state({1}))).value();
  const auto applied = get(family::queue, keys::queue({1}, record.generation, keys::applied_relative));
  return codec::decode_applied({1}, applied).value().machine_version;
}

void expect_all(replica_group& g, std::uint16_t version) {
  g.run(35s); // until all is written
  for (std::uint64_t n = 1; n <= 3; ++n) {
    CHECK(version_of(g, n) == version);
    CHECK(g.subject(n).status().state_hash == g.subject(1).status().state_hash);
  }
}

} // namespace

TEST_CASE("a used group switches as soon as it learns a later version, and only once") {
  replica_group g(3, 3);
  REQUIRE(g.put("one", "body") != nullptr);
  expect_all(g, 1);
  const auto before = g.subject(g.leader()).status().last;
  for (std::uint64_t n = 1; n <= 3; ++n) g.subject(n).know_version(queue::version_supported);
  g.run(120s);
  expect_all(g, queue::version_supported);
  CHECK(g.subject(g.leader()).status().last.value == before.value + 1);
  // Whoever leads next finds it done.
  g.stop(g.leader());
  const auto next = g.leader(120s); // they sleep, and notice within a minute
  g.run(1s);
  const auto last = g.subject(next).status().last;
  REQUIRE(g.put("two", "body") != nullptr);
  CHECK(g.subject(next).status().last.value == last.value + 1);
}

TEST_CASE("an unused group switches before its first command, even if its leader has not read its version yet") {
  replica_options options;
  options.version_known = queue::version_supported;
  replica_group g(1, 1, options);
  SUBCASE("at once") {}
  SUBCASE("later") {
    g.run(120s);
    CHECK(g.subject(1).status().state_hash == hash128{});
  }
  queue::configure command;
  command.to.named = bit_of(queue::setting::groups);
  command.to.values.rules.groups = queue::group_mode::fifo; // the first version refuses it
  const auto from = g.propose(1, {{"acme", "jobs"}, {}, command});
  g.run(35s);
  CHECK(std::get<queue::settings_reply>(g.at(1).replies.at(from).outcome.value()).problem == errc::ok);
  CHECK(version_of(g, 1) == queue::version_supported);
}

TEST_CASE("what an older machine would skip is refused until all nodes know it, and then brings the machine along") {
  replica_group g(3, 3);
  REQUIRE(g.put("one", "body") != nullptr);
  const auto n = g.leader();
  const auto told = [&](queue::action what) {
    const auto from = g.propose(n, {{"acme", "jobs"}, {}, std::move(what)});
    for (int i = 0; i < 50 && g.at(n).replies.count(from) == 0; ++i) g.run(100ms);
    return g.at(n).replies.at(from).outcome;
  };
  queue::configure groups;
  groups.to.named = bit_of(queue::setting::groups);
  groups.to.values.rules.groups = queue::group_mode::fifo;
  queue::take attempt;
  attempt.attempt = true;
  queue::target late;
  late.id = "one";
  late.guard.held = true;
  for (const queue::action& what : std::vector<queue::action>{groups, attempt, queue::purge{true},
                                                              queue::remove{{late}}, queue::change{{late}, {}, 1s}})
    CHECK(told(what).code() == errc::unavailable);
  for (std::uint64_t one = 1; one <= 3; ++one) g.subject(one).know_version(queue::version_supported);
  const auto set = told(groups);
  REQUIRE(set.ok());
  CHECK(std::get<queue::settings_reply>(set.value()).problem == errc::ok);
  expect_all(g, queue::version_supported);
}

TEST_CASE("properties are refused with the reason until all nodes know version 5") {
  replica_group g(3, 3);
  for (std::uint64_t one = 1; one <= 3; ++one) g.subject(one).know_version(4);
  REQUIRE(g.put("one", "body") != nullptr);
  const auto n = g.leader();
  queue::configure command;
  command.to.values.properties["name"] = "value";
  const auto outcome = [&] {
    const auto from = g.propose(n, {{"acme", "jobs"}, {}, command});
    for (int i = 0; i < 50 && g.at(n).replies.count(from) == 0; ++i) g.run(100ms);
    return g.at(n).replies.at(from).outcome;
  };
  const auto refused = outcome();
  REQUIRE(refused.code() == errc::unavailable);
  CHECK(refused.error().context.find("version 5") != std::string::npos);
  for (std::uint64_t one = 1; one <= 3; ++one) g.subject(one).know_version(5);
  const auto accepted = outcome();
  REQUIRE(accepted.ok());
  CHECK(std::get<queue::settings_reply>(accepted.value()).value == command.to.values);
  expect_all(g, 5);
}

TEST_CASE("a command that 0.1.0 also serves is logged without the fields of version 5 until all nodes know them") {
  replica_group g(3, 3);
  REQUIRE(g.put("one", "body") != nullptr);
  const auto n = g.leader();
  const auto run = [&](queue::action what) {
    const auto from = g.propose(n, {{"acme", "jobs"}, {}, std::move(what)});
    for (int i = 0; i < 50 && g.at(n).replies.count(from) == 0; ++i) g.run(100ms);
    return g.at(n).replies.at(from).outcome;
  };
  const queue::purge careful{.unless_configured = true};
  queue::action cleared = careful;
  REQUIRE(clear_optional_fields(cleared));
  CHECK(cleared == queue::action{queue::purge{}});
  queue::arrive arrival{{9}, {}, {}};
  arrival.items.emplace_back().needs_queue = true;
  arrival.items[0].what.body.size = 1;
  const auto arriving = g.propose(n, {{}, {}, arrival}, {shared_bytes(std::string("x"))});
  REQUIRE(run(queue::configure{}).ok());
  CHECK(g.at(n).replies.at(arriving).outcome.code() == errc::not_leader);
  CHECK(std::get<queue::purge_reply>(run(careful).value()).count == 1);
  REQUIRE(g.put("two", "body") != nullptr);
  for (std::uint64_t one = 1; one <= 3; ++one) g.subject(one).know_version(queue::version_supported);
  CHECK(std::get<queue::purge_reply>(run(careful).value()).count == 0);
}

TEST_CASE("a deletion of version 9 works while its leader still knows only version 8") {
  replica_group group(3, 3);
  for (std::uint64_t node = 1; node <= 3; ++node) group.subject(node).know_version(queue::version_0_5);
  REQUIRE(group.put("one", "body") != nullptr);
  queue::take deletion;
  deletion.action = queue::take_action::remove;
  deletion.returns_nothing = true;
  const auto leader = group.leader();
  const auto from = group.propose(leader, {{"acme", "jobs"}, {}, deletion});
  expect_all(group, queue::version_0_5);
  const auto& outcome = group.at(leader).replies.at(from).outcome;
  REQUIRE(outcome.ok());
  CHECK(std::get<queue::take_reply>(outcome.value()).count == 1);
}
