#include "node/admin/survey/survey.hpp"

#include "cluster/routing/summary_sum.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <algorithm>
#include <set>
#include <tuple>

namespace burrow {
namespace {

auto account_and_name(const surveyed_queue& queue) { return std::tie(queue.account, queue.name()); }

/// A sum is only as current as its oldest part.
void add_partition(surveyed_queue& sum, const surveyed_queue& part) {
  partitioning::add_stats(sum.stats, part.stats);
  sum.read_at = std::min(sum.read_at, part.read_at);
  sum.minute_full_at = std::max(sum.minute_full_at, part.minute_full_at);
  sum.has_details = sum.has_details && part.has_details;
  sum.is_outdated = sum.is_outdated || part.is_outdated;
  sum.is_silent = sum.is_silent || part.is_silent;
  sum.oldest_is_dead_letter = sum.oldest_is_dead_letter || part.oldest_is_dead_letter;
  sum.oldest_never_expires = sum.oldest_never_expires || part.oldest_never_expires;
  sum.oldest_attempts = std::max(sum.oldest_attempts, part.oldest_attempts);
  sum.evicted_until = std::max(sum.evicted_until, part.evicted_until);
}

} // namespace

bool surveyed_queue::is_gone() const {
  const auto& listed = stats.summary;
  return !listed.discards.empty() && !listed.has_settings && messages() + listed.subscriptions + listed.schedules == 0;
}

duration surveyed_queue::waited(instant now) const {
  const instant since = stats.summary.oldest_visible_since;
  return stats.summary.visible == 0 || since == no_instant || since > now ? duration{0} : now - since;
}

duration surveyed_queue::waited_for_workers(instant now) const {
  const auto& since = stats.groups.backlog_since;
  if (!since) return waited(now);
  return *since == no_instant ? duration{0} : std::clamp(now - *since, duration{0}, waited(now));
}

std::uint64_t surveyed_queue::runnable() const {
  const auto& counts = stats.summary;
  if (settings.take_paused || is_topic()) return counts.claimed;
  const std::uint64_t jobs = counts.claimed + counts.visible - std::min(counts.blocked, counts.visible);
  return settings.max_claimed == 0 ? jobs : std::min(jobs, std::max(settings.max_claimed, counts.claimed));
}

double surveyed_queue::rise() const {
  const auto& minute = stats.last_minute;
  const auto removed = minute.deleted + minute.expired + minute.dead;
  return is_topic() ? 0 : static_cast<double>(minute.inserted) - static_cast<double>(removed);
}

void mark_dead_letter_queues(queue_list& all) {
  std::set<queue_ref> holders;
  for (const auto& source : all) {
    const auto& rules = source.settings;
    if (!rules.dead_letters.empty()) holders.insert({source.account, rules.dead_letters});
    if (rules.target && !rules.target->dead_letter.empty()) holders.insert({source.account, rules.target->dead_letter});
  }
  for (auto& queue : all) queue.keeps_dead_letters = !holders.empty() && holders.contains(queue.ref());
}

queue_list join_partitions(const queue_list& parts) {
  queue_list sums;
  for (auto next = parts.begin(); next != parts.end();) {
    const auto is_other = [&](const surveyed_queue& part) { return account_and_name(part) != account_and_name(*next); };
    const auto end = std::find_if(next, parts.end(), is_other);
    const auto home =
        std::ranges::min_element(next, end, {}, [](const auto& part) { return part.summary().partition; });
    sums.push_back(*home);
    for (; next != end; ++next)
      if (next != home) add_partition(sums.back(), *next);
  }
  return sums;
}

const surveyed_queue* survey::find(const queue_ref& name) const {
  const auto key = std::tie(name.tenant, name.queue);
  const auto found = std::ranges::lower_bound(*queues, key, {}, account_and_name);
  return found != queues->end() && account_and_name(*found) == key ? &*found : nullptr;
}

const surveyed_queue* survey::dead_letter_queue_of(const surveyed_queue& source) const {
  if (source.hides_dead_letters) return nullptr;
  auto [name, is_default] = dead_letter_target_of(source.name(), source.settings.dead_letters);
  const auto* const holder = find({source.account, std::move(name)});
  if (holder == nullptr || !is_default) return holder;
  const bool copies_to_queue = source.settings.target && !source.settings.target->is_url; // it rejects nothing
  return holder->oldest_is_dead_letter && holder->messages() > 0 && !copies_to_queue ? holder : nullptr;
}

std::vector<const surveyed_queue*> survey::deliveries_of(const surveyed_queue& source) const {
  std::vector<const surveyed_queue*> found;
  if (source.summary().subscriptions == 0) return found;
  const std::string prefix = source.name() + '@';
  for (auto next = std::ranges::lower_bound(*queues, std::tie(source.account, prefix), {}, account_and_name);
       next != queues->end() && next->account == source.account && next->name().starts_with(prefix); ++next)
    if (next->summary().is_delivery_queue && next->name().size() == prefix.size() + queue::subscription_id_bytes)
      found.push_back(&*next);
  return found;
}

} // namespace burrow
