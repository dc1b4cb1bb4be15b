// Inserts whose only key is their idempotency key, in a queue that grows while it is in use.
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

struct growing_queue : routed_queue {
  growing_queue()
      : routed_queue(1) {
    send_keys(0, 40);
    grow(4);
  }

  void grow(std::uint8_t partitions) { REQUIRE(configure(own, partitions_change(partitions)).problem == errc::ok); }

  static operation keyed_insert(int number, const std::string& group = {}) {
    operation request = insert_operation({{"body", group}});
    auto& command = std::get<queue::insert>(request.what);
    command.idempotency_key = std::to_string(number);
    command.request_hash = hash_of(command.idempotency_key);
    command.bounds.window = std::chrono::minutes(10);
    return request;
  }
  /// Returns the number of replays.
  int send_keys(int from, int to) {
    int replays = 0;
    for (int n = from; n < to; ++n) {
      const auto reply = expect<queue::insert_reply>(run(own, keyed_insert(n)));
      REQUIRE(reply.items.at(0).problem == errc::ok);
      replays += reply.replayed ? 1 : 0;
    }
    return replays;
  }
  /// The first key that leaves the home when there are four partitions.
  static int moved_key() {
    int number = 0;
    while (queue::partition_of(std::to_string(number), 4) == 0) ++number;
    return number;
  }
};

} // namespace

TEST_CASE("spread: retries are stored once across two growths, and new keys use every partition") {
  growing_queue grown;
  CHECK(grown.send_keys(0, 80) == 40);
  grown.grow(7);
  CHECK(grown.send_keys(0, 160) == 80);
  CHECK(grown.stored() == 160);
  for (std::size_t n = 0; n < 7; ++n) CHECK_FALSE(grown.bodies_at(grown.shard(n)).empty());
}

TEST_CASE("spread: groups keep their partition") {
  growing_queue grown;
  for (int n = 40; n < 60; ++n) grown.run(grown.own, growing_queue::keyed_insert(n, std::to_string(n)));
  CHECK(grown.bodies_at(grown.home()).size() == 60);
}

TEST_CASE("spread: the old partition is needed only while it may remember keys") {
  growing_queue grown;
  const int key = growing_queue::moved_key();
  grown.fail_at<queue::look>(grown.home(), {});
  CHECK(routed_queue::error_code(grown.run(grown.own, growing_queue::keyed_insert(key))) != errc::ok);
  CHECK(grown.stored() == 40);
  grown.fault_for = nullptr;
  grown.pass(std::chrono::minutes(11));
  CHECK(grown.send_keys(key, key + 1) == 0);
  grown.fail_at<queue::look>(grown.home(), {});
  CHECK(grown.send_keys(40, 80) == 0);
}

TEST_CASE("spread: a replay stores nothing if its key has expired") {
  growing_queue grown;
  grown.pass(std::chrono::minutes(11));
  operation late = growing_queue::keyed_insert(0);
  std::get<queue::insert>(late.what).only_replays = true;
  CHECK(routed_queue::expect<queue::insert_reply>(grown.run_at(grown.home(), late)).problem == errc::message_not_found);
  CHECK(grown.stored() == 40);
}

} // namespace burrow::test
