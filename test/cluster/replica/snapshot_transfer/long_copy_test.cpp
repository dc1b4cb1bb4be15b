// Copies of a shard that take long while the shard is busy. Chunks, rates and the log limit are scaled down.
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

replica_options slow_copy_options() {
  replica_options options;
  options.bounds.log_entries_kept = 0;
  options.bounds.cut_interval = 5;
  options.bounds.log_bytes_max = 1;
  options.bounds.chunk_bytes = 1;          // one pair per chunk
  options.bounds.install_bytes_per_s = 12; // a few seconds per pair
  options.bounds.read_back_bytes = 1;
  return options;
}

/// Three voters, one of which has just begun to copy 100 messages.
struct slow_copy {
  slow_copy() {
    group.run(1s);
    group.stop(away);
    write(100, 50ms);
    group.start(away);
    group.run(2s);
    REQUIRE(leader().pins.size() == 1);
    sessions = leader().subject->status().sessions_opened;
  }
  test::replica_group::node& leader() { return group.at(group.leader()); }
  void write(int count, duration pause) {
    for (int n = 0; n < count; ++n) {
      const auto* const reply = group.put("m" + std::to_string(written++), "body");
      REQUIRE((reply != nullptr && reply->outcome.ok()));
      group.run(pause);
    }
  }
  [[nodiscard]] bool installed() { return group.subject(away).status().installs > 0; }
  /// Returns how long the copy took.
  duration write_until_installed() {
    duration took{0};
    for (; !installed(); took += 2s) {
      REQUIRE(took < 1h);
      write(1, 2s);
    }
    return took;
  }
  void check_copied_once() {
    write(10, 1s);
    CHECK(leader().subject->status().sessions_opened == sessions);
    CHECK(group.subject(away).status().installs == 1);
    CHECK(group.subject(away).status().state_hash == leader().subject->status().state_hash);
    check_released();
  }
  void check_released() {
    CHECK(leader().pins.empty());
    CHECK(leader().disk.size(family::raft_log) < 80); // sizes are known per 64 entries
  }

  test::replica_group group{3, 3, slow_copy_options()};
  std::uint64_t away = group.leader() % 3 + 1;
  std::uint64_t sessions = 0;
  int written = 0;
};

} // namespace

TEST_CASE_FIXTURE(slow_copy, "long copy: it outlasts ten minutes and the log limit, and is made once") {
  CHECK(write_until_installed() > 10min);
  check_copied_once();
}

TEST_CASE_FIXTURE(slow_copy, "long copy: it continues after the follower's disk has stalled for two minutes") {
  group.at(away).hangs = true;
  write(60, 2s);
  group.write_on(away);
  write_until_installed();
  check_copied_once();
}

TEST_CASE_FIXTURE(slow_copy, "long copy: the log is kept while the follower catches up afterwards") {
  group.at(away).hears = [](const peer_content& content) {
    const auto* const message = std::get_if<raft::peer_message>(&content);
    return message == nullptr || !std::holds_alternative<raft::append_request>(message->what);
  };
  write_until_installed();
  write(100, 100ms);
  group.at(away).hears = nullptr;
  check_copied_once();
}

TEST_CASE_FIXTURE(slow_copy, "long copy: a follower that stops releases the snapshot and the log") {
  write(100, 100ms);
  CHECK(leader().disk.size(family::raft_log) > 100);
  group.stop(away);
  write(20, 2s);
  check_released();
}

TEST_CASE_FIXTURE(slow_copy, "long copy: a leader that is low on disk space does not keep the log for it") {
  write(200, 100ms);
  CHECK(leader().disk.size(family::raft_log) > 200);
  leader().subject->disk_low(true);
  group.run(1s);
  CHECK(leader().disk.size(family::raft_log) < 80);
}

TEST_CASE_FIXTURE(slow_copy, "long copy: a follower that is removed releases the snapshot at once") {
  group.stop(away);
  auto voters = leader().subject->members().voters;
  std::erase(voters, test::replica_group::member(away));
  REQUIRE(leader().subject->change(group.now(leader()), {voters, {}}).ok());
  group.run(2s);
  CHECK(leader().pins.empty());
}
