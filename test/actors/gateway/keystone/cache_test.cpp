// When Keystone is asked again, what counts meanwhile, and in which order validations run.
#include "actors/gateway/access/keystone/cache.hpp"
#include "actors/gateway/access/source_queue.hpp"

#include <doctest/doctest.h>

namespace burrow::keystone {
namespace {

using namespace std::chrono_literals;
using identity::refusal;

constexpr instant token_expiry{3'600'000};

cache_key key_number(unsigned char number) { return {number}; }

outcome valid_token(std::string ec2_secret = {}) {
  return {refusal::none, std::make_shared<const grant>(
                             grant{.account = "p", .expires = token_expiry, .ec2_secret = std::move(ec2_secret)})};
}

cache::advice find_at(cache& in, duration now, unsigned char number = 1) {
  return in.find(key_number(number), now, instant{now.count()});
}

TEST_CASE("keystone: a token is used, then refreshed in the background, then awaited") {
  cache tokens{cache_limits{}};
  CHECK(find_at(tokens, 0s).next == cache::action::wait);
  CHECK(find_at(tokens, 0s).known.why == refusal::keystone);
  tokens.record(key_number(1), valid_token(), 0s);
  CHECK(find_at(tokens, 239s).next == cache::action::none);
  CHECK(find_at(tokens, 240s).next == cache::action::refresh);
  CHECK(find_at(tokens, 299s).known.why == refusal::none);
  CHECK(find_at(tokens, 300s).next == cache::action::wait);
  tokens.record(key_number(1), valid_token(), 300s);
  CHECK(find_at(tokens, 301s).next == cache::action::none);
}

TEST_CASE("keystone: during an outage a token counts until keystone.stale, and only one request waits") {
  cache tokens{cache_limits{}};
  tokens.record(key_number(1), valid_token(), 0s);
  CHECK(tokens.record(key_number(1), {refusal::keystone}, 400s).why == refusal::none);
  CHECK(find_at(tokens, 401s).next == cache::action::none);
  CHECK(find_at(tokens, 401s).is_stale);
  CHECK(find_at(tokens, 403s).next == cache::action::refresh);
  // Keystone may be back, and the token revoked.
  CHECK(find_at(tokens, 431s).next == cache::action::wait);
  CHECK(tokens.record(key_number(1), {refusal::keystone}, 1799s).why == refusal::none);
  CHECK(find_at(tokens, 1800s).known.why == refusal::keystone);
  CHECK(tokens.record(key_number(1), {refusal::keystone}, 1800s).why == refusal::keystone);
}

TEST_CASE("keystone: a revocation replaces the grant, and no outage brings it back") {
  cache tokens{cache_limits{}};
  tokens.record(key_number(1), valid_token(), 0s);
  CHECK(tokens.record(key_number(1), {refusal::token}, 250s).why == refusal::token);
  CHECK(find_at(tokens, 259s).known.why == refusal::token);
  CHECK(find_at(tokens, 259s).next == cache::action::none);
  CHECK(find_at(tokens, 260s).next == cache::action::wait);
  CHECK(tokens.record(key_number(1), {refusal::keystone}, 260s).why == refusal::keystone);
  CHECK(find_at(tokens, 261s).next == cache::action::none);
  CHECK(find_at(tokens, 262s).next == cache::action::wait);
}

TEST_CASE("keystone: a token never counts beyond its expiry, and EC2 credentials are validated again then") {
  cache tokens{cache_limits{}};
  tokens.record(key_number(1), valid_token(), 3590s);
  tokens.record(key_number(2), valid_token("secret"), 3590s);
  CHECK(find_at(tokens, 3599s).known.why == refusal::none);
  CHECK(find_at(tokens, 3600s).known.why == refusal::token);
  CHECK(find_at(tokens, 3600s).next == cache::action::none);
  CHECK(find_at(tokens, 3600s, 2).next == cache::action::wait);
  CHECK_FALSE(find_at(tokens, 3600s, 2).known.granted);
}

TEST_CASE("keystone: the cache is bounded, and invalid tokens evict no valid one") {
  cache tokens{cache_limits{.grants_max = 2, .refusals_max = 3}};
  tokens.record(key_number(1), valid_token(), 0s);
  tokens.record(key_number(2), valid_token(), 0s);
  for (unsigned char number = 10; number < 200; ++number) tokens.record(key_number(number), {refusal::token}, 0s);
  CHECK(tokens.size() == 5);
  CHECK(find_at(tokens, 1s, 1).known.granted);
  tokens.record(key_number(3), valid_token(), 1s);
  CHECK(find_at(tokens, 1s, 1).known.granted);
  CHECK_FALSE(find_at(tokens, 1s, 2).known.granted); // the least recently used
  CHECK(tokens.size() == 5);
}

TEST_CASE("keystone: sources take turns, and each has a limited share of the queue") {
  source_queue<int> queue{5, 3};
  for (const int item : {1, 2, 3}) CHECK(queue.push("flood", item));
  CHECK_FALSE(queue.push("flood", 4));
  CHECK(queue.push("quiet", 10));
  CHECK(queue.push("other", 20));
  CHECK_FALSE(queue.push("late", 30));
  std::vector<int> order;
  while (const auto item = queue.pop()) order.push_back(*item);
  CHECK(order == std::vector{1, 10, 20, 2, 3});
  CHECK(queue.push("late", 30));
}

TEST_CASE("keystone: each waiter is woken once, also after the fact, unless it has left") {
  const auto shared = std::make_shared<validation>();
  int woken = 0;
  const validation::waiter early{shared, [&] { woken += 1; }};
  {
    const validation::waiter gone{shared, [&] { woken += 100; }};
  }
  CHECK(shared->outcome_or({}).why == refusal::keystone);
  shared->note_keystone_finished();
  CHECK(shared->outcome_or({}).cause.find("tenant") != std::string::npos);
  shared->finish({refusal::token});
  const validation::waiter late{shared, [&] { woken += 10; }};
  CHECK(woken == 11);
  CHECK(shared->outcome_or({}).why == refusal::token);
}

TEST_CASE("keystone: an operator acts as a member in their own project") {
  using identity::right;
  const grant both{"own", std::make_shared<identity::credential>(), std::make_shared<identity::credential>()};
  CHECK(both.credential_for({right::insert, "", ""}, false) == both.member);
  CHECK(both.credential_for({right::manage, "own", ""}, false) == both.member);
  CHECK(both.credential_for({right::read, "other", ""}, false) == both.manager);
  CHECK(both.credential_for({right::watch, "", ""}, false) == both.manager);
  CHECK(both.credential_for({right::read, "own", ""}, true) == both.manager);
  const grant member{"own", both.member};
  CHECK(member.credential_for({right::operate, "other", ""}, true) == both.member);
}

} // namespace
} // namespace burrow::keystone
