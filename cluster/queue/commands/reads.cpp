// Queries. What is due is worked off first, on a draft that is thrown away: so a read sees exactly what the next entry
// would, by the same code, and changes nothing.
#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/ending_list.hpp"
#include "cluster/queue/commands/job_lookup.hpp"
#include "cluster/queue/commands/message_list.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/partitions/layout_changes.hpp"
#include "cluster/queue/commands/partitions/revision_check.hpp"
#include "cluster/queue/commands/parts/parents.hpp"
#include "cluster/queue/commands/parts/part_list.hpp"
#include "cluster/queue/commands/parts/tally_upkeep.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/schedules/schedules.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/commands/subscriptions/originals.hpp"
#include "cluster/queue/commands/subscriptions/views.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/takes/named_claims.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/rate_limit.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

answer read_queue(work& txn, queue_state& queue, const list_messages& request) {
  return read_messages(txn, queue, request);
}

answer read_queue(work& w, queue_state& q, const get_message& what) {
  message_answer a;
  a.now = w.now();
  if (auto h = find(w, q, what.id)) a.item = as_seen(q.record, std::move(h->item()), w.now());
  if (a.item) a.group = wait_of_group(w, q, a.item->attributes.group);
  a.queue_exists = q.exists();
  return a;
}

answer read_queue(work& w, queue_state& q, const get_claim& what) { return read_named_claim(w, q, what.claim); }

answer read_queue(work& txn, queue_state& queue, const get_jobs& request) { return read_jobs(txn, queue, request); }
answer read_queue(work& txn, queue_state& queue, const list_endings& request) {
  return read_endings(txn, queue, request);
}

answer read_queue(work& txn, queue_state& queue, const list_parts& request) { return read_parts(txn, queue, request); }
answer list(work& txn, const list_tallies& request) { return read_tallies(txn, request); }
answer list(work& txn, const check_parents& request) { return read_parents(txn, request); }

/// In a `fair` queue, a take can get several messages of each group in line, although all but the first are `behind`.
bool has_fair_groups_in_line(const queue_record& queue) {
  return queue.rules.grouping() == group_mode::fair && queue.groups.behind > 0 && queue.takeable() > 0;
}

/// The most that takes can get of the messages that are `behind` the first ones of this many `fair` groups.
std::uint64_t takeable_followers_max(const queue_record& queue, std::uint64_t groups) {
  const std::uint64_t limit = queue.rules.max_group_claimed.value_or(0);
  if (limit == 0) return groups == 0 ? 0 : queue.groups.behind;
  return std::min(std::min(groups, queue.groups.behind) * (limit - 1), queue.groups.behind);
}

/// Needs only the record. For a `fair` queue that has something to take, it is a lower bound.
std::uint64_t blocked_at_least(const queue_record& queue) {
  return queue.groups.behind - (has_fair_groups_in_line(queue) ? takeable_followers_max(queue, queue.ready) : 0);
}

/// The most that takes can get of the followers of a `fair` group in line. It counts up to `keys_left` of their keys.
std::uint64_t takeable_followers(work& txn, const queue_record& queue, const std::string& name,
                                 std::size_t& keys_left) {
  const group_record& group = txn.groups().open(key::message_group(queue.number, group_mode::fair, name));
  const std::uint64_t limit = queue.rules.max_group_claimed.value_or(0);
  const std::uint64_t room = limit == 0 ? queue.groups.behind : limit - std::min(limit, group.claimed + 1);
  const std::uint64_t named = group.ahead.size();
  if (!group.followers || named >= room) return std::min(named, room);
  if (keys_left == 0) return room;
  const auto page = txn.state().scan({.from = key::follower(queue.number, group_mode::fair, name, group.next),
                                      .to = key::follower(queue.number, group_mode::fair, name, place_end),
                                      .order = direction::ascending,
                                      .items_max = std::min<std::size_t>(keys_left, room - named)});
  keys_left -= page.items.size();
  return page.complete ? named + page.items.size() : room;
}

