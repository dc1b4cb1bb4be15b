// Both sides of a snapshot transfer, with the test as the network, the readers and the log writers.
#include "cluster/queue/records/records.hpp"
#include "cluster/replica/snapshot_transfer/receiver.hpp"
#include "cluster/replica/snapshot_transfer/sender.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/replica_part.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

constexpr shard_id moved_shard{1};

struct sending_side : test::replica_part {
  sending_side() {
    applied.index = {40};
    applied.term = {3};
    queue::shard_record record;
    record.life = 3;
    put(queue::key::shard(), queue::encode(record));
    for (char c = 'a'; c < 'f'; ++c) put(std::string(1, '\x7f') + c, std::string(600, c));
    batch.put(family::queue, keys::queue(moved_shard, {}, keys::applied_relative),
              codec::encode_applied(moved_shard, applied));
    REQUIRE(disk.write(batch).ok());
    in.options.bounds.chunk_bytes = 1000;
  }
  void put(const std::string& key, const std::string& value) {
    applied.state_hash = applied.state_hash + hash_of(key, value);
    batch.put(family::queue, keys::queue(moved_shard, {}, key), value);
  }
  /// Does what its loads ask for, and returns what it sends.
  std::vector<bulk_message> work() {
    std::vector<bulk_message> out;
    while (!in.effects.empty()) {
      for (auto& e : std::exchange(in.effects, {})) {
        if (auto* const sent = std::get_if<send_effect>(&e))
          out.push_back(std::get<bulk_message>(std::move(sent->what)));
        const auto* const load = std::get_if<load_effect>(&e);
        if (load == nullptr) continue;
        const auto purpose = in.loads.finish(load->id);
        REQUIRE(sender.loaded(std::get<session_load>(*purpose), read(*load)).ok());
      }
    }
    return out;
  }

  codec::applied_record applied;
  write_batch batch;
  snapshot_sender sender{in};
};

struct receiving_side : test::replica_part {
  receiving_side()
      : test::replica_part({2}) {}
  std::optional<pull_request> request() {
    const auto sent = take<send_effect>();
    if (sent.empty()) return std::nullopt;
    return std::get<pull_request>(std::get<bulk_message>(sent.back().what).what);
  }
  void write() {
    const bool has_chunk = receiver.end_batch();
    writes.emit(in.effects);
    for (const auto& p : take<persist_effect>()) REQUIRE(disk.write(*p.batch).ok());
    if (has_chunk) receiver.written();
  }
  log_writes writes;
  snapshot_receiver receiver{in, writes};
};

struct transfer_bench {
  transfer_bench() {
    from.sender.open({2});
    const auto pins = from.in.effects;
    session = std::get<pin_effect>(pins.at(0)).session;
    CHECK(from.work().empty());
    offer = {from.in.self(), {from.applied.index, from.applied.term, {}, 1, from.applied.state_hash}, session};
    to.receiver.start(offer);
  }
  /// One request and its chunk, changed on the way.
  template <class F>
  bool step(F change) {
    const auto asked = to.request();
    if (!asked) return false;
    from.sender.received(to.in.self(), *asked);
    for (auto& m : from.work()) {
      auto chunk = std::get<pull_chunk>(std::move(m.what));
      change(chunk);
      to.receiver.received(m.from, std::move(chunk));
    }
    return true;
  }

  sending_side from;
  receiving_side to;
  raft::session_id session;
  raft::install_offer offer;
};

} // namespace

TEST_CASE("a state goes over in chunks, several per request once the first is written") {
  transfer_bench b;
  CHECK(b.from.sender.lowest() == log_index{40});
  std::uint64_t requests = 0;
  for (bool done = false; !done; ++requests) {
    REQUIRE(requests < 20);
    REQUIRE(b.step([](pull_chunk&) {}));
    b.to.in.now.steady += limits::tick;
    if (requests == 0) { // the unwritten chunk fills the window
      CHECK_FALSE(b.to.receiver.go_on());
      CHECK(b.to.take<send_effect>().empty());
    }
    b.to.write();
    done = b.to.receiver.go_on();
  }
  CHECK(b.to.in.counted.chunks_taken > requests);
  REQUIRE(b.to.receiver.is_whole());
  const auto got = b.to.receiver.finish();
  CHECK(got.applied == b.from.applied);
  CHECK(got.life == 3);
  CHECK(got.into == generation{1});
  CHECK(b.to.disk
            .get(family::queue,
                 keys::queue(moved_shard, {1},
                             "\x7f"
                             "c"),
                 read_tier::disk)
            ->value == std::string(600, 'c'));
  const auto last = b.to.request();
  REQUIRE(last);
  CHECK(last->done);
  b.from.sender.received(b.to.in.self(), *last);
  CHECK(b.from.take<unpin_effect>().size() == 1);
  CHECK_FALSE(b.from.sender.lowest());
}

TEST_CASE("what comes in a wrong order is given up, and nothing of it stays") {
  transfer_bench b;
  REQUIRE(b.step([](pull_chunk&) {}));
  b.to.write();
  CHECK_FALSE(b.to.receiver.go_on());
  REQUIRE(b.step([](pull_chunk& c) { c.items.insert(c.items.begin(), c.items.back()); }));
  CHECK_FALSE(b.to.receiver.is_active());
  CHECK(b.to.request()->done);
  b.to.write();
  CHECK(b.to.disk.size(family::queue) == 0);
}

TEST_CASE("a value that was changed on its way is found when all has come") {
  transfer_bench b;
  for (bool done = false; !done;) {
    REQUIRE(b.step([](pull_chunk& c) {
      for (auto& [key, value] : c.items)
        if (key == "\x7f"
                   "d")
          value[7] = 'x';
    }));
    b.to.write();
    b.to.in.now.steady += limits::tick;
    done = b.to.receiver.go_on();
  }
  CHECK_FALSE(b.to.receiver.is_whole());
}

TEST_CASE("who asks for a session that is gone is told so, and gives up") {
  transfer_bench b;
  b.from.sender.close_all();
  REQUIRE(b.step([](pull_chunk& c) { CHECK(c.lost); }));
  CHECK_FALSE(b.to.receiver.is_active());
}

TEST_CASE("a request without an answer is repeated, and a sender that is silent for long is given up") {
  transfer_bench b;
  CHECK(b.to.request());
  b.to.in.now.steady += duration{999};
  CHECK_FALSE(b.to.receiver.go_on());
  CHECK_FALSE(b.to.request());
  b.to.in.now.steady += duration{1};
  CHECK_FALSE(b.to.receiver.go_on());
  CHECK(b.to.request());
  b.to.in.now.steady += limits::install_silence_max;
  CHECK_FALSE(b.to.receiver.go_on());
  CHECK_FALSE(b.to.receiver.is_active());
}

TEST_CASE("sessions are bounded; one that nobody uses makes room") {
  sending_side from;
  for (std::uint64_t n = 0; n <= limits::install_sessions_max; ++n) from.sender.open({2 + n});
  CHECK(from.take<pin_effect>().size() == limits::install_sessions_max);
  from.in.now.steady += limits::install_silence_max / 2;
  from.sender.open({90});
  CHECK(from.take<pin_effect>().size() == 1);
}
