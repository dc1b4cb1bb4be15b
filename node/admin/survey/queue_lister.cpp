#include "node/admin/survey/queue_lister.hpp"

#include "cluster/replica/time/clock_steps.hpp"
#include "node/admin/common/list_cursor.hpp"
#include "node/admin/survey/queue_details.hpp"
#include "node/admin/survey/queue_selection.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace burrow {
namespace {

/// A replica does nothing else while it reads a page.
constexpr std::uint32_t listed_queues_per_page = 200, listed_accounts_per_page = 500;
/// A shard can change without a command: a follower may get a snapshot, and time alone moves a series.
constexpr duration listing_age_max = std::chrono::seconds(60);
/// Attempts and settings need not show in a listing, so the details of a changed shard are read again: at once if it
/// has few queues, and otherwise after this long.
constexpr duration details_age_max = std::chrono::seconds(30);
/// The series of an overloaded shard stay for this long, because an autoscaler takes missing ones for empty queues.
constexpr duration silent_shard_kept = std::chrono::minutes(5);
/// A busy queue is often empty. Its series stay for this long, so that they do not come and go between scrapes.
constexpr duration empty_queue_kept = std::chrono::minutes(10);

bool is_listed_before(const surveyed_queue& a, const surveyed_queue& b) {
  if (const int order = a.account.compare(b.account); order != 0) return order < 0;
  if (const int order = a.name().compare(b.name()); order != 0) return order < 0;
  return a.shard < b.shard;
}

/// A merge sort, because each page is in order already.
void sort_records(std::vector<surveyed_queue*>& records) {
  std::stable_sort(records.begin(), records.end(),
                   [](const auto* a, const auto* b) { return is_listed_before(*a, *b); });
}

/// A refused insert changes a verdict, usually without a command.
std::uint64_t changes_of(const replica_status& replica) { return replica.commands_applied + replica.inserts_refused; }

bool needs_reading(const surveyed_queue& queue) { return !queue.has_details || queue.is_outdated || queue.is_active(); }

bool has_same_counts(const queue::queue_summary& a, const queue::queue_summary& b) {
  return std::tie(a.visible, a.delayed, a.claimed, a.moving, a.bytes, a.blocked) ==
         std::tie(b.visible, b.delayed, b.claimed, b.moving, b.bytes, b.blocked);
}

/// Gives a record from a listing the details of its predecessor.
void keep_details(surveyed_queue& listed, const surveyed_queue& previous) {
  auto& summary = listed.stats.summary;
  const auto& before = previous.summary();
  const bool has_changed = !has_same_counts(summary, before);
  listed.is_outdated = previous.is_outdated || has_changed;
  listed.kept_until = std::max(listed.kept_until, previous.kept_until);
  listed.active_until = std::max(listed.active_until, previous.active_until);
  if (!previous.has_details || summary.has_settings != before.has_settings) return;

  // These two members of the summary are details too.
  summary.rate_due = before.rate_due;
  if (!has_changed || (summary.visible > 0 && before.oldest_visible_since > summary.oldest_visible_since))
    summary.oldest_visible_since = before.oldest_visible_since;
  queue::stats_answer stats = previous.stats;
  stats.summary = std::move(summary);
  listed.stats = std::move(stats);
  listed.settings = previous.settings;
  listed.read_at = previous.read_at;
  listed.minute_full_at = previous.minute_full_at;
  listed.oldest_is_dead_letter = previous.oldest_is_dead_letter;
  listed.oldest_never_expires = previous.oldest_never_expires;
  listed.oldest_attempts = previous.oldest_attempts;
  listed.evicted_until = previous.evicted_until;
  listed.has_details = true;
}

/// The record of a queue that its shard no longer lists.
surveyed_queue emptied_queue(const surveyed_queue& previous) {
  surveyed_queue emptied = unread_queue(previous.ref(), previous.shard);
  emptied.stats.summary.partition = previous.summary().partition;
  emptied.stats.summary.partitions = previous.summary().partitions;
  emptied.stats.last_minute = previous.stats.last_minute;
  emptied.kept_until = previous.kept_until;
  emptied.active_until = previous.active_until;
  return emptied;
}

std::vector<surveyed_queue*> pointers_to(queue_list& records) {
  std::vector<surveyed_queue*> pointers;
  pointers.reserve(records.size());
  for (auto& record : records) pointers.push_back(&record);
  return pointers;
}

} // namespace

