#include "test/cluster/routing/routed_queue.hpp"

#include <algorithm>

namespace burrow::test {
namespace {

struct group_retry_fixture : routed_queue {
  group_retry_fixture()
      : routed_queue(3) {}
  request_number retry_group_of(std::size_t partition) {
    operation whole;
    whole.what = queue::retry_jobs{key_in(partition)};
    const auto request = submit(own, std::move(whole));
    settle();
    return request;
  }
  [[nodiscard]] std::ptrdiff_t retries_sent_to(shard_id where) const {
    return std::ranges::count_if(sent, [&](const operation& part) {
      return part.shard == where && std::holds_alternative<queue::retry_jobs>(part.what);
    });
  }
};

TEST_CASE_FIXTURE(group_retry_fixture, "group retries: a refusal means that no partition has done anything") {
  fail_at<queue::retry_jobs>(shard(1), {errc::busy});
  CHECK(error_code(*result_of(retry_group_of(1))) == errc::busy);
  CHECK(retries_sent_to(shard(0)) + retries_sent_to(shard(2)) == 0);
}

TEST_CASE_FIXTURE(group_retry_fixture, "group retries: only a busy partition gets the request again") {
  fail_at<queue::retry_jobs>(shard(2), {errc::busy});
  const auto request = retry_group_of(1);
  pass(duration{1'000});
  CHECK(result_of(request) == nullptr);
  SUBCASE("until it accepts") {
    fault_for = nullptr;
    pass(duration{1'000});
    CHECK_FALSE(result_of(request)->has_unknown_part);
  }
  SUBCASE("or the response warns") {
    pass(duration{15'000});
    CHECK(result_of(request)->has_unknown_part);
  }
  CHECK(error_code(*result_of(request)) == errc::ok);
  CHECK(retries_sent_to(shard(0)) == 1);
  CHECK(retries_sent_to(shard(1)) == 1);
  CHECK(retries_sent_to(shard(2)) > 1);
}

TEST_CASE_FIXTURE(group_retry_fixture, "group retries: another partition without a leader causes a warning") {
  leaders.erase(shard(2));
  const auto outcome = result_of(retry_group_of(1));
  CHECK(error_code(*outcome) == errc::ok);
  CHECK(outcome->has_unknown_part);
}

} // namespace
} // namespace burrow::test
