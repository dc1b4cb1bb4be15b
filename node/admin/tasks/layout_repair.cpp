#include "node/admin/tasks/layout_repair.hpp"

#include "cluster/queue/types/copy_command.hpp"
#include "cluster/routing/settings/repair_plan.hpp"
#include "node/admin/common/list_cursor.hpp"
#include "node/admin/common/shard_client.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>

namespace burrow {
namespace {

using partitioning::layout_fault;

/// Every check wakes all shards, so a cluster without partitioned queues is checked rarely.
constexpr std::chrono::seconds layout_retry_min{1}, layout_check_interval{60}, layout_idle_interval{600};
/// A check takes at most this fraction of the time, unless it is a retry.
constexpr int layout_check_share = 100;
constexpr std::uint32_t layout_page_items = 200;
/// A plan can uncover the next fault: an unfinished deletion, then a stale partition, then a stale home.
constexpr int layout_rounds_max = 4;

/// What the shards list of one name, if they have a layout or a tombstone.
using listed_partitions = std::map<shard_id, queue::queue_summary>;

/// Whether the lists prove that nothing is wrong. They omit the shards of a layout, so plan_repair() decides the rest.
bool is_consistent(const listed_partitions& parts, shard_id home) {
  const auto at_home = parts.find(home);
  const bool is_live = at_home != parts.end() && at_home->second.partitions > 1;
  const std::uint64_t revision = is_live ? at_home->second.layout_revision : 0;
  std::size_t live = 0;
  for (const auto& [shard, part] : parts) {
    if (part.partitions > 1) ++live;
    if (part.partitions > 1 ? part.layout_revision != revision : is_live && part.layout_revision >= revision)
      return false;
  }
  return live == (is_live ? at_home->second.partitions : 0U);
}

/// One check of all queues. It holds the partitioned queues of one account at a time.
class layout_check {
 public:
  layout_check(const layout_repair_options& options, const job& self)
      : options_(options)
      , job_(self) {
    for (std::uint16_t n = 1; n <= options.shards.routing().shards; ++n) responding_.insert({n});
  }

  void run() {
    for (const auto& account : find_wide_accounts()) {
      found_partitions = true;
      for (const auto& [name, parts] : list_partitions(account)) {
        const queue_ref ref{account, name};
        const auto home = options_.shards.home_of(ref);
        if (job_.is_cancelled() || is_being_removed(account)) break;
        if (responding_.contains(home) && !is_consistent(parts, home)) repair(ref, home, parts);
      }
    }
    if (responding_.size() < options_.shards.routing().shards) needs_retry = true;
  }

  bool found_partitions = false, needs_retry = false;
  std::vector<unrepaired_queue> unrepaired;

 private:
  /// Calls `take` with each question and its result. A shard that fails is left out of the rest of the check.
  template <class Answer, class Take>
  void read(std::vector<shard_read> questions, Take take) {
    std::erase_if(questions, [&](const shard_read& one) { return !responding_.contains(one.shard); });
    if (job_.is_cancelled()) return;
    std::vector<bool> answered(questions.size());
    options_.shards.read(questions, [&](std::size_t i, answer_effect& result) {
      auto* const answer = std::get_if<Answer>(&*result.outcome);
      answered[i] = answer != nullptr;
      if (answer != nullptr) take(questions[i], *answer);
    });
    for (std::size_t i = 0; i < questions.size(); ++i)
      if (!answered[i]) responding_.erase(questions[i].shard);
  }

  /// Reads the whole list from each shard.
  template <class List>
  void read_lists(const List& list, const list_cursor::visitor& visit) {
    list_cursor cursor(options_.shards);
    for (const shard_id shard : responding_) cursor.add(shard, list);
    while (!cursor.is_done() && !job_.is_cancelled()) cursor.advance(visit);
    for (const shard_id shard : cursor.failed()) responding_.erase(shard);
  }

  /// The accounts that have had a partition on a shard on which they have a message or a queue.
  std::set<tenant_id> find_wide_accounts() {
    std::vector<shard_read> totals;
    const auto on_accounts = [&](shard_id shard, const queue::tenants_answer& page) {
      for (const auto& account : page.items)
        totals.push_back({shard, {{account.name, {}}, queue::tenant_total{account.name}}});
    };
    read_lists(queue::list_tenants{{}, {}, layout_page_items, true}, {.tenants = on_accounts});
    std::set<tenant_id> wide;
    read<queue::tenants_answer>(std::move(totals), [&](const shard_read& question, const auto& total) {
      if (total.wide) wide.insert(question.query.queue.tenant);
    });
    return wide;
  }

