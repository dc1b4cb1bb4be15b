// A node's own reads and commands, while it has no link to the leader.
#include "test/support/actor/actor_nodes.hpp"

#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace burrow::test {
namespace {

/// Node 1 leads, and node 0 reaches only node 2.
struct relayed_calls {
  relayed_calls() {
    nodes.held_by({0, 1, 2});
    nodes.all_believe(1);
    nodes.network().cut(actor_nodes::id(0), actor_nodes::id(1));
    nodes.settle();
  }
  void send_command_and_read() {
    routed_work routed{{0}, {}};
    routed.work.from = sender;
    queue::registry_put put;
    put.key = put.value = "relayed";
    routed.work.proposals.push_back({{1}, {{}, {}, put}, {}});
    routed.work.questions.push_back({{2}, {{}, queue::registry_get{"relayed"}}});
    caf::anon_send(nodes.router(0), std::move(routed));
    nodes.run(duration{200});
  }

  actor_nodes nodes{3};
  std::vector<errc> commands, reads;
  caf::actor sender = nodes.world(0).probe([this](const shard_results& results) {
    for (const auto& reply : results.replies) commands.push_back(reply.outcome.code());
    for (const auto& answer : results.answers) reads.push_back(answer.outcome.code());
  });
};

TEST_CASE_FIXTURE(relayed_calls, "relayed calls: a command and a read reach the leader through a third node") {
  send_command_and_read();
  CHECK(commands == std::vector{errc::ok});
  CHECK(reads == std::vector{errc::ok});
}

TEST_CASE_FIXTURE(relayed_calls, "relayed calls: a command whose relay loses the leader has an unknown outcome") {
  nodes.network().silence(actor_nodes::id(2), actor_nodes::id(1));
  send_command_and_read();
  CHECK(commands.empty());
  nodes.network().cut(actor_nodes::id(2), actor_nodes::id(1));
  nodes.run(duration{1000});
  CHECK(commands == std::vector{errc::unknown_outcome});
  CHECK(reads == std::vector{errc::not_leader});
}

} // namespace
} // namespace burrow::test
