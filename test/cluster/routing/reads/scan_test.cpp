#include "cluster/queue/types/copy_command.hpp"
#include "test/cluster/routing/reads/reads_fixture.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct scans_fixture : reads_fixture {
  static operation list_after(const std::string& marker, std::uint32_t limit) {
    operation whole = list_operation(limit);
    list_in(whole).from.marker = marker;
    return whole;
  }
  static operation claim_in_steps(std::uint64_t limit) {
    operation whole = claim_operation(1000);
    whole.want_bodies = false;
    whole.in_steps = true;
    whole.steps_limit = limit;
    return whole;
  }
  static operation claim_with_hidden(std::uint32_t limit) {
    operation whole = claim_operation(limit);
    take_in(whole).match_hidden = true;
    return whole;
  }
  void fail_takes_at(shard_id shard, partitioned_cluster::fault how = {}) {
    cluster.fault_for = [shard, how](const operation& part) -> std::optional<partitioned_cluster::fault> {
      if (part.shard != shard || !std::holds_alternative<queue::take>(part.what)) return std::nullopt;
      return how;
    };
  }
  void undo(const operation_result& of) {
    for (const auto& one : of.claimed_elsewhere) {
      operation whole;
      whole.what = one.undo;
      cluster.run_at(one.shard, std::move(whole));
    }
  }
  std::size_t visible() { return listed(run(list_operation(1000))).items.size(); }
};

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a list has all partitions, in the order of the layout") {
  const auto all = fill(2);
  const auto whole = run(list_operation(12));
  CHECK(bodies_of(whole) == all);
  CHECK_FALSE(listed(whole).more);
  CHECK_FALSE(listed(whole).revision.has_value());
  for (std::size_t i = 0; i < all.size(); ++i) CHECK(whole.shard_of(i) == shards[i / 2]);
  CHECK(listed(run(list_operation(10))).more);
  CHECK(listed(run(list_operation(11))).more);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a list keeps to its bytes, and fails rather than omit a partition") {
  fill(1);
  operation small = list_operation(100);
  list_in(small).bytes_max = 5;
  const auto page = run(small);
  CHECK(bodies_of(page) == texts{"0a", "1a"});
  CHECK(bodies_of(run(list_operation(1, page.cursor))) == texts{"2a"});
  cluster.leaders.erase(shards[4]);
  CHECK(code_of(run(list_operation(100))) == errc::not_leader);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: pages by marker show each message once") {
  const auto all = fill(3);
  texts seen = bodies_of(run(list_operation(4)));
  for (int pages = 0; pages < 5; ++pages)
    for (const auto& text : bodies_of(run(list_after(seen.back(), 4)))) seen.push_back(text);
  CHECK(seen == all);
  CHECK(bodies_of(run(list_after("unknown", 1))) == texts{"0a"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: the cursor of a page by marker does not lead back") {
  fill(2);
  const auto page = run(list_after("4a", 2));
  CHECK(bodies_of(page) == texts{"4b", "5a"});
  put(shards[1], "new");
  CHECK(bodies_of(run(list_operation(100, page.cursor))) == texts{"new", "5b"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: pages by cursor rotate, and an old cursor is a place in the home") {
  fill(3);
  const auto first = run(list_operation(2));
  CHECK(bodies_of(run(list_operation(2, first.cursor))) == texts{"1a", "1b"});
  operation old = list_operation(2);
  list_in(old).from.after = listed(first).items.back().place;
  CHECK(bodies_of(run(old)) == texts{"0c", "1a"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a lifo list reverses each partition") {
  fill(2);
  operation newest = list_operation(3);
  list_in(newest).lifo = true;
  const auto page = run(newest);
  CHECK(bodies_of(page) == texts{"0b", "0a", "1b"});
  newest.cursor = page.cursor;
  list_in(newest).limit = 100;
  CHECK(bodies_of(run(newest)) == texts{"2b", "2a", "3b", "3a", "4b", "4a", "5b", "5a", "1a"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a list by ids is in the order of the ids") {
  fill(2);
  operation named = list_operation(10);
  list_in(named).filter.ids = {"5a", "missing", "0b", "5b", "2a"};
  const auto page = run(named);
  CHECK(bodies_of(page) == texts{"5a", "0b", "5b", "2a"});
  CHECK(page.shard_of(1) == shards[0]);
  list_in(named).bytes_max = 3;
  const auto cut = run(named);
  CHECK(bodies_of(cut) == texts{"5a"});
  CHECK(listed(cut).more);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a held list is one waiter, and follows a growing queue") {
  fill(1);
  operation follow = list_operation(100, run(list_operation(100)).cursor);
  follow.wait = 20s;
  const auto request = begin(follow);
  CHECK(cluster.waiters.size() == 1);
  grow_to(8, &cluster.add_dispatcher("b"));
  put(shards[7], "new");
  cluster.pass(100ms);
  CHECK(bodies_of(result_of(request)) == texts{"new"});
  CHECK(cluster.held_parts() == 0);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a held list ends with its time, its client or its node") {
  fill(1);
  operation follow = list_operation(100, run(list_operation(100)).cursor);
  follow.wait = 1s;
  const auto request = begin(follow);
  SUBCASE("time") { cluster.pass(1s); }
  SUBCASE("client") { cluster.withdraw(here, request); }
  SUBCASE("node") { cluster.drain(here); }
  CHECK(bodies_of(result_of(request)).empty());
  CHECK(result_of(request).cursor == follow.cursor);
  CHECK(cluster.held_parts() == 0);
  CHECK(here.next_deadline() == no_instant);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a held list sees a delayed match that precedes other messages") {
  operation delayed = insert_operation({{.body = "match"}});
  auto& item = std::get<queue::insert>(delayed.what).items.front();
  item.hide = 2s;
  item.attributes.meta["kind"] = "wanted";
  cluster.run_at(shards[3], delayed);
  put(shards[3], "other");
  operation search = list_operation(10);
  list_in(search).match_meta.emplace_back("kind", "wanted");
  search.wait = 20s;
  CHECK(bodies_of(run(search)) == texts{"match"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a claim in steps spans partitions, and can be undone on each") {
  fill(3);
  const auto some = run(claim_in_steps(7));
  CHECK(taken(some).count == 7);
  CHECK(taken(run(claim_in_steps(0))).count == 11);
  CHECK(visible() == 0);
  undo(some);
  CHECK(visible() == 7);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a take in steps waits for a message in any partition") {
  operation waiting = claim_in_steps(0);
  waiting.wait = 20s;
  const auto entries = cluster.entries;
  const auto request = begin(waiting);
  cluster.pass(1s);
  CHECK(cluster.entries == entries);
  put(shards[4], "x");
  cluster.settle();
  CHECK(taken(result_of(request)).count == 1);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a failure midway loses no claim") {
  fill(1);
  fail_takes_at(shards[2]);
  const auto steps = run(claim_in_steps(0));
  CHECK(code_of(steps) == errc::unknown_outcome);
  undo(steps);
  CHECK(visible() == 6);
  const auto shown = run(claim_with_hidden(10));
  CHECK(bodies_of(shown) == texts{"0a", "1a"});
  CHECK(taken(shown).more);
  CHECK_FALSE(shown.has_unknown_part);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a page says that a partition may have deleted more") {
  fill(1);
  fail_takes_at(shards[2], {errc::unknown_outcome, true});
  operation removal = claim_with_hidden(10);
  take_in(removal).action = queue::take_action::remove;
  take_in(removal).hide.reset();
  const auto shown = run(removal);
  CHECK(bodies_of(shown) == texts{"0a", "1a"});
  CHECK(shown.has_unknown_part);
  CHECK(visible() == 3);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a take goes on after a change of settings midway") {
  fill(1);
  const auto entries = cluster.entries;
  const auto request = cluster.submit(here, claim_with_hidden(10));
  while (cluster.entries == entries) REQUIRE(cluster.step());
  operation change;
  change.what = partitions_change(6);
  const auto reply = std::get<queue::settings_reply>(cluster.run_at(shards[0], change).what);
  change.what = queue::copy_of(reply.value, reply.layout);
  for (std::size_t i = 1; i < shards.size(); ++i) cluster.run_at(shards[i], change);
  const auto moved = here.counters().moved;
  cluster.settle();
  CHECK(here.counters().moved > moved);
  CHECK(bodies_of(result_of(request)) == texts{"0a", "1a", "2a", "3a", "4a", "5a"});
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a retry with a key replays each partition and claims no more") {
  put(shards[2], "x");
  put(shards[4], "y");
  operation keyed = claim_with_hidden(10);
  take_in(keyed).idempotency_key = "k";
  CHECK(bodies_of(run(keyed)) == texts{"x", "y"});
  fill(1);
  const auto retry = run(keyed);
  CHECK(taken(retry).replayed);
  CHECK(bodies_of(retry) == texts{"x", "y"});

  operation search = list_operation(10);
  list_in(search).taking = queue::take_action::claim;
  list_in(search).idempotency_key = "k";
  CHECK(listed(run(search)).remembered);
}

TEST_CASE_FIXTURE(scans_fixture, "partition scans: a take of listed places takes each from its own partition") {
  fill(2);
  const auto found = run(list_operation(100));
  operation chosen = claim_operation(10);
  for (const std::size_t i : {3U, 10U}) {
    take_in(chosen).only.push_back(listed(found).items.at(i).place);
    chosen.only_shards.push_back(found.shard_of(i));
  }
  CHECK(bodies_of(run(chosen)) == texts{"1b", "5a"});
}

} // namespace
} // namespace burrow::test
