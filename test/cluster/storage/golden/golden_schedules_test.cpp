// test/golden/format-N-queue-v6-schedules: the records and log entries of schedules.
// BURROW_GOLDEN_SCHEDULES_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_schedules =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-schedules";
const queue_ref recurring_queue{"acme", "reports"};
constexpr std::chrono::seconds recurring_interval{10};

replica_options schedules_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 6;
  return out;
}

queue::change_schedule nightly_schedule() {
  queue::change_schedule command{.run = {.name = "nightly"},
                                 .timing = {"30 2 * * *", "Europe/Berlin"},
                                 .message = {.body = "{}trailer", .ttl_s = 86'400},
                                 .paused = true};
  queue::message_attributes& attributes = command.message.attributes;
  attributes.content_type = "application/json";
  attributes.group = "sales";
  attributes.priority = 3;
  attributes.persistent = true;
  attributes.traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  attributes.tracestate = "a=1";
  attributes.trailer_bytes = 7;
  attributes.meta["kind"] = "sales";
  return command;
}

queue::schedule golden_schedule(direct_shard& shard, const char* name) {
  const queue::list_schedules query{.name = name, .with_messages = true};
  return std::get<queue::schedules_answer>(shard.ask({recurring_queue, query}).first).items.at(0);
}

queue::schedule_run next_golden_run(direct_shard& shard, const char* name, int missed = 0) {
  const auto item = golden_schedule(shard, name);
  const instant due = item.due + recurring_interval * missed;
  return {name, item.revision, item.due, due, due + recurring_interval, static_cast<std::uint64_t>(missed)};
}

errc send_golden_run(direct_shard& shard, const char* name) {
  queue::insert send;
  send.items.emplace_back().body_size = 4;
  send.scheduled = next_golden_run(shard, name);
  return std::get<queue::insert_reply>(shard.run({recurring_queue, {}, send}, {"body"})).items.at(0).problem;
}

/// Never changed: what it leaves is in test/golden.
void play_schedules(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, schedules_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const auto change = [&](const queue::change_schedule& command) {
    REQUIRE(std::get<queue::done_reply>(shard.run({recurring_queue, {}, command})).problem == errc::ok);
  };
  change(nightly_schedule());
  for (const char* const name : {"skips", "refused"})
    change({.run = {.name = name}, .timing = {.every_s = 10}, .message = {.body = "body"}, .skips_overlap = true});
  shard.pass(3 * recurring_interval + duration{500});
  REQUIRE(send_golden_run(shard, "skips") == errc::ok);
  change({.action = queue::schedule_action::skip, .run = next_golden_run(shard, "skips")});
  change({.action = queue::schedule_action::postpone,
          .run = next_golden_run(shard, "refused", 2),
          .result = "queue-full"});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for schedules leave the same bytes today") {
  check_golden("BURROW_GOLDEN_SCHEDULES_WRITE", golden_schedules, play_schedules);
}

TEST_CASE("a golden shard keeps its schedules, and continues them") {
  const temp_directory copy;
  copy_files(golden_schedules, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = schedules_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto nightly = golden_schedule(shard, "nightly"), refused = golden_schedule(shard, "refused");
  CHECK(nightly.paused);
  CHECK(nightly.timing == nightly_schedule().timing);
  CHECK(nightly.message == nightly_schedule().message);
  CHECK(refused.missed == 2);
  CHECK(refused.last.value().result == "queue-full");
  CHECK(refused.retry_at == refused.due + recurring_interval);
  CHECK(golden_schedule(shard, "skips").last.value().result == "skipped");
  shard.pass(3 * recurring_interval + duration{500}); // its clock has started over
  CHECK(send_golden_run(shard, "skips") == errc::already_exists);
  CHECK(send_golden_run(shard, "refused") == errc::ok);
}

} // namespace burrow::test
