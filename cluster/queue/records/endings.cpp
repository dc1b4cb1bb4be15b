#include "cluster/queue/records/endings.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/utf8.hpp"
#include "cluster/queue/records/ending_records.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {
namespace {

/// No name has this byte. The deadlines of subscriptions and of discards start with 0 and 1.
constexpr char endings_marker = 2;
constexpr std::size_t endings_page_max = 128;
/// The sweep comes late on purpose: it may need a log entry of its own, which should erase many endings.
constexpr duration sweep_delay_min = std::chrono::seconds(1), sweep_delay_max = std::chrono::seconds(60);

duration keep_time_of(const queue_rules& rules) { return std::chrono::seconds(rules.keep_finished_s.value_or(0)); }

instant horizon_under(const queue_rules& rules, const queue_endings& endings, instant now) {
  return std::max(endings.horizon, now - keep_time_of(rules));
}

instant sweep_time_for(const queue_rules& rules, instant ended) {
  const duration keep = keep_time_of(rules);
  return ended + keep + std::clamp<duration>(keep / 16, sweep_delay_min, sweep_delay_max);
}

std::uint64_t ending_bytes_max(const queue_record& queue) {
  const std::uint64_t limit = queue.share_of(queue.rules.keep_finished_bytes.value_or(keep_finished_bytes_default));
  return limit == 0 ? UINT64_MAX / 2 : limit;
}

/// no_instant cancels the sweep.
void set_sweep_time(work& txn, queue_state& queue, instant due) {
  queue_endings& endings = queue.record.endings;
  queue.passed = true;
  if (due == endings.due) return;
  const std::string value = endings_marker + queue.key.substr(1);
  if (endings.due != no_instant) txn.state().erase(key::due(endings.due, endings.number), value);
  endings.due = due;
  if (due == no_instant) return;
  txn.state().put(key::due(due, endings.number), value, std::nullopt);
  txn.note_due(due);
}

void sweep_no_later_than(work& txn, queue_state& queue, instant due) {
  set_sweep_time(txn, queue, earlier(queue.record.endings.due, due));
}

/// Erases endings, oldest first, while `erases(time, bytes)` agrees. Returns the time of the oldest one that remains,
/// or nothing if none does. Check txn.ok().
template <class Decide>
std::optional<instant> erase_oldest_endings(work& txn, queue_number number, Decide erases) {
  scan_request request{.from = key::ending_time(number, {}),
                       .to = key::everything({number.value + 1}),
                       .order = direction::ascending,
                       .items_max = endings_page_max};
  for (bool complete = false; !complete;) {
    const auto page = txn.state().scan(request);
    for (const auto& [index_key, value] : page.items) {
      const auto [ended, bytes, id] = key::split_ending_time(index_key);
      if (!erases(ended, bytes)) return ended;
      txn.state().erase_hashed(key::ending(number, id), byte_reader(value).hash());
      txn.state().erase(index_key, value);
    }
    complete = page.complete;
    if (!complete) request.from = page.items.back().first + '\0';
  }
  return std::nullopt;
}

/// Erases at most `count_max` endings that are too old or over the limit, and sets the time of the next sweep. Returns
/// how many it has erased.
std::size_t trim_endings(work& txn, queue_state& queue, std::size_t count_max) {
  const queue_rules& rules = queue.record.rules;
  queue_endings& endings = queue.record.endings;
  const instant horizon = horizon_under(rules, endings, txn.now());
  const std::uint64_t limit = ending_bytes_max(queue.record);
  const auto is_surplus = [&](instant ended) { return ended < horizon || endings.bytes > limit; };
  std::size_t erased = 0;
  const auto oldest = erase_oldest_endings(txn, endings.number, [&](instant ended, std::uint64_t bytes) {
    if (erased == count_max || !is_surplus(ended)) return false;
    ++erased;
    --endings.count;
    endings.bytes -= bytes;
    endings.horizon = std::max(endings.horizon, ended);
    return true;
  });
  instant next = no_instant;
  if (oldest) next = is_surplus(*oldest) ? txn.now() : sweep_time_for(rules, *oldest);
  set_sweep_time(txn, queue, next);
  return erased;
}

/// Clock entries alone could fall behind the workers, so an entry that is well over the limit trims too.
void limit_endings(work& txn, queue_state& queue, std::size_t written) {
  const std::uint64_t bytes = queue.record.endings.bytes, limit = ending_bytes_max(queue.record);
  if (bytes > limit + limit / 8)
    trim_endings(txn, queue, 2 * written);
  else if (bytes > limit)
    sweep_no_later_than(txn, queue, txn.now() + sweep_delay_min);
  else
    sweep_no_later_than(txn, queue, sweep_time_for(queue.record.rules, txn.now()));
}

/// Returns whether it has written an ending.
bool apply_ending_change(work& txn, queue_endings& endings, ending_change& change) {
  draft& state = txn.state();
  const std::string ending_key = key::ending(endings.number, change.id);
  const auto stored = state.get(ending_key);
  if (!txn.ok() || (change.is_correction && !stored)) return false;
  if (stored) {
    const auto previous = decode_ending(*stored);
    BURROW_ASSERT(previous);
    if (change.is_correction && change.ending) {
      if (previous->id != change.ending->id) return false;
      change.ending->ended = previous->ended;
    }
    const ending_index_key entry{previous->ended, ending_bytes(change.id, *previous), change.id};
    const hash128 hash = hash_of(ending_key, *stored);
    state.erase_hashed(ending_key, hash);
    state.erase(key::ending_time(endings.number, entry), encode_ending_hash(hash));
    --endings.count;
    endings.bytes -= entry.bytes;
  }
  if (!change.ending) return false;
  std::string value = encode(*change.ending);
  const ending_index_key entry{change.ending->ended, ending_bytes(change.id, *change.ending), change.id};
  const hash128 hash = hash_of(ending_key, value);
  state.put(ending_key, std::move(value), std::nullopt);
  state.put(key::ending_time(endings.number, entry), encode_ending_hash(hash), std::nullopt);
  ++endings.count;
  endings.bytes += entry.bytes;
  return true;
}

/// What apply_ending_change() will store.
std::optional<job_status> ending_after(std::optional<job_status> before, const ending_change& change) {
  if (!change.is_correction || !change.ending) return change.ending;
  if (!before || before->id != change.ending->id) return before;
  job_status corrected = *change.ending;
  corrected.ended = before->ended;
  return corrected;
}

/// The first of these metadata that the job has, cut between two characters.
std::string label_of(const message& job, std::initializer_list<std::string_view> names) {
  const auto& meta = job.attributes.meta;
  for (const std::string_view name : names) {
    const auto found = meta.find(std::string(name));
    if (found != meta.end()) return std::string(utf8_prefix(found->second, job_label_bytes_max));
  }
  return {};
}

/// The names decide what an entry stores, so they must never change. Unlike the admin API's kind_of(), this does not
/// unpack the attributes of SQS.
job_status ending_of(work& txn, const message& job, job_state state) {
  job_status ending = status_of(job, state);
  if (txn.version() < version_0_9 || job.attributes.meta.empty()) return ending;
  ending.kind = label_of(job, {"task", "kind", "type", "schedule"});
  ending.task_id = label_of(job, {"task-id"});
  return ending;
}

/// Takes constant time, like a purge.
void forget_endings(work& txn, queue_state& queue) {
  set_sweep_time(txn, queue, no_instant);
  if (queue.record.endings.count > 0) {
    txn.state().put(key::sweep(queue.record.endings.number), std::string(1, endings_marker), std::nullopt);
    ++txn.edit_shard().sweeps;
  }
  queue.record.endings = {};
  queue.endings = {};
}

} // namespace

