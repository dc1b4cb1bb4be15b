// test/golden/format-N-queue-v6-tasks: tasks with a filter and parts, one that waits, a part, and a purge by age.
// BURROW_GOLDEN_TASKS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options tasks_shard() {
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = 6;
  return options;
}
std::string golden_tasks() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-tasks";
}

queue::redrive planned_redrive(queue::task_filter filter) {
  queue::redrive command;
  command.to = "back";
  command.to_shard = {1};
  command.plan.emplace().filter = std::move(filter);
  return command;
}

/// Never changed: what it leaves is in test/golden.
void play_tasks(store& target) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(target.write(first).ok());
  direct_shard shard(target, tasks_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const queue_ref home{"acme", "dead"};
  auto running = planned_redrive({"mail", "expired", {"mail*", "sms"}});
  running.plan->parts = {{{4}, 0, 900}, {{5}, 0, 70}};
  running.plan->expected = 20;
  const auto task = std::get<queue::task_reply>(shard.run({home, {}, running})).task.id;
  shard.run({home, {}, queue::redrive_step{task, ~std::uint64_t{0}, {}}});
  const queue::part_report report{{4}, queue::task_state::running, {{77}, 3, 2, 1}};
  shard.run({home, {}, queue::redrive_step{task, 0, {}, report}});
  shard.run({home, {}, planned_redrive({{}, "none", {}})});
  shard.run({home, {}, queue::cancel_task{task}});

  queue::redrive purge;
  purge.plan.emplace().older_than = duration{60'000};
  purge.plan->parts = {{{4}, 0, 900}};
  shard.run({home, {}, purge});

  auto part = planned_redrive({});
  part.plan->part = queue::part_request{{{12345}, {1'700'000'000'000}}, 500, true};
  shard.run({{"acme", "other"}, {}, part, queue::any_revision});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for tasks leave the same bytes today") {
  check_golden("BURROW_GOLDEN_TASKS_WRITE", golden_tasks(), play_tasks);
}

TEST_CASE("a golden task takes the last report of its part, and the waiting one runs") {
  const temp_directory copy;
  copy_files(golden_tasks(), copy.path());
  const auto opened = rocks_store::open(small_store(copy.path()));
  REQUIRE(opened.ok());
  auto checked = tasks_shard();
  checked.check_state = true;
  direct_shard shard(**opened, checked);
  REQUIRE(shard.why_not == "");
  const queue_ref home{"acme", "dead"};
  const auto tasks = [&] { return std::get<queue::tasks_answer>(shard.ask({home, queue::list_tasks{}}).first).items; };
  REQUIRE(tasks().size() == 2);
  CHECK(tasks()[0].state == queue::task_state::running);
  CHECK(tasks()[1].remaining == 14);
  const queue::part_report report{{4}, queue::task_state::cancelled, {{77}, 4, 2, 1}};
  shard.run({home, {}, queue::redrive_step{tasks()[1].id, 0, {}, report}});
  shard.pass(duration{500});
  CHECK(tasks()[0].state == queue::task_state::done);
  CHECK(tasks()[1].state == queue::task_state::cancelled);
  CHECK(tasks()[1].moved == 4);
  const auto purges = std::get<queue::purges_answer>(shard.ask({{}, queue::list_purges{}}).first).items;
  REQUIRE(purges.size() == 1);
  CHECK(purges[0].task.older_than == duration{60'000});
}

} // namespace burrow::test
