#include "cluster/queue/commands/job_lookup.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/records/endings.hpp"

namespace burrow::queue {
namespace {

/// Unlike find(), it returns a message whose ttl has run out, unless an entry has stored its ending.
std::optional<held> find_unended(work& txn, const queue_state& queue, std::string_view id) {
  if (!queue.exists()) return std::nullopt;
  auto loaded = find_by_name(txn, queue, id);
  if (const auto generated = message_id::parse26(id); generated && !loaded && txn.ok())
    loaded = find_by_id(txn, queue, *generated);
  if (loaded && loaded->now.unnamed) return std::nullopt;
  return loaded;
}

std::optional<job_status> find_live_job(work& txn, queue_state& queue, std::string_view id) {
  auto loaded = queue.record.rules.keeps_endings() ? find_unended(txn, queue, id) : find(txn, queue, id);
  if (!loaded) return std::nullopt;
  return status_of_live_job(txn, queue, std::move(loaded->item()));
}

/// After a failed read, this lets all ids load together.
void request_keys_of_job(work& txn, const queue_state& queue, std::string_view id) {
  static_cast<void>(find_by_name(txn, queue, id));
  if (const auto generated = message_id::parse26(id)) request_message(txn, queue, *generated);
}

} // namespace

job_status status_of_live_job(const work& txn, const queue_state& queue, message&& item) {
  const message job = as_seen(queue.record, std::move(item), txn.now());
  job_status status = status_of(job, job_state::visible);
  if (job.hidden_until != no_instant) status.state = job.claimed ? job_state::claimed : job_state::delayed;
  status.due = job.hidden_until;
  status.first_claimed = job.first_claimed;
  if (job.parent && job.parent->is_shown()) status.parts = job.parent;
  return status;
}

jobs_answer read_jobs(work& txn, queue_state& queue, const get_jobs& request) {
  jobs_answer found;
  found.now = txn.now();
  if (!queue.record.rules.keeps_endings()) work_off(txn, queue, limits::entry_messages_max);
  for (const std::string& id : request.ids) {
    if (txn.ok())
      found.items.push_back(find_live_job(txn, queue, id));
    else
      request_keys_of_job(txn, queue, id);
  }
  if (!txn.ok()) return found;
  for (std::size_t i = 0; i < found.items.size(); ++i) {
    auto& job = found.items[i];
    if (!job) job = find_ending(txn, queue, request.ids[i]);
    if (job && !request.with_results) std::string().swap(job->result);
  }
  found.limit_results();
  found.kept_since = totals_of_endings(queue.record, txn.now()).kept_since;
  found.keep_finished_s = queue.record.rules.keep_finished_s.value_or(0);
  return found;
}

done_reply run(work& txn, queue_state& queue, const erase_job& command) {
  done_reply outcome;
  if (find_live_job(txn, queue, command.id)) {
    outcome.problem = errc::already_exists;
    return outcome;
  }
  outcome.changed = find_ending(txn, queue, command.id).has_value();
  if (!outcome.changed) outcome.problem = errc::message_not_found;
  erase_ending(queue, command.id); // also one that is too old to be found, and waits for the sweep
  return outcome;
}

} // namespace burrow::queue