job_status status_of(const message& job, job_state state) {
  return {.state = state,
          .id = job.id,
          .attempts = job.claims,
          .created = job.created,
          .progress = job.notes.progress,
          // Without the stack, which would make an ending several times larger.
          .last_error =
              job.last_error ? std::optional(job_error{job.last_error->text, job.last_error->at}) : std::nullopt};
}

job_status* note_ending(work& txn, queue_state& queue, const stored_message& job, job_state state) {
  if (!queue.record.rules.keeps_endings()) return nullptr;
  ending_change& change = queue.endings.changes.emplace_back();
  change.id = job.item.shown_id();
  change.is_correction = job.unnamed;
  job_status& ending = change.ending.emplace(ending_of(txn, job.item, state));
  ending.ended = txn.now();
  return &ending;
}

void correct_ending(work& txn, queue_state& queue, const message& job, job_state state) {
  if (!queue.record.rules.keeps_endings()) return;
  queue.endings.changes.push_back({.id = job.shown_id(), .ending = ending_of(txn, job, state), .is_correction = true});
}

void erase_ending(queue_state& queue, const message& job) {
  if (queue.record.rules.keeps_endings()) erase_ending(queue, job.shown_id());
}

void erase_ending(queue_state& queue, std::string id) {
  if (queue.record.rules.keeps_endings()) queue.endings.changes.push_back({.id = std::move(id)});
}

