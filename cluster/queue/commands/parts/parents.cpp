#include "cluster/queue/commands/parts/parents.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/hold.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/records/parent_trails.hpp"
#include "cluster/queue/types/back_off.hpp"

namespace burrow::queue {
namespace {

/// A report that only renews the delay is logged when less than this remains of it.
constexpr duration renewal_margin = std::chrono::minutes(10);
constexpr duration stall_default = std::chrono::hours(1);

/// The time makes the key unique even if the shard has lost entries, and draws their numbers again.
parts_key draw_parts_key(work& txn, std::uint64_t group_hash) {
  std::string origin;
  byte_writer out(origin);
  out.u16(txn.shard().value);
  out.u64(txn.number());
  out.u64(static_cast<std::uint64_t>(txn.now().ms));
  return {hash_of(origin).low | 1U, group_hash};
}

/// Whether the claim that holds the message has begun its present round.
bool is_sending(const message& item) {
  return item.parent && item.parent->state == parent_state::sending && item.claim.value != 0 &&
         item.parent->claim == item.claim;
}

/// Whether the present claim sends failed parts again after a wait. Only such a round keeps the time of that wait.
bool repeats_parts(const message& item) {
  return item.parent && is_sending(item) && item.parent->progressed != no_instant;
}

/// A repetition counts as a failed attempt, or a part that always fails would run for ever. With nothing to repeat the
/// parent would resume at once, again and again.
bool may_repeat_parts(const work& txn, const queue_rules& rules, const message& item, const parent_link& link) {
  if (link.counts.failed == 0) return false;
  // After a refusal the attempt fails, and the job becomes a dead letter like any other.
  return !rules.dead_letter ||
         (item.claims < rules.dead_letter->max_claims && fits_ttl(back_off(rules, item), item, txn.now()));
}

/// The end of the back-off of a parent whose parts have failed, or no_instant.
instant back_off_end(const work& txn, const queue_rules& rules, const message& item) {
  duration delay = back_off(rules, item);
  if (!fits_ttl(delay, item, txn.now())) delay = cut_to_ttl(delay, item, txn.now());
  return delay > duration{0} ? txn.now() + delay : no_instant;
}

/// Lets the parent wait for the next report, or resumes it if the last one is complete.
void await_report(work& txn, queue_state& queue, held& loaded, parent_link& link) {
  if (link.reported == log_index{} || !link.counts.is_complete()) {
    hide_for_parts(txn, queue, loaded, txn.now() + parent_wait);
    return;
  }
  instant due = no_instant;
  if (link.counts.failed > 0 && loaded.item().claims > 0) {
    set_last_error(queue, loaded, {std::to_string(link.counts.failed) + " of its parts failed", txn.now()});
    due = back_off_end(txn, queue.record.rules, loaded.item());
  }
  set_hide(txn, queue, loaded, due, false);
  link.state = parent_state::resumed;
}

bool is_stalled(const work& txn, const queue_record& queue, const message& item) {
  const std::chrono::seconds expected{queue.rules.expected_wait_s.value_or(0)};
  const duration patience = expected.count() > 0 ? duration(expected) : stall_default;
  return item.parent && item.waits_for_parts() && item.parent->progressed + patience <= txn.now();
}

/// The parent that the queue's record names, if it is still stalled.
std::optional<held> find_stalled(work& txn, const queue_state& queue) {
  const queue_parents& parents = queue.record.parents;
  auto loaded = parents.waiting > 0 && parents.stalled != 0 ? read(txn, queue, {parents.stalled}) : std::nullopt;
  if (loaded && !is_stalled(txn, queue.record, loaded->item())) loaded.reset();
  return loaded;
}

queue_state& open_parent_queue(work& txn, const tally_report& report) {
  return txn.open({report.tally.queue.tenant, report.parent.queue});
}

std::optional<held> find_parent(work& txn, const queue_state& queue, const tally_report& report) {
  auto loaded = queue.exists() ? find_by_internal_id(txn, queue, report.parent.id) : std::nullopt;
  if (!loaded) return loaded;
  const auto& link = loaded->item().parent;
  if (!link || link->key != report.tally.key) loaded.reset();
  return loaded;
}

/// Lets the parents of all reports load together.
void request_parents(work& txn, const std::vector<tally_report>& reports) {
  for (const tally_report& report : reports) static_cast<void>(open_parent_queue(txn, report));
  if (!txn.ok()) return;
  for (const tally_report& report : reports) request_message(txn, open_parent_queue(txn, report), report.parent.id);
}

/// Whether the report changes the parent that find_parent() has returned.
bool changes_parent(work& txn, const queue_state& queue, const held& loaded, const tally_report& report) {
  const message& item = loaded.item();
  BURROW_ASSERT(item.parent);
  const parent_link& link = *item.parent;
  if (report.round != link.round || !report.counts.total || report.revision < link.reported) return false;
  if (loaded.now.lined || item.is_gone(txn.now())) return false;
  const bool is_news = report.counts != link.counts || link.reported == log_index{};
  if (link.state == parent_state::waiting)
    return is_news || item.hidden_until < txn.now() + renewal_margin ||
           (is_stalled(txn, queue.record, item) && !find_stalled(txn, queue));
  // Quick parts end before their parent's `wait` arrives, which then resumes it at once.
  return is_news && report.counts.is_complete() && (link.state == parent_state::resumed || is_sending(item));
}

parent_check check_parent(work& txn, const tally_report& report) {
  const queue_state& queue = open_parent_queue(txn, report);
  if (const auto loaded = find_parent(txn, queue, report))
    return {changes_parent(txn, queue, *loaded, report) ? parent_status::outdated : parent_status::current};
  if (auto to = follow_trail(txn, report.tally.key, report.parent)) return {parent_status::moved, *std::move(to)};
  // A message that is moving has no trail yet, and may return.
  return {queue.record.moves.moving > 0 ? parent_status::current : parent_status::gone};
}

void apply_tally_report(work& txn, const tally_report& report) {
  queue_state& queue = open_parent_queue(txn, report);
  auto loaded = find_parent(txn, queue, report);
  if (!loaded || !changes_parent(txn, queue, *loaded, report) || !txn.ok()) return;
  message& item = loaded->item();
  BURROW_ASSERT(item.parent);
  parent_link& link = *item.parent;
  if (item.waits_for_parts() && report.counts != link.counts) link.progressed = txn.now();
  link.counts = report.counts;
  link.reported = report.revision;
  if (item.waits_for_parts()) await_report(txn, queue, *loaded, link);
  if (is_stalled(txn, queue.record, item)) queue.record.parents.stalled = item.place.value;
  save(txn, queue, *loaded);
}

} // namespace

errc plan_parts(work& txn, queue_state& queue, held& loaded, const parts_plan& plan) {
  message& item = loaded.item();
  if (txn.version() < version_0_10) return errc::parts_unsupported;
  if (is_replaced(item) || loaded.now.lined) return errc::receipt_stale;
  const std::uint64_t group_hash = hash_of(plan.group_for(item)).low;
  const bool keeps_key = item.parent && item.parent->queue == plan.queue && item.parent->key.group_hash == group_hash;
  const bool has_resumed = item.parent && item.parent->state == parent_state::resumed;
  // Another key would erase results that the claim may still read.
  if (!keeps_key && (has_resumed || repeats_parts(item))) return errc::parts_mismatch;
  parent_link link = keeps_key ? *item.parent : parent_link{draw_parts_key(txn, group_hash), plan.queue};
  if (has_resumed && !may_repeat_parts(txn, queue.record.rules, item, link)) return errc::parts_mismatch;
  if (link.claim != item.claim) {
    link = {.key = link.key,
            .queue = plan.queue,
            .round = link.round + 1,
            .shard = txn.shard(),
            .claim = item.claim,
            .progressed = has_resumed ? link.progressed : no_instant};
  }
  if (plan.total && plan.total != link.counts.total) {
    link.counts = {plan.total};
    link.reported = {};
  }
  if (item.parent == link) return errc::ok;
  item.parent = std::move(link);
  save(txn, queue, loaded);
  return errc::ok;
}

errc wait_for_parts(work& txn, queue_state& queue, held& loaded, const parts_key& name) {
  message& item = loaded.item();
  if (!item.parent || !is_sending(item) || item.parent->key != name || !item.parent->counts.total)
    return errc::parts_mismatch;
  parent_link& link = *item.parent;
  if (repeats_parts(item)) {
    if (item.claimed) note_failed(txn, queue, item); // otherwise it was counted when its claim expired
  } else {
    if (item.claims > 0) --item.claims;
    note_finished(queue);
  }
  link.progressed = txn.now();
  item.notes.expired_claims = 0;
  item.set_claim({});
  ++item.revision;
  loaded.now.changed = true;
  await_report(txn, queue, loaded, link);
  save(txn, queue, loaded);
  return errc::ok;
}

void blame_missing_report(work& txn, queue_state& queue, held& loaded) {
  const message& item = loaded.item();
  if (!item.waits_for_parts() || item.hidden_until > txn.now()) return;
  set_last_error(queue, loaded,
                 {"No report of its parts has arrived for 15 minutes, so it sends them again", item.hidden_until});
}

parents_answer read_parents(work& txn, const check_parents& request) {
  parents_answer found;
  request_parents(txn, request.reports);
  if (!txn.ok()) return found;
  // After a failed read the loop continues, to request the other keys.
  for (const tally_report& report : request.reports) found.items.push_back(check_parent(txn, report));
  return found;
}

parts_summary summarize_parts(work& txn, const queue_state& queue) {
  const queue_record& record = queue.record;
  parts_summary summary{record.parents.waiting, {}, record.tallies.count, record.tallies.bytes};
  if (const auto loaded = find_stalled(txn, queue))
    summary.stalled = {loaded->item().shown_id(), loaded->item().parent.value_or(parent_link{})};
  return summary;
}

done_reply run(work& txn, const report_parts& command) {
  done_reply outcome;
  if (txn.version() < version_0_10 || !pass_hold(txn)) {
    outcome.problem = errc::busy;
    return outcome;
  }
  request_parents(txn, command.items);
  for (const tally_report& report : command.items) {
    if (!txn.spend()) outcome.problem = errc::busy;
    if (!txn.ok() || outcome.problem != errc::ok) break;
    apply_tally_report(txn, report);
  }
  return outcome;
}

} // namespace burrow::queue
