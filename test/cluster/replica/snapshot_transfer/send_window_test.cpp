// Which chunks of a snapshot are sent for which requests.
#include "cluster/replica/snapshot_transfer/send_window.hpp"

#include <doctest/doctest.h>

namespace {

/// A snapshot with the keys "a" to "z", one per chunk.
struct alphabet_snapshot {
  /// Requests what follows the key `after`, and returns the keys that are sent.
  std::string request(const std::string& after, std::uint32_t window_bytes) {
    window.requested({{1}, burrow::family::queue, after.empty() ? after : after + '\0', false, window_bytes});
    std::string sent;
    while (const auto next = window.begin_read()) {
      const std::string key(1, next->from.empty() ? 'a' : static_cast<char>(next->from[0] + 1));
      burrow::pull_chunk chunk{{1}, next->where, next->from, {}, key == "z"};
      chunk.items.emplace_back(key, std::string(key == large_key ? 4'000'000 : 99, 'x'));
      if (window.finish_read(chunk)) sent += key;
    }
    return sent;
  }
  burrow::send_window window;
  std::string large_key;
};

} // namespace

TEST_CASE_FIXTURE(alphabet_snapshot, "send window: a follower without a window gets one chunk per request") {
  CHECK(request("", 0) == "a");
  CHECK(request("a", 0) == "b");
  CHECK(request("a", 0) == "b");
}

TEST_CASE_FIXTURE(alphabet_snapshot, "send window: it slides, and restarts at a repeated request") {
  CHECK(request("", 400) == "abcd");
  CHECK(request("b", 400) == "ef");
  CHECK(request("c", 100).empty());
  CHECK(request("c", 200) == "de");
  CHECK(window.acknowledged_bytes() == 300);
  CHECK(request("w", 1000) == "xyz");
  CHECK(request("y", 1000).empty());
  CHECK(request("y", 1000) == "z");
}

TEST_CASE_FIXTURE(alphabet_snapshot, "send window: a very large chunk waits for those before it") {
  large_key = "c";
  CHECK(request("", 400) == "ab");
  CHECK(request("a", 400).empty());
  CHECK(request("b", 400) == "c");
  CHECK(request("c", 200) == "de");
}