account_total& account_total::operator+=(const account_total& more) {
  visible += more.visible;
  delayed += more.delayed;
  claimed += more.claimed;
  bytes += more.bytes;
  queues += more.queues;
  records += more.records;
  return *this;
}

struct queue_lister::pass {
  struct shard_listing {
    std::optional<std::uint64_t> commands_applied{};
    queue_list queues{};
    std::map<tenant_id, account_total> accounts{};
    std::map<tenant_id, account_holdings> holdings{};
    std::set<queue_ref> failing{}, active{}; ///< those that no page has had yet
  };

  clock_reading now;
  const stop_test& should_stop;
  list_cursor cursor;
  std::map<shard_id, shard_listing> listings{}; ///< of the changed shards; later, of those among them that responded
  std::set<std::pair<tenant_id, shard_id>> requested{};
  std::size_t queue_count = 0;
};

std::shared_ptr<const survey> queue_lister::list(const stop_test& should_stop) {
  pass current{options_.clock(), should_stop, list_cursor(shards_)};
  if (!find_changed_shards(current)) return nullptr;
  const bool is_unchanged = current.listings.empty() && previous_.calm;
  const bool was_too_large = should_stop(previous_.queues->size());
  if (!was_too_large) list_shards(current);
  if (was_too_large || should_stop(current.queue_count)) {
    previous_ = {};
    states_.clear();
    accounts_.clear();
    holdings_.clear();
    return nullptr;
  }
  if (!is_unchanged) previous_ = finish(current);
  previous_.at = date_at(current.now);
  return std::make_shared<const survey>(previous_);
}

/// The date by which the shards go. It differs from this node's clock if that is wrong.
instant queue_lister::date_at(const clock_reading& own) const {
  const instant date = shard_date_ ? shard_date_->wall + (own.steady - shard_date_->steady) : own.wall;
  return clocks_agree(date, own.wall) ? own.wall : date;
}

/// A shard without a replica on this node always counts as changed.
bool queue_lister::find_changed_shards(pass& current) {
  const auto reported = shards_.local_replicas();
  if (!reported && is_local()) return false;
  const auto running = reported.value_or(shard_client::replica_map{});
  const bool dates_differ = date_at(current.now) != current.now.wall; // either may have been stepped
  if (dates_differ) shard_date_.reset();

  for (shard_id shard{1}; shard.value <= shards_.routing().shards; ++shard.value) {
    const auto found = running.find(shard);
    const bool leads = found != running.end() && found->second.leads;
    if (is_local() && !leads) {
      forget(shard);
      continue;
    }
    const shard_state& state = states_[shard];
    const auto applied = found == running.end() ? std::nullopt : std::optional(changes_of(found->second));
    const bool is_old = (is_local() || !leads) && state.listed_at + listing_age_max <= current.now.steady;
    if (!applied || applied != state.commands_applied || is_old || dates_differ)
      current.listings[shard].commands_applied = applied;
  }
  return true;
}

void queue_lister::forget(shard_id shard) {
  if (states_.erase(shard) > 0) previous_.calm = false;
  accounts_.erase(shard);
  holdings_.erase(shard);
}

// ---- 1. the listing

void queue_lister::list_shards(pass& current) {
  if (current.listings.empty()) return;
  queue::list_tenants all_accounts;
  all_accounts.limit = listed_accounts_per_page;
  all_accounts.include_empty = all_accounts.include_discards = true;
  // A scrape does not list empty queues, of which there may be many. The leader knows those that are in use.
  all_accounts.failing_queues_max = is_local() ? options_.limit : 0;
  for (const auto& [shard, listing] : current.listings) current.cursor.add(shard, all_accounts);
  read_pages(current);
  if (!is_local()) list_unnamed_accounts(current);

  for (const shard_id shard : current.cursor.failed()) {
    current.listings.erase(shard);
    states_[shard].commands_applied.reset();
    if (is_local() && states_[shard].listed_at + silent_shard_kept <= current.now.steady) forget(shard);
  }
  for (auto& [shard, listing] : current.listings) {
    states_[shard] = {listing.commands_applied, current.now.steady};
    accounts_[shard] = std::move(listing.accounts);
    holdings_[shard] = std::move(listing.holdings);
    for (const auto& name : listing.failing) listing.queues.emplace_back(unread_queue(name, shard)).has_failures = true;
    for (const auto& name : listing.active)
      listing.queues.emplace_back(unread_queue(name, shard)).active_until = current.now.steady + empty_queue_kept;
    if (is_local()) trim(listing.queues, current.now);
  }
}