/// Improves on blocked_at_least() by examining the front of the line. No group counts its visible messages, so takes
/// are assumed to get whatever it does not examine.
std::uint64_t count_blocked(work& txn, const queue_record& queue) {
  constexpr std::size_t groups_max = 64, follower_keys_max = 1000;
  const bool has_limits = queue.rules.max_group_claimed.value_or(0) > 0 || queue.group_timers.has_waiting();
  if (!has_fair_groups_in_line(queue) || !has_limits) return blocked_at_least(queue);
  const auto line = txn.state().scan({.from = key::ready(queue.number, 0, {}),
                                      .to = key::ready(queue.number, 0, place_end),
                                      .order = direction::ascending,
                                      .items_max = groups_max});
  std::uint64_t followers = takeable_followers_max(queue, queue.ready - line.items.size());
  std::size_t keys_left = follower_keys_max;
  // After a miss the loop continues, so that all groups load together.
  for (const auto& [ready_key, group] : line.items)
    if (!group.empty()) followers += takeable_followers(txn, queue, group, keys_left);
  return queue.groups.behind - std::min(followers, queue.groups.behind);
}

queue_summary summary_of(const queue_state& q, instant now) {
  queue_summary s;
  s.name = q.ref.queue;
  s.visible = q.record.visible;
  s.delayed = q.record.delayed;
  s.claimed = q.record.claimed;
  // A dead letter for this shard has arrived only in this read's draft, so reads of its target do not show it yet.
  s.moving = std::max(q.record.moves.moving, q.before.moves.moving + q.did.dead);
  s.blocked = blocked_at_least(q.record);
  s.bytes = q.record.bytes;
  s.has_settings = q.record.has_settings();
  s.is_delivery_queue = q.record.fanout.is_delivery;
  if (s.is_delivery_queue) s.delivery = health_of(q.record);
  if (q.record.rules.is_topic()) s.topic = q.record.incarnation.topic;
  s.schedules = static_cast<std::uint32_t>(q.record.schedules.count);
  s.subscriptions = static_cast<std::uint32_t>(std::ranges::count(q.record.fanout.subscribers, false, is_closed));
  s.only_feeds_subscriptions = s.subscriptions > 0 && only_feeds_subscriptions(q.record);
  const queue_partition& own = q.record.partition;
  s.partition = own.index;
  s.partitions = static_cast<std::uint8_t>(own.layout.partitions());
  s.keyed = own.layout.keyed;
  s.layout_revision = own.layout.revision;
  s.endings = totals_of_endings(q.record, now);
  // Before version_discards only this read's own are known here.
  s.discards = q.record.discards.counts.empty() ? q.discarded : q.record.discards.counts;
  return s;
}

void add_oldest(work& w, queue_state& q, queue_summary& s) {
  const auto oldest = walk(w, q, {.match_hidden = true, .page = 1}).next();
  if (!oldest) return;
  s.oldest_created = oldest->item().created;
  s.next_expiry = forecast_expiry(q.record, oldest->item());
  // A long delay or an unlimited ttl at the front must not hide the messages behind it.
  if (q.record.visible == 0 || (oldest->item().is_visible(w.now()) && !s.next_expiry.empty())) return;
  if (const auto visible = walk(w, q, {.page = 1}).next())
    s.next_expiry.merge(forecast_expiry(q.record, visible->item()));
}

/// A message that was visible from its insert on has waited longer than those behind it, so the search ends there. One
/// that was hidden says nothing about them.
instant longest_visible_since(work& w, queue_state& q) {
  constexpr int examined_max = 64;
  instant earliest = no_instant;
  walk visible(w, q, {.page = 1});
  for (int examined = 0; examined < examined_max; ++examined) {
    const auto loaded = visible.next();
    if (!loaded) break;
    const instant created = loaded->item().created, since = std::max(created, loaded->now.visible_since);
    earliest = earlier(earliest, since);
    if (since == created) break;
  }
  return earliest;
}

void add_ages(work& w, queue_state& q, queue_summary& s) {
  add_oldest(w, q, s);
  if (q.record.visible > 0) s.oldest_visible_since = longest_visible_since(w, q);
}

