// The sender against a real replica, with seeded subscriptions, receivers and body sizes. Once the faults stop, every
// message that the receiver accepts must be delivered in limited time.
#include "actors/webhooks/sender.hpp"
#include "cluster/base/random.hpp"
#include "cluster/storage/memory_store.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace burrow::webhooks {
namespace {

using namespace std::chrono_literals;

struct delivery_setup {
  std::uint16_t concurrency = 8;
  std::uint32_t rate = 0;
  bool is_ordered = false;
  queue::delivery_format format = queue::delivery_format::raw;
};

/// How the receiver treats one message.
struct scripted_message {
  std::size_t bytes = 0;
  std::uint64_t failures = 0; ///< before it is accepted
  int status = 500;           ///< of those failures; 0 = a timeout
  duration latency{10};
  std::string group{};
  std::uint8_t priority = 0;
  std::size_t deliveries = 0;
};
constexpr std::uint64_t always_fails = 1'000'000;

class delivery_world {
 public:
  delivery_world(const delivery_setup& setup, std::uint64_t seed)
      : setup_(setup)
      , random_(seed) {
    shard_.run({{}, {}, queue::set_version{queue::version_supported}});
    queue::configure configure;
    configure.to.named =
        bit_of(queue::setting::max_body) | bit_of(queue::setting::groups) | bit_of(queue::setting::priorities);
    configure.to.values.rules.max_body = limits::body_bytes_max;
    if (setup.is_ordered)
      configure.to.values.rules.groups = queue::group_mode::fifo;
    else
      configure.to.values.rules.priorities = 3;
    shard_.run({source_, {}, configure});
    queue::subscription_options options{.url = "receiver", .max_attempts = 1000, .format = setup.format};
    options.controls.concurrency = setup.concurrency;
    queue::subscribe create{.id = message_id{1, 1}.text26(), .options = options};
    if (setup.rate > 0) create.rate = setup.rate;
    const auto created = std::get<queue::subscription_reply>(shard_.run({source_, {}, create}));
    REQUIRE(created.item.has_value());
    to_.view = created.item.value_or(queue::subscription_view{});
    REQUIRE(to_.view.ordered == setup.is_ordered);
    to_.delivery_queue = {source_.tenant, queue::delivery_queue_name(source_.queue, create.id)};
    to_.key = "key";
    shard_.on_notice = [this](const queue::effect& effect) {
      if (const auto* const seen = std::get_if<queue::became_visible>(&effect))
        sender_->notice(seen->queue.queue, std::min(seen->count, seen->left) > 0, now());
    };
    restart();
  }

  /// As after a crash: the claims stay, and everything in flight is lost.
  void restart() {
    may_deliver_twice_ = sender_ != nullptr;
    events_.clear();
    in_flight_ = 0;
    budget_.remove(1);
    sender_ = std::make_unique<sender>(
        account_budget{[this](resource kind, std::size_t amount) { return budget_.acquire(1, kind, amount); },
                       [this](resource kind, std::size_t amount) { budget_.release(1, kind, amount); },
                       [this](resource kind) { budget_.withdraw(1, kind); }, limits_});
    sender_->assign(source_.queue, {std::make_shared<destination>(to_)}, now());
  }

  void publish(scripted_message script) {
    const std::string body(script.bytes, 'x');
    queue::insert insert;
    auto& item = insert.items.emplace_back();
    item.body_size = static_cast<std::uint32_t>(body.size());
    item.body_hash = hash_of(body);
    item.attributes.group = script.group;
    item.attributes.priority = script.priority;
    item.attributes.traceparent = std::to_string(messages_.size()); // every format passes it on
    const auto reply = std::get<queue::insert_reply>(shard_.run({source_, {}, insert}, {body}));
    REQUIRE((reply.items.at(0).problem == errc::ok));
    messages_.push_back(std::move(script));
  }

