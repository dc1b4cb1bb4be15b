// The sender's decisions over time, and the sharing of the budget.
#include "actors/webhooks/sender.hpp"

#include "cluster/base/limits.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>

namespace burrow::webhooks {
namespace {

using namespace std::chrono_literals;

using accounts = std::vector<budget::account>;

/// Of a node with 512 MiB.
budget_limits limits_with_slots(std::size_t per_account = 64, std::size_t per_node = 1024) {
  auto out = budget_limits_for(512 * limits::mib);
  out[resource::slots] = {per_account, per_node};
  return out;
}

std::string delivery_queue_of(const std::string& source) {
  return queue::delivery_queue_name(source, message_id{1, 1}.text26());
}

/// A sender that starts with one subscription. Its delivery queues always have messages.
struct sender_bench {
  budget shares;
  sender core;
  std::uint32_t body_bytes = 0; ///< of each message
  clock_reading at{1s, {1'000'000}};
  std::deque<proposal> proposals;
  std::deque<std::uint64_t> requests;
  std::uint64_t last_place = 0;
  bool has_retries = false; ///< otherwise a take that asks only for retries finds none

  explicit sender_bench(const budget_limits& sizes = limits_with_slots(), bool ordered = false)
      : shares(sizes)
      , core({[this](resource kind, std::size_t amount) { return shares.acquire(1, kind, amount); },
              [this](resource kind, std::size_t amount) { shares.release(1, kind, amount); },
              [this](resource kind) { shares.withdraw(1, kind); }, sizes}) {
    subscribe("orders", ordered);
  }

  void subscribe(const std::string& source, bool ordered = false) {
    destination to{.delivery_queue = {"shop", delivery_queue_of(source)}, .key = "key"};
    to.view.source = {"shop", source};
    to.view.ordered = ordered;
    core.assign(source, {std::make_shared<destination>(to)}, at.steady);
    core.notice(delivery_queue_of(source), true, at.steady);
    run();
  }

  void run(duration elapsed = 0s) {
    at.steady += elapsed;
    auto effects = core.take_effects(at);
    for (auto& calls : effects.calls)
      for (auto& one : calls.second.proposals) proposals.push_back(std::move(one));
    for (const auto& one : effects.requests) requests.push_back(one.number);
    const auto for_retries = std::ranges::find_if(proposals, [](const proposal& one) {
      const auto* const take = std::get_if<queue::take>(&one.what.what);
      return take != nullptr && take->below;
    });
    if (has_retries || for_retries == proposals.end()) return;
    core.replied({for_retries->from, queue::reply{queue::take_reply{}}, {}}, at);
    proposals.erase(for_retries);
    run();
  }

  template <class Action>
  [[nodiscard]] bool has() const {
    return std::ranges::any_of(proposals,
                               [](const auto& one) { return std::holds_alternative<Action>(one.what.what); });
  }

  /// Removes the oldest proposal of this kind.
  template <class Action>
  std::pair<correlation_id, Action> pop() {
    const auto found =
        std::ranges::find_if(proposals, [](const auto& one) { return std::holds_alternative<Action>(one.what.what); });
    REQUIRE((found != proposals.end()));
    std::pair out{found->from, std::get<Action>(found->what.what)};
    proposals.erase(found);
    return out;
  }

  queue::settle_target pop_failure() { return pop<queue::settle>().second.targets.at(0); }

  /// Replies to the take with as many messages as its limits allow, and returns that number.
  std::uint32_t serve_take(std::uint32_t claims = 1) {
    const auto [number, take] = pop<queue::take>();
    queue::take_reply reply;
    reply.visible_left = true;
    const auto count =
        static_cast<std::uint32_t>(std::clamp<std::uint64_t>(take.bytes_max / std::max(body_bytes, 1U), 1, take.limit));
    reply.items.resize(count);
    for (auto& message : reply.items) {
      message.place = {++last_place};
      message.claim = {number.value};
      message.claims = claims;
      message.body.size = body_bytes;
      message.attributes.group = "g";
    }
    core.replied({number, queue::reply{reply}, std::vector<shared_bytes>(count)}, at);
    run();
    return count;
  }