answer read_queue(work& w, queue_state& q, const queue_stats&) {
  stats_answer a;
  a.now = w.now();
  a.summary = summary_of(q, w.now());
  if (q.exists()) {
    add_ages(w, q, a.summary); // removes expired ones on its way, so the counts come after it
    const auto ages = a.summary;
    a.summary = summary_of(q, w.now());
    a.summary.oldest_created = ages.oldest_created;
    a.summary.oldest_visible_since = ages.oldest_visible_since;
    a.summary.next_expiry = ages.next_expiry;
    a.summary.blocked = count_blocked(w, q.record);
  }
  if (const duration wait = rate_wait(q.record, w.now()); wait.count() > 0) a.summary.rate_due = w.now() + wait;
  a.groups = waits_of_groups(w, q, a.summary.oldest_visible_since);
  a.retrying = q.record.retrying;
  a.republished = q.record.republished;
  a.setbacks = setbacks_of(w, q);
  a.parts = summarize_parts(w, q);
  a.queue_exists = q.exists();
  return a;
}

/// Turns "maybe" into a time, if the rate is used up.
void apply_rate(look_answer& seen, const queue_record& queue, instant now) {
  seen.allowed = std::min(rate_allowance(queue, now), queue.takeable());
  seen.rate_wait = rate_wait(queue, now);
  seen.maybe = seen.rate_wait.count() == 0;
  if (!seen.maybe) seen.next_visible = now + seen.rate_wait;
}

/// For a queue that has nothing to take. The shard's own clock entries come too late for a rate with a burst of 1.
void expect_group_return(look_answer& seen, const queue_record& queue, instant now) {
  const instant due = queue.group_timers.next_return(now);
  if (due == no_instant || queue.groups.behind == 0 || earlier(seen.next_visible, due) != due) return;
  seen.maybe = due <= now;
  seen.next_visible = seen.maybe ? no_instant : due;
  seen.rate_wait = std::max(due - now, duration{0});
}

answer read_queue(work& w, queue_state& q, const look& what) {
  look_answer a;
  const queue_record& r = q.record;
  // A message whose ttl runs out lets go what it holds back of its group.
  const instant due = earlier(r.ttl_due, r.group_due);
  const instant next = r.group_due == no_instant || r.groups.behind > 0 ? due : r.group_due;
  const bool hidden = r.claimed + r.delayed > 0;
  a.queue_exists = q.exists();
  a.remembered = is_remembered(w, q, what.idempotency_key);
  a.has_former_keys = r.partition.former_keys_expire > w.now();
  // A take from a paused queue or a topic must get an error, not an empty result.
  a.maybe = r.takeable() > 0 || r.rules.refuses_takes() || (hidden && what.match_hidden) ||
            (hidden && r.group_due != no_instant && r.group_due <= w.now()) ||
            (r.groups.behind > 0 && next != no_instant && next <= w.now()) || a.remembered;
  if (!a.maybe && hidden) a.next_visible = next;
  if (!a.maybe) expect_group_return(a, r, w.now());
  // Not every take that matches hidden messages counts towards the rate.
  if (a.maybe && r.rules.has_rate() && !what.match_hidden && !a.remembered && !r.rules.refuses_takes())
    apply_rate(a, r, w.now());
  return a;
}

answer read_queue(work& w, queue_state& q, const list_subscriptions& what) { return list_of(w, q, what); }
answer list(work& w, const list_shard_subscriptions& what) { return list_of(w, what); }

answer read_queue(work& txn, queue_state& queue, const list_schedules& request) {
  return read_schedules(txn, queue, request);
}
answer list(work& txn, const list_due_schedules& request) { return read_due_schedules(txn, request); }

answer list(work& w, const list_purges& what) { return read_purges(w, what); }
answer read_queue(work& w, queue_state& q, const list_tasks&) { return read_tasks(w, q); }
answer read_queue(work& w, queue_state& q, const get_task& what) { return read_task(w, q, what.task); }
answer read_queue(work& w, queue_state& q, const look_ahead& what) { return look_ahead_of(w, q, what.task); }
answer read_queue(work& w, queue_state& q, const names_taken& what) {
  names_answer a;
  for (const auto& name : what.names) a.taken.push_back(w.ok() && !is_free(w, q, name));
  if (const layout& all = q.record.partition.layout; all.is_partitioned() && w.version() >= version_arrivals)
    std::ranges::remove_copy(all.shards, std::back_inserter(a.other_partitions), w.shard());
  return a;
}

