// Takers that wait for the reads of woken readers. The test answers for the replica, read by read, because the
// replica of an actor_world answers all of them in one batch.
#include "actors/queue/queue_actor.hpp"
#include "test/support/actor/actor_world.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

struct deferred_takers_fixture {
  deferred_takers_fixture() {
    const auto replica = world.probe([this](const shard_work& work) { note(work); }, [](const watch&) {});
    auto common = std::make_shared<queue_settings>();
    common->clock = [this] { return world.now(); };
    common->budget = std::make_shared<tenant_budget>();
    world.keep(world.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
      self->set_down_handler([](const caf::down_msg&) {}); // it ends with the world
      actor = spawn_queue_actor(*self, {jobs, {1}, replica, client, caf::actor_cast<caf::actor>(self), common});
      return {[](tick_atom) {}};
    }));
    world.settle();
  }

  void note(const shard_work& work) {
    reads.insert(reads.end(), work.questions.begin(), work.questions.end());
    for (const auto& claim : work.proposals) claims += std::get<queue::take>(claim.what.what).worker;
  }
  template <class Message>
  void tell(Message message) {
    caf::anon_send(actor, std::move(message));
    world.settle();
  }
  void send(operation_body what) {
    auto request = std::make_shared<operation>();
    request->queue = jobs;
    request->what = std::move(what);
    request->wait = std::chrono::seconds(60);
    tell(submit{++last_number, request, client});
  }
  /// Answers these reads in one batch. A list finds nothing, and the look of a take finds what `is_takeable` says.
  void answer_reads(std::ptrdiff_t first, std::ptrdiff_t count, bool is_takeable = false) {
    REQUIRE(first + count <= std::ssize(reads));
    const auto begin = reads.begin() + first, end = begin + count;
    queue::look_answer seen;
    seen.maybe = is_takeable;
    shard_results results;
    for (auto read = begin; read != end; ++read) {
      const bool looks = std::holds_alternative<queue::look>(read->what.what);
      results.answers.push_back(
          {read->from, looks ? queue::answer{seen} : queue::answer{queue::messages_answer{}}, {}});
    }
    reads.erase(begin, end);
    tell(std::move(results));
  }
  void hold(operation_body what) {
    send(std::move(what));
    answer_reads(0, 1);
  }
  static queue::take take_by(std::string worker) {
    queue::take take;
    take.worker = std::move(worker);
    return take;
  }

  std::vector<question> reads; ///< unanswered
  std::string claims;          ///< the workers, in the order of the log
  std::uint64_t last_number = 0;
  actor_world world{{.tree = false}};
  caf::actor client = world.probe([](const completed&) {}, [](const wake_at&) {}); // and ticker
  caf::actor actor;
};

} // namespace

TEST_CASE_FIXTURE(deferred_takers_fixture, "a deferred taker does not wait for readers that are woken after it") {
  hold(queue::list_messages{});
  hold(queue::list_messages{});
  hold(take_by("a"));
  for (int reader = 0; reader < 2; ++reader) { // the second message wakes the first reader again
    tell(became_takeable{jobs});
    CHECK(claims.empty());
    answer_reads(0, 1);
  }
  CHECK_FALSE(reads.empty());
  CHECK(claims == "a");
}

TEST_CASE_FIXTURE(deferred_takers_fixture, "no later take overtakes a deferred taker") {
  auto hidden_too = take_by("h");
  hidden_too.match_hidden = true;
  hold(queue::list_messages{});
  hold(take_by("a"));
  hold(hidden_too);
  tell(became_takeable{jobs});
  REQUIRE(claims.empty());
  SUBCASE("a new one whose look ends before the read") {
    send(take_by("b"));
    answer_reads(1, 1, true);
    CHECK(claims == "ab");
  }
  SUBCASE("a new one whose look ends with the read") {
    send(take_by("b"));
    answer_reads(0, 2, true);
    CHECK(claims == "ab");
  }
  SUBCASE("one that a hidden message wakes") {
    tell(became_takeable{jobs, 0});
    CHECK(claims == "ah");
  }
}

} // namespace burrow::test
