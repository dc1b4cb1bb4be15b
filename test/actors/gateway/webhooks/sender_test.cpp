// The sender's decisions over time, and the sharing of slots.
#include "actors/gateway/delivery/sender.hpp"
#include "actors/gateway/delivery/slot_scheduler.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <tuple>

namespace burrow::webhooks {
namespace {

using namespace std::chrono_literals;

/// A sender that starts with one subscription. Its delivery queues always have messages.
struct sender_bench {
  slot_scheduler slots;
  sender core;
  shared_bytes body; ///< of each message
  clock_reading at{1s, {1'000'000}};
  std::deque<proposal> proposals;
  std::deque<std::uint64_t> requests;
  std::uint64_t last_place = 0;

  explicit sender_bench(slot_limits limits = {}, bool ordered = false)
      : slots(limits)
      , core({[this] { return slots.acquire(1); }, [this](std::size_t count) { slots.charge(1, count); },
              [this](std::size_t count) { std::ignore = slots.release(1, count); },
              [this] { std::ignore = slots.withdraw(1); }, limits.per_account}) {
    subscribe("orders", ordered);
  }

  void subscribe(const std::string& source, bool ordered = false) {
    destination to{.delivery_queue = {"shop", source + "@1"}, .key = "key"};
    to.view.source = {"shop", source};
    to.view.ordered = ordered;
    core.assign(source, {std::make_shared<destination>(to)}, at.steady);
    core.notice(source + "@1", true, at.steady);
    run();
  }

  void run(duration elapsed = 0s) {
    at.steady += elapsed;
    auto effects = core.take_effects(at);
    for (auto& calls : effects.calls)
      for (auto& one : calls.second.proposals) proposals.push_back(std::move(one));
    for (const auto& one : effects.requests) requests.push_back(one.number);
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

  /// Replies to the take with as many messages as it asked for, and returns that number.
  std::uint32_t serve_take(std::uint32_t claims = 1) {
    const auto [number, take] = pop<queue::take>();
    queue::take_reply reply;
    reply.visible_left = true;
    reply.items.resize(take.limit);
    for (auto& message : reply.items) {
      message.place = {++last_place};
      message.claim = {number.value};
      message.claims = claims;
      message.attributes.group = "g";
    }
    core.replied({number, queue::reply{reply}, std::vector<shared_bytes>(take.limit, body)}, at);
    run();
    return take.limit;
  }

  void respond(int status, std::size_t count = 1) {
    for (std::size_t i = 0; i < count; ++i) {
      REQUIRE_FALSE(requests.empty());
      core.responded(requests.front(), outcome_of(outbound_response{status}, at.wall), at.steady);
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
  const auto hide = b.pop<queue::change>().second.hide.value_or(0s);
  CHECK((hide >= 20s && hide < 24s));
  CHECK_FALSE(b.has<queue::take>());
  b.run(100ms);
  CHECK(b.serve_take() == 1);
  b.respond(204);
  CHECK(b.serve_take() >= 8);
}

TEST_CASE("webhook sender: a message that could outlast its claim is returned without using an attempt") {
  sender_bench b{{.per_account = 1}};
  b.serve_take();
  CHECK(b.requests.size() == 1);
  b.run(10s);
  CHECK(b.pop<queue::unclaim>().second.places.size() == 7);
}

TEST_CASE("webhook sender: a group sends one message at a time, and a failure returns the rest") {
  sender_bench b{{}, true};
  b.serve_take();
  b.respond(204);
  CHECK(b.requests.size() == 1);
  b.respond(500);
  CHECK(b.requests.empty());
  CHECK(b.pop<queue::change>().second.targets.at(0).guard.receipt_place == place{2});
  CHECK(b.pop<queue::unclaim>().second.places.size() == 6);
}

TEST_CASE("webhook sender: after the leader changes it finishes what it began, and frees its slots") {
  sender_bench b{{.per_account = 2, .per_node = 2}};
  b.serve_take();
  b.core.assign("orders", {}, b.at.steady);
  b.respond(204, 2);
  CHECK(b.requests.empty());
  CHECK(b.pop<queue::unclaim>().second.places.size() == 6);
  b.core.replied({b.pop<queue::remove>().first, errc::not_leader, {}}, b.at);
  b.run(200ms);
  CHECK(b.pop<queue::remove>().second.targets.size() == 2);
  CHECK((b.slots.acquire(2) && b.slots.acquire(2)));
  b.core.stop();
  CHECK_FALSE(b.core.is_stopped());
  b.run(claim_time); // no reply came, and the claims have expired
  CHECK(b.core.is_stopped());
}

TEST_CASE("webhook sender: a take without a reply gives its slot back") {
  sender_bench b{{.per_account = 1}};
  CHECK_FALSE(b.slots.acquire(1));
  std::ignore = b.slots.withdraw(1);
  b.run(10s);
  CHECK(b.slots.acquire(1));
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

TEST_CASE("webhook sender: large bodies use more slots, and end the claiming ahead") {
  sender_bench b;
  b.body = shared_bytes{std::string(std::size_t{4} << 20U, 'x')};
  for (int n = 0; n < 9; ++n) b.subscribe("large" + std::to_string(n));
  while (b.has<queue::take>()) b.serve_take();
  CHECK(b.requests.size() == 4);
  b.core.assign("orders", {}, b.at.steady);
  b.subscribe("small");
  for (int n = 0; n < 20 && !b.has<queue::take>(); ++n) b.respond(204);
  CHECK(b.serve_take() == 1);
}

TEST_CASE("webhook slots: an account cannot exceed its limit or the node's") {
  slot_scheduler slots{{.per_account = 2, .per_node = 3}};
  CHECK((slots.acquire(1) && slots.acquire(1)));
  CHECK_FALSE(slots.acquire(1));
  CHECK(slots.acquire(2));
  CHECK_FALSE(slots.acquire(2));
  CHECK(slots.remove(1) == slot_scheduler::woken{2});
  CHECK(slots.acquire(2));
  CHECK_FALSE(slots.acquire(2));
}

TEST_CASE("webhook slots: a freed slot goes to the account with the fewest, and to equal ones in turn") {
  slot_scheduler slots{{.per_account = 8, .per_node = 3}};
  for (int i = 0; i < 3; ++i) CHECK(slots.acquire(1));
  for (const slot_scheduler::account who : {1U, 2U, 3U}) CHECK_FALSE(slots.acquire(who));
  CHECK(slots.release(1) == slot_scheduler::woken{2});
  CHECK_FALSE(slots.acquire(1));
  CHECK(slots.acquire(2));
  CHECK(slots.release(2) == slot_scheduler::woken{3});
  CHECK(slots.withdraw(3) == slot_scheduler::woken{2});
}

} // namespace
} // namespace burrow::webhooks
