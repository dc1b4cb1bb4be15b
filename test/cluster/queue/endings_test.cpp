// What the reference model does not know of endings: limits, the sweep, quotas, and moves that have to wait.
#include "test/cluster/queue/endings_fixture.hpp"

namespace burrow::test {

TEST_CASE_FIXTURE(endings_fixture, "endings: a job has its progress, then its result, until its id is used again") {
  auto report = start("export", "[1e999]");
  CHECK(std::get<queue::take_reply>(last.replies[0]).keep_finished_s == 60);
  report_progress(report, "40");
  CHECK(job("export").value().due == now + 30s);
  CHECK(list(true).items.at(0).notes.progress == "40");
  CHECK(account_bytes() == 10 + 2);
  pass(31s);
  const auto second = claim(1, 30s).items.at(0);
  CHECK(second.notes.progress == "40");
  report_progress(report, "from a stale worker");
  report.guard.receipt = second.claim;
  settle({{report}});
  CHECK(std::get<queue::jobs_ended>(last.effects.at(0)).ids == std::vector<std::string>{"export"});
  CHECK(job("export") ==
        queue::job_status{job_state::done, second.id, 2, second.created, now, {}, {}, "40", "[1e999]"});
  CHECK(stats().endings == queue::ending_totals{1, account_bytes(), second.created});

  put(named({"export"}));
  CHECK(state_of("export") == "visible");
  run_one<queue::purge_reply>(queue::purge{});
  CHECK(std::get<queue::jobs_ended>(last.effects.at(0)).affects_all);
  CHECK(state_of("export") == "unknown");
  CHECK(account_bytes() == 0);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: the worker of a replaced body reports nothing") {
  const auto report = start("job", "old");
  report_progress(report, "1");
  auto replacement = named({"job"});
  replacement.waits_for_claim = true;
  put(replacement);
  report_progress(report, "2");
  settle({{report}});
  CHECK(state_of("job") == "visible");
  CHECK(job("job").value().progress.empty());
  CHECK(stats().endings.count == 0);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: without the setting, reports are ignored and nothing is kept") {
  const auto report = start("job", "1");
  keep(0);
  report_progress(report, "1");
  CHECK(job("job").value().progress.empty());
  CHECK(settle({{report}}).items.at(0).caveats == 0);
  CHECK(last.effects.empty());
  CHECK(state_of("job") == "unknown");
  CHECK(stats().endings == queue::ending_totals{});
}

TEST_CASE_FIXTURE(endings_fixture, "endings: an operator's deletion is never done") {
  const auto report = start("chosen");
  run_one<queue::targets_reply>(queue::remove{.targets = {{report.id, report.guard}}, .is_purge = true});
  CHECK(state_of("chosen") == "deleted");
  put(named({"old"}));
  pass(5s);
  queue::redrive by_age;
  by_age.plan.emplace().older_than = 1s;
  const auto task = run_one<queue::task_reply>(by_age).task.id;
  pass(1s);
  run_one<queue::task_reply>(queue::redrive_step{task, UINT64_MAX, {}});
  CHECK(state_of("old") == "deleted");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: a longer time brings none back, and the sweep discards nothing") {
  settle({{start("job")}});
  pass(60s);
  CHECK(state_of("job") == "done");
  pass(1ms);
  CHECK(state_of("job") == "unknown");
  SUBCASE("raised") { keep(3600); }
  SUBCASE("unchanged") {}
  CHECK(state_of("job") == "unknown");
  tick();
  pass(4s);
  tick();
  CHECK(account_bytes() == 0);
  CHECK(stats().discards.empty());
  CHECK(queue::pending(state).earliest == no_instant);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: over the limit of bytes the oldest go") {
  keep(3600, 100 * plain_bytes);
  pass(1s);
  settle({{start("oldest")}});
  const instant oldest_ended = now;
  pass(1s);
  finish_many(100);
  CHECK(state_of("oldest") == "done");
  pass(1s);
  tick();
  CHECK(state_of("oldest") == "unknown");
  CHECK(stats().endings == queue::ending_totals{100, 100 * plain_bytes, oldest_ended});
  finish_many(1000); // without any clock entry
  CHECK(stats().endings.count == 100);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: partitions divide the limit of bytes") {
  shard = {1};
  auto change = keeping(60, 100 * plain_bytes);
  change.to.named |= bit_of(queue::setting::partitions);
  change.to.values.rules.partitions = 2;
  change.new_shards = {far};
  configure(ref, change);
  queue::take all;
  all.action = queue::take_action::remove;
  all.limit = 100;
  run({{ref, {}, items(100), queue::any_revision}, {ref, {}, all, queue::any_revision}});
  CHECK(record().endings.count == 50);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: bounded entries erase all their keys, and other deadlines go on") {
  finish_many(1500);
  run({{dead, {}, items(1, 100s)}});
  SUBCASE("too old") {}
  SUBCASE("turned off and on") { run({{ref, {}, keeping(0)}, {ref, {}, keeping(3600)}}); }
  SUBCASE("deleted") { delete_queue(ref); }
  SUBCASE("deleted with its tenant") {
    queue::configure erasure;
    erasure.erases_layout = erasure.deletes_queue = true;
    configure(ref, erasure);
  }
  pass(100s);
  tick();
  CHECK(last.discards.size() == 1);
  CHECK(last.changes.changes.size() < 2 * limits::entry_messages_max + 10);
  CHECK(check() == "");
  for (int entries = 0; entries < 3; ++entries) tick();
  CHECK(state.pairs.lower_bound(queue::key::everything({})) == state.pairs.end());
  CHECK_FALSE(queue::pending(state).sweeping);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: over the quota a job is done without its result") {
  queue::settle command{{start("first", std::string(600, '1')), start("second", std::string(600, '2')), start("bad")}};
  command.targets[2].result_omitted = queue::result_omission::invalid;
  command.fallback.tenant_bytes_max = 1000;
  const auto reply = settle(command);
  CHECK(reply.items.at(0).caveats == 0);
  CHECK(reply.items.at(1).caveats == queue::caveat::result_omitted);
  CHECK(job("first").value().result.size() == 600);
  CHECK(state_of("second") == "done");
  CHECK(job("second").value().result.empty());
  CHECK(job("second").value().result_omitted == queue::result_omission::quota);
  CHECK(job("bad").value().result_omitted == queue::result_omission::invalid);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: an expired job is dead while it waits to move") {
  block_moves();
  CHECK(job("late").value().dead_queue == "dead");
  CHECK(job("late").value().dead_reason == "expired");
  SUBCASE("its move does not end a later job of its name") {
    settle({{start("late")}});
    have_left(256);
    CHECK(state_of("late") == "done");
  }
  SUBCASE("it has expired if the rule is removed") {
    auto change = keeping(60);
    change.action = queue::configure_action::replace;
    configure(ref, change);
    CHECK(state_of("late") == "expired");
  }
  CHECK(record().moves.lined == 0);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: a refused move corrects the ending") {
  set_policy(far);
  send(1, {}, 10s);
  const auto id = fail_one().shown_id();
  claim(1, 1s);
  CHECK(state_of(id) == "dead");
  std::string expected = "visible";
  SUBCASE("it returns") {}
  SUBCASE("its ttl is over") {
    pass(10s);
    expected = "expired";
  }
  SUBCASE("its queue was purged") {
    run_one<queue::purge_reply>(queue::purge{});
    expected = "deleted";
  }
  refuse_all();
  CHECK(state_of(id) == expected);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: an overdue job is live until an entry ends it") {
  const auto id = put(items(1, 2s)).items.at(0).id.text26();
  const instant claimed_at = now + 1999ms;
  pass(2s);
  CHECK(state_of(id) == "visible");
  CHECK(list(true).items.empty());
  SUBCASE("a claim was already on its way") {
    now = claimed_at;
    CHECK(claim(1, 30s).count == 1);
    CHECK(job(id).value().first_claimed == claimed_at);
  }
  SUBCASE("the sweep is due") {
    CHECK(queue::pending(state).earliest == now);
    tick();
    CHECK(state_of(id) == "expired");
  }
}

TEST_CASE_FIXTURE(endings_fixture, "endings: without the setting, an overdue job is gone at once") {
  keep(0);
  const auto id = put(items(1, 2s)).items.at(0).id.text26();
  pass(2s);
  CHECK(state_of(id) == "unknown");
}

TEST_CASE_FIXTURE(endings_fixture, "endings: a hundred jobs load in a few rounds") {
  queue::get_jobs request;
  for (int n = 0; n < 50; ++n) request.ids.push_back(std::to_string(n));
  put(named(request.ids));
  for (const auto& item : put(items(50)).items) request.ids.push_back(item.id.text26());
  SUBCASE("live") {}
  SUBCASE("ended") { take_away(99); }
  state.is_cold = [] { return true; };
  state.forget_loaded();
  for (int round = 0; round < 6; ++round) state.load(queue::ask(shard, now, {ref, request}, state).missing);
  CHECK(std::ranges::count(ask<queue::jobs_answer>(request).items, std::optional<queue::job_status>{}) == 0);
}

TEST_CASE_FIXTURE(endings_fixture, "endings: a topic has none") {
  auto change = keeping(60);
  change.to.named |= bit_of(queue::setting::topic);
  change.to.values.rules.topic = true;
  CHECK(run_one<queue::settings_reply>(change).problem == errc::is_topic);
}

} // namespace burrow::test
