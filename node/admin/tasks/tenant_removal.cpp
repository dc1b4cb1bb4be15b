#include "node/admin/tasks/tenant_removal.hpp"

#include "actors/forwarding/shard_calls.hpp"
#include "cluster/queue/types/copy_command.hpp"

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr auto removal_every = std::chrono::seconds(1), removal_patience = std::chrono::seconds(10);
constexpr std::uint32_t queues_a_step = 100;

/// Hands work to a shard and waits until all of it is answered; false if that takes too long.
template <class Take>
bool have_done(caf::actor_system& system, const shard_reach& shards, shard_id shard, shard_work work, Take take) {
  caf::scoped_actor self(system);
  std::size_t open = work.proposals.size() + work.questions.size();
  work.from = caf::actor_cast<caf::actor>(self);
  if (shards.router)
    self->send(shards.router, routed_work{shard, std::move(work)});
  else
    self->send(shards.shards[shard.value], std::move(work));
  bool late = false;
  while (open > 0 && !late)
    self->receive(
        [&](shard_results& results) {
          open -= std::min(open, results.replies.size() + results.answers.size());
          take(results);
        },
        caf::after(removal_patience) >> [&] { late = true; });
  return !late;
}

} // namespace

tenant_removal::tenant_removal(job_runner& jobs, caf::actor_system& system, tenant_removal_options options)
    : system_(system)
    , o_(std::move(options)) {
  jobs.start_permanent([this](job& self) { run(self); });
}

void tenant_removal::run(job& self) {
  while (self.sleep_for(removal_every)) {
    std::vector<identity::table::tenant_ptr> gone;
    if (o_.known->leads())
      o_.known->read([&](const identity::table& all) {
        if (all.deleted() > 0)
          for (auto& one : all.tenants())
            if (one->deleted) gone.push_back(one);
      });
    for (const auto& one : gone)
      if (!self.is_cancelled() && remove(self, *one))
        spdlog::info("tenant {} was removed; its name can be reused", one->name);
  }
}

bool tenant_removal::is_wanted(const identity::tenant& gone) const {
  const auto held = o_.known->read([&](const identity::table& all) { return all.tenant_of(gone.number); });
  return held && held->deleted && o_.known->leads();
}

bool tenant_removal::remove(const job& self, const identity::tenant& gone) {
  const auto keys = o_.table.change_keys(
      0, [&](const identity::credential& key) { return key.tenant == gone.number; },
      [](const identity::credential&) { return false; });
  if (!keys || keys->next) return false;
  // Partitions and their tombstones can be on any shard. The account's own shards come first in this list.
  for (const auto shard : placement::shards_of(gone.name, {o_.routing.shards, o_.routing.shards}))
    if (!empty_shard(self, gone, shard)) return false;
  // What is remembered of requests ends by itself, and would answer those of the next tenant.
  const auto held = ask_usage_of(system_, o_.shards, gone.name);
  if (!held.exact || !held.accounts.empty() || !is_wanted(gone)) return false;
  const auto freed = o_.table.change(gone.name, [&](identity::page& page) -> result<void> {
    const auto count = std::erase_if(
        page.tenants, [&](const identity::tenant& one) { return one.number == gone.number && one.deleted; });
    return count > 0 ? result<void>{} : errc::account_not_found;
  });
  if (freed) o_.audit->later({"tenant-delete", "node " + o_.node, "done", {}, {{"tenant", gone.name}}});
  return freed.ok();
}

bool tenant_removal::empty_shard(const job& self, const identity::tenant& gone, shard_id shard) {
  for (std::string after;;) {
    if (self.is_cancelled() || !is_wanted(gone)) return false;
    queue::list_queues list{gone.name, after, {}, queues_a_step, true};
    list.include_tombstones = list.include_discards = true;
    shard_work ask;
    ask.questions.push_back({correlation_id{0}, {{gone.name, {}}, std::move(list)}, false});
    std::optional<queue::queues_answer> found;
    const bool asked = have_done(system_, o_.shards, shard, std::move(ask), [&](shard_results& results) {
      for (auto& one : results.answers)
        if (auto* const queues = one.outcome ? std::get_if<queue::queues_answer>(&*one.outcome) : nullptr)
          found = std::move(*queues);
    });
    if (!asked || !found) return false;
    if (found->items.empty()) return true;
    after = found->items.back().name;
    shard_work order;
    std::uint64_t number = 0;
    for (const auto& one : found->items) {
      const queue_ref ref{gone.name, one.name};
      if (one.layout_revision != 0) {
        order.proposals.push_back({correlation_id{++number}, {ref, {}, queue::erase_partition()}, {}, false});
        continue;
      }
      order.proposals.push_back({correlation_id{++number}, {ref, {}, queue::purge{}}, {}, false});
      queue::configure forget;
      forget.action = queue::configure_action::forget;
      forget.deletes_queue = true; // and with it its subscriptions and its counts of discarded messages
      order.proposals.push_back({correlation_id{++number}, {ref, {}, std::move(forget)}, {}, false});
    }
    // Whether each was done is seen when the shard is asked again.
    if (!have_done(system_, o_.shards, shard, std::move(order), [](const shard_results&) {})) return false;
    if (!found->more) return true;
  }
}

} // namespace burrow
