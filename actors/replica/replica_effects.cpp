// Carries out what a drain decided, in order.
#include "actors/replica/replica_shell.hpp"

#include "cluster/queue/types/discard_counts.hpp"
#include "cluster/queue/types/replies.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

void log_discards(shard_id shard, const queue::messages_discarded& line) {
  const auto level = line.counts.unexpected.count > 0 ? spdlog::level::warn : spdlog::level::info;
  const std::string counts = queue::describe_discards(line.counts);
  if (line.queue.queue.empty()) return spdlog::log(level, "other queues of shard {} discarded {}", shard.value, counts);
  const bool is_delivery_queue = queue::looks_like_delivery_queue(line.queue.queue);
  spdlog::log(level, "queue {} discarded {}", queue::describe_queue(line.queue, is_delivery_queue), counts);
}

} // namespace

void replica_shell::flush_later() {
  if (flushing_) return;
  flushing_ = true;
  self_->send(self_, flush_atom_v);
}

void replica_shell::flush() {
  inputs_ = 0;
  if (core_) {
    settle_doubtful();
    for (auto& e : core_->take_effects()) std::visit([this](auto& x) { carry_out(x); }, e);
  }
  accounts_.settle();
  for (auto& [to, results] : callers_.take_results()) self_->send(to, std::move(results));
  for (auto& [to, work] : std::exchange(calls_, {})) {
    if (o_.helpers.router) self_->send(o_.helpers.router, routed_work{to, std::move(work)});
    else self_->send(others_[to.value], std::move(work));
  }
  rearm();
  tell_counts();
  end_if_drained();
}

void replica_shell::tell_counts() {
  if (!o_.metrics || !core_) return;
  if (const auto& did = core_->did(); did != told_) {
    o_.metrics->messages({did.inserted - told_.inserted, did.claimed - told_.claimed, did.deleted - told_.deleted,
                          did.expired - told_.expired, did.dead - told_.dead, did.retried - told_.retried,
                          did.rejected - told_.rejected});
    told_ = did;
  }
  if (const auto pauses = core_->read_pauses(); pauses != read_pauses_)
    o_.metrics->reads_paused(pauses - std::exchange(read_pauses_, pauses));
  const auto now_is = core_->moves();
  if (now_is == counted_) return;
  o_.metrics->moves(static_cast<std::int64_t>(now_is.open) - static_cast<std::int64_t>(counted_.open),
                    now_is.left - counted_.left, now_is.resent - counted_.resent);
  counted_ = now_is;
}

void replica_shell::carry_out(persist_effect& e) {
  sent_ = e.ticket;
  self_->send(o_.helpers.log_writer, persist{o_.shard.shard, o_.start, std::move(e), me()});
}

void replica_shell::carry_out(load_effect& e) {
  loads_.emplace(e.id, e);
  self_->send(reader(), load{o_.start, std::move(e), me()});
}

void replica_shell::carry_out(reply_effect& e) {
  auto who = callers_.take(e.to);
  e.to = who.theirs;
  note_refusals(who.from, e);
  if (who.account) {
    if (e.outcome && who.share.contended() && lacked_room(e.outcome.value())) e.outcome = errc::quota_contended;
    accounts_.done(std::move(who.account), who.share);
  }
  callers_.results_for(who.from).replies.push_back(std::move(e));
}

void replica_shell::carry_out(answer_effect& e) {
  auto who = callers_.take(e.to);
  if (who.doubtful) return decide(*who.doubtful, e);
  if (who.account) return account_told(who, e);
  e.to = who.theirs;
  callers_.results_for(who.from).answers.push_back(std::move(e));
}

void replica_shell::carry_out(bodies_effect& e) {
  const auto who = callers_.take(e.to);
  e.to = who.theirs;
  callers_.results_for(who.from).bodies.push_back(std::move(e));
}