  /// Replies to all unclaims, and returns the number of their messages.
  std::size_t serve_unclaims() {
    std::size_t count = 0;
    while (has<queue::unclaim>()) {
      const auto [number, unclaim] = pop<queue::unclaim>();
      count += unclaim.places.size();
      core.replied({number, queue::reply{queue::done_reply{}}, {}}, at);
    }
    run();
    return count;
  }

  void serve_all() {
    while (has<queue::take>()) {
      serve_take();
      serve_unclaims();
    }
  }

  void respond(int status, std::size_t count = 1, const std::string& retry_after = {}) {
    const outbound_response response{status, {{"retry-after", retry_after}}};
    for (std::size_t i = 0; i < count; ++i) {
      REQUIRE_FALSE(requests.empty());
      core.responded(requests.front(), outcome_of(response, at.wall), at.steady);
      requests.pop_front();
    }
    run();
  }
};

TEST_CASE("webhook sender: claims and removals grow into batches while eight requests are in flight") {
  sender_bench b;
  std::uint32_t largest = 0;
  for (int round = 0; round < 100; ++round) {
    if (b.has<queue::take>()) largest = std::max(largest, b.serve_take());
    CHECK(b.requests.size() == 8);
    b.respond(204, 8);
  }
  CHECK(largest > 100);
  const auto first = b.pop<queue::remove>();
  CHECK_FALSE(b.has<queue::remove>());
  b.core.replied({first.first, queue::reply{queue::targets_reply{}}, {}}, b.at);
  b.run();
  CHECK(b.pop<queue::remove>().second.targets.size() == 256);
}

TEST_CASE("webhook sender: a failure hides the message, and after five one request is sent at a time") {
  sender_bench b;
  b.serve_take(3);
  b.respond(500, 8);
  const auto hide = b.pop_failure().after.value_or(0s);
  CHECK((hide >= 20s && hide < 24s));
  CHECK_FALSE(b.has<queue::take>());
  b.run(100ms);
  CHECK(b.serve_take() == 1);
  b.respond(204);
  CHECK(b.serve_take() >= 8);
}

TEST_CASE("webhook sender: failures are settled together with their error") {
  sender_bench b;
  b.serve_take(2);
  b.respond(503, 3);
  const auto targets = b.pop<queue::settle>().second.targets;
  REQUIRE(targets.size() == 3);
  CHECK(targets[0].outcome == queue::job_outcome::retry);
  CHECK(targets[0].after.value_or(0s) >= 10s);
  CHECK(targets[0].error == "the receiver responded with status 503");
  CHECK(b.pop<queue::subscribe>().second.attempts.size() == 3);
}

TEST_CASE("webhook sender: messages that the receiver rejects do not slow down new ones") {
  sender_bench b;
  for (int round = 0; round < 10; ++round) {
    CHECK(b.serve_take() == 8);
    b.respond(400, 8);
  }
}

TEST_CASE("webhook sender: after a failure, retries and new messages are taken in turn") {
  sender_bench b;
  b.has_retries = true;
  b.serve_take();
  b.respond(500);
  const auto [number, retries] = b.pop<queue::take>();
  CHECK(retries.below == place{9});
  CHECK(retries.limit == 6);
  b.core.replied({number, queue::reply{queue::take_reply{}}, {}}, b.at);
  b.run();
  CHECK(b.pop<queue::take>().second.from.after == place{8});
}

TEST_CASE("webhook sender: a take that the rate leaves empty does not use up the turn of its lane") {
  sender_bench b;
  b.has_retries = true;
  b.serve_take();
  b.respond(400, 8);
  b.run(100ms);
  int new_messages = 0;
  for (int allowance = 0; allowance < 10; ++allowance) {
    for (bool is_first = true; b.has<queue::take>(); is_first = false) {
      const auto [number, take] = b.pop<queue::take>();
      queue::take_reply reply;
      reply.rate_wait = 1s;
      if (is_first) reply.items.emplace_back().place = {take.below ? 1 : ++b.last_place};
      new_messages += is_first && !take.below ? 1 : 0;
      b.core.replied({number, queue::reply{reply}, std::vector<shared_bytes>(reply.items.size())}, b.at);
      b.run();
    }
    b.respond(400);
    b.core.notice(delivery_queue_of("orders"), true, b.at.steady);
    b.run(1s);
  }
  CHECK(new_messages == 5);
}

TEST_CASE("webhook sender: retries from before a restart are passed over, and leave requests for new messages") {
  sender_bench b;
  b.serve_take();
  b.respond(400, 8);
  for (int round = 0; round < 5; ++round) {
    b.serve_take(2);
    CHECK(b.serve_unclaims() > 0);
  }
  CHECK(b.requests.size() == 1);
  CHECK(b.serve_take() > 100);
  CHECK(b.requests.size() == 8);
}

TEST_CASE("webhook lanes: new messages keep half of the requests while failures take long") {
  lanes paced;
  const attempt_outcome timeout{.kind = outcome_kind::timeout, .elapsed = 15s};
  for (int n = 0; n < 8; ++n) paced.note_outcome(lane::fresh, {}, timeout, 0s);
  CHECK(paced.limit(lane::fresh, 8) == 4);
  CHECK(paced.limit(lane::retries, 8) == 1);
}

TEST_CASE("webhook lanes: a receiver that accepts some messages is not slowed down") {
  lanes paced;
  const attempt_outcome failure{.kind = outcome_kind::http_error, .status = 500};
  const auto fail = [&](int count) {
    for (int n = 0; n < count; ++n) paced.note_outcome(lane::fresh, {}, failure, 0s);
  };
  fail(9);
  CHECK(paced.is_slowed(lane::fresh));
  paced.note_outcome(lane::fresh, {}, {}, 0s);
  fail(30);
  CHECK_FALSE(paced.is_slowed(lane::fresh));
  fail(30);
  CHECK(paced.is_slowed(lane::fresh));
}

TEST_CASE("webhook lanes: prompt refusals slow down new messages only after 1000, and retries after five") {
  const auto failures_until_slowed = [](std::uint16_t status, duration elapsed, lane which = lane::fresh) {
    lanes paced;
    int count = 0;
    for (; count < 2000 && !paced.is_slowed(which); ++count)
      paced.note_outcome(which, {}, {.kind = outcome_kind::http_error, .status = status, .elapsed = elapsed}, 0s);
    return std::pair{count, paced.not_before(which).count()};
  };
  using expected = decltype(failures_until_slowed(0, 0s));
  CHECK((failures_until_slowed(400, 5ms) == expected{2000, 0}));
  CHECK((failures_until_slowed(404, 5ms) == expected{1000, 20}));
  CHECK((failures_until_slowed(500, 5ms) == expected{5, 20}));
  CHECK((failures_until_slowed(404, 2s) == expected{5, 100}));
  CHECK((failures_until_slowed(404, 5ms, lane::retries) == expected{5, 100}));
  for (const auto status : std::array<std::uint16_t, 6>{0, 302, 401, 408, 502, 503})
    CHECK((failures_until_slowed(status, 5ms) == expected{5, 100}));
}

TEST_CASE("webhook sender: a message that is given up is not removed together with delivered ones") {
  sender_bench b;
  b.serve_take(queue::subscription_options{}.max_attempts);
  b.respond(204);
  CHECK_FALSE(b.pop<queue::remove>().second.gives_up);
  b.respond(500);
  const auto [rejected, rejection] = b.pop<queue::settle>();
  CHECK(rejection.targets.at(0).outcome == queue::job_outcome::reject);
  queue::targets_reply refused; // as before the upgrade is finalized
  refused.items.emplace_back().problem = errc::no_dead_letter;
  b.core.replied({rejected, queue::reply{refused}, {}}, b.at);
  b.run();
  const auto [number, removal] = b.pop<queue::remove>();
  CHECK(removal.gives_up);
  b.core.replied({number, queue::reply{queue::targets_reply{}}, {}}, b.at);
  b.respond(204);
  CHECK_FALSE(b.has<queue::remove>()); // the first removal is still open
}

TEST_CASE("webhook sender: a message that could outlast its claim is returned without using an attempt") {
  sender_bench b{limits_with_slots(1)};
  b.serve_take();
  CHECK(b.requests.size() == 1);
  b.run(10s);
  CHECK(b.pop<queue::unclaim>().second.places.size() == 7);
}

TEST_CASE("webhook sender: a group sends one message at a time, and a failure returns the rest") {
  sender_bench b{limits_with_slots(), true};
  b.serve_take();
  b.respond(204);
  CHECK(b.requests.size() == 1);
  b.respond(500);
  CHECK(b.requests.empty());
  CHECK(b.pop_failure().guard.receipt_place == place{2});
  CHECK(b.pop<queue::unclaim>().second.places.size() == 6);
}

TEST_CASE("webhook sender: after the leader changes it finishes what it began, and frees its slots") {
  sender_bench b{limits_with_slots(2, 2)};
  b.serve_take();
  b.core.assign("orders", {}, b.at.steady);
  b.respond(204, 2);
  CHECK(b.requests.empty());
  CHECK(b.pop<queue::unclaim>().second.places.size() == 6);
  b.core.replied({b.pop<queue::remove>().first, errc::not_leader, {}}, b.at);
  b.run(200ms);
  CHECK(b.pop<queue::remove>().second.targets.size() == 2);
  for (const auto kind : all_resources) CHECK(b.shares.held(kind) == 0);
  b.core.stop();
  CHECK_FALSE(b.core.is_stopped());
  b.run(claim_time); // no reply came, and the claims have expired
  CHECK(b.core.is_stopped());
}

TEST_CASE("webhook sender: it reports its last attempts before it stops") {
  sender_bench b;
  b.serve_take();
  b.respond(500);
  b.pop<queue::subscribe>();
  b.respond(204);
  CHECK_FALSE(b.has<queue::subscribe>());
  b.core.stop();
  b.run();
  CHECK(b.pop<queue::subscribe>().second.attempts.at(0).status == 204);
}

TEST_CASE("webhook sender: a take without a reply gives its slot back") {
  sender_bench b{limits_with_slots(1)};
  CHECK(b.shares.held(resource::slots) == 1);
  b.run(claim_time);
  for (const auto kind : all_resources) CHECK(b.shares.held(kind) == 0);
}

TEST_CASE("webhook sender: the messages of a late reply are unclaimed") {
  sender_bench b;
  b.run(20s);
  b.serve_take();
  CHECK(b.requests.empty());
  CHECK(b.serve_unclaims() == 8);
}

TEST_CASE("webhook sender: Retry-After pauses the subscription, and only a lone request counts as an attempt") {
  sender_bench b;
  b.serve_take();
  b.respond(429, 8, "2");
  CHECK(b.serve_unclaims() == 8);
  b.run(1999ms);
  CHECK_FALSE((b.has<queue::settle>() || b.has<queue::take>()));
  b.run(1ms);
  CHECK(b.serve_take(3) == 1);
  b.respond(503, 1, "0");
  CHECK(b.pop_failure().after.value_or(0s) >= 20s);
  b.run(1s);
  b.serve_take();
  b.respond(503, 1, "600");
  CHECK(b.pop_failure().after == 600s);
  b.run(600s);
  b.serve_take();
  b.respond(204);
  b.serve_all();
  CHECK(b.requests.size() == 1);
  b.respond(429);
  CHECK(b.serve_unclaims() > 0);
  CHECK_FALSE(b.has<queue::settle>());
  b.run(1s);
  for (int n = 0; n < 28; ++n) {
    b.serve_all();
    b.respond(204);
  }
  b.serve_all();
  CHECK(b.requests.size() == 8);
}

TEST_CASE("webhook sender: receivers that hang leave slots for the account's other subscriptions") {
  sender_bench b;
  for (int n = 0; n < 20; ++n) {
    b.subscribe("hanging" + std::to_string(n));
    while (b.has<queue::take>()) b.serve_take();
  }
  const auto hanging = std::exchange(b.requests, {}).size();
  CHECK((hanging >= 48 && hanging < 64));
  b.subscribe("healthy");
  b.serve_take();
  for (int n = 0; n < 7; ++n) b.respond(204);
}

TEST_CASE("webhook sender: a large body is loaded only after its memory is reserved") {
  sender_bench b;
  b.body_bytes = limits::body_bytes_max;
  CHECK(b.proposals.back().by_ref_above == b.shares.held(resource::small_bodies));
  b.serve_take();
  CHECK_FALSE(b.has<queue::take>());
  CHECK(b.serve_unclaims() == 1);
  CHECK(b.proposals.back().by_ref_above == b.shares.held(resource::large_bodies));
  for (int n = 1; n < 64; ++n) b.subscribe("large" + std::to_string(n));
  std::set<std::string> served;
  for (int n = 0; n < 65; ++n) { // the first subscription was in line again before the others
    b.serve_all();
    REQUIRE(b.requests.size() == 1);
    CHECK(b.shares.held(resource::large_bodies) < 17 * limits::mib);
    b.respond(204);
    for (const auto& one : b.proposals)
      if (std::holds_alternative<queue::remove>(one.what.what)) served.insert(one.what.queue.queue);
  }
  CHECK(served.size() == 64);
  b.serve_all();
  b.body_bytes = 10;
  b.subscribe("small");
  CHECK(b.serve_take() == 8);
  CHECK(b.requests.size() == 9);
}

TEST_CASE("webhook sender: receivers that hang leave memory for the account's other subscriptions") {
  auto sizes = limits_with_slots();
  sizes[resource::small_bodies].per_account = 4 * limits::mib;
  sender_bench b{sizes};
  b.body_bytes = 200'000;
  for (int n = 0; n < 4; ++n) b.subscribe("hanging" + std::to_string(n));
  b.serve_all();
  CHECK(b.shares.held(resource::small_bodies) <= 4 * limits::mib);
  b.subscribe("healthy");
  CHECK(b.has<queue::take>());
}

TEST_CASE("webhook budget: an account cannot exceed its limit or the node's") {
  budget shares{limits_with_slots(2, 3)};
  const auto acquire = [&](budget::account who) { return shares.acquire(who, resource::slots, 1); };
  CHECK((acquire(1) && acquire(1)));
  CHECK_FALSE(acquire(1));
  CHECK(acquire(2));
  CHECK_FALSE(acquire(2));
  shares.remove(1);
  CHECK(shares.take_woken() == accounts{2});
  CHECK(acquire(2));
  CHECK_FALSE(acquire(2));
}

TEST_CASE("webhook budget: a few accounts with a high concurrency cannot hold all slots of the node") {
  budget shares(budget_limits_for(512 * limits::mib));
  for (budget::account who = 1; who <= 4; ++who)
    for (int n = 0; n < 1024; ++n) static_cast<void>(shares.acquire(who, resource::slots, 1));
  CHECK(shares.held(resource::slots) == 512 + 2 * 64);
  CHECK(shares.acquire(5, resource::slots, 1));
}

TEST_CASE("webhook budget: a freed slot goes to the account with the fewest, and to equal ones in turn") {
  budget shares{limits_with_slots(8, 3)};
  const auto acquire = [&](budget::account who) { return shares.acquire(who, resource::slots, 1); };
  for (int i = 0; i < 3; ++i) CHECK(acquire(1));
  for (const budget::account who : {1U, 2U, 3U}) CHECK_FALSE(acquire(who));
  shares.release(1, resource::slots, 1);
  CHECK(shares.take_woken() == accounts{2});
  CHECK_FALSE(acquire(1));
  CHECK(acquire(2));
  shares.release(2, resource::slots, 1);
  CHECK(shares.take_woken() == accounts{3});
  shares.withdraw(3, resource::slots);
  CHECK(shares.take_woken() == accounts{2});
}

TEST_CASE("webhook budget: an amount above the limits is granted alone, and smaller ones do not overtake it") {
  constexpr auto kind = resource::large_bodies;
  budget_limits sizes;
  sizes[kind] = {4, 8};
  budget shares{sizes};
  CHECK(shares.acquire(1, kind, 2));
  CHECK_FALSE(shares.acquire(2, kind, 16));
  CHECK_FALSE(shares.acquire(3, kind, 1));
  shares.release(1, kind, 2);
  CHECK(shares.take_woken() == accounts{2});
  CHECK(shares.acquire(2, kind, 16));
  CHECK(shares.held(kind) == 16);
  shares.remove(2);
  CHECK(shares.acquire(3, kind, 1));
}

} // namespace
} // namespace burrow::webhooks