void add_running_time(queue_state& queue, std::optional<duration> running) {
  if (!running || !queue.record.rules.keeps_endings()) return;
  auto& ending = queue.endings.changes.back().ending;
  BURROW_ASSERT(ending && ending->state == job_state::done);
  ending->running = running;
}

bool add_result(work& txn, queue_state& queue, const settle_target& report, const defaults& account) {
  if (!queue.record.rules.keeps_endings()) return true;
  auto& ending = queue.endings.changes.back().ending;
  BURROW_ASSERT(ending && ending->state == job_state::done);
  ending->result_omitted = report.result_omitted;
  if (report.result_omitted != result_omission::none) return false;
  const std::uint64_t added = queue.endings.result_bytes + report.result.size();
  if (account.tenant_bytes_max > 0 && txn.usage(queue.ref.tenant).bytes + added > account.tenant_bytes_max) {
    ending->result_omitted = result_omission::quota;
    return false;
  }
  queue.endings.result_bytes = added;
  ending->result = report.result;
  return true;
}

void store_endings(work& txn, queue_state& queue) {
  if (queue.endings.changes.empty()) return;
  queue_endings& endings = queue.record.endings;
  if (endings.number.value == 0) endings.number = {txn.number()};
  queue.passed = true;
  std::size_t written = 0;
  // After a failed read the loop continues, to request the other keys.
  for (ending_change& change : queue.endings.changes) written += apply_ending_change(txn, endings, change) ? 1 : 0;
  if (written > 0 && txn.ok()) limit_endings(txn, queue, written);
}

void adapt_endings(work& txn, queue_state& queue, const queue_rules& before) {
  queue_endings& endings = queue.record.endings;
  if (!queue.record.rules.keeps_endings()) {
    if (before.keeps_endings()) forget_endings(txn, queue);
    return;
  }
  endings.horizon = before.keeps_endings() ? horizon_under(before, endings, txn.now()) : txn.now();
  if (endings.count > 0) sweep_no_later_than(txn, queue, txn.now());
}

void report_endings(queue_state& queue, std::vector<effect>& effects) {
  if (!queue.before.rules.keeps_endings() && !queue.record.rules.keeps_endings()) return;
  const bool affects_all = queue.was_purged || queue.before.settings_revision != queue.record.settings_revision;
  std::vector<std::string> ids;
  for (ending_change& change : queue.endings.changes)
    if (change.ending) ids.push_back(std::move(change.id));
  if (affects_all || !ids.empty()) effects.emplace_back(jobs_ended{queue.ref, std::move(ids), affects_all});
}

std::optional<job_status> find_ending(work& txn, const queue_state& queue, std::string_view id) {
  const queue_endings& endings = queue.record.endings;
  const auto stored = endings.count > 0 ? txn.state().get(key::ending(endings.number, id)) : std::nullopt;
  auto ending = stored ? decode_ending(*stored) : std::nullopt;
  BURROW_ASSERT(ending || !stored);
  for (const ending_change& change : queue.endings.changes)
    if (change.id == id) ending = ending_after(std::move(ending), change);
  if (ending && ending->ended < horizon_under(queue.record.rules, endings, txn.now())) return std::nullopt;
  return ending;
}

ending_totals totals_of_endings(const queue_record& queue, instant now) {
  if (!queue.rules.keeps_endings()) return {};
  return {queue.endings.count, queue.endings.bytes, horizon_under(queue.rules, queue.endings, now)};
}

bool is_about_endings(std::string_view value) { return value.starts_with(endings_marker); }

bool expire_endings(work& txn, std::string_view deadline_value, std::size_t floor) {
  if (txn.budget() <= floor) return false; // it keeps its deadline, so it comes first in the next entry
  queue_state& queue = txn.open(key::queue_of(std::string(1, key::queue_family).append(deadline_value.substr(1))));
  if (!txn.ok()) return false;
  BURROW_ASSERT(queue.record.endings.due != no_instant);
  const std::size_t erased = trim_endings(txn, queue, txn.budget() - floor);
  return txn.spend(erased) && queue.record.endings.due != txn.now();
}

bool sweep_endings(work& txn, queue_number number) {
  return !erase_oldest_endings(txn, number, [&](instant, std::uint64_t) { return txn.spend(); }) && txn.ok();
}

} // namespace burrow::queue
