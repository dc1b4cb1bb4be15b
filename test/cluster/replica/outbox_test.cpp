#include "cluster/replica/peers/outbox.hpp"

#include "cluster/storage/keys.hpp"
#include "test/support/cluster/replica_part.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

struct outbox_bench : test::replica_part {
  static raft::peer_message promise() {
    raft::peer_message out;
    out.what = raft::vote_answer{};
    return out;
  }
  /// Ends a turn in which the core has written something, or nothing.
  void end_turn(bool of_core) {
    if (of_core) {
      (void)writes.batch();
      writes.next().of_core.number = ++tickets;
    }
    writes.emit(in.effects);
    outbox.end_turn();
  }
  void written(std::uint64_t ticket) {
    while (writes.take_written({ticket})) {
    }
    writes.told({ticket});
    outbox.send_written();
  }
  raft::peer_message with_bodies(std::uint32_t count) {
    raft::append_request append;
    raft::entry e;
    e.index = {9};
    for (std::uint32_t n = 0; n < count; ++n) e.payload.bodies.push_back({{}, 4, {}});
    append.entries.push_back(std::move(e));
    raft::peer_message out;
    out.term = in.core.status().term;
    out.what = std::move(append);
    return out;
  }

  log_writes writes;
  peer_outbox outbox{in, writes};
  std::uint64_t tickets = 0;
};

} // namespace

TEST_CASE("a promise leaves when all is on disk that the core had written by then") {
  outbox_bench b;
  b.end_turn(true);
  b.outbox.defer(outbox_bench::promise());
  b.end_turn(true);
  CHECK(b.take<send_effect>().empty());
  b.written(1);
  CHECK(b.take<send_effect>().empty());
  b.written(2);
  CHECK(b.take<send_effect>().size() == 1);
}

TEST_CASE("a promise that waits for nothing leaves with its turn") {
  outbox_bench b;
  b.end_turn(true);
  b.written(1);
  (void)b.writes.batch(); // deltas alone hold nothing back
  b.outbox.defer(outbox_bench::promise());
  b.end_turn(false);
  CHECK(b.take<send_effect>().size() == 1);
}

TEST_CASE("an entry leaves with its bodies, and only what the store has not got stays without") {
  outbox_bench b;
  write_batch batch;
  batch.put(family::body, keys::body({1}, {}, {9}, 0), "here");
  REQUIRE(b.disk.write(batch).ok());
  b.outbox.send(b.with_bodies(2));
  const auto loads = b.take<load_effect>();
  REQUIRE(loads.size() == 1);
  CHECK(loads[0].items.size() == 2);
  auto purpose = b.in.loads.finish(loads[0].id);
  REQUIRE(b.outbox.loaded(std::get<send_load>(*std::move(purpose)), b.read(loads[0])).ok());
  const auto sent = b.take<send_effect>();
  REQUIRE(sent.size() == 1);
  const auto& message = std::get<raft::peer_message>(sent[0].what);
  const auto& bodies = std::get<raft::append_request>(message.what).entries.at(0).payload.bodies;
  CHECK(bodies[0].bytes.view() == "here");
  CHECK_FALSE(bodies[1].bytes.present());
}