answer list(work& w, const list_leaving& what) {
  leaving_answer a;
  const pair_record& pair = w.pair(what.to);
  a.done_below = pair.open > 0 ? pair.lowest : move_number{w.shard_state().life, pair.last + 1};
  const move_number from{what.after.life, what.after.number + 1};
  const auto page = w.state().scan({.from = key::leaving(what.to, from),
                                    .to = key::leaving(what.to, {~std::uint64_t{0}, ~std::uint64_t{0}}),
                                    .order = direction::ascending,
                                    .items_max = std::max<std::size_t>(what.limit, 1)});
  if (!w.ok()) return a;
  std::uint64_t bytes = 0;
  a.more = !page.complete;
  for (const auto& [key, value] : page.items) {
    auto m = decode_leaving(key::move_of(key), value);
    BURROW_ASSERT(m);
    bytes += m->moved.what.body.size;
    if (!a.items.empty() && bytes > what.bytes_max) {
      a.more = true;
      break;
    }
    m->moved.is_copy = w.version() >= version_arrivals && m->is_copy();
    a.items.push_back(std::move(m->moved));
  }
  return a;
}

answer read_queue(work& w, queue_state& q, const get_settings&) {
  const layout& own = q.record.partition.layout;
  const bool is_deleted =
      !q.record.has_settings() && !q.exists() && w.version() >= version_0_5 && is_deletion_remembered(w.state(), q.ref);
  return settings_answer{settings_of(w, q), q.record.settings_revision, own, own.is_partitioned() && is_blank(w, q),
                         is_deleted};
}

bool is_listed(const queue_record& r, const list_queues& what) {
  if (what.include_discards && !r.discards.counts.empty()) return true;
  if (what.include_discards && r.incarnation.topic != topic_counts{}) return true;
  return r.messages() > 0 ||
         (what.include_empty &&
          (r.has_settings() || r.fanout.is_used() || r.schedules.count > 0 || r.tallies.count > 0)) ||
         (what.include_tombstones && r.partition.has_layout());
}

bool has_only_discards(std::string_view stored_queue) {
  const auto record = decode_queue(stored_queue);
  return record && !record->is_in_use() && !record->partition.has_layout() && !record->fanout.is_used();
}

// Queues and tenants are counted with what is due taken off, as far as the bound of one entry goes.
answer list(work& w, const list_queues& what) {
  queues_answer a;
  a.now = w.now();
  if (!is_name(what.tenant)) return a;
  a.wide = is_wide(w, what.tenant);
  const std::string all = key::queue({what.tenant, what.prefix});
  std::string from = all;
  if (!what.after.empty()) from = std::max(from, key::queue({what.tenant, what.after}) + '\0');
  std::string to = all;
  while (!to.empty() && static_cast<unsigned char>(to.back()) == 0xFF) to.pop_back();
  to.back() = static_cast<char>(to.back() + 1);
  const std::size_t limit = std::max<std::size_t>(what.limit, 1);
  for (bool complete = false; !complete;) {
    const auto page = w.state().scan(
        {.from = from, .to = to, .order = direction::ascending, .items_max = std::min<std::size_t>(limit + 1, 256)});
    if (!w.ok()) return a;
    for (const auto& [key, bytes] : page.items) {
      from = key + '\0';
      if (!what.include_discards && has_only_discards(bytes)) continue; // an account can have thousands of them
      queue_state& q = w.open(key::queue_of(key));
      if (what.skips_delivery_queues && q.record.fanout.is_delivery) continue;
      if (w.budget() > 0) work_off(w, q, w.budget());
      if (!w.ok()) return a;
      if (!is_listed(q.record, what)) continue;
      if (a.items.size() == limit) {
        a.more = true;
        return a;
      }
      a.items.push_back(summary_of(q, w.now()));
      if (w.budget() > 0) add_oldest(w, q, a.items.back());
      if (!w.ok()) return a;
    }
    complete = page.complete;
  }
  return a;
}

