// test/golden/format-N-queue-v5-subscriptions: what version 5 logs and stores for subscriptions.
// BURROW_GOLDEN_SUBSCRIPTIONS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

const queue_ref subscribed_queue{"acme", "orders"};

replica_options subscriptions_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 5;
  return out;
}
std::string golden_subscriptions() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v5-subscriptions";
}
std::string golden_id(std::uint64_t number) { return message_id{1, number}.text26(); }

queue::subscription_options golden_webhook() {
  return {.url = "receiver",
          .dead_letter = "failed",
          .shard = {2},
          .max_attempts = 12,
          .format = queue::delivery_format::zaqar,
          .headers = {{"X-Team", "billing"}},
          .post_data = "{}",
          .retry = queue::retry_policy{1, 2, 3, 40, 5, queue::backoff_function::geometric},
          .dialect_options = R"({"colour":"green"})"};
}

/// Never changed: what it leaves is in test/golden.
void play_subscriptions(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, subscriptions_shard());
  shard.run({{}, {}, queue::set_version{5}});
  const auto to_queue = [](const char* name, shard_id where) {
    return queue::subscription_options{.queue = name, .shard = where};
  };
  const std::vector<queue::subscribe> commands{
      {.id = golden_id(1), .options = golden_webhook(), .ttl = 1h, .secret = "old", .subscriptions_max = 1000},
      {.id = golden_id(2), .options = to_queue("near", {1})},
      {.id = golden_id(3), .options = to_queue("away", {2}), .fallback = {.ttl = 60s}},
      {.id = golden_id(4), .options = to_queue("paused", {1}), .paused = true},
      {.action = queue::subscribe_action::change,
       .id = golden_id(1),
       .confirmed = true,
       .secret = "new",
       .secret_overlap = 24h,
       .attempt = queue::delivery_attempt{.status = 503, .error = "busy"}}};
  std::uint64_t number = 0;
  for (const auto& what : commands) shard.run({subscribed_queue, {9, ++number, 1, false}, what});
  queue::insert post;
  post.copies = 4;
  post.items.emplace_back().hide = 30s;
  post.items.back().body_size = 5;
  post.items.back().body_hash = hash_of("hello");
  shard.run({subscribed_queue, {}, std::move(post)}, {"hello"});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for subscriptions leave the same bytes today") {
  check_golden("BURROW_GOLDEN_SUBSCRIPTIONS_WRITE", golden_subscriptions(), play_subscriptions);
}

TEST_CASE("a golden shard still has its subscriptions and their shared body") {
  const temp_directory copy;
  copy_files(golden_subscriptions(), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  auto checked = subscriptions_shard();
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  const auto all =
      std::get<queue::subscriptions_answer>(shard.ask({subscribed_queue, queue::list_subscriptions{}}).first).items;
  REQUIRE(all.size() == 4);
  CHECK(all[0].record.options == golden_webhook());
  CHECK(all[0].record.previous_secret == "old");
  CHECK(all[3].paused);
  queue::list_messages hidden_too;
  hidden_too.match_hidden = true;
  CHECK(shard.ask({{"acme", "near"}, hidden_too}).second.at(0).view() == "hello");
}

} // namespace burrow::test
