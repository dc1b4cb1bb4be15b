// Peers that are not at their known addresses are found through seeds, and names are resolved in the background.
#include "actors/transport/host_cache.hpp"
#include "test/support/transport/transport_node.hpp"

#include <doctest/doctest.h>

#include <thread>

using namespace burrow;
using namespace burrow::test;

namespace {

void accepts_join_streams(peer_transport_options& o) {
  o.sinks.join = [](const std::string&, const std::string&, const std::function<void(std::string)>&) {
    FAIL_CHECK("a probe must not ask to join");
  };
}

} // namespace

TEST_CASE("a peer that has moved is found at a seed") {
  transport_node moved(2, "moved", accepts_join_streams), unrelated(3, "unrelated");
  transport_node seeker(1, "seeker", [&](auto& o) { o.seeds = {{"localhost", moved.transport().port()}}; });
  seeker.know(moved, unrelated.transport().port());
  REQUIRE(seeker.linked(moved));
  CHECK(seeker.send_once_up(moved, "copy", frame_kind::bulk));
}

TEST_CASE("a member that joined in the meantime is found at a seed, and a node of another cluster is not") {
  transport_node member(2, "member", accepts_join_streams);
  transport_node foreign(3, "foreign", [](auto& o) {
    accepts_join_streams(o);
    o.self.cluster = {8, 8};
  });
  transport_node seeker(1, "seeker", [&](auto& o) {
    o.seeds = {{"127.0.0.1", foreign.transport().port()}, {"127.0.0.1", member.transport().port()}};
  });
  seeker.transport().know({9}, "lost", "127.0.0.1", foreign.transport().port());
  CHECK(seeker.linked(member));
  CHECK(foreign.told("another cluster"));
  CHECK(foreign.links_now().empty());
}

TEST_CASE("the first lookup of a name returns before the resolver does") {
  transport::host_cache hosts;
  CHECK(hosts.lookup("127.0.0.9").addresses == std::vector<std::string>{"127.0.0.9"});
  CHECK(hosts.lookup("localhost").pending());
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (hosts.lookup("localhost").pending() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  CHECK_FALSE(hosts.lookup("localhost").addresses.empty());
}
