// Topics with more subscriptions than a queue: the publisher, the log's encoding and the machine together.
#include "cluster/base/random.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/topics/publisher.hpp"
#include "test/cluster/queue/topics/topics_fixture.hpp"
#include "test/cluster/routing/topics/letter_filters.hpp"
#include "test/support/seeds.hpp"

#include <deque>
#include <map>

namespace burrow::test {
namespace {

using body_numbers = std::vector<std::uint64_t>;

struct large_topic_fixture : topics_fixture {
  void grow_to(std::uint64_t count) {
    if (subscribed == 0) run({{{}, {}, queue::set_version{queue::version_0_5}}});
    while (subscribed < count) add(url_subscription(subscribed++));
  }
  queue::insert numbered(const body_numbers& numbers) {
    auto command = items(numbers.size());
    for (std::uint32_t i = 0; i < numbers.size(); ++i) {
      command.items[i].body = i;
      command.items[i].body_hash = {0, numbers[i]};
    }
    return command;
  }
  body_numbers copies_for(std::uint64_t subscription) {
    body_numbers found;
    for (const auto& copy : list_of(delivery(subscription))) found.push_back(copy.body.hash.low);
    return found;
  }

  void start(publishing::request_number number, const queue::insert& command) {
    auto op = std::make_shared<operation>();
    op->queue = ref;
    op->what = command;
    op->bodies.resize(command.items.size());
    core.start(number, op, now);
  }
  void collect() {
    for (const auto& effect : core.take_effects()) {
      if (const auto* const done = std::get_if<publishing::finish_publish>(&effect))
        replies[done->request] = done->outcome->failed() != nullptr
                                     ? queue::insert_reply{{}, done->outcome->failed()->code}
                                     : std::get<queue::insert_reply>(done->outcome->what);
      else
        steps.push_back(std::get<publishing::send_step>(effect));
    }
  }
  /// Runs the publisher's steps on the machine, until there is none or this many inserts have run.
  void serve(int inserts = 100) {
    for (collect(); inserts > 0 && !steps.empty(); collect()) {
      if (std::holds_alternative<queue::insert>(steps.front().op->what)) --inserts;
      serve_step();
    }
  }
  void serve_step() {
    collect();
    auto outcome = std::make_shared<operation_result>();
    if (const auto* const insert = std::get_if<queue::insert>(&steps.at(0).op->what))
      outcome->what = put(*insert);
    else
      outcome->what = ask<queue::subscriptions_answer>(queue::list_subscriptions{});
    complete_step(outcome);
  }
  void complete_step(const publishing::result_ptr& outcome) {
    core.completed(steps.front().step, outcome, now);
    steps.pop_front();
  }

