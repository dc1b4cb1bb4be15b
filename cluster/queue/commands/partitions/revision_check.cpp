#include "cluster/queue/commands/partitions/revision_check.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

template <class Target>
bool all_have_receipts(const std::vector<Target>& targets) {
  return std::ranges::all_of(targets, [](const Target& one) { return one.guard.receipt.has_value(); });
}

/// Whether the layout decides where a request has to go. A claim or task stays on its shard whatever the layout
/// becomes.
struct depends_on_layout {
  bool operator()(const change& x) const { return !all_have_receipts(x.targets); }
  bool operator()(const remove& x) const { return !all_have_receipts(x.targets); }
  bool operator()(const settle& x) const { return !all_have_receipts(x.targets); }
  bool operator()(const renew&) const { return false; }
  bool operator()(const unclaim&) const { return false; }
  bool operator()(const get_claim&) const { return false; }
  bool operator()(const cancel_task&) const { return false; }
  bool operator()(const redrive_step&) const { return false; }
  bool operator()(const list_tasks&) const { return false; }
  bool operator()(const get_task&) const { return false; }
  bool operator()(const look_ahead&) const { return false; }
  bool operator()(const names_taken&) const { return false; }
  // `moved` promises that nothing was done, which is not true after the first step. A note has a step, but no earlier
  // one (routing/reads/claim_notes.hpp).
  bool operator()(const take& x) const { return x.step == 0 || (x.only.size() == 1 && x.only.front() == place{}); }
  // These are how layouts are read and spread.
  bool operator()(const get_settings&) const { return false; }
  bool operator()(const configure& x) const { return !x.copied && !x.erases_layout; }
  // A partitioned queue refuses subscriptions under any revision.
  bool operator()(const subscribe&) const { return false; }
  bool operator()(const list_subscriptions&) const { return false; }
  // Schedules live in the home.
  bool operator()(const one_of<change_schedule, list_schedules, list_due_schedules> auto&) const { return false; }
  bool operator()(const one_of<insert, purge, redrive, retry_jobs, erase_job, seal_parts> auto&) const { return true; }
  bool operator()(
      const one_of<list_messages, get_message, get_jobs, list_endings, list_parts, queue_stats, look> auto&) const {
    return true;
  }
  // These name no queue.
  bool operator()(const one_of<arrive, left, clock, registry_put, set_version, begin_life, hold_arrivals> auto&) const {
    return false;
  }
  bool operator()(const one_of<list_queues, list_tenants, tenant_total, registry_get> auto&) const { return false; }
  bool operator()(const one_of<list_leaving, list_shard_subscriptions, list_purges> auto&) const { return false; }
  bool operator()(const one_of<list_tallies, check_parents, report_parts, revise_tallies> auto&) const { return false; }
};

/// No revision is current for a deleted queue.
bool is_deleted(const queue_partition& own) { return own.layout.ending || own.is_retired(); }

std::optional<layout_mismatch> compare_revision(const queue_partition& own, std::uint64_t revision) {
  if (revision > own.layout.revision) return layout_mismatch{errc::behind, own.layout};
  const bool is_current = revision == own.layout.revision || (revision == 0 && own.layout.is_tombstone());
  if (is_current && !is_deleted(own)) return std::nullopt;
  return layout_mismatch{errc::moved, own.layout};
}

bool can_create_queue(const action& what) {
  return std::holds_alternative<insert>(what) || std::holds_alternative<configure>(what) ||
         std::holds_alternative<redrive>(what);
}

} // namespace

std::optional<layout_mismatch> find_mismatch(const queue_partition& own, const command& request) {
  if (!std::visit(depends_on_layout{}, request.what)) return std::nullopt;
  if (request.revision != any_revision) return compare_revision(own, request.revision);
  if (is_deleted(own) && can_create_queue(request.what)) return layout_mismatch{errc::moved, own.layout};
  return std::nullopt;
}

std::optional<layout_mismatch> find_mismatch(const queue_partition& own, const query& request) {
  if (request.revision == any_revision || !std::visit(depends_on_layout{}, request.what)) return std::nullopt;
  return compare_revision(own, request.revision);
}

} // namespace burrow::queue
