// test/golden/format-N-queue-v5-sqs: what version 5 stores for retention, first claims and queues that have to exist.
// BURROW_GOLDEN_SQS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

const queue_ref sqs_backlog{"acme", "backlog"}, sqs_source{"acme", "source"}, sqs_dead{"acme", "dead"};
constexpr shard_id sqs_far{2};

replica_options sqs_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 5;
  return out;
}
std::string golden_sqs() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v5-sqs";
}

queue::configure retention_of(std::uint32_t seconds) {
  queue::configure what;
  what.to.named = bit_of(queue::setting::default_ttl) | bit_of(queue::setting::dead_letter);
  what.to.values.rules.default_ttl_s = seconds;
  what.to.values.rules.dead_letter = {"far", sqs_far, 1, false, true, false, 345'600};
  what.applies_retention = true;
  return what;
}

void send_plain(direct_shard& shard, const queue_ref& where, std::uint32_t count, queue::ttl_choice ttl = {}) {
  queue::insert what;
  for (std::uint32_t n = 0; n < count; ++n) {
    what.items.emplace_back().body = n;
    what.items.back().ttl = ttl;
  }
  shard.run({where, {}, std::move(what)}, std::vector<std::string>(count));
}

queue::take_reply receive_all(direct_shard& shard, const queue_ref& where) {
  queue::take what;
  what.limit = 1000;
  what.hide = 10ms;
  return std::get<queue::take_reply>(shard.run({where, {}, what}));
}

queue::arrive refused_and_accepted() {
  queue::arrive what{sqs_far, {1, 1}, {}};
  for (const auto& to : {queue_ref{"acme", "deleted"}, sqs_dead}) {
    auto& item = what.items.emplace_back();
    item.number = {1, what.items.size()};
    item.to = to;
    item.needs_queue = true;
    item.ttl = 60s;
    item.what.id = message_id::make(1'700'000'000'000, sqs_far, item.number.number);
    item.what.body.n = static_cast<std::uint32_t>(what.items.size() - 1);
    item.what.body.hash = hash_of("");
    item.what.first_claimed = {1'700'000'000'500};
  }
  return what;
}

/// Never changed: what it leaves is in test/golden.
void play_sqs(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, sqs_shard());
  shard.run({{}, {}, queue::set_version{5}});
  for (const auto& where : {sqs_backlog, sqs_source, sqs_dead}) shard.run({where, {}, retention_of(60)});
  shard.run({{}, {}, refused_and_accepted()}, {"", ""});
  send_plain(shard, sqs_source, 2);
  REQUIRE(receive_all(shard, sqs_source).count == 2);
  shard.pass(20ms);
  send_plain(shard, sqs_source, 1, 90s);
  REQUIRE(receive_all(shard, sqs_source).count == 1);
  shard.run({{}, {}, queue::left{sqs_far, {{1, 1}}, {{1, 1}}}});
  queue::redrive back;
  back.to = "deleted";
  back.to_shard = {1};
  back.needs_queue = true;
  shard.run({sqs_dead, {}, back});
  shard.pass(100ms);
  send_plain(shard, sqs_backlog, 300);
  shard.run({sqs_backlog, {}, retention_of(600)}); // more than one entry rewrites
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for SQS leave the same bytes today") {
  check_golden("BURROW_GOLDEN_SQS_WRITE", golden_sqs(), play_sqs);
}

TEST_CASE("a golden shard in the middle of a change of retention goes on as it was") {
  const temp_directory copy;
  copy_files(golden_sqs(), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  const auto state = (*s)->scan(family::queue, {.from = "", .to = "", .items_max = 10'000}, read_tier::disk);
  REQUIRE(state.ok());
  auto checked = sqs_shard();
  bool is_changing = false;
  for (const auto& [key, value] : state->items) {
    const auto relative = std::string_view(key).substr(keys::prefix_bytes);
    CHECK(hex(rewritten(checked.shard, relative, value)) == hex(value));
    if (relative == queue::key::queue(sqs_backlog)) is_changing = queue::decode_queue(value)->retention.is_running();
  }
  CHECK(is_changing);
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  const auto backlog = receive_all(shard, sqs_backlog);
  REQUIRE(backlog.count == 300);
  CHECK(backlog.items.back().expires - backlog.items.back().created == 600s);
  const auto returned = receive_all(shard, sqs_source);
  REQUIRE(returned.count == 1);
  CHECK(returned.items[0].claims == 2);
  const auto tasks = std::get<queue::tasks_answer>(shard.ask({sqs_dead, queue::list_tasks{}}).first);
  CHECK(tasks.items.at(0).state == queue::task_state::failed);
}

} // namespace burrow::test
