#include "node/admin/tasks/tenant_removal.hpp"

#include "cluster/queue/types/copy_command.hpp"
#include "node/admin/common/list_cursor.hpp"
#include "node/admin/common/shard_usage.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr auto removal_every = std::chrono::seconds(1), removal_patience = std::chrono::seconds(10);
constexpr std::uint32_t queues_a_step = 100;

void add_queue_deletion(std::vector<shard_proposal>& commands, shard_id shard, const tenant_id& tenant,
                        const queue::queue_summary& listed) {
  const queue_ref name{tenant, listed.name};
  if (listed.layout_revision != 0) return commands.push_back({shard, {name, {}, queue::erase_partition()}});
  commands.push_back({shard, {name, {}, queue::purge{}}});
  queue::configure forget;
  forget.action = queue::configure_action::forget;
  forget.deletes_queue = true; // and with it its subscriptions and its counts of discarded messages
  commands.push_back({shard, {name, {}, std::move(forget)}});
}

} // namespace

tenant_removal::tenant_removal(job_runner& jobs, tenant_removal_options options)
    : o_(std::move(options)) {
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
  for (const auto shard : placement::shards_of(gone.name, {o_.shards.routing().shards, o_.shards.routing().shards}))
    if (!empty_shard(self, gone, shard)) return false;
  // What is remembered of requests ends by itself, and would answer those of the next tenant.
  const auto held = ask_usage_of(o_.shards, gone.name);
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
  queue::list_queues list{gone.name, {}, {}, queues_a_step, true};
  list.include_tombstones = list.include_discards = true;
  list_cursor cursor(o_.shards);
  cursor.add(shard, list);
  while (!cursor.is_done()) {
    if (self.is_cancelled() || !is_wanted(gone)) return false;
    std::vector<shard_proposal> commands;
    cursor.advance({.queues = [&](shard_id, const tenant_id& tenant, const queue::queues_answer& page) {
      for (const auto& listed : page.items) add_queue_deletion(commands, shard, tenant, listed);
    }});
    const auto replies = o_.shards.propose(std::move(commands), removal_patience);
    if (!std::ranges::all_of(replies, [](const auto& reply) { return reply.ok(); })) return false;
  }
  return cursor.failed().empty();
}

} // namespace burrow
