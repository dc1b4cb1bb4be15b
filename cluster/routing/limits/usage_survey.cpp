#include "cluster/routing/limits/usage_survey.hpp"

#include "cluster/routing/reads/read_jobs.hpp"

#include <utility>

namespace burrow::partitioning {
namespace {

/// A limit that was lowered far is reached over several surveys.
constexpr unsigned survey_rounds_max = 16;
/// Messages that one round lists: in all, and in one partition.
constexpr std::uint64_t round_messages_max = 4096, partition_messages_max = 500;
/// Listed beyond the expected excess, for inserts that arrive meanwhile.
constexpr std::uint64_t spare_messages = 8;

} // namespace

usage_survey::partition_usage usage_survey::at(shard_id shard) const {
  const auto found = partitions_.find(shard);
  return found == partitions_.end() ? partition_usage{} : found->second;
}

void usage_survey::begin(queue_context& queue, const queue_usage& drop_above, const queue_usage& growth, handler then) {
  if (std::exchange(revision_, queue.layout().revision) != queue.layout().revision) {
    partitions_.clear();
    total_ = {};
  }
  then_ = std::move(then);
  drop_above_ = drop_above;
  excess_ = limited_part(minus(plus(total_, growth), drop_above_), drop_above_);
  dropped_ = 0;
  rounds_ = 0;
  begin_round(queue);
}

void usage_survey::begin_round(queue_context& queue) {
  if (++rounds_ > survey_rounds_max) return finish(queue);
  oldest_.clear();
  if (is_zero(excess_)) return count(queue);
  list_oldest(queue);
}

void usage_survey::list_oldest(queue_context& queue) {
  std::vector<shard_id> occupied;
  for (const auto& [shard, usage] : partitions_)
    if (usage.held.messages > 0) occupied.push_back(shard);
  const std::uint64_t mean_size =
      std::max<std::uint64_t>(total_.bytes / std::max<std::uint64_t>(total_.messages, 1), 1);
  queue::list_messages list;
  list.match_hidden = true;
  list.limit = static_cast<std::uint32_t>(
      std::min({std::max(excess_.messages, excess_.bytes / mean_size) + spare_messages * rounds_,
                partition_messages_max, round_messages_max / std::max<std::uint64_t>(occupied.size(), 1)}));
  for (const shard_id shard : occupied) send(queue, shard, list);
  await(queue, step::listing);
}

void usage_survey::count(queue_context& queue) {
  for (const shard_id shard : queue.layout().shards) {
    partitions_[shard].is_current = false;
    send(queue, shard, queue::queue_stats{});
  }
  await(queue, step::counting);
}

/// Only current figures count, so a partition that does not respond never causes a drop.
void usage_survey::drop_excess(queue_context& queue) {
  queue_usage counted;
  bool is_listed = true;
  for (const auto& [shard, usage] : partitions_) {
    if (!usage.is_current) oldest_.erase(shard);
    if (!usage.is_current) continue;
    counted = plus(counted, usage.held);
    is_listed = is_listed && (usage.held.messages == 0 || oldest_.contains(shard));
  }
  excess_ = limited_part(minus(counted, drop_above_), drop_above_);
  if (is_zero(excess_)) return finish(queue);
  if (!is_listed) return begin_round(queue);
  plan_ = plan_overflow(oldest_, excess_);
  for (const auto& [shard, drop] : plan_) send(queue, shard, queue::purge{.overflow = drop.range});
  await(queue, step::dropping);
}

void usage_survey::send(queue_context& queue, shard_id shard, operation_body body) {
  if (!busy_.insert(shard).second) return;
  awaited_.insert(shard);
  queue.send(*this, shard, read_part(std::move(body)), 0);
}

void usage_survey::await(queue_context& queue, step next) {
  step_ = next;
  if (awaited_.empty()) return end_step(queue);
  queue.wake_at(*this, queue.now() + step_timeout);
}

void usage_survey::completed(queue_context& queue, const part& sent, result_ptr outcome) {
  busy_.erase(sent.shard);
  const bool is_awaited = awaited_.erase(sent.shard) > 0;
  const auto* const stats = std::get_if<queue::stats_answer>(&outcome->what);
  if (stats != nullptr && partitions_.contains(sent.shard)) {
    const auto& summary = stats->summary;
    record(sent.shard, {summary.visible + summary.delayed + summary.claimed, summary.bytes, summary.claimed});
    partitions_[sent.shard].takeable = minus(summary.visible, summary.blocked);
    partitions_[sent.shard].is_current = is_awaited;
  } else if (auto* const list = std::get_if<queue::messages_answer>(&outcome->what); list != nullptr && is_awaited) {
    oldest_[sent.shard] = std::move(*list);
  } else if (const auto* const purged = std::get_if<queue::purge_reply>(&outcome->what)) {
    dropped_ += purged->count;
    if (is_awaited) record_drop(sent.shard, purged->count);
  }
  if (is_awaited && awaited_.empty()) end_step(queue);
}

void usage_survey::record(shard_id shard, const queue_usage& held) {
  total_ = plus(minus(total_, std::exchange(partitions_[shard].held, held)), held);
}

void usage_survey::record_drop(shard_id shard, std::uint64_t dropped) {
  const planned_drop& planned = plan_.at(shard);
  const queue_usage freed{.messages = dropped, .bytes = dropped == planned.range.count ? planned.bytes : 0};
  record(shard, minus(at(shard).held, freed));
  excess_ = minus(excess_, freed);
}

void usage_survey::wake(queue_context& queue) {
  awaited_.clear();
  end_step(queue);
}

void usage_survey::end_step(queue_context& queue) {
  if (queue.layout().revision != revision_) return finish(queue);
  if (step_ == step::listing) return count(queue);
  if (step_ == step::counting) return drop_excess(queue);
  if (is_zero(excess_) || plan_.empty()) return finish(queue);
  begin_round(queue);
}

void usage_survey::finish(queue_context& queue) {
  step_ = step::idle;
  oldest_.clear();
  queue.wake_at(*this, no_instant);
  std::exchange(then_, nullptr)(queue, dropped_);
}

} // namespace burrow::partitioning
