// Which replica is asked for bodies, when the leader is asked instead, and what is accepted.
#include "cluster/replica/body_fetcher.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

/// A response with three messages, of which the leader included the first body.
struct fetching {
  static constexpr node_id zone{1}, leader{2};
  static constexpr shard_id shard{7};

  static shared_bytes bytes(const char* text) { return text != nullptr ? shared_bytes(text) : shared_bytes(); }
  static queue::body_ref ref(std::string_view body) {
    return {{5}, 0, static_cast<std::uint32_t>(body.size()), hash_of(body)};
  }
  body_fetcher::read start() {
    fetcher.start(now, ++last, {shard, zone, leader}, {ref("a"), ref("bb"), ref("ccc")}, {bytes("a")});
    return only_read();
  }
  body_fetcher::read only_read() {
    auto out = fetcher.take_output();
    REQUIRE(out.fetches.empty());
    REQUIRE(out.reads.size() == 1);
    return out.reads[0];
  }
  body_fetcher::finished only_fetch() {
    auto out = fetcher.take_output();
    REQUIRE(out.reads.empty());
    REQUIRE(out.fetches.size() == 1);
    CHECK(out.fetches[0].number == last);
    return out.fetches[0];
  }
  void check_delivered(std::size_t from_zone, std::size_t from_leader) {
    const auto done = only_fetch();
    CHECK((done.bodies == std::vector{bytes("a"), bytes("bb"), bytes("ccc")}));
    CHECK(done.from_zone == from_zone);
    CHECK(done.from_leader == from_leader);
  }
  void check_no_output() {
    const auto out = fetcher.take_output();
    CHECK(out.reads.size() + out.fetches.size() == 0);
  }
  void respond(const body_fetcher::read& to, std::initializer_list<const char*> bodies) {
    bodies_effect result{to.what.from};
    for (const auto* const body : bodies) result.bodies.push_back(bytes(body));
    fetcher.received(now, std::move(result));
  }
  void pass(duration time) { fetcher.tick(now += time); }
  [[nodiscard]] bool zone_is_usable() const { return fetcher.is_usable(now, zone, shard); }

  body_fetcher fetcher;
  duration now{1'000};
  std::uint64_t last = 0;
};

} // namespace

TEST_CASE_FIXTURE(fetching, "the zone's replica is asked for the bodies that the leader left out") {
  const auto read = start();
  CHECK(read.node == zone);
  CHECK((read.what.refs == std::vector{ref("bb"), ref("ccc")}));
  respond(read, {"bb", "ccc"});
  check_delivered(2, 0);
  CHECK_FALSE(fetcher.has_reads());
}

TEST_CASE_FIXTURE(fetching, "the leader is asked for a body that is missing or wrong") {
  const char* second = nullptr;
  SUBCASE("missing") {}
  SUBCASE("wrong hash") { second = "ccx"; }
  SUBCASE("empty") { second = ""; }
  respond(start(), {"bb", second});
  CHECK(zone_is_usable() == (second == nullptr));
  const auto fallback = only_read();
  CHECK(fallback.node == leader);
  CHECK((fallback.what.refs == std::vector{ref("ccc")}));
  respond(fallback, {"ccc"});
  check_delivered(1, 1);
}

TEST_CASE_FIXTURE(fetching, "a replica that fails a body read is avoided for a while, on that shard") {
  const auto read = start();
  SUBCASE("an error") { fetcher.received(now, {read.what.from, errc::unavailable}); }
  SUBCASE("too few bodies") { respond(read, {"bb"}); }
  respond(only_read(), {"bb", "ccc"});
  check_delivered(0, 2);
  CHECK(fetcher.is_usable(now, zone, {8}));
  pass(body_fetcher::avoid_for - 1ms);
  CHECK(start().node == leader);
  pass(1ms);
  CHECK(start().node == zone);
}

TEST_CASE_FIXTURE(fetching, "a slow replica is avoided until it responds, and the first good result is delivered") {
  const auto read = start();
  pass(body_fetcher::zone_patience - 1ms);
  check_no_output();
  pass(1ms);
  const auto fallback = only_read();
  CHECK(fallback.node == leader);
  CHECK_FALSE(zone_is_usable());
  SUBCASE("the leader is first") {
    respond(fallback, {"bb", "ccc"});
    check_delivered(0, 2);
    CHECK_FALSE(zone_is_usable());
    respond(read, {"bb", "ccc"});
  }
  SUBCASE("the replica is first") {
    respond(read, {"bb", "ccc"});
    check_delivered(2, 0);
    respond(fallback, {"bb", "ccc"});
  }
  SUBCASE("the replica is first, with one body") {
    respond(read, {nullptr, "ccc"});
    check_no_output();
    respond(fallback, {"bb", "ccc"});
    check_delivered(1, 1);
  }
  check_no_output();
  CHECK(zone_is_usable());
  CHECK_FALSE(fetcher.has_reads());
}

TEST_CASE_FIXTURE(fetching, "a replica gets more time for large bodies") {
  fetcher.start(now, 1, {shard, zone, leader}, {{{5}, 0, 8'000'000, {}}}, {});
  CHECK(only_read().node == zone);
  pass(body_fetcher::zone_patience + 79ms);
  check_no_output();
  pass(1ms);
  CHECK(only_read().node == leader);
}

TEST_CASE_FIXTURE(fetching, "a fetch delivers nothing unless every body is verified") {
  respond(start(), {"bb", nullptr});
  const auto fallback = only_read();
  SUBCASE("the leader lacks it") { respond(fallback, {nullptr}); }
  SUBCASE("the leader has other bytes") { respond(fallback, {"ccx"}); }
  SUBCASE("the leader fails") { fetcher.received(now, {fallback.what.from, errc::busy}); }
  SUBCASE("the leader is silent") { pass(body_fetcher::read_timeout); }
  CHECK(only_fetch().bodies.empty());
  CHECK_FALSE(fetcher.has_reads());
}

TEST_CASE_FIXTURE(fetching, "a body read times out, and its late result is ignored") {
  const auto read = start();
  pass(body_fetcher::zone_patience);
  respond(only_read(), {"bb", "ccc"});
  check_delivered(0, 2);
  pass(body_fetcher::read_timeout);
  CHECK((fetcher.take_output().timed_out == std::vector{read.what.from}));
  respond(read, {"bb", "ccc"});
  check_no_output();
  CHECK_FALSE(zone_is_usable());
  pass(body_fetcher::avoid_for);
  CHECK(zone_is_usable());
}

TEST_CASE_FIXTURE(fetching, "body fetcher: a slow replica still completes a fetch whose leader is lost") {
  const auto from_zone = start();
  pass(body_fetcher::zone_patience);
  fetcher.received(now, {only_read().what.from, errc::unknown_outcome});
  check_no_output();
  SUBCASE("with the bodies") {
    respond(from_zone, {"bb", "ccc"});
    check_delivered(2, 0);
  }
  SUBCASE("without them") {
    respond(from_zone, {nullptr, nullptr});
    CHECK(only_fetch().bodies.empty());
  }
}

TEST_CASE("body fetcher: a claim that may lapse before its bodies are read brings them along") {
  queue::take claim;
  claim.action = queue::take_action::claim;
  claim.hide = 1ms;
  CHECK_FALSE(allows_bodies_by_ref(claim));
  claim.hide = 1s;
  CHECK(allows_bodies_by_ref(claim));
}