/// Finds the empty queues of accounts that their shard did not name.
void queue_lister::list_unnamed_accounts(pass& current) {
  std::set<tenant_id> known, partitioned;
  for (const auto& [account, shard] : current.requested) known.insert(account);
  for (const auto& part : *previous_.parts) {
    known.insert(part.account);
    if (part.is_partitioned()) partitioned.insert(part.account);
  }
  for (const auto& account : known)
    for (const shard_id shard : placement::shards_of(account, shards_.routing())) request(current, shard, account);
  read_pages(current);

  // A partition can be on any shard, and has rates even while it is empty.
  for (const auto& [shard, listing] : current.listings)
    for (const auto& part : listing.queues)
      if (part.is_partitioned()) partitioned.insert(part.account);
  for (const auto& account : partitioned)
    for (const auto& [shard, listing] : current.listings) request(current, shard, account);
  read_pages(current);
}

/// Adds an account's queues to the cursor, once.
void queue_lister::request(pass& current, shard_id shard, const tenant_id& account) const {
  if (!current.listings.contains(shard) || current.cursor.failed().contains(shard)) return;
  if (!current.requested.emplace(account, shard).second) return;
  queue::list_queues queues{account, {}, {}, listed_queues_per_page};
  queues.include_empty = !is_local();
  queues.include_discards = true;
  current.cursor.add(shard, queues);
}

void queue_lister::read_pages(pass& current) {
  const auto on_accounts = [&](shard_id shard, const queue::tenants_answer& page) {
    current.listings.at(shard).failing.insert(page.failing_queues.begin(), page.failing_queues.end());
    current.listings.at(shard).active.insert(page.active_queues.begin(), page.active_queues.end());
    for (const auto& account : page.items) {
      current.queue_count += account.queues;
      if (is_local())
        current.listings.at(shard).holdings[account.name] = {account.queues, account.messages, account.bytes};
      request(current, shard, account.name);
    }
  };
  const auto on_queues = [&](shard_id shard, const tenant_id& account, const queue::queues_answer& page) {
    shard_date_ = {options_.clock().steady, page.now};
    add_page(current, shard, account, page);
  };
  while (!current.cursor.is_done() && !current.should_stop(current.queue_count))
    current.cursor.advance({on_accounts, on_queues});
}

void queue_lister::add_page(pass& current, shard_id shard, const tenant_id& account,
                            const queue::queues_answer& page) const {
  auto& listing = current.listings.at(shard);
  for (const auto& summary : page.items) {
    auto& record = listing.queues.emplace_back();
    record.account = account;
    record.shard = shard;
    record.stats.summary = summary;
    // A listing has only this estimate.
    record.stats.summary.oldest_visible_since = summary.visible > 0 ? summary.oldest_created : no_instant;
    record.has_failures = !listing.failing.empty() && listing.failing.erase(record.ref()) > 0;
    if (!listing.active.empty() && listing.active.erase(record.ref()) > 0)
      record.active_until = current.now.steady + empty_queue_kept;
    if (!is_local() || record.messages() == 0) continue;
    record.kept_until = current.now.steady + empty_queue_kept;
    const std::uint64_t queues = summary.partition == 0 ? 1 : 0;
    listing.accounts[account] += {summary.visible, summary.delayed, summary.claimed, summary.bytes, queues, 1};
  }
  if (is_local() && listing.queues.size() > 3 * options_.limit) trim(listing.queues, current.now);
}

/// Keeps the records of one shard that could get series, whatever the other shards hold.
void queue_lister::trim(queue_list& records, const clock_reading& now) const {
  if (records.size() <= options_.limit) return;
  auto sampled = pointers_to(records);
  sort_records(sampled);
  std::vector<const surveyed_queue*> discarding(sampled.begin(), sampled.end());
  choose_sampled(sampled, options_.limit, now.steady);
  choose_discarding(discarding, options_.limit, now.wall);
  std::set<const surveyed_queue*> chosen(sampled.begin(), sampled.end());
  chosen.insert(discarding.begin(), discarding.end());
  queue_list kept;
  kept.reserve(chosen.size());
  for (auto& record : records)
    if (chosen.contains(&record)) kept.push_back(std::move(record));
  records = std::move(kept);
}

