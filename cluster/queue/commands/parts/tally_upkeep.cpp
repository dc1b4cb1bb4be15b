#include "cluster/queue/commands/parts/tally_upkeep.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/hold.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/records/tallies.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t swept_parts_page = 128;
/// Each tally needs a load of its own, after which the entry starts again. This keeps those rounds few.
constexpr std::size_t swept_tally_work = 32;

draft::page scan_tallies(work& txn, const list_tallies& request) {
  if (request.only.empty()) {
    const auto& after = request.after;
    return txn.state().scan(
        {.from = after ? key::tally(after->queue, after->key) + '\0' : std::string(1, key::tally_family),
         .to = key::family_end(key::tally_family),
         .order = direction::ascending,
         .items_max = tally_batch_max});
  }
  draft::page named{.items = {}, .complete = true};
  for (const tally_ref& tally : request.only) {
    std::string tally_key = key::tally(tally.queue, tally.key);
    if (auto stored = txn.state().get(tally_key)) named.items.emplace_back(std::move(tally_key), *std::move(stored));
  }
  return named;
}

void revise_tally(work& txn, const tally_revision& revision) {
  queue_state& queue = txn.open(revision.tally.queue);
  auto tally = read_tally(txn, queue, revision.tally.key);
  if (!tally || tally->record.round != revision.round) return;
  if (!revision.moved_to) {
    erase_tally(txn, queue, *tally);
  } else if (revision.moved_to->revision > tally->record.parent.revision) {
    tally->record.parent = *revision.moved_to;
    save_tally(txn, queue, *tally);
  }
}

void delete_live_part(work& txn, queue_state& queue, const message_id& id, queue_number tally) {
  const auto loaded = queue.exists() ? find_by_internal_id(txn, queue, id) : std::nullopt;
  if (!loaded) return; // it has ended since the erasure
  const auto& link = loaded->item().part;
  if (link && link->tally == tally) remove_message(txn, queue, *loaded, removal_reason::deleted);
}

} // namespace

tallies_answer read_tallies(work& txn, const list_tallies& request) {
  auto page = scan_tallies(txn, request);
  tallies_answer found{.more = !page.complete};
  if (!txn.ok()) return found;
  // After a failed read the loop continues, to request the other queues.
  for (auto& [tally_key, stored] : page.items) {
    tally_ref name = key::tally_of(tally_key);
    const tally_record tally = hold_tally(txn.open(name.queue).record, name.key, std::move(stored)).record;
    found.items.push_back({std::move(name), tally.parent, tally.round, tally.counts(), tally.revision});
  }
  return found;
}

done_reply run(work& txn, const revise_tallies& command) {
  done_reply outcome;
  if (txn.version() < version_0_10 || !pass_hold(txn)) {
    outcome.problem = errc::busy;
    return outcome;
  }
  for (const tally_revision& revision : command.items) {
    if (!txn.spend()) outcome.problem = errc::busy;
    if (!txn.ok() || outcome.problem != errc::ok) break;
    revise_tally(txn, revision);
  }
  return outcome;
}

bool sweep_tally(work& txn, const queue_ref& parts_queue, queue_number tally) {
  queue_state& queue = txn.open(parts_queue);
  scan_request request{.from = key::part(tally, 0),
                       .to = key::part(tally, parts_max),
                       .order = direction::ascending,
                       .items_max = swept_parts_page};
  for (bool complete = false; !complete;) {
    const auto page = txn.state().scan(request);
    if (!txn.ok()) return false;
    std::vector<std::optional<message_id>> live;
    for (const auto& [part_key, stored] : page.items) {
      const job_status part = status_of_part(queue.record, stored);
      live.push_back(part.has_ended() ? std::nullopt : std::optional(part.id));
      if (!part.has_ended()) request_message(txn, queue, part.id);
    }
    for (std::size_t i = 0; i < live.size(); ++i) {
      if (!txn.ok() || !txn.spend()) return false;
      if (const auto& id = live[i]) delete_live_part(txn, queue, *id, tally);
      txn.state().erase(page.items[i].first, page.items[i].second);
    }
    complete = page.complete;
    if (!complete) request.from = page.items.back().first + '\0';
  }
  return txn.spend(std::min(txn.budget(), swept_tally_work)) && txn.ok();
}

} // namespace burrow::queue
