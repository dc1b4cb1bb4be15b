// Which claims of a webhook's delivery queue count as attempts.
#include "cluster/queue/types/version.hpp"

#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

struct attempts_fixture : subscriptions_fixture {
  void start(std::uint16_t version, std::uint16_t max_attempts) {
    run({{{}, {}, queue::set_version{version}}});
    auto subscription = url_subscription(1);
    subscription.options = queue::subscription_options{
        .url = "receiver", .dead_letter = "dead", .shard = shard, .max_attempts = max_attempts};
    add(subscription);
    put(items(1));
  }
  queue::message claim_copy() {
    queue::take take;
    take.hide = 30s;
    return run_in<queue::take_reply>(delivery(1), take).items.at(0);
  }
  void report_failure(const queue::message& message) {
    queue::target target{message.shown_id(), {}};
    target.guard.receipt = message.claim;
    run_in<queue::targets_reply>(delivery(1), queue::change{{target}, std::nullopt, 5s});
  }
  void expire_claims() {
    pass(31s);
    work_off();
  }
};

TEST_CASE_FIXTURE(attempts_fixture, "a webhook's claim counts only if the sender reports a failure") {
  start(queue::version_counts_failures, 2);
  for (const std::uint32_t attempt : {1U, 2U}) {
    const auto abandoned = claim_copy();
    expire_claims();
    run_in<queue::done_reply>(delivery(1), queue::unclaim{abandoned.claim, {abandoned.place}});
    const auto message = claim_copy();
    CHECK(message.claims == attempt);
    report_failure(message);
    expire_claims();
  }
  CHECK(list_of("dead").size() == 1);
  CHECK(check().empty());
}

TEST_CASE_FIXTURE(attempts_fixture, "a webhook's expired claim counts before the upgrade is finalized") {
  start(queue::version_counts_failures - 1, 1);
  claim_copy();
  expire_claims();
  CHECK(list_of("dead").size() == 1);
}

} // namespace
} // namespace burrow::test
