// The views of messages, on real replicas.
#include "node/admin/messages/failure_views.hpp"
#include "node/admin/messages/message_views.hpp"
#include "node/admin/survey/queue_lister.hpp"
#include "test/node/admin/memory_shards.hpp"

namespace burrow {

TEST_CASE("message views: pages merge partitions by age, and fail if one is silent") {
  test::memory_shards shards(2);
  const queue_ref name{"shop", "jobs"};
  queue::queue_rules rules;
  rules.partitions = 2;
  shards.configure(name, rules);
  for (std::size_t i = 0; i < 5; ++i) {
    shards.put(name, {std::to_string(i)}, i % 2);
    shards.pass(std::chrono::seconds(1));
  }
  const message_views views({shards, 100});
  message_choice choice{.queue = name, .limit = 2};
  for (const std::string expected : {"01", "23", "4"}) {
    auto page = views.messages(choice).value().body;
    std::string previews;
    for (const auto& message : page["messages"]) previews += message.at("preview").get<std::string>();
    CHECK(previews == expected);
    choice.after =
        parse_position(page["next"].is_string() ? page["next"].get<std::string>() : "").value_or(read_position{});
  }
  CHECK(choice.after.empty());

  for (const shard_id shard : {shard_id{1}, shard_id{2}}) {
    shards.silent = {shard};
    CHECK(views.messages(choice).code() == errc::not_leader);
  }
}

TEST_CASE("message views: a rejected job is found in the dead-letter queue, and in the group of its error") {
  test::memory_shards shards;
  const queue_ref name{"shop", "jobs"};
  queue::queue_rules rules;
  rules.dead_letter = queue::dead_letter_rule{.queue = "dead", .shard = {1}};
  shards.configure(name, rules);
  for (const std::string error : {"card 1 declined", "card 2 declined", "timeout"}) {
    shards.put(name, {error});
    shards.work(name, queue::job_outcome::reject, 0, error);
  }
  const message_scanner scanner{shards, 100};
  CHECK(look_up_message(scanner, {name, sought_id("timeout")}).value().found.at(0).holder.name.queue == "dead");

  queue_lister lister(shards, {lister_scope::cluster, 100, [&] { return shards.now(); }});
  const auto all = lister.list([](std::size_t) { return false; });
  auto view = dead_letter_view(scanner, *all, {});
  CHECK(view["complete"] == true);
  REQUIRE(view["groups"].size() == 2);
  CHECK(view["groups"][0]["count"] == 2);
  CHECK(view["groups"][1]["error"] == "timeout");

  shards.silent = {{1}};
  CHECK(dead_letter_view(scanner, *all, {})["complete"] == false);
}

} // namespace burrow