  std::uint64_t subscribed = 0;
  publishing::publisher core{{letter_filters::compile}};
  std::deque<publishing::send_step> steps;
  std::map<publishing::request_number, queue::insert_reply> replies;
};

/// With so many subscriptions, a part has two messages.
constexpr std::uint64_t two_per_part = 270;

} // namespace

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: the limit rises with version 8") {
  run({{{}, {}, queue::set_version{queue::version_0_4}}});
  while (subscribed < 64) add(url_subscription(subscribed++));
  CHECK(submit(url_subscription(64)).problem == errc::too_many_subscriptions);
  run({{{}, {}, queue::set_version{queue::version_0_5}}});
  grow_to(500);
  CHECK(submit(url_subscription(500)).problem == errc::too_many_subscriptions);
  CHECK(run_one<queue::settings_reply>(topic_setting(false)).problem == errc::not_a_topic);
  CHECK(run_one<queue::settings_reply>(queue_deletion()).problem == errc::ok);
  CHECK(subscriptions().empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: the options of all subscriptions are limited") {
  grow_to(1);
  errc problem = errc::ok;
  while (problem == errc::ok && subscribed < 200) {
    auto command = url_subscription(subscribed++);
    command.options->dialect_options.assign(queue::dialect_options_bytes_max, 'x');
    command.options->topic.filter.assign(queue::filter_bytes_max, 'x');
    problem = submit(command).problem;
  }
  CHECK(problem == errc::too_many_subscriptions);
  CHECK(subscribed > 100);
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: random recipients survive the log, and match a model") {
  grow_to(500);
  std::vector<body_numbers> model(subscribed);
  for (const auto seed : seeds(20, 1)) {
    burrow::random chance(seed);
    queue::recipient_set chosen;
    for (auto left = chance.below(1000); left > 0; --left) chosen.set(chance.below(subscribed));
    auto command = addressed(numbered({seed}), chosen);
    command.audience->read_during_request = true;
    command.copies = static_cast<std::uint16_t>(chosen.count());
    const queue::entry_command entry{{{ref, {}, command}}};
    const std::vector<raft::body_part> parts{{{}, command.items[0].body_size, command.items[0].body_hash}};
    CHECK(codec::decode_command(codec::encode_command({now, entry}), parts).value().what == entry);
    REQUIRE(put(command).items.at(0).problem == errc::ok);
    for (std::size_t n = 0; n < subscribed; ++n)
      if (chosen[n]) model[n].push_back(seed);
  }
  for (std::size_t n = 0; n < subscribed; ++n) REQUIRE(copies_for(n) == model[n]);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: a split batch keeps its order while the topic changes") {
  grow_to(two_per_part);
  auto batch = numbered({1, 2, 3, 4, 5});
  batch.request_hash = queue::settings_guard(ask<queue::settings_answer>(queue::get_settings{}).revision);
  batch.items[3].refused = errc::invalid_name;
  start(1, batch);
  start(2, numbered({6}));
  serve(1);
  grow_to(two_per_part + 1);
  serve();
  CHECK(copies_for(0) == body_numbers{1, 2, 3, 5, 6});
  CHECK(copies_for(two_per_part) == body_numbers{3, 5, 6});
  CHECK(replies.at(1).items.at(3).problem == errc::invalid_name);
  CHECK(replies.at(1).items.at(4).status == queue::insert_status::created);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: a retry with the same key completes a split batch") {
  grow_to(two_per_part);
  auto batch = numbered({1, 2, 3, 4, 5});
  batch.idempotency_key = "key";
  batch.bounds.window = duration{60'000};
  start(1, batch);
  start(9, numbered({9}));
  serve(1);
  complete_step(partitioning::failure(errc::unavailable));
  collect();
  CHECK(replies.at(9).problem == errc::busy);
  grow_to(400); // the retries are divided differently
  start(2, batch);
  start(3, batch);
  serve();
  CHECK(replies.at(1).items.at(1).id == replies.at(2).items.at(1).id);
  CHECK(replies.at(1).items.at(2).problem == errc::unavailable);
  CHECK_FALSE(replies.at(1).replayed);
  CHECK(replies.at(3).replayed);
  CHECK(replies.at(3).items.at(4).id == replies.at(2).items.at(4).id);
  CHECK(copies_for(0) == body_numbers{1, 2, 3, 4, 5});
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: a withdrawn batch stops, and an atomic one is not split") {
  grow_to(two_per_part);
  auto atomic = numbered({6, 7, 8});
  atomic.atomic = true;
  start(1, numbered({1, 2, 3, 4, 5}));
  start(2, atomic);
  serve(1);
  core.withdraw(1);
  serve();
  CHECK(copies_for(0) == body_numbers{1, 2, 3, 4});
  CHECK(replies.at(2).problem == errc::too_many_copies);
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: a publish succeeds while subscriptions keep coming or going") {
  grow_to(5);
  bool adds = false, deletes = false;
  SUBCASE("coming") { adds = true; }
  SUBCASE("going") { deletes = true; }
  SUBCASE("both, which could lose the message") { adds = deletes = true; }
  start(1, numbered({1}));
  for (std::uint64_t attempt = 1; attempt <= 3 && replies.empty(); ++attempt) {
    serve_step(); // the read
    if (adds) grow_to(subscribed + 1);
    if (deletes) add(erase_command(attempt));
    serve(1);
  }
  CHECK(replies.empty() == (adds && deletes));
  serve();
  CHECK(replies.at(1).problem == errc::ok);
  CHECK(copies_for(0) == body_numbers{1});
  start(2, numbered({2}));
  serve();
  CHECK(std::ranges::count(copies_for(subscribed - 1), 2U) == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(large_topic_fixture, "large topics: a full entry of changes does not run out of numbers") {
  grow_to(two_per_part);
  std::vector<queue::command> changes;
  for (std::size_t n = 0; n < limits::entry_commands_max; ++n) {
    auto change = topic_setting(true);
    change.to.named |= queue::bit_of(queue::setting::groups);
    if (n % 2 == 0) change.to.values.rules.groups = queue::group_mode::fifo; // each delivery queue follows
    changes.push_back({ref, {}, change});
  }
  const auto results = run(changes).replies;
  CHECK(std::get<queue::settings_reply>(results.at(2)).problem == errc::ok);
  CHECK(std::get<queue::settings_reply>(results.back()).problem == errc::busy);
  CHECK(std::get<queue::settings_reply>(run({changes.back()}).replies.at(0)).problem == errc::ok);
  CHECK(check() == "");
}

} // namespace burrow::test
