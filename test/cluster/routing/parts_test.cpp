#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

struct queue_of_parts : routed_queue {
  queue_of_parts()
      : routed_queue(3) {}

  [[nodiscard]] static queue::parts_sender sender_for(const std::string& group) {
    return {{1, hash_of(group).low}, 1, {"uploads", {1}, {1, 2}, 1}};
  }
  void send_part(const std::string& group) {
    operation part = insert_operation({{"body", group}});
    std::get<queue::insert>(part.what).sender = sender_for(group);
    REQUIRE(expect<queue::insert_reply>(run(own, part)).items.at(0).problem == errc::ok);
  }
  queue::parts_answer parts_of(dispatcher& by, const std::string& group) {
    return expect<queue::parts_answer>(run_body(by, queue::list_parts{sender_for(group).key}));
  }
};

TEST_CASE_FIXTURE(queue_of_parts, "parts: a key finds the partition of its group, also with a stale layout") {
  for (const std::size_t partition : {0U, 1U, 2U}) {
    const std::string group = key_in(partition);
    send_part(group);
    CHECK(bodies_at(shard(partition)).size() == 1);
    const auto sealed = run_body(add_dispatcher(), queue::seal_parts{sender_for(group), 1});
    CHECK(expect<queue::done_reply>(sealed).problem == errc::ok);
    CHECK(parts_of(add_dispatcher(), group).counts.total == 1U);
  }
}

TEST_CASE_FIXTURE(queue_of_parts, "parts: growth does not move a group that has only a tally") {
  const std::string group = key_in(2);
  send_part(group);
  run_body(own, queue::purge{});
  pause_inserts(own, true);
  REQUIRE(configure(own, partitions_change(7)).problem == errc::ok);
  CHECK(layout().keyed == 3);
  CHECK(parts_of(own, group).counts.failed == 1);
}

} // namespace
} // namespace burrow::test
