// Retries when a shard hears from thousands of gateways, as in a large cluster with many HTTP threads.
#include "cluster/queue/commands/retries/retry_gateways.hpp"
#include "test/cluster/queue/retries/retries_fixture.hpp"

using namespace burrow;
using namespace burrow::queue;
using namespace std::chrono_literals;

namespace {

struct many_gateways_fixture : repeats_fixture {
  void upgrade() { run({{{}, {}, set_version{version_many_gateways}}}); }
  /// Spread over all buckets, as random ids are.
  static std::uint64_t spread(std::uint64_t n) { return n * 0x9e3779b97f4a7c15ULL; }
  void insert_from(std::uint64_t id) {
    gateway = id;
    first<insert_reply>(1, items(1));
  }
  /// Runs what is due; returns the number of entries that took.
  std::size_t run_due() {
    std::size_t entries = 0;
    for (; pending(state).earliest != no_instant && pending(state).earliest <= now; ++entries) {
      REQUIRE(entries < 100);
      tick();
    }
    return entries;
  }
};

} // namespace

TEST_CASE_FIXTURE(many_gateways_fixture, "many gateways: 4096 keep their replies, which expire in bounded steps") {
  constexpr std::uint64_t count = 4096;
  upgrade();
  for (std::uint64_t n = 1; n <= count; ++n) insert_from(spread(n));
  for (std::uint64_t n = 1; n <= count; ++n) {
    gateway = spread(n);
    again<insert_reply>(1, items(1));
  }
  CHECK(stats().visible == count);
  gateway = spread(count + 1); // its first copy was lost with the leader
  CHECK(std::holds_alternative<insert_reply>(send(1, items(1), true)));
  CHECK(check() == "");
  pass(80s);
  CHECK(run_due() > 1);
  CHECK(kept() == 0);
  CHECK(kept(key::gateway_family) == count + 1);
  CHECK(pending(state).earliest == no_instant);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(many_gateways_fixture, "many gateways: a reply stored behind an unfinished pass expires too") {
  upgrade();
  for (std::uint64_t n = 1; n <= 2000; ++n) insert_from(spread(n));
  pass(80s);
  insert_from(1); // the lowest id, after this entry's share of the pass
  CHECK(check() == "");
  run_due();
  CHECK(check() == "");
  pass(80s);
  run_due();
  CHECK(kept() == 0);
}

TEST_CASE_FIXTURE(many_gateways_fixture, "many gateways: a full bucket evicts only a silent gateway") {
  upgrade();
  for (std::uint64_t id = 1; id <= limits::gateways_max; ++id) insert_from(id);
  gateway = 100;
  CHECK(refusal(1, items(1), false) == errc::busy);
  pass(limits::gateway_silence_max);
  insert_from(100);
  CHECK(kept(key::gateway_family) == limits::gateways_max);
  gateway = 101; // no retry can be outstanding from the evicted one, so this is a lost first copy
  CHECK(std::holds_alternative<insert_reply>(send(1, items(1), true)));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(many_gateways_fixture, "many gateways: an eviction by an earlier version matters for one minute") {
  for (std::uint64_t id = 1; id <= limits::gateways_max + 1; ++id) {
    insert_from(spread(id));
    pass(1ms);
  }
  upgrade();
  gateway = spread(1); // was evicted, and sends a new command before it retries the old one
  first<insert_reply>(2, items(1));
  CHECK(refusal(1, items(1)) == errc::session_lost);
  again<insert_reply>(2, items(1));
  CHECK(stats().visible == limits::gateways_max + 2);
  CHECK(check() == "");
  pass(limits::gateway_silence_max);
  gateway = spread(1000);
  CHECK(std::holds_alternative<insert_reply>(send(1, items(1), true)));
  CHECK_FALSE(state.pairs.contains(key::gateway(0)));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(many_gateways_fixture, "a first attempt that is refused for a quota may run again from version 5") {
  put(items(1));
  auto tight = items(1);
  tight.fallback.tenant_bytes_max = 1;
  const auto problem = [](const insert_reply& outcome) { return outcome.items.at(0).problem; };
  CHECK(problem(first<insert_reply>(1, tight)) == errc::quota_exceeded);
  CHECK(problem(again<insert_reply>(1, items(1))) == errc::quota_exceeded);
  upgrade();
  CHECK(problem(first<insert_reply>(2, tight)) == errc::quota_exceeded);
  CHECK(problem(first<insert_reply>(2, items(1))) == errc::ok);
  // The refusal of a retry is kept, because the first copy may still arrive.
  CHECK(problem(std::get<insert_reply>(send(3, tight, true))) == errc::quota_exceeded);
  CHECK(problem(std::get<insert_reply>(send(3, items(1)))) == errc::quota_exceeded);
  CHECK(stats().visible == 2);
  CHECK(check() == "");
}
