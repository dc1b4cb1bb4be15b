#include "node/admin/survey/queue_details.hpp"

#include "cluster/queue/types/compat/implied_rules.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

delivery_obstacle obstacle_of(const queue::subscription& record) {
  if (record.options.url.empty()) return delivery_obstacle::missing_queue;
  // A sender that cannot make any request reports why as the last attempt, but not as a recent one.
  const auto& last = record.last_attempt;
  const std::string last_error = last && last->status == 0 ? last->error : std::string{};
  if (last_error.empty() || std::ranges::count(record.recent_attempts, last_error, &queue::delivery_attempt::error) > 0)
    return delivery_obstacle::silent_url;
  return last_error.find("cannot be decrypted") != std::string::npos ? delivery_obstacle::unreadable_secrets
                                                                     : delivery_obstacle::forbidden_url;
}

std::shared_ptr<const delivery_target> surveyed_target(const queue::subscription& record) {
  const auto& options = record.options;
  const std::string rest = options.url.empty() ? options.url : options.url.substr(options.url.find("//") + 2);
  return std::make_shared<const delivery_target>(
      delivery_target{options.queue, options.dead_letter, rest.substr(0, rest.find_first_of("/?#")),
                      !options.url.empty(), !options.topic.filter.empty(), obstacle_of(record)});
}

/// SQS stores a tag as a label, or as a property if no label is left.
bool has_no_worker_mark(const queue::settings& stored) {
  for (const auto* const values : {&stored.labels, &stored.properties})
    if (const auto mark = values->find("workers"); mark != values->end()) return mark->second == "none";
  return false;
}

void take_settings(surveyed_queue& to, const queue::settings& stored) {
  const auto& rules = stored.rules;
  const bool refuses = rules.overflow != queue::overflow_rule::drop_oldest;
  to.settings.insert_paused = rules.pause_insert.value_or(false);
  to.settings.take_paused = rules.pause_take.value_or(false);
  to.settings.dead_letters = rules.dead_letter ? rules.dead_letter->queue : std::string{};
  to.settings.is_unattended = has_no_worker_mark(stored) && !rules.expected_wait_s;
  to.settings.has_group_rate = rules.has_group_rate();
  to.settings.expected_wait =
      rules.expected_wait_s ? std::optional(duration(std::chrono::seconds(*rules.expected_wait_s))) : std::nullopt;
  to.settings.max_messages = refuses ? rules.max_messages.value_or(0) : 0;
  to.settings.max_bytes = refuses ? rules.max_bytes.value_or(0) : 0;
  to.settings.max_claimed = rules.max_claimed.value_or(0);
  to.settings.keep_finished = std::chrono::seconds(rules.keep_finished_s.value_or(0));
  to.settings.keep_finished_bytes = rules.keep_finished_bytes.value_or(queue::keep_finished_bytes_default);
  if (!to.summary().is_delivery_queue)
    to.settings.needs_receivers = queue::dead_letter_behavior_of(rules, queue::version_oldest_served).needs_target;
}

void take_stats(surveyed_queue& to, queue::stats_answer stats) {
  stats.summary.name = to.name(); // the order of the records must not depend on a response
  to.read_at = stats.now;
  to.minute_full_at = stats.uncounted.count() > 0 ? stats.now + stats.uncounted : instant{};
  to.stats = std::move(stats);
}

void take_oldest(surveyed_queue& to, const queue::messages_answer& page) {
  const auto* const oldest = page.items.empty() ? nullptr : &page.items.front();
  to.oldest_is_dead_letter = oldest != nullptr && oldest->dead_letter.has_value();
  to.oldest_never_expires = oldest != nullptr && oldest->expires == no_instant;
  to.oldest_attempts = oldest != nullptr ? oldest->claims : 0;
}

/// The endings also reach back less far than keep_finished after that was set or raised, but are then seldom near their
/// limit. Each partition has its own share of the limit.
instant end_of_eviction(const surveyed_queue& part) {
  const auto& endings = part.summary().endings;
  const std::uint64_t limit = part.settings.keep_finished_bytes / std::max<std::uint64_t>(part.summary().partitions, 1);
  if (limit == 0 || endings.count == 0) return no_instant;
  const bool is_near_limit = endings.bytes + std::max(limit / 10, endings.bytes / endings.count) > limit;
  const instant end = endings.kept_since + part.settings.keep_finished;
  return is_near_limit && end > part.read_at ? end : no_instant;
}

void add_detail_queries(const surveyed_queue& one, std::vector<shard_read>& queries) {
  queue::list_messages oldest;
  oldest.limit = 1;
  oldest.match_hidden = true;
  queries.push_back({one.shard, {one.ref(), queue::queue_stats{}, queue::any_revision}});
  // The rules that name a dead-letter queue belong to its sources, which the caller may not know.
  queries.push_back({one.shard, {one.ref(), oldest, queue::any_revision}});
  if (one.summary().has_settings)
    queries.push_back({one.shard, {one.ref(), queue::get_settings{}, queue::any_revision}});
  if (!one.summary().is_delivery_queue) return;
  const queue_ref source = queue::source_of(one.ref()); // it is on the same shard
  const queue::list_subscriptions own{one.name().substr(source.queue.size() + 1)};
  queries.push_back({one.shard, {source, own, queue::any_revision}});
}

