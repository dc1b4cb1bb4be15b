// A queue with keep_finished.
#pragma once

#include "test/cluster/queue/moves/sqs_fixture.hpp"

namespace burrow::test {

using queue::job_state;

struct endings_fixture : sqs_fixture {
  static constexpr std::uint64_t plain_bytes = 96 + 2 * 26; ///< of the ending of a job without a name

  endings_fixture() {
    upgrade();
    keep(60);
  }
  static queue::configure keeping(std::uint32_t seconds, std::optional<std::uint64_t> bytes = {}) {
    queue::configure change;
    change.action = queue::configure_action::merge;
    change.to.named = bit_of(queue::setting::keep_finished) | bit_of(queue::setting::keep_finished_bytes);
    change.to.values.rules.keep_finished_s = seconds;
    change.to.values.rules.keep_finished_bytes = bytes;
    return change;
  }
  void keep(std::uint32_t seconds, std::optional<std::uint64_t> bytes = {}) { configure(ref, keeping(seconds, bytes)); }

  queue::settle_target start(const std::string& id, std::string result_text = {}) {
    put(named({id}));
    queue::settle_target report{.id = id, .guard = {}, .result = std::move(result_text)};
    report.guard.receipt = claim(1, 30s).items.at(0).claim;
    return report;
  }
  queue::targets_reply settle(const queue::settle& command) { return run_one<queue::targets_reply>(command); }
  void report_progress(const queue::settle_target& job, const std::string& text) {
    run_one<queue::targets_reply>(queue::change{{{job.id, job.guard, text}}, {}, 30s});
  }
  void finish_many(std::uint32_t count) {
    put_many(count);
    while (take_away(500).queue_exists) {
    }
  }
  std::optional<queue::job_status> job(const std::string& id) {
    return ask<queue::jobs_answer>(queue::get_jobs{{id}, true}).items.at(0);
  }
  std::string state_of(const std::string& id) {
    const auto found = job(id);
    return std::string(found ? name_of(found->state) : "unknown");
  }
  std::uint64_t account_bytes() { return ask<queue::tenants_answer>(queue::tenant_total{"ann"}).items.at(0).bytes; }
  /// Leaves no room to move, and the job "late" expired and waiting to move.
  void block_moves() {
    rule(1, far, true);
    keep(60);
    put_many(limits::moves_open_max, 1s);
    auto late = named({"late"});
    late.items[0].ttl = 1s;
    put(late);
    pass(2s);
    work_off();
    REQUIRE(record().moves.lined == 1);
  }
};

} // namespace burrow::test