// ---- 2. the records

survey queue_lister::finish(pass& current) {
  queue_list parts = merge(current);
  const bool all_responded = is_local() ? read_sampled(parts, current) : read_in_turn(parts, current);
  bool is_calm = true;
  for (const auto& part : parts) {
    if (!is_local() || part.is_sampled) is_calm = is_calm && !needs_reading(part);
    // The totals of an account must keep up with the series of its queues.
    if (part.is_silent || (part.is_sampled && part.is_active())) states_[part.shard].commands_applied.reset();
  }
  if (!is_local()) mark_dead_letter_queues(parts);
  survey next{.at = {},
              .complete = all_responded && current.cursor.failed().empty(),
              .calm = is_calm,
              .queues = std::make_shared<const queue_list>(std::move(parts))};
  if (!is_local() && std::ranges::any_of(*next.parts, &surveyed_queue::is_partitioned))
    next.queues = std::make_shared<const queue_list>(join_partitions(*next.parts));
  return next;
}

/// Merges the new listings into the previous records, in order.
queue_list queue_lister::merge(pass& current) const {
  std::vector<surveyed_queue*> listed;
  for (auto& [shard, listing] : current.listings)
    for (auto& record : listing.queues) listed.push_back(&record);
  sort_records(listed);

  const auto may_stay = [&](const surveyed_queue& part) {
    return part.is_sampled || !current.listings.contains(part.shard);
  };
  queue_list merged;
  merged.reserve(listed.size() + static_cast<std::size_t>(std::ranges::count_if(*previous_.parts, may_stay)));
  auto next = listed.begin();
  for (const auto& previous : *previous_.parts) {
    while (next != listed.end() && is_listed_before(**next, previous)) merged.push_back(std::move(**next++));
    if (next != listed.end() && !is_listed_before(previous, **next)) {
      keep_details(merged.emplace_back(std::move(**next++)), previous);
    } else if (current.listings.contains(previous.shard)) {
      const bool keeps_series =
          previous.is_sampled && current.now.steady < std::max(previous.kept_until, previous.active_until);
      if (keeps_series) merged.push_back(emptied_queue(previous));
    } else if (states_.contains(previous.shard)) {
      merged.emplace_back(previous).is_silent = current.cursor.failed().contains(previous.shard);
    }
  }
  while (next != listed.end()) merged.push_back(std::move(**next++));
  return merged;
}

// ---- 3. the details

bool queue_lister::read_in_turn(queue_list& parts, const pass& current) const {
  const instant now = date_at(current.now);
  const auto was_listed = [&](const surveyed_queue& part) { return current.listings.contains(part.shard); };
  const bool are_few = std::cmp_less_equal(std::ranges::count_if(parts, was_listed), options_.limit / 2);
  std::vector<surveyed_queue*> chosen;
  for (auto& part : parts) {
    part.is_outdated = part.is_outdated || part.is_active();
    const bool may_differ = was_listed(part) && (are_few || part.read_at + details_age_max <= now);
    if (!part.is_silent && (needs_reading(part) || may_differ)) chosen.push_back(&part);
  }
  choose_for_reading(chosen, options_.limit);
  return read_queue_details(shards_, chosen, options_.has_deny_policy);
}

bool queue_lister::read_sampled(queue_list& parts, const pass& current) const {
  for (auto& part : parts) {
    part.is_sampled = false;
    part.is_outdated = part.is_outdated || current.listings.contains(part.shard);
  }
  auto chosen = pointers_to(parts);
  choose_sampled(chosen, options_.limit, current.now.steady);
  for (auto* const part : chosen) part->is_sampled = true;
  std::erase_if(chosen, [](const surveyed_queue* part) { return part->is_silent || !needs_reading(*part); });
  const bool all_responded = read_queue_details(shards_, chosen);
  for (auto* const part : chosen) {
    const bool is_light = part->messages() == 0 && !part->has_failures && part->kept_until <= current.now.steady;
    if (part->is_active() && !is_light) part->kept_until = current.now.steady + empty_queue_kept;
    // The former partitions of a deleted queue would all have the labels of its home.
    if (part->messages() == 0 && !part->is_partitioned() && part->shard != shards_.home_of(part->ref())) {
      part->is_sampled = part->has_failures = false;
      part->kept_until = part->active_until = {};
    }
  }
  return all_responded;
}

} // namespace burrow