void replica_shell::carry_out(notify_effect& e) {
  if (const auto* const line = std::get_if<queue::messages_discarded>(&e.what))
    return log_discards(o_.shard.shard, *line);
  if (std::holds_alternative<queue::schedules_due>(e.what)) {
    if (o_.helpers.scheduler) self_->send(o_.helpers.scheduler, schedules_notice{o_.shard.shard});
    return;
  }
  if (auto* const overflow = std::get_if<queue::overflow_possible>(&e.what)) {
    if (o_.helpers.scheduler) self_->send(o_.helpers.scheduler, overflow_notice{std::move(overflow->queue)});
    return;
  }
  if (auto* const ended = std::get_if<queue::jobs_ended>(&e.what)) {
    const auto watcher = watchers_.find(ended->queue);
    if (watcher != watchers_.end() && watcher->second.endings) self_->send(watcher->second.from, std::move(*ended));
    return;
  }
  const auto& directory = o_.helpers.webhooks.directory;
  if (auto* const changed = std::get_if<queue::subscriptions_changed>(&e.what)) {
    if (directory) self_->send(directory, subscriptions_notice{o_.shard.shard, std::move(changed->source)});
    return;
  }
  auto& seen = std::get<queue::became_visible>(e.what);
  if (directory && queue::looks_like_delivery_queue(seen.queue.queue))
    self_->send(directory, became_takeable{seen.queue, std::min(seen.count, seen.left)});
  const auto at = watchers_.find(seen.queue);
  if (at != watchers_.end() && at->second.on)
    self_->send(at->second.from, became_takeable{std::move(seen.queue), std::min(seen.count, seen.left)});
}

void replica_shell::carry_out(const role_effect& e) {
  leads_ = e.leads;
  if (o_.leader) o_.leader(o_.shard.shard, e.leads ? std::optional(o_.shard.self) : std::nullopt);
  for (const auto& [queue, watcher] : watchers_) self_->send(watcher.from, leadership{o_.shard.shard, e.leads});
  if (const auto& directory = o_.helpers.webhooks.directory)
    self_->send(directory, leadership{o_.shard.shard, e.leads});
}

/// A shard whose replica is not known, or has just ended, does not answer: the core asks again.
void replica_shell::carry_out(call_effect& e) {
  if (!o_.helpers.router && (e.to.value >= others_.size() || !others_[e.to.value])) return;
  auto& work = calls_[e.to];
  work.from = me();
  if (auto* const p = std::get_if<proposal>(&e.what)) work.proposals.push_back(std::move(*p));
  else work.questions.push_back(std::move(std::get<question>(e.what)));
}

void replica_shell::carry_out(const time_ahead_effect& e) {
  const bool was = std::exchange(ahead_, e.ahead > duration{0});
  if (o_.metrics) o_.metrics->shard_time_ahead(o_.shard.shard, e.ahead);
  if (was == ahead_) return;
  const auto what = ahead_ ? shard_notice::kind::time_ahead : shard_notice::kind::time_met;
  if (o_.notice) o_.notice({what, o_.shard.shard, {}, e.ahead});
}

/// It keeps its files and its place in the tree, and refuses everything: another start would find the same.
void replica_shell::out_of_service(const error& why) {
  damaged_ = true;
  quarantined_ = why == errc::unavailable;
  why_ = why.context.empty() ? std::string{to_string(why.code)} : why.context;
  if (o_.metrics) o_.metrics->shard_off(quarantined_, 1);
  const auto what = quarantined_ ? shard_notice::kind::quarantined : shard_notice::kind::damaged;
  if (o_.notice) o_.notice({what, o_.shard.shard, why_, {}});
}

/// A later time is not told at once: the tick that was asked for comes, is harmless, and asks anew. So a busy shard
/// sends the ticker one message a tick, not one a drain.
void replica_shell::rearm() {
  if (!wanted_ || (armed_ && *armed_ <= *wanted_)) return;
  armed_ = wanted_;
  self_->send(o_.helpers.ticker, wake_at{armed_, me()});
}

/// The last persist of a drain ends it: nothing is with the log writer, and nobody waits for an answer.
void replica_shell::end_if_drained() {
  if (!stopping_ || flushing_ || sent_ != persisted_ || callers_.open() > 0) return;
  self_->quit();
}

replica_state replica_shell::state() const {
  replica_state out;
  out.status.shard = o_.shard.shard;
  if (core_) out.status.replica = core_->status();
  out.status.replica.damaged = damaged_ && !quarantined_;
  out.status.replica.quarantined = quarantined_;
  out.status.running = core_ != nullptr && !damaged_;
  out.status.why = why_;
  if (core_) {
    out.status.group.members = core_->members();
    out.status.group.followers = core_->followers();
    for (const auto& [who, why] : distrusted_) out.status.group.distrusted.push_back(who);
    const auto raft = core_->group();
    out.status.group.changing = raft.change_under_way || raft.transferring;
    out.status.group.configured = raft.configured;
  }
  // Who it is has to be known to whoever replaces it.
  if (!core_ && damaged_ && o_.shard.replica.value != 0)
    out.status.group.members.voters = {{o_.shard.replica, o_.shard.self}};
  out.disk_low = disk_.low;
  out.disk_stop = disk_.stop;
  return out;
}

} // namespace burrow
