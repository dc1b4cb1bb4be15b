#include "cluster/placement/votes.hpp"

#include <algorithm>
#include <limits>

namespace burrow::placement {
namespace {

/// A queue stays tracked, and one with `zone` keeps voting, for a minute after its last operation.
constexpr std::uint32_t active_windows = 6;
/// A queue with `zone` is remembered for ten minutes, so that doctor can still name it.
constexpr std::uint32_t zoned_windows = 60;

std::uint64_t sum_of(const auto& counts) {
  std::uint64_t out = 0;
  for (const auto& [key, count] : counts) out += count;
  return out;
}

std::uint32_t saturated(std::uint64_t count) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(count, std::numeric_limits<std::uint32_t>::max()));
}

} // namespace

vote_context vote_context_of(const std::vector<raft::member>& voters, const std::vector<node_entry>& nodes) {
  vote_context out;
  for (const auto& entry : nodes) out.node_zones.emplace(entry.node, entry.zone);
  for (const auto& voter : voters) {
    if (const auto* const entry = find(nodes, voter.node)) out.voter_zones.insert(entry->zone);
  }
  return out;
}

void vote_counter::count(const queue_ref& queue, node_id origin) {
  auto account = accounts_.find(queue.tenant);
  if (account == accounts_.end()) {
    if (entries_ >= vote_entries_max) return;
    account = accounts_.emplace(queue.tenant, account_entry{}).first;
    ++entries_;
  }
  auto& queues = account->second.queues;
  auto entry = queues.find(queue.queue);
  if (entry == queues.end()) {
    if (entries_ >= vote_entries_max || queues.size() >= account_queues_max) {
      ++account->second.untracked[origin];
      return;
    }
    entry = queues.emplace(queue.queue, queue_entry{}).first;
    ++entries_;
  }
  ++entry->second.counts[origin];
  entry->second.idle_windows = 0;
}

vote_counter::queue_entry* vote_counter::find_queue(const queue_ref& queue) {
  const auto account = accounts_.find(queue.tenant);
  if (account == accounts_.end()) return nullptr;
  const auto entry = account->second.queues.find(queue.queue);
  return entry == account->second.queues.end() ? nullptr : &entry->second;
}

std::vector<queue_ref> vote_counter::take_unread(std::size_t limit) {
  std::vector<queue_ref> out;
  for (auto& [tenant, account] : accounts_) {
    for (auto& [name, entry] : account.queues) {
      if (out.size() == limit) return out;
      if (entry.state != read_state::unread) continue;
      entry.state = read_state::reading;
      out.push_back({tenant, name});
    }
  }
  return out;
}

void vote_counter::set_zone(const queue_ref& queue, std::optional<zone_id> zone) {
  auto* const entry = find_queue(queue);
  if (entry == nullptr) return;
  entry->voted = entry->voted && entry->zone == zone;
  entry->zone = std::move(zone);
  // A read that a change overtook leaves the queue unread.
  if (entry->state == read_state::reading) entry->state = read_state::known;
}

void vote_counter::settings_changed(const queue_ref& queue) {
  if (auto* const entry = find_queue(queue)) entry->state = read_state::unread;
}

void vote_counter::advance(instant now, const vote_context& context) {
  if (!window_end_) window_end_ = now + vote_window;
  if (now < *window_end_) return;
  window_end_ = now + vote_window;
  tally window;
  for (auto& [tenant, account] : accounts_) {
    const auto own = close_account(account, context);
    const auto total = sum_of(own.votes);
    if (total == 0) continue;
    // A flood counts as one busy account, so it cannot take the leader away from another busy account.
    const auto limit = std::uint64_t{account_votes_max} * (context.weight ? context.weight(tenant) : 1);
    for (const auto& [zone, votes] : own.votes) window.votes[zone] += total > limit ? votes * limit / total : votes;
    window.by_setting.insert(own.by_setting.begin(), own.by_setting.end());
  }
  forget_idle();
  record(window, context);
}

vote_counter::tally vote_counter::close_account(account_entry& account, const vote_context& context) {
  tally out;
  const auto vote_by_origin = [&](const operations& counts) {
    if (!context.follow) return;
    for (const auto& [origin, count] : counts) {
      const auto node = context.node_zones.find(origin);
      if (node != context.node_zones.end() && context.voter_zones.contains(node->second))
        out.votes[node->second] += count;
    }
  };
  vote_by_origin(account.untracked);
  account.untracked.clear();
  for (auto& [name, entry] : account.queues) {
    entry.voted = entry.zone && context.voter_zones.contains(*entry.zone) && entry.idle_windows < active_windows;
    if (entry.voted) {
      // However quiet the queue is, it has enough votes to win an otherwise idle shard.
      out.votes[*entry.zone] += std::max<std::uint64_t>(sum_of(entry.counts), votes_to_win_min);
      out.by_setting.insert(*entry.zone);
    } else {
      vote_by_origin(entry.counts);
    }
    entry.counts.clear();
    ++entry.idle_windows;
    if (entry.state == read_state::reading) entry.state = read_state::unread;
  }
  return out;
}

void vote_counter::forget_idle() {
  for (auto& [tenant, account] : accounts_) {
    entries_ -= std::erase_if(account.queues, [](const auto& queue) {
      return queue.second.idle_windows >= (queue.second.zone ? zoned_windows : active_windows);
    });
  }
  entries_ -= std::erase_if(accounts_, [](const auto& account) { return account.second.queues.empty(); });
}

void vote_counter::record(const tally& window, const vote_context& context) {
  const auto total = sum_of(window.votes);
  // With one candidate there is nothing to win. Such wins would count as soon as the shard has voters elsewhere.
  const bool contested = context.voter_zones.size() > 1 && total >= votes_to_win_min;
  std::vector<zone_votes> next;
  for (const auto& zone : context.voter_zones) {
    const auto counted = window.votes.find(zone);
    const auto votes = counted == window.votes.end() ? 0 : counted->second;
    const auto* const known = find_votes(last_window_, zone);
    const auto before = known == nullptr ? zone_votes{} : *known;
    const bool won = contested && 3 * votes >= 2 * total;
    const bool has_half = votes > 0 && 2 * votes >= total;
    next.push_back({zone, saturated(votes), won ? before.wins + 1 : 0, has_half ? 0 : before.below_half + 1,
                    window.by_setting.contains(zone)});
  }
  last_window_ = std::move(next);
}

std::vector<zoned_queue> vote_counter::zoned_queues() const {
  std::vector<zoned_queue> out;
  for (const auto& [tenant, account] : accounts_) {
    for (const auto& [name, entry] : account.queues) {
      if (entry.zone) out.push_back({{tenant, name}, *entry.zone, entry.voted});
    }
  }
  return out;
}

} // namespace burrow::placement