answer list(work& w, const list_tenants& what) {
  tenants_answer a;
  work_off_shard(w, limits::entry_messages_max);
  std::string from = key::tenant(what.prefix);
  if (!what.after.empty()) from = std::max(from, key::tenant(what.after) + '\0');
  const std::size_t limit = std::max<std::size_t>(what.limit, 1);
  for (bool complete = false; !complete && w.ok();) {
    const auto page = w.state().scan({.from = from,
                                      .to = key::family_end(key::tenant_family),
                                      .order = direction::ascending,
                                      .items_max = std::min<std::size_t>(limit + 1, 256)});
    for (const auto& [key, bytes] : page.items) {
      const tenant_id name = key.substr(1);
      if (name.compare(0, what.prefix.size(), what.prefix) != 0) return a;
      from = key + '\0';
      const tenant_record held = w.usage(name);
      const bool lists_discards = what.include_discards && held.discarding_queues > 0;
      if (held.messages == 0 && (held.queues == 0 || !what.include_empty) && !lists_discards) continue;
      if (a.items.size() == limit) {
        a.more = true;
        return a;
      }
      a.items.push_back({name, held.queues, held.messages, held.bytes, held.subscriptions, held.schedules});
    }
    complete = page.complete;
  }
  return a;
}

answer list(work& w, const tenant_total& what) {
  tenants_answer a;
  a.wide = is_wide(w, what.tenant);
  const tenant_record held = w.usage(what.tenant);
  if (held != tenant_record{.discarding_queues = held.discarding_queues})
    a.items.push_back({what.tenant, held.queues, held.messages, held.bytes, held.subscriptions, held.schedules});
  return a;
}

answer list(work& w, const registry_get& what) {
  registry_answer a;
  std::string from = key::registry(what.prefix);
  for (bool complete = false; !complete && w.ok();) {
    auto page = w.state().scan({.from = from,
                                .to = key::family_end(key::registry_family),
                                .order = direction::ascending,
                                .items_max = 64,
                                .is_kept = true});
    for (auto& [key, value] : page.items) {
      from = key + '\0';
      if (key.compare(1, what.prefix.size(), what.prefix) != 0) return a;
      a.items.emplace_back(key.substr(1), std::move(value));
    }
    complete = page.complete;
  }
  return a;
}

template <class Query>
concept shard_query = requires(work& txn, const Query& request) {
  list(txn, request);
};

/// Whether the query first processes the queue's due deadlines. A `look` must be cheap, and says "maybe" instead.
/// A lookup decides by the queue's settings (job_lookup.hpp).
constexpr bool
needs_deadlines(const one_of<list_messages, get_message, get_claim, queue_stats, look_ahead, names_taken> auto&) {
  return true;
}
constexpr bool needs_deadlines(const one_of<look, get_settings, list_tasks, get_task, list_subscriptions,
                                            list_schedules, get_jobs, list_endings, list_parts> auto&) {
  return false;
}

template <class Query>
answer dispatch_query(work& txn, const query& request, const Query& operation) {
  if constexpr (shard_query<Query>) {
    return list(txn, operation);
  } else {
    queue_state absent;
    queue_state& queue = is_valid(request.queue) ? txn.open(request.queue) : absent;
    if (txn.ok() && involves_layout(queue.record.partition, request.revision))
      if (auto mismatch = find_mismatch(queue.record.partition, request)) return *std::move(mismatch);
    if (needs_deadlines(operation) && txn.ok()) work_off(txn, queue, limits::entry_messages_max);
    if (!txn.ok()) return {};
    return read_queue(txn, queue, operation);
  }
}

} // namespace

std::size_t budget_of(const query& request) {
  const auto* listing = std::get_if<list_messages>(&request.what);
  if (listing == nullptr) return limits::entry_messages_max;
  const bool filters = !listing->match_meta.empty() || listing->filter != message_filter{};
  return listing->examine_max + (filters ? 0 : limits::entry_messages_max);
}

answer run_query(work& txn, const query& request) {
  return std::visit([&](const auto& operation) { return dispatch_query(txn, request, operation); }, request.what);
}

} // namespace burrow::queue
