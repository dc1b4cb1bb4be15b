// Actors on the thread of an event loop: who runs where, and that nothing is lost when the loop ends.
#include "actors/common/loop_scheduler.hpp"

#include "actors/transport/control/caf_config.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <caf/all.hpp>
#include <doctest/doctest.h>

#include <future>
#include <thread>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

struct loop_world {
  explicit loop_world(std::size_t workers)
      : config{workers} {}
  ~loop_world() { stop(); }
  loop_world(const loop_world&) = delete;
  loop_world& operator=(const loop_world&) = delete;

  void stop() {
    if (!thread.joinable()) return;
    boost::asio::post(io, [this] {
      unit.close();
      io.stop();
    });
    thread.join();
  }

  caf_config config;
  caf::actor_system system{config};
  boost::asio::io_context io{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  loop_unit& unit = loop_scheduler::of(system)->add(io);
  std::thread thread{[this] { io.run(); }};
};

/// Answers with the thread that it runs on, and is busy for a while before.
caf::actor spawn_teller(caf::actor_system& system, std::chrono::milliseconds busy = 0ms) {
  return system.spawn([busy](caf::event_based_actor*) -> caf::behavior {
    return {[busy](std::shared_ptr<std::promise<std::thread::id>> out) {
      const auto until = std::chrono::steady_clock::now() + busy;
      while (std::chrono::steady_clock::now() < until) {
      }
      out->set_value(std::this_thread::get_id());
    }};
  });
}

using answer = std::shared_ptr<std::promise<std::thread::id>>;

std::thread::id ask_from(loop_world& w, const caf::actor& whom, bool from_loop) {
  const auto out = std::make_shared<std::promise<std::thread::id>>();
  if (from_loop)
    boost::asio::post(w.io, [&w, whom, out] { whom->eq_impl(caf::make_message_id(), nullptr, &w.unit, out); });
  else
    caf::anon_send(whom, out);
  auto got = out->get_future();
  REQUIRE(got.wait_for(10s) == std::future_status::ready);
  return got.get();
}

} // namespace

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(answer)

/// What ran on the loop has had its turn.
void await_turn(loop_world& w) {
  std::promise<void> done;
  boost::asio::post(w.io, [&] { done.set_value(); });
  REQUIRE(done.get_future().wait_for(10s) == std::future_status::ready);
}

/// It may still be in the turn in which it answered, or be taken for a slow one on a busy machine.
bool gets_to_loop(loop_world& w, const caf::actor& whom) {
  const auto until = std::chrono::steady_clock::now() + 10s;
  while (std::chrono::steady_clock::now() < until)
    if (ask_from(w, whom, true) == w.thread.get_id()) return true;
  return false;
}

TEST_CASE("an actor runs on the loop that woke it, and stays there until the loop ends") {
  loop_world w(2);
  const auto loop = w.thread.get_id();
  const auto teller = spawn_teller(w.system);
  CHECK(ask_from(w, teller, false) != loop);
  int stayed = 0;
  for (int i = 0; i < 20; ++i) {
    REQUIRE(gets_to_loop(w, teller));
    await_turn(w); // or it would be asked in the turn that it has
    stayed += ask_from(w, teller, false) == loop ? 1 : 0;
  }
  CHECK(stayed > 10);
  w.stop();
  CHECK(ask_from(w, teller, false) != loop);
}

TEST_CASE("an actor whose turns are long leaves the loop to its sockets") {
  loop_world w(2);
  const auto teller = spawn_teller(w.system, 10ms);
  REQUIRE(gets_to_loop(w, teller));
  int elsewhere = 0;
  for (int i = 0; i < 20; ++i) elsewhere += ask_from(w, teller, true) != w.thread.get_id() ? 1 : 0;
  CHECK(elsewhere > 15);
}

TEST_CASE("a turn in which the thread did not run for a moment is no long one") {
  loop_world w(2);
  const auto sleeper = w.system.spawn([]() -> caf::behavior {
    return {[](const answer& out) {
      std::this_thread::sleep_for(3ms);
      out->set_value(std::this_thread::get_id());
    }};
  });
  int stayed = 0;
  for (int i = 0; i < 10; ++i) {
    REQUIRE(gets_to_loop(w, sleeper));
    await_turn(w);
    stayed += ask_from(w, sleeper, true) == w.thread.get_id() ? 1 : 0;
  }
  CHECK(stayed > 5);
}

TEST_CASE("a loop that ends under load loses no message") {
  for (int round = 0; round < 20; ++round) {
    loop_world w(2);
    const auto seen = std::make_shared<std::atomic<int>>(0);
    const auto counter = w.system.spawn([seen](caf::event_based_actor* self) -> caf::behavior {
      return {[=](int last) {
        ++*seen;
        if (last != 0) self->quit();
      }};
    });
    boost::asio::post(w.io, [&] { counter->eq_impl(caf::make_message_id(), nullptr, &w.unit, 0); });
    constexpr int sent = 5000;
    std::thread sender([&] {
      for (int i = 0; i < sent; ++i) caf::anon_send(counter, 0);
    });
    w.stop();
    sender.join();
    const auto until = std::chrono::steady_clock::now() + 10s;
    while (*seen <= sent && std::chrono::steady_clock::now() < until) std::this_thread::yield();
    REQUIRE(*seen == sent + 1);
    caf::anon_send(counter, 1);
    caf::scoped_actor self{w.system};
    self->wait_for(counter);
    CHECK(*seen == sent + 2);
  }
}

TEST_CASE("a loop that falls behind has workers help") {
  loop_world w(4);
  const auto loop = w.thread.get_id();
  std::vector<caf::actor> busy;
  const auto elsewhere = std::make_shared<std::atomic<int>>(0), done = std::make_shared<std::atomic<int>>(0);
  for (int i = 0; i < 16; ++i) {
    busy.push_back(w.system.spawn([=](caf::event_based_actor*) -> caf::behavior {
      return {[=](int) {
        const auto until = std::chrono::steady_clock::now() + 1ms;
        while (std::chrono::steady_clock::now() < until) {
        }
        if (std::this_thread::get_id() != loop) ++*elsewhere;
        ++*done;
      }};
    }));
  }
  boost::asio::post(w.io, [&] {
    for (const auto& a : busy) a->eq_impl(caf::make_message_id(), nullptr, &w.unit, 0);
  });
  const auto until = std::chrono::steady_clock::now() + 30s;
  while (*done < 16 && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  CHECK(*done == 16);
  CHECK(*elsewhere > 0);
}
