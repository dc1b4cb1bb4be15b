#include "cluster/routing/reads/poll.hpp"

#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <algorithm>

namespace burrow::partitioning {

void poll::look_at_rest(queue_context& queue, job& owner, const request& asked) {
  const auto& key = std::get<queue::take>(asked.what->what).idempotency_key;
  for (const shard_id shard : queue.layout().shards) {
    if (entries_.contains(shard)) continue;
    entries_[shard].look = queue.send(owner, shard, read_part(queue::look{.idempotency_key = key}), asked.number);
  }
}

bool poll::awaits(const part& sent) const {
  return has(sent.shard, finding::pending) && entries_.at(sent.shard).look == sent.number;
}

void poll::note_look(shard_id shard, const operation_result& outcome) {
  const auto* const seen = std::get_if<queue::look_answer>(&outcome.what);
  if (seen == nullptr) return note_failure(shard, error_in(outcome));
  entries_[shard].found = seen->maybe ? finding::maybe : finding::nothing;
  queue_exists_ = queue_exists_ || seen->queue_exists;
}

void poll::note_empty(shard_id shard, bool queue_exists) {
  entries_[shard].found = finding::nothing;
  queue_exists_ = queue_exists_ || queue_exists;
}

void poll::note_failure(shard_id shard, error why) {
  entries_[shard].found = finding::failed;
  if (!failure_) failure_ = std::move(why);
}

bool poll::is_ruled_out(shard_id shard) const { return has(shard, finding::nothing) || has(shard, finding::failed); }

bool poll::is_promising(shard_id shard) const { return has(shard, finding::maybe); }

bool poll::awaits_any() const {
  return std::ranges::any_of(entries_, [](const auto& one) { return one.second.found == finding::pending; });
}

bool poll::awaits_local(const queue_context& queue, const std::set<shard_id>& except) const {
  return std::ranges::any_of(entries_, [&](const auto& one) {
    return one.second.found == finding::pending && !except.contains(one.first) && queue.is_local(one.first);
  });
}

std::vector<shard_id> poll::unanswered() const {
  std::vector<shard_id> shards;
  for (const auto& [shard, known] : entries_)
    if (known.found == finding::pending || known.found == finding::failed) shards.push_back(shard);
  return shards;
}

bool poll::has(shard_id shard, finding wanted) const {
  const auto found = entries_.find(shard);
  return found != entries_.end() && found->second.found == wanted;
}

} // namespace burrow::partitioning
