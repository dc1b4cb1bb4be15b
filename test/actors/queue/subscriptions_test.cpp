// An account's limits with subscriptions, over all of its shards and with many requests in flight.
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

#include <map>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;
using problem_counts = std::map<errc, std::size_t>;

queue_ref numbered_source(std::size_t n) { return {"acme", "source" + std::to_string(n)}; }

std::uint64_t send_subscribe(actor_world& w, const queue_ref& source, std::uint64_t number, std::uint64_t limit = 0) {
  return w.send(source, queue::subscribe{.id = message_id{1, number}.text26(),
                                         .options = queue::subscription_options{.url = std::to_string(number)},
                                         .subscriptions_max = limit});
}

std::uint64_t send_message(actor_world& w, const queue_ref& source, std::uint64_t bytes_max) {
  queue::insert insert;
  insert.items.emplace_back().body_size = 100;
  insert.fallback.tenant_bytes_max = bytes_max;
  operation what;
  what.what = std::move(insert);
  what.bodies.emplace_back(std::string(100, 'x'));
  return w.send(source, std::move(what));
}

problem_counts insert_problems(actor_world& w, const std::vector<std::uint64_t>& requests) {
  problem_counts out;
  for (const auto n : requests) {
    const auto* const reply = w.answer<queue::insert_reply>(n);
    ++out[reply != nullptr ? reply->items.at(0).problem : errc::unknown_outcome];
  }
  return out;
}

} // namespace

TEST_CASE("concurrent subscriptions on several shards stop exactly at the account's limit") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    actor_world w({.seed = seed});
    std::vector<std::uint64_t> requests;
    for (std::size_t n = 0; n < 30; ++n) requests.push_back(send_subscribe(w, numbered_source(n % 12), n, 7));
    w.run(2s);
    problem_counts problems;
    for (const auto n : requests) {
      const auto* const reply = w.answer<queue::subscription_reply>(n);
      ++problems[reply != nullptr ? reply->problem : errc::unknown_outcome];
    }
    CHECK(problems == problem_counts{{errc::ok, 7}, {errc::quota_exceeded, 23}});
  }
}

TEST_CASE("an account's bytes are reserved for the copies of its subscriptions too") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    actor_world w({.seed = seed});
    for (std::size_t n = 0; n < 36; ++n) send_subscribe(w, numbered_source(n % 12), n);
    w.run(1s);
    std::vector<std::uint64_t> requests;
    for (std::size_t n = 0; n < 60; ++n) requests.push_back(send_message(w, numbered_source(n % 12), 4050));
    w.run(3s);
    CHECK(insert_problems(w, requests) == problem_counts{{errc::ok, 10}, {errc::quota_exceeded, 50}});
  }
}

TEST_CASE("many concurrent inserts into a queue with many subscriptions all succeed") {
  actor_world w({.seed = 1});
  for (std::size_t n = 0; n < queue::subscriptions_per_queue_max; ++n) send_subscribe(w, numbered_source(0), n);
  w.run(1s);
  std::vector<std::uint64_t> requests;
  for (std::size_t n = 0; n < 50; ++n) requests.push_back(send_message(w, numbered_source(0), 0));
  w.run(2s);
  CHECK(insert_problems(w, requests) == problem_counts{{errc::ok, 50}});
}

} // namespace burrow::test
