// How a leader counts votes: one rule per case.
#include "cluster/placement/votes.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::placement;

namespace {

/// A shard with voters in zones a, b and c. Zone d has a node, but no voter.
struct vote_fixture {
  static constexpr node_id a{1}, b{2}, c{3}, d{4};
  vote_counter counter;
  vote_context context{{{a, "a"}, {b, "b"}, {c, "c"}, {d, "d"}}, {"a", "b", "c"}, nullptr, true};
  instant now{1000};
  const queue_ref jobs{"acme", "jobs"}, mail{"other", "mail"};

  vote_fixture() { counter.advance(now, context); }
  void send(const queue_ref& queue, node_id origin, int count) {
    for (int n = 0; n < count; ++n) counter.count(queue, origin);
  }
  void close(int windows = 1) {
    for (int n = 0; n < windows; ++n) counter.advance(now = now + vote_window, context);
  }
  [[nodiscard]] zone_votes of(const zone_id& zone) const {
    const auto* const found = find_votes(counter.last_window(), zone);
    REQUIRE(found != nullptr);
    return *found;
  }
};

} // namespace

TEST_CASE_FIXTURE(vote_fixture, "votes: a window is won by two thirds of at least 50") {
  const auto wins_with = [&](int from_a, int from_b) {
    send(jobs, a, from_a);
    send(jobs, b, from_b);
    close();
    return of("a").wins;
  };
  CHECK(wins_with(49, 0) == 0);
  CHECK(wins_with(50, 0) == 1);
  CHECK(wins_with(40, 20) == 2);
  CHECK(wins_with(40, 21) == 0);
  CHECK(of("b").votes == 21);
  CHECK(wins_with(40, 10) == 1);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: a window stays open for ten seconds") {
  send(jobs, a, 60);
  counter.advance(now + (vote_window - duration{1}), context);
  CHECK(counter.last_window().empty());
  close();
  CHECK(of("a").votes == 60);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: half of any window keeps a zone's support") {
  close(2);
  CHECK(of("a").below_half == 2);
  send(jobs, a, 1);
  send(jobs, b, 1);
  close();
  CHECK(of("a").below_half == 0);
  CHECK(of("c").below_half == 3);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: a flood counts as one busy account, times its weight") {
  const auto flood = [&] {
    send(jobs, a, 9000);
    send({"acme", "more"}, c, 1000);
    send(mail, b, 1000);
    close();
  };
  flood();
  CHECK(of("a").votes == 900);
  CHECK(of("c").votes == 100);
  CHECK(of("b").votes == 1000);
  CHECK(of("a").wins == 0);
  context.weight = [](const tenant_id& tenant) { return tenant == "acme" ? 5U : 1U; };
  flood();
  CHECK(of("a").votes == 4500);
  CHECK(of("a").wins == 1);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: a zone without a voter and an unknown origin get none") {
  send(jobs, d, 500);
  send(jobs, {}, 500);
  send(jobs, a, 50);
  close();
  CHECK(counter.last_window().size() == 3);
  CHECK(of("a").wins == 1);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: the only zone with a voter wins nothing") {
  context.voter_zones = {"a"};
  send(jobs, a, 500);
  close();
  CHECK(of("a").wins == 0);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: a queue with a zone votes for it until a minute after its last operation") {
  send(jobs, a, 70);
  counter.set_zone(jobs, "b");
  close();
  CHECK(of("a").votes == 0);
  CHECK(of("b") == zone_votes{"b", 70, 1, 0, true});
  close(5);
  CHECK(of("b") == zone_votes{"b", 50, 6, 0, true});
  CHECK(counter.zoned_queues().at(0).voted);
  close();
  CHECK(of("b") == zone_votes{"b", 0, 0, 1, false});
  CHECK_FALSE(counter.zoned_queues().at(0).voted);
  close(53);
  CHECK(counter.zoned_queues().empty());
}

TEST_CASE_FIXTURE(vote_fixture, "votes: a queue whose zone cannot lead votes by its traffic") {
  send(jobs, a, 60);
  counter.set_zone(jobs, "nowhere");
  close();
  CHECK(of("a") == zone_votes{"a", 60, 1, 0, false});
  CHECK(counter.zoned_queues().at(0).zone == "nowhere");
}

TEST_CASE_FIXTURE(vote_fixture, "votes: without leaders.follow only queues with a zone vote") {
  context.follow = false;
  send(jobs, a, 500);
  send(mail, a, 1);
  counter.set_zone(mail, "c");
  close();
  CHECK(of("a").votes == 0);
  CHECK(of("c").wins == 1);
}

TEST_CASE_FIXTURE(vote_fixture, "votes: settings are read once, and again after a change or a lost read") {
  const std::vector<queue_ref> only_jobs{jobs};
  send(jobs, a, 1);
  CHECK(counter.take_unread(9) == only_jobs);
  CHECK(counter.take_unread(9).empty());
  close(); // no result came
  CHECK(counter.take_unread(9) == only_jobs);
  counter.settings_changed(jobs);
  counter.set_zone(jobs, std::nullopt); // read before the change
  CHECK(counter.take_unread(9) == only_jobs);
  counter.set_zone(jobs, "b");
  close();
  CHECK(counter.take_unread(9).empty());
}

TEST_CASE_FIXTURE(vote_fixture, "votes: memory is bounded, and one account cannot use it up") {
  const auto tracked = [&] { return counter.take_unread(2 * vote_entries_max).size(); };
  for (std::size_t n = 0; n < account_queues_max; ++n) send({"acme", std::to_string(n)}, d, 1);
  send(jobs, a, 60);
  send(mail, b, 10);
  CHECK(tracked() == account_queues_max + 1);
  close();
  CHECK(of("a").votes == 60);
  CHECK(of("b").votes == 10);
  for (int round = 0; round < 2; ++round) {
    close(6);
    CHECK(tracked() == 0);
    for (std::size_t n = 0; n < vote_entries_max; ++n) send({std::to_string(n), "jobs"}, a, 1);
    CHECK(tracked() == vote_entries_max / 2);
  }
}
