// A group goes over to a later version of the queue machine: once, at one index, and only if it is let.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/types/version.hpp"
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