  /// Time jumps from event to event, so a timer that the sender forgets to ask for is noticed.
  void run_for(duration time) {
    const duration end = now() + time;
    for (int steps = 0; now() < end; ++steps) {
      if (steps == 100'000) FAIL("the sender is spinning");
      const duration wake_at = flush();
      shard_.skip_to(std::min({end, wake_at, events_.empty() ? end : events_.begin()->first}));
      while (!events_.empty() && events_.begin()->first <= now()) events_.extract(events_.begin()).mapped()();
    }
  }

  void expect_all_delivered(duration within) {
    const auto is_done = [](const scripted_message& one) { return one.deliveries > 0 || one.failures == always_fails; };
    for (const duration end = now() + within; now() < end && !std::ranges::all_of(messages_, is_done);) run_for(5s);
    REQUIRE(std::ranges::count_if(messages_, is_done) == std::ssize(messages_));
    sender_->stop();
    run_for(1min);
    CHECK(sender_->is_stopped());
    for (const auto kind : all_resources) CHECK(budget_.held(kind) == 0);
  }

 private:
  static replica_options shard_options() {
    replica_options options{shard_id{1}, node_id{1}, false, nullptr};
    options.version_known = queue::version_supported;
    return options;
  }
  [[nodiscard]] duration now() const { return shard_.now().steady; }

  duration flush() {
    auto effects = sender_->take_effects(shard_.now());
    for (const auto& calls : effects.calls) {
      commit_at_ = std::max(commit_at_, now() + duration(random_.between(1, 20))); // the log keeps their order
      for (const auto& one : calls.second.proposals)
        events_.emplace(commit_at_, [this, one] { sender_->replied(shard_.propose(one), shard_.now()); });
      for (const auto& one : calls.second.questions)
        events_.emplace(commit_at_, [this, one] {
          sender_->answered({one.from, shard_.ask(one.what).first, {}}, shard_.now());
        });
    }
    for (const auto& one : effects.requests) receive(one.number, one.http.value());
    return effects.wake_at;
  }

  void receive(std::uint64_t number, const outbound_request& request) {
    const auto header = std::ranges::find(request.headers, "traceparent", &outbound_headers::value_type::first);
    const std::size_t index = std::stoul(header->second);
    scripted_message& script = messages_.at(index);
    REQUIRE(request.body.size() >= script.bytes);
    REQUIRE(++in_flight_ <= setup_.concurrency);
    REQUIRE((script.deliveries == 0 || may_deliver_twice_));
    for (std::size_t earlier = 0; setup_.is_ordered && earlier < index; ++earlier)
      if (messages_[earlier].group == script.group) REQUIRE(messages_[earlier].deliveries > 0);

    const int status = script.failures == 0 ? 204 : script.status;
    if (script.failures == 0)
      ++script.deliveries;
    else if (script.failures != always_fails)
      --script.failures;
    auto outcome = status == 0 ? outcome_of(errc::timed_out, shard_.now().wall)
                               : outcome_of(outbound_response{status}, shard_.now().wall);
    outcome.elapsed = status == 0 ? request.timeout : script.latency;
    events_.emplace(now() + outcome.elapsed, [this, number, outcome] {
      --in_flight_;
      sender_->responded(number, outcome, now());
    });
  }

  const delivery_setup setup_;
  const queue_ref source_{"shop", "orders"};
  const budget_limits limits_ = budget_limits_for(32 * limits::mib); ///< so that large bodies wait for each other
  random random_;
  memory_store store_;
  test::direct_shard shard_{store_, shard_options()};
  budget budget_{limits_};
  destination to_;
  std::unique_ptr<sender> sender_;
  std::vector<scripted_message> messages_;
  std::multimap<duration, std::function<void()>> events_;
  duration commit_at_{0};
  std::size_t in_flight_ = 0;
  bool may_deliver_twice_ = false;
};

template <class Value>
Value draw_from(random& dice, std::initializer_list<Value> values) {
  return std::data(values)[dice.below(values.size())];
}

scripted_message draw_message(random& dice, std::uint64_t failing_per_mille, bool is_ordered) {
  scripted_message script;
  script.bytes = draw_from<std::size_t>(dice, {0, 10, 10, 10, 1000, 1000, 40'000, 130'000, take_bytes, 600'000});
  if (dice.chance(failing_per_mille)) script.failures = dice.between(1, 3);
  if (!is_ordered && dice.chance(failing_per_mille / 10)) script.failures = always_fails;
  script.status = draw_from(dice, {0, 400, 404, 429, 500, 500, 503});
  script.latency = draw_from<duration>(dice, {1ms, 10ms, 10ms, 100ms, 2s, 12s});
  if (is_ordered)
    script.group = std::to_string(dice.below(4));
  else if (dice.chance(200))
    script.priority = static_cast<std::uint8_t>(dice.between(1, 2));
  return script;
}

TEST_CASE("webhook delivery: a message of any size is sent again after one failure") {
  for (const std::size_t bytes : {std::size_t{0}, take_bytes - 1, take_bytes, std::size_t{limits::body_bytes_max}}) {
    CAPTURE(bytes);
    delivery_world world({}, 1);
    world.publish({.bytes = bytes, .failures = 1});
    world.expect_all_delivered(10s);
  }
}

TEST_CASE("webhook delivery: a large message is sent under a rate") {
  delivery_world world({.rate = 1}, 1);
  world.publish({.bytes = take_bytes});
  world.expect_all_delivered(10s);
}

TEST_CASE("webhook delivery: large retries that hang do not hold up new messages") {
  delivery_world world({}, 1);
  for (int n = 0; n < 3; ++n) world.publish({.bytes = 600'000, .failures = always_fails, .status = 0});
  world.run_for(100s);
  for (int n = 0; n < 50; ++n) world.publish({});
  world.expect_all_delivered(5s);
}

TEST_CASE("webhook delivery: a message with a priority is sent after another one has failed") {
  delivery_world world({}, 1);
  world.publish({.failures = always_fails});
  world.run_for(1s);
  world.publish({.priority = 2});
  world.expect_all_delivered(5s);
}

TEST_CASE("webhook delivery: seeded receivers get every message that they accept") {
  for (const std::uint64_t seed : test::seeds(150)) {
    CAPTURE(seed);
    random dice(seed);
    delivery_setup setup{.is_ordered = dice.chance(300)};
    if (dice.chance(300)) setup.format = queue::delivery_format::zaqar;
    setup.concurrency = draw_from<std::uint16_t>(dice, {1, 2, 8, 8, 64});
    setup.rate = draw_from<std::uint32_t>(dice, {0, 0, 0, 1, 20});
    delivery_world world(setup, seed);
    const auto failing_per_mille = draw_from<std::uint64_t>(dice, {50, 300, 1000});
    const auto count = static_cast<int>(dice.between(1, 30));
    for (int n = 0; n < count; ++n) {
      world.publish(draw_message(dice, failing_per_mille, setup.is_ordered));
      if (dice.chance(300)) world.run_for(duration(dice.below(8000)));
      if (dice.chance(20)) world.restart();
    }
    world.expect_all_delivered(count * 2min); // three timeouts and their delays, for one message at a time
  }
}

} // namespace
} // namespace burrow::webhooks