  std::map<std::string, listed_partitions> list_partitions(const tenant_id& account) {
    queue::list_queues list{account, {}, {}, layout_page_items};
    list.include_tombstones = true; // and every other queue that has a layout
    std::map<std::string, listed_partitions> out;
    const auto on_queues = [&](shard_id shard, const tenant_id&, const queue::queues_answer& page) {
      for (const auto& part : page.items)
        if (part.layout_revision != 0) out[part.name].emplace(shard, part);
    };
    read_lists(list, {.queues = on_queues});
    return out;
  }

  /// The removal of a tenant erases the home first, which looks like a loss.
  [[nodiscard]] bool is_being_removed(const tenant_id& account) const {
    return options_.identities->read([&](const identity::table& all) {
      const auto tenant = all.named(account);
      return tenant && tenant->deleted;
    });
  }

  partitioning::shard_settings read_settings(const queue_ref& name, const std::set<shard_id>& shards) {
    std::vector<shard_read> questions;
    questions.reserve(shards.size());
    for (const shard_id shard : shards) questions.push_back({shard, {name, queue::get_settings{}}});
    partitioning::shard_settings out;
    read<queue::settings_answer>(std::move(questions), [&](const shard_read& question, auto& settings) {
      out.emplace(question.shard, std::move(settings));
    });
    return out;
  }

  /// Returns the first problem.
  errc carry_out(const queue_ref& name, const partitioning::repair_plan& plan) {
    for (const auto& step : plan.steps)
      for (const shard_id shard : step.shards) {
        if (job_.is_cancelled() || !responding_.contains(shard)) return errc::not_leader;
        const auto reply = options_.shards.propose_one(shard, {name, {}, queue::copy_of(step.value, step.layout)});
        const auto* const stored = reply ? std::get_if<queue::settings_reply>(&*reply) : nullptr;
        if (stored == nullptr) return errc::not_leader;
        if (stored->problem != errc::ok) return stored->problem;
      }
    return errc::ok;
  }

  void repair(const queue_ref& name, shard_id home, const listed_partitions& parts) {
    std::set<shard_id> shards;
    for (const auto& [shard, part] : parts) shards.insert(shard);
    for (int round = 0; round < layout_rounds_max; ++round) {
      shards.erase(home);
      const auto before = read_settings(name, {home});
      const auto others = read_settings(name, shards);
      const auto at_home = read_settings(name, {home});
      if (before.empty() || at_home.empty()) return;
      if (before.at(home).layout.revision != at_home.at(home).layout.revision) continue;
      const auto plan = partitioning::plan_repair(home, at_home.at(home), others);
      // A partition that missed the creation lists nothing, so only the layout names its shard.
      const auto known = shards.size() + 1;
      shards.insert(home);
      shards.insert(at_home.at(home).layout.shards.begin(), at_home.at(home).layout.shards.end());
      if (plan.fault == layout_fault::none && shards.size() == known) return;
      if (plan.fault == layout_fault::too_many)
        return unrepaired.push_back({name, std::string(describe(plan.fault)), "empty the queue and delete it"});
      const errc problem = carry_out(name, plan);
      if (problem == errc::invalid_settings)
        unrepaired.push_back({name, "its home has subscriptions or schedules, so it cannot get back its partitions",
                              "delete the subscriptions of this queue, and its schedules that have a group"});
      if (problem != errc::ok) break;
      if (plan.fault == layout_fault::none || plan.fault == layout_fault::interrupted) continue;
      options_.metrics->layout_repaired();
      spdlog::warn("repaired the partitioned queue {}/{}: {}", name.tenant, name.queue, describe(plan.fault));
    }
    needs_retry = true;
  }

  const layout_repair_options& options_;
  const job& job_;
  std::set<shard_id> responding_;
};

} // namespace

layout_repair::layout_repair(job_runner& jobs, layout_repair_options options)
    : options_(std::move(options)) {
  jobs.start_permanent([this](job& self) { run(self); });
}

std::vector<unrepaired_queue> layout_repair::unrepaired() const {
  const std::lock_guard lock(mutex_);
  return unrepaired_;
}

void layout_repair::run(job& self) {
  job::clock::duration pause{0}, retry_pause = layout_retry_min;
  for (bool is_pending = true; self.sleep_for(pause);) {
    if (!is_pending && !options_.identities->leads()) continue;
    const auto began = job::clock::now();
    layout_check check(options_, self);
    check.run();
    is_pending = check.needs_retry || !check.unrepaired.empty();
    if (is_pending) {
      pause = retry_pause;
      retry_pause = std::min<job::clock::duration>(retry_pause * 2, layout_check_interval);
    } else {
      pause = std::max<job::clock::duration>(check.found_partitions ? layout_check_interval : layout_idle_interval,
                                             (job::clock::now() - began) * layout_check_share);
      retry_pause = layout_retry_min;
    }
    const std::lock_guard lock(mutex_);
    unrepaired_ = std::move(check.unrepaired);
  }
}

} // namespace burrow
