#include "cluster/base/assert.hpp"
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/routing/inserts/insert_job.hpp"
#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/limits/trim_job.hpp"
#include "cluster/routing/router_state.hpp"
#include "cluster/routing/settings/copies.hpp"
#include "cluster/routing/settings/settings_job.hpp"

#include <algorithm>

namespace burrow::partitioning {
namespace {

/// Completes a change of settings whose dispatcher died, even if no request meets a partition that has it.
constexpr duration refresh_interval{10'000};
constexpr unsigned repairs_max = 3;

template <class... Bodies>
bool is_one_of(const operation& what) {
  return (std::holds_alternative<Bodies>(what.what) || ...);
}

bool receipts_belong_to(shard_id shard, const operation& part) {
  const auto belongs = [shard](const auto& one) {
    return !one.guard.receipt || one.guard.receipt_shard.value_or(shard) == shard;
  };
  bool all_belong = true;
  queue::visit_targets(part.what, [&](const auto& targets) { all_belong = std::ranges::all_of(targets, belongs); });
  return all_belong;
}

std::optional<queue::parts_key> tally_named_by(const operation& request) {
  if (const auto* const seal = std::get_if<queue::seal_parts>(&request.what)) return seal->sender.key;
  if (const auto* const list = std::get_if<queue::list_parts>(&request.what)) return list->key;
  return std::nullopt;
}

} // namespace

known_queue::known_queue(router_state& router, queue_ref name)
    : router_(router)
    , name_(std::move(name))
    , home_(placement::shard_of(name_, router.options.shards))
    , layout_{.shards = {home_}}
    , free_choice_(router.counters, router.options.seed)
    , limits_(std::make_shared<limit_gate>(static_cast<part_control&>(*this)))
    , shared_reads_(std::make_shared<shared_reads>(static_cast<part_control&>(*this))) {}

instant known_queue::now() const { return router_.now; }
bool known_queue::is_draining() const { return router_.draining; }
const router_options& known_queue::options() const { return router_.options; }
leader_location known_queue::leader_of(shard_id shard) const { return router_.view.leader_of(shard); }

bool known_queue::is_local(shard_id shard) const {
  const auto leader = leader_of(shard);
  return leader.node.value != 0 && leader.zone == router_.options.zone;
}

// ---- requests ---------------------------------------------------------------------------------------------------

void known_queue::start(request what) {
  const auto number = what.number;
  const bool is_new = router_.requests.emplace(number, request_entry{this, std::move(what)}).second;
  BURROW_ASSERT(is_new);
  ++uses_;
  route(number);
}

part_number known_queue::adopt(request what) {
  const part_number number = ++router_.last_part;
  const job_ptr owner =
      is_one_of<queue::configure>(*what.what) ? adopt_settings_job(what.number) : adopt_home_job(what.number, number);
  router_.parts.emplace(number, part_entry{this, owner, {number, home_, 0}, what.what});
  router_.requests.emplace(what.number, request_entry{this, what, owner});
  uses_ += 2;
  return number;
}

void known_queue::route(request_number number) {
  const operation& what = *router_.requests.at(number).what.what;
  if (layout_.ending && !is_one_of<queue::get_settings>(what)) {
    complete_end();
    return run(number, make_refusal_job(failure(being_deleted())));
  }
  run(number, job_for(what));
}

void known_queue::run(request_number number, const job_ptr& owner) {
  auto& entry = router_.requests.at(number);
  if (entry.withdrawn && entry.restarts > 0) return finish(number, failure(errc::timed_out));
  const bool withdrawn = entry.withdrawn;
  entry.owner = owner;
  owner->start(*this, entry.what);
  if (withdrawn && router_.requests.contains(number)) owner->withdraw(*this, number);
}

job_ptr known_queue::job_for(const operation& what) {
  if (is_one_of<queue::insert>(what)) return make_insert_job(free_choice_, expired_keys_);
  if (is_one_of<queue::change, queue::remove, queue::settle>(what)) return make_targets_job();
  if (is_one_of<queue::configure>(what)) return make_settings_job();
  const bool names_partitions = what.cursor || !what.only_shards.empty();
  if (is_one_of<queue::take, queue::list_messages>(what) && (layout_.is_partitioned() || names_partitions)) {
    if (!reads_) reads_ = make_read_job();
    return reads_;
  }
  if (!layout_.is_partitioned()) return make_home_job();
  if (is_one_of<queue::get_message>(what)) return make_get_message_job();
  if (is_one_of<queue::get_jobs>(what)) return make_get_jobs_job();
  if (is_one_of<queue::list_endings>(what)) return make_list_endings_job();
  if (is_one_of<queue::erase_job>(what)) return make_erase_ending_job();
  if (const auto tally = tally_named_by(what))
    return make_partition_job(layout_.shards[queue::partition_of_hash(tally->group_hash, layout_.keyed)]);
  if (is_one_of<queue::queue_stats>(what)) return make_stats_job();
  if (const auto* const retry = std::get_if<queue::retry_jobs>(&what.what))
    return retry->group.empty() ? make_retry_job() : make_group_retry_job();
  if (is_one_of<queue::purge>(what)) return is_trim(what) ? make_trim_job() : make_purge_job();
  if (const auto* const redrive = std::get_if<queue::redrive>(&what.what); redrive != nullptr && !redrive->plan) {
    // The node reads the partitions, and sends it again with a plan (node/admin/queues/redrive_requests.hpp).
    auto refusal = std::make_shared<operation_result>();
    refusal->what.emplace<queue::task_reply>().problem = errc::partitioned;
    return make_refusal_job(std::move(refusal));
  }
  return make_home_job();
}

void known_queue::hold(request_number number) {
  if (!std::exchange(router_.requests.at(number).held, true)) router_.effects.emplace_back(hold_request{number});
}

void known_queue::finish(request_number number, result_ptr outcome) {
  const bool was_open = router_.requests.erase(number) == 1;
  BURROW_ASSERT(was_open && outcome && !is_moved(*outcome));
  --uses_;
  router_.effects.emplace_back(finish_request{number, std::move(outcome)});
}

void known_queue::restart(request_number number) {
  if (++router_.requests.at(number).restarts > reroutes_max) return finish(number, failure(changing_too_often()));
  router_.deferred.emplace_back([this, number] { route(number); });
}

void known_queue::delegate(request_number number, job_ptr to) {
  router_.deferred.emplace_back([this, number, owner = std::move(to)] { run(number, owner); });
}

// ---- parts and timers -------------------------------------------------------------------------------------------

part_number known_queue::add_part(job& sender, part id, operation what, bool is_undone_if_unknown) {
  BURROW_ASSERT(receipts_belong_to(id.shard, what));
  const part_number number = id.number = ++router_.last_part;
  part_entry entry{this, sender.shared_from_this(), id, nullptr};
  entry.is_undone_if_unknown = is_undone_if_unknown;
  address(entry, std::move(what));
  const operation_ptr addressed = entry.what;
  router_.parts.emplace(number, std::move(entry));
  ++uses_;
  if (layout_.is_partitioned() && limit_gate::applies_to(*addressed))
    limits_->submit(*this, number, addressed, &sender);
  else if (layout_.is_partitioned() && shared_reads::is_shareable(*addressed))
    shared_reads_->submit(*this, number, addressed);
  else
    dispatch(number);
  refresh_if_due();
  return number;
}

void known_queue::address(part_entry& entry, operation what) {
  what.queue = name_;
  what.shard = entry.id.shard;
  what.layout_revision = layout_.revision;
  what.retry_id = {};
  what.by_ref_above = 0;
  entry.what = std::make_shared<operation>(std::move(what));
  entry.layout_changes = layout_changes_;
  entry.returned = false;
}

void known_queue::dispatch(part_number number) {
  ++router_.counters.parts;
  const part_entry& entry = router_.parts.at(number);
  router_.effects.emplace_back(send_part{number, entry.what, entry.is_undone_if_unknown});
}

void known_queue::respond(part_number number, result_ptr outcome) {
  router_.parts.at(number).returned = true;
  defer([this, number, kept = std::move(outcome)] { hand_to_job(number, kept); });
}

void known_queue::defer(std::function<void()> call) { router_.deferred.push_back(std::move(call)); }

void known_queue::withdraw(part_number number) {
  const auto found = router_.parts.find(number);
  if (found == router_.parts.end() || std::exchange(found->second.withdrawn, true)) return;
  if (!found->second.returned) router_.effects.emplace_back(withdraw_part{number});
}

void known_queue::completed(part_number number, result_ptr outcome) {
  for (const part_number other : shared_reads_->returned(*this, router_.parts.at(number).id.shard, number))
    defer([this, other, copy = std::make_shared<operation_result>(*outcome)] { complete_one(other, copy); });
  complete_one(number, std::move(outcome));
}

void known_queue::complete_one(part_number number, result_ptr outcome) {
  auto& entry = router_.parts.at(number);
  entry.returned = true;
  const auto* mismatch = std::get_if<queue::layout_mismatch>(&outcome->what);
  if (mismatch != nullptr && mismatch->problem == errc::behind) return repair(entry);
  learn_from(entry, *outcome);
  learn_rules(*outcome);
  deliver(number, std::move(outcome));
}

void known_queue::deliver(part_number number, result_ptr outcome) {
  if (!limits_->holds_result(*this, number, outcome)) hand_to_job(number, std::move(outcome));
}

void known_queue::hand_to_job(part_number number, result_ptr outcome) {
  const auto node = router_.parts.extract(number);
  const auto* const mismatch = std::get_if<queue::layout_mismatch>(&outcome->what);
  BURROW_ASSERT(!node.empty() && (mismatch == nullptr || mismatch->problem != errc::behind));
  --uses_;
  node.mapped().sender->completed(*this, node.mapped().id, std::move(outcome));
}

void known_queue::wake_at(job& sleeper, instant at) {
  auto kept = sleeper.shared_from_this();
  if (const auto old = router_.timer_of.extract(&sleeper)) {
    router_.timers.erase(old.mapped());
    --uses_;
  }
  if (at == no_instant) return;
  router_.timer_of.emplace(&sleeper, router_.timers.emplace(at, router_state::timer{this, std::move(kept)}));
  ++uses_;
}

void known_queue::wake(job& sleeper) {
  wake_at(sleeper, no_instant);
  sleeper.wake(*this);
}

// ---- the layout -------------------------------------------------------------------------------------------------

void known_queue::learn_from(const part_entry& entry, const operation_result& outcome) {
  const bool is_fresh = entry.layout_changes == layout_changes_;
  const bool from_home = entry.id.shard == home_;
  if (const auto* reply = std::get_if<queue::settings_reply>(&outcome.what)) {
    // The router that sent the change completes it.
    if (from_home && reply->layout.revision != 0) learn(reply->layout, is_fresh);
    return;
  }
  if (const auto* mismatch = std::get_if<queue::layout_mismatch>(&outcome.what)) {
    ++router_.counters.moved;
    learn(mismatch->current, is_fresh);
  } else if (const auto* answer = std::get_if<queue::settings_answer>(&outcome.what); answer != nullptr && from_home) {
    learn(answer->layout, is_fresh);
  } else {
    return;
  }
  if (layout_.ending) complete_end();
}

void known_queue::learn_rules(const operation_result& outcome) {
  const auto* const answer = std::get_if<queue::settings_answer>(&outcome.what);
  const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
  if (answer != nullptr && answer->layout == layout_) limits_->learn(*this, answer->value.rules);
  if (reply != nullptr && reply->problem == errc::ok && reply->layout == layout_)
    limits_->learn(*this, reply->value.rules);
}

/// Responses overtake each other, so normally only a higher revision counts. But a response to a part that was sent
/// under the current layout is newer than that layout, whatever its revision: the home may have been restored, or its
/// tenant removed.
void known_queue::learn(const queue::layout& reported, bool is_fresh) {
  if (!is_fresh && reported.revision <= latest_revision_) return;
  latest_revision_ = reported.revision;
  refresh_at_ = now() + refresh_interval;
  auto next = reported.is_partitioned() ? reported : queue::layout{.shards = {home_}};
  if (next == layout_) return;
  layout_ = std::move(next);
  ++layout_changes_;
  limits_->layout_changed(*this);
  if (reads_) reads_->layout_changed(*this);
}

/// Only traffic causes a refresh, so an unused queue does not keep its home awake.
void known_queue::refresh_if_due() {
  if (refreshing_ || now() < refresh_at_) return;
  refreshing_ = true;
  read_settings(*this, home_, [this](queue_context&, const operation_result&) {
    refreshing_ = false;
    refresh_at_ = now() + refresh_interval;
  });
}

void known_queue::complete_end() {
  if (std::exchange(completing_end_, true)) return;
  end_partitions(*this, layout_, [this](queue_context&, bool) { completing_end_ = false; });
}

/// The part's shard lacks its revision. All parts for that shard share one read of the home and one copy.
void known_queue::repair(part_entry& entry) {
  ++router_.counters.behind;
  if (entry.withdrawn || ++entry.repairs > repairs_max) return deliver(entry.id.number, failure(not_copied_yet()));
  const shard_id shard = entry.id.shard;
  auto& waiting = repairs_[shard];
  waiting.push_back(entry.id.number);
  if (waiting.size() > 1) return;
  read_settings(*this, home_,
                [this, shard](queue_context&, const operation_result& home) { copy_for_repair(shard, home); });
}

void known_queue::copy_for_repair(shard_id shard, const operation_result& home) {
  const auto* answer = std::get_if<queue::settings_answer>(&home.what);
  if (answer == nullptr) return end_repair(shard, read_error(home));
  if (answer->layout.ending || answer->layout.index_of(shard).value_or(0) == 0) return end_repair(shard, std::nullopt);
  copy_settings(*this, answer->value, answer->layout, {shard}, [this, shard](queue_context&, bool copied) {
    end_repair(shard, copied ? std::nullopt : std::optional(not_copied_yet()));
  });
}

void known_queue::end_repair(shard_id shard, const std::optional<error>& failed) {
  const auto waiting = repairs_.extract(shard);
  for (const part_number number : waiting.mapped()) {
    auto& entry = router_.parts.at(number);
    if (entry.layout_changes != layout_changes_) {
      deliver(number, moved_to(layout_));
    } else if (failed || entry.withdrawn) {
      deliver(number, failure(failed.value_or(errc::timed_out)));
    } else if (!layout_.index_of(shard)) {
      deliver(number, failure(errc::message_not_found)); // only a receipt leads to a shard outside the layout
    } else {
      address(entry, *entry.what);
      dispatch(number);
    }
  }
}

} // namespace burrow::partitioning
