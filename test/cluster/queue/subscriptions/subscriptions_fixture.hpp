// The machine fixture with short ways to subscribe to its queue.
#pragma once

#include "cluster/queue/rebuild.hpp"
#include "test/cluster/queue/moves/moves_fixture.hpp"

#include <algorithm>

namespace burrow::test {

inline std::string subscription_id(std::uint64_t number) { return message_id{1, number}.text26(); }

inline queue::subscribe url_subscription(std::uint64_t number) {
  return {.id = subscription_id(number),
          .options = queue::subscription_options{.url = "receiver " + std::to_string(number)}};
}
inline queue::subscribe queue_subscription(std::uint64_t number, const std::string& target, shard_id where) {
  return {.id = subscription_id(number), .options = queue::subscription_options{.queue = target, .shard = where}};
}
inline queue::subscribe pause_command(std::uint64_t number, bool paused) {
  return {.action = queue::subscribe_action::change, .id = subscription_id(number), .paused = paused};
}
inline queue::subscribe erase_command(std::uint64_t number) {
  return {.action = queue::subscribe_action::erase, .id = subscription_id(number)};
}
inline queue::configure queue_deletion() {
  queue::configure what;
  what.action = queue::configure_action::forget;
  what.deletes_queue = true;
  return what;
}

struct subscriptions_fixture : moves_fixture {
  subscriptions_fixture() { run({{{}, {}, queue::set_version{queue::version_subscriptions}}}); }

  queue::subscription_reply submit(queue::subscribe what) {
    return run_one<queue::subscription_reply>(std::move(what));
  }
  void add(queue::subscribe what) { REQUIRE(submit(std::move(what)).problem == errc::ok); }
  [[nodiscard]] std::string delivery(std::uint64_t number) const {
    return queue::delivery_queue_name(ref.queue, subscription_id(number));
  }
  std::vector<queue::subscription_view> subscriptions() {
    return ask<queue::subscriptions_answer>(queue::list_subscriptions{}).items;
  }
  template <class Reply>
  Reply run_in(const std::string& name, queue::action what) {
    return std::get<Reply>(run({{{ref.tenant, name}, {}, std::move(what)}}).replies[0]);
  }
  std::uint64_t remove_all(const std::string& name) {
    queue::take what;
    what.action = queue::take_action::remove;
    what.match_hidden = true;
    what.limit = 1000;
    return run_in<queue::take_reply>(name, what).count;
  }
  [[nodiscard]] std::size_t changes_reported() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        last.effects, [](const auto& e) { return std::holds_alternative<queue::subscriptions_changed>(e); }));
  }

  /// Replaces the state by what a repair makes of it.
  void rebuild() {
    map_view output;
    index += 1000;
    queue::rebuilder from({shard, {index}, now}, output, [&](const queue::body_ref& b) {
      return bodies.contains({b.index.value, b.n});
    });
    const auto take = [&] {
      for (const auto& c : from.take()) {
        if (c.value)
          output.pairs.insert_or_assign(c.key, *c.value);
        else
          output.pairs.erase(c.key);
      }
    };
    std::size_t count = 0;
    for (const auto& [key, value] : state.pairs) {
      from.pair(key, value);
      if (++count % 7 == 0) take();
    }
    take();
    take();
    index += count + 10;
    state.pairs = std::move(output.pairs);
    run({{{}, {}, queue::set_version{queue::version_subscriptions}}});
  }
};

} // namespace burrow::test
