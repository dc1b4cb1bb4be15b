#include "node/admin/metrics/queue_sampler.hpp"

#include "node/admin/common/list_cursor.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/admin/survey/queue_details.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

/// Time alone can change a queue without a log entry, for example when a message expires.
constexpr duration shard_listing_age_max = std::chrono::seconds(60);
/// An overloaded shard may not respond. Its previous figures are kept for this long, because missing series would look
/// like empty queues to an autoscaler.
constexpr duration silent_shard_kept = std::chrono::minutes(5);
/// A busy queue is often empty. Its series stay for this long, so that they do not come and go between scrapes.
constexpr duration empty_queue_kept = std::chrono::minutes(10);
/// A replica does nothing else while it reads a page.
constexpr std::uint32_t sampled_page_items = 200;

void trim_queues(std::vector<queue_figures>& queues, std::size_t most) {
  if (queues.size() <= most) return;
  std::vector<queue_figures*> selected;
  for (auto& one : queues) selected.push_back(&one);
  select_queues(selected, most);
  std::vector<queue_figures> kept;
  for (auto* const one : selected) kept.push_back(std::move(*one));
  queues = std::move(kept);
}

void keep_emptied_queues(std::vector<queue_figures>& listed, const std::vector<queue_figures>& before, duration now) {
  std::set<queue_ref> names;
  for (auto& one : listed) {
    one.last_used = now;
    names.insert(one.name);
  }
  for (const auto& one : before)
    if (!names.contains(one.name) && now < one.last_used + empty_queue_kept)
      listed.push_back({.name = one.name, .shard = one.shard, .partition = one.partition, .last_used = one.last_used});
}

void reuse_details(queue_figures& figures, const std::vector<queue_figures>& before) {
  const auto previous = std::ranges::find(before, figures.name, &queue_figures::name);
  if (previous == before.end() || !previous->details.looked_into) return;
  static_cast<queue_details&>(figures.details) = previous->details;
  figures.details.oldest = figures.counts.visible > 0 ? previous->details.oldest : no_instant;
}

void add_listed_queues(shard_id shard, const tenant_id& account, const queue::queues_answer& page,
                       shard_figures& into) {
  for (const auto& summary : page.items) {
    const queue_ref name{account, summary.name};
    const std::string partition = summary.partitions > 1 ? std::to_string(summary.partition) : "";
    if (has_discard_series(summary, page.now + shard_listing_age_max))
      into.discards.push_back({name, shard, partition, summary.is_delivery_queue, summary.discards, summary.next_expiry,
                               summary.delivery, stored_counts::of(summary).messages(),
                               summary.topic.value_or(queue::topic_counts{})});
    const auto counts = stored_counts::of(summary);
    if (counts.messages() == 0) continue;
    into.queues.push_back({.name = name, .shard = shard, .partition = partition, .counts = counts});
    into.accounts[account] += counts;
  }
}

} // namespace

bool queue_sampler::is_current(const shard_status& shard, duration now) const {
  const auto cached = cache_.find(shard.shard);
  if (cached == cache_.end()) return false;
  const auto is_active = [](const queue_figures& one) {
    return one.details.minute != queue::activity{} || one.details.is_silent;
  };
  return cached->second.commands_applied == shard.replica.commands_applied &&
         now < cached->second.listed_at + shard_listing_age_max &&
         std::ranges::none_of(cached->second.figures.queues, is_active);
}

void queue_sampler::list(queue_sample& into, const job& self) const {
  list_cursor cursor(shards_);
  // An account whose queues are all empty may still have topics.
  const queue::list_tenants accounts{
      .after = {}, .prefix = {}, .limit = sampled_page_items, .include_empty = true, .include_discards = true};
  for (const auto& [shard, figures] : into) cursor.add(shard, accounts);
  const auto on_account = [&](shard_id shard, const queue::tenant_summary& account) {
    queue::list_queues queues{account.name, {}, {}, sampled_page_items};
    queues.include_discards = true;
    cursor.add(shard, queues);
  };
  const auto on_queues = [&](shard_id shard, const tenant_id& account, const queue::queues_answer& page) {
    auto& figures = into.at(shard);
    add_listed_queues(shard, account, page, figures);
    if (figures.queues.size() > 2 * most_.queues) trim_queues(figures.queues, most_.queues);
    if (figures.discards.size() > 2 * most_.queues) select_discards(figures.discards, most_.queues, clock_().wall);
  };
  while (!cursor.is_done() && !self.is_cancelled()) cursor.advance({on_account, on_queues});
  for (const shard_id shard : cursor.failed()) into.erase(shard);
}

void queue_sampler::read_details(const std::vector<queue_figures*>& queues) const {
  std::vector<surveyed_queue*> unread;
  for (auto* const one : queues) {
    if (one->details.looked_into) continue;
    one->details = unread_queue(one->name, one->shard);
    unread.push_back(&one->details);
  }
  read_queue_details(shards_, unread);
  for (auto* const one : queues) {
    if (one->details.is_silent) continue;
    one->counts = stored_counts::of(one->details);
    if (one->details.minute != queue::activity{}) one->last_used = clock_().steady;
  }
}

queue_sample queue_sampler::take(const node_status& own, const job& self) {
  const auto now = clock_().steady;
  std::map<shard_id, cached_shard> current;
  std::map<shard_id, std::uint64_t> applied;
  queue_sample listed;
  for (const auto& shard : own.shards) {
    if (!shard.running || !shard.replica.leads || shard.shard.value == 0) continue;
    applied[shard.shard] = shard.replica.commands_applied;
    if (is_current(shard, now))
      current.insert(cache_.extract(shard.shard));
    else
      listed.try_emplace(shard.shard);
  }
  list(listed, self);
  for (auto& [shard, figures] : listed) {
    keep_emptied_queues(figures.queues, cache_[shard].figures.queues, now);
    trim_queues(figures.queues, most_.queues);
    current[shard] = {std::move(figures), applied[shard], now};
  }
  for (auto& [shard, cached] : cache_)
    if (applied.contains(shard) && !current.contains(shard) && now < cached.listed_at + silent_shard_kept) {
      for (auto& one : cached.figures.queues) one.details.is_silent = true;
      current[shard] = std::move(cached);
    }
  auto before = std::exchange(cache_, std::move(current));

  queue_sample out;
  std::vector<queue_figures*> selected;
  std::vector<discard_figures> discards;
  for (auto& [shard, cached] : cache_) {
    discards.insert(discards.end(), cached.figures.discards.begin(), cached.figures.discards.end());
    out[shard].accounts = cached.figures.accounts;
    for (auto& one : cached.figures.queues) selected.push_back(&one);
  }
  select_queues(selected, most_.queues);
  if (!self.is_cancelled()) read_details(selected);
  for (auto* const one : selected) {
    if (!one->details.looked_into) reuse_details(*one, before[one->shard].figures.queues);
    out[one->shard].queues.push_back(*one);
  }
  select_discards(discards, most_.queues, clock_().wall);
  for (const auto& one : discards) out[one.shard].discards.push_back(one);
  limit_accounts(out, most_.accounts);
  return out;
}

} // namespace burrow