bool read_all_details(const shard_client& shards, queue_list& parts) {
  std::vector<surveyed_queue*> all;
  all.reserve(parts.size());
  for (auto& part : parts) all.push_back(&part);
  return read_queue_details(shards, all);
}

/// False if it did not respond. A default target is left out if it is empty, as most are.
bool add_dead_letter_queue(const shard_client& shards, const tenant_id& account, const dead_letter_target& target,
                           queue_list& parts) {
  if (target.queue.empty()) return true;
  const auto holder = shards.partitions_of({account, target.queue});
  if (!holder) return false;
  queue_list added;
  for (const shard_id shard : holder->shards) added.push_back(unread_queue(holder->name, shard));
  if (!read_all_details(shards, added)) return false;
  if (!target.is_default || std::ranges::any_of(added, [](const auto& part) { return part.messages() > 0; }))
    std::ranges::move(added, std::back_inserter(parts));
  return true;
}

} // namespace

surveyed_queue unread_queue(const queue_ref& name, shard_id shard) {
  surveyed_queue one;
  one.account = name.tenant;
  one.stats.summary.name = name.queue;
  one.shard = shard;
  one.stats.summary.has_settings = true; // so that they are read
  return one;
}

bool read_queue_details(const shard_client& shards, const std::vector<surveyed_queue*>& queues,
                        bool (*has_deny_policy)(const queue::settings&)) {
  std::vector<shard_read> queries;
  std::vector<surveyed_queue*> unanswered; // by query
  for (auto* const one : queues) {
    add_detail_queries(*one, queries);
    unanswered.resize(queries.size(), one);
    one->is_silent = false;
  }
  const bool is_complete = shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    auto& one = *std::exchange(unanswered[i], nullptr);
    if (const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome)) {
      take_stats(one, *stats);
    } else if (const auto* const page = std::get_if<queue::messages_answer>(&*reply.outcome)) {
      take_oldest(one, *page);
    } else if (const auto* const stored = std::get_if<queue::settings_answer>(&*reply.outcome)) {
      take_settings(one, stored->value);
      one.settings.has_deny_policy = has_deny_policy != nullptr && has_deny_policy(stored->value);
    } else if (const auto* const listed = std::get_if<queue::subscriptions_answer>(&*reply.outcome)) {
      if (listed->items.empty()) return;
      const auto& options = listed->items.front().record.options;
      one.settings.target = surveyed_target(listed->items.front().record);
      one.settings.needs_receivers = options.format == queue::delivery_format::sns && options.url.empty();
    }
  });
  for (auto* const one : unanswered)
    if (one != nullptr) one->is_silent = true;
  for (auto* const one : queues) {
    if (!one->is_silent) one->evicted_until = end_of_eviction(*one);
    one->is_outdated = one->is_silent;
    one->has_details = one->has_details || !one->is_silent;
  }
  return is_complete;
}

std::optional<single_survey> survey_one_queue(const shard_client& shards, const queue_ref& name,
                                              bool keeps_dead_letters) {
  const auto layout = shards.partitions_of(name);
  if (!layout) return std::nullopt;
  const auto stored = shards.read_one<queue::settings_answer>(layout->query(0, queue::get_settings{}));
  if (!stored) return std::nullopt;
  const auto stats = shards.read_one<queue::stats_answer>(layout->query(0, queue::queue_stats{}));
  if (!stats) return std::nullopt;
  std::optional<queue::subscriptions_answer> subscribed = queue::subscriptions_answer{};
  if (stats->summary.subscriptions > 0)
    subscribed = shards.read_one<queue::subscriptions_answer>(layout->query(0, queue::list_subscriptions{}));
  if (!subscribed) return std::nullopt;

  queue_list parts;
  for (const shard_id shard : layout->shards)
    parts.emplace_back(unread_queue(name, shard)).keeps_dead_letters = keeps_dead_letters;
  parts.front().stats.summary.is_delivery_queue = stats->summary.is_delivery_queue; // so that its target is read
  for (const auto& view : subscribed->items) {
    if (view.visible + view.claimed == 0 && !view.paused && view.health == queue::delivery_health{}) continue;
    const queue_ref delivery{name.tenant, queue::delivery_queue_name(name.queue, view.record.id)};
    parts.emplace_back(unread_queue(delivery, layout->shards.front())).stats.summary.is_delivery_queue = true;
  }
  if (!read_all_details(shards, parts)) return std::nullopt;
  // The outage of an unrelated shard must not hide the health of a queue that has no rule.
  const auto target = dead_letter_target_of(name.queue, stored->value.rules);
  if (!add_dead_letter_queue(shards, name.tenant, target, parts) && !target.is_default) return std::nullopt;

  single_survey found;
  found.related.at = parts.front().read_at;
  found.related.complete = true;
  std::ranges::stable_sort(parts, {}, &surveyed_queue::name);
  found.related.queues = std::make_shared<const queue_list>(join_partitions(parts));
  if (stored->revision != 0) found.stored = stored->value;
  return found;
}

} // namespace burrow
