#include "cluster/backup/restored_queues.hpp"

#include "cluster/backup/shard_requests.hpp"
#include "cluster/queue/types/copy_command.hpp"
#include "cluster/queue/types/layout.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

/// Shards for the partitions that `current` lacks: first those of the backup, which were spread over the nodes, and
/// then those that follow the home.
std::vector<shard_id> shards_to_add(const std::vector<shard_id>& current, const std::vector<shard_id>& original,
                                    std::size_t partitions, std::uint16_t shards) {
  std::vector<shard_id> added;
  const auto consider = [&](shard_id shard) {
    const bool is_used = std::ranges::count(current, shard) + std::ranges::count(added, shard) > 0;
    if (!is_used && shard.value <= shards && current.size() + added.size() < partitions) added.push_back(shard);
  };
  for (const auto shard : original) consider(shard);
  for (unsigned n = 0; n < shards; ++n)
    consider({static_cast<std::uint16_t>((current.front().value + n) % shards + 1)});
  return added;
}

} // namespace

void restored_queues::plan_subscription(const queue::stored_subscription& original) {
  const queue_ref source{options_.as, original.source.queue};
  const auto id = placement::colocated_id(source, queue::delivery_queue_name(source.queue, {}),
                                          message_id::parse26(original.record.id).value(), options_.routing);
  const auto& record = original.record;
  const bool keeps_expiry = record.expires != no_instant && !options_.restarts_ttl;
  const duration ttl = keeps_expiry ? std::min(record.ttl, record.expires - cluster_.now()) : record.ttl;
  queue::subscribe command{.id = id.text26(),
                           .options = record.options,
                           .ttl = ttl,
                           .paused = true,
                           .confirmed = record.confirmed,
                           .secret = record.secret};
  command.options->shard = shard_of(record.options.url.empty() ? record.options.queue : record.options.dead_letter);
  if (record.options.url.empty() && !record.options.dead_letter.empty())
    command.options->topic.dead_letter_shard = shard_of(record.options.dead_letter);
  command.fallback.ttl = std::chrono::seconds(original.fallback_ttl_s);
  subscriptions_[original.delivery_queue().queue] = {source.queue, std::move(command),
                                                     original.is_closed || (keeps_expiry && ttl <= duration{0})};
}

result<void> restored_queues::add_schedule(queue::schedule original) {
  const std::string& name = original.queue.queue;
  queue::change_schedule command{.run = {.name = original.name},
                                 .timing = original.timing,
                                 .message = std::move(original.message.value()),
                                 .skips_overlap = original.skips_overlap,
                                 .paused = true,
                                 .sets_hold = original.is_held,
                                 .is_bulk_hold = original.is_bulk_hold};
  return send_command(cluster_, {shard_of(name), {{options_.as, name}, {}, std::move(command)}});
}

result<void> restored_queues::configure(const std::string& name, queue::settings settings,
                                        const std::vector<shard_id>& original) {
  if (const auto planned = subscriptions_.find(name); planned != subscriptions_.end())
    return subscribe(planned->second, std::move(settings));
  auto& rule = settings.rules.dead_letter;
  if (rule && rule->queue == name) rule.reset(); // it is restored under the name of its dead-letter queue
  if (rule) rule->shard = shard_of(rule->queue);
  queue::configure command;
  // All of them but `partitions`, because an existing queue cannot get fewer.
  command.to.named = queue::bit_of(queue::setting::partitions) - 1;
  command.to.values = std::move(settings);
  command.to.values.rules.partitions.reset();
  command.to.named |= queue::later_settings_in(command.to.values.rules);
  command.guard.if_none_match = !options_.queue.empty();
  auto stored = configure_home(name, command);
  if (!stored) return stored.error();
  if (stored->problem == errc::already_exists && command.guard.if_none_match) return {};
  if (stored->problem != errc::ok) return restore_refused(shard_of(name), stored->problem);
  if (const auto wanted = partitions_wanted(original); wanted > stored->layout.partitions()) {
    // If the existing queue has subscriptions, this is refused, and its one partition gets all messages.
    stored = configure_home(name, growth(name, stored->layout, original, wanted));
    if (!stored) return stored.error();
  }
  remember_layout(name, stored->layout, original);
  return stored->layout.is_partitioned() ? send_copies(name, stored->value, stored->layout) : result<void>{};
}

result<queue::settings_answer> restored_queues::read_layout(const std::string& name,
                                                            const std::vector<shard_id>& original) {
  auto found =
      read_from<queue::settings_answer>(cluster_, shard_of(name), {{options_.as, name}, queue::get_settings{}});
  if (found) remember_layout(name, found->layout, original);
  return found;
}

void restored_queues::remember_layout(const std::string& name, const queue::layout& layout,
                                      const std::vector<shard_id>& original) {
  if (!layout.is_partitioned() || layout.ending) return;
  layouts_[name] = {layout, std::clamp<std::size_t>(partitions_wanted(original), 1, layout.partitions()), original};
}

std::size_t restored_queues::partitions_wanted(const std::vector<shard_id>& original) const {
  return std::min({original.size(), options_.partitions_max, std::size_t{options_.routing.shards}});
}

result<queue::settings_reply> restored_queues::configure_home(const std::string& name, const queue::configure& change) {
  const shard_command command{shard_of(name), {{options_.as, name}, {}, change, queue::any_revision}};
  auto reply = exchange_command(cluster_, command);
  if (const auto* const mismatch = reply ? std::get_if<queue::layout_mismatch>(&*reply) : nullptr;
      mismatch != nullptr && mismatch->current.ending) {
    if (auto ended = send_copies(name, {}, mismatch->current); !ended) return ended.error();
    reply = exchange_command(cluster_, command);
  }
  if (!reply) return reply.error();
  if (const auto* const stored = std::get_if<queue::settings_reply>(&*reply)) return *stored;
  return restore_refused(command.shard, problem_in(reply));
}

queue::configure restored_queues::growth(const std::string& name, const queue::layout& current,
                                         const std::vector<shard_id>& original, std::size_t partitions) {
  queue::configure command;
  command.action = queue::configure_action::merge;
  command.to.named = queue::bit_of(queue::setting::partitions);
  command.to.values.rules.partitions = static_cast<std::uint8_t>(partitions);
  const auto used = current.is_partitioned() ? current.shards : std::vector<shard_id>{shard_of(name)};
  command.new_shards = shards_to_add(used, original, partitions, options_.routing.shards);
  return command;
}

result<void> restored_queues::send_copies(const std::string& name, const queue::settings& value,
                                          const queue::layout& layout) {
  const queue::command copy{{options_.as, name}, {}, queue::copy_of(value, layout)};
  for (std::size_t i = 1; i < layout.shards.size(); ++i)
    if (auto sent = send_command(cluster_, {layout.shards[i], copy}); !sent) return sent;
  return layout.ending ? send_command(cluster_, {layout.shards.front(), copy}) : result<void>{};
}

result<void> restored_queues::subscribe(planned_subscription& planned, queue::settings settings) {
  if (planned.has_expired) return {};
  const auto shard = shard_of(planned.source);
  const queue_ref source{options_.as, planned.source};
  const auto created = exchange_command(cluster_, {shard, {source, {}, planned.command}});
  if (!created) return created.error();
  const errc problem = problem_in(created);
  // The account still has one with this target or id, or an earlier run created it. That one gets the backlog.
  if (problem == errc::subscription_exists || problem == errc::already_exists) {
    if (const auto& same = std::get<queue::subscription_reply>(*created).item) planned.command.id = same->record.id;
    const queue::subscribe pause{.action = queue::subscribe_action::change, .id = planned.command.id, .paused = true};
    if (auto sent = send_command(cluster_, {shard, {source, {}, pause}}); !sent) return sent;
  } else if (problem != errc::ok) {
    return restore_refused(shard, problem);
  }
  queue::configure command;
  command.action = queue::configure_action::merge;
  command.to.named = queue::bit_of(queue::setting::default_ttl) | queue::bit_of(queue::setting::max_claimed);
  command.to.named |= queue::bit_of(queue::setting::rate) | queue::bit_of(queue::setting::rate_period) |
                      queue::bit_of(queue::setting::rate_burst);
  command.to.values = std::move(settings);
  return send_command(cluster_, {shard, {{options_.as, planned.delivery_queue()}, {}, std::move(command)}});
}

bool restored_queues::rename_delivery_queue(std::string& name) const {
  const auto planned = subscriptions_.find(name);
  if (planned == subscriptions_.end()) return true;
  name = planned->second.delivery_queue();
  return !planned->second.has_expired;
}

shard_id restored_queues::shard_of(const std::string& name) {
  if (name != routed_name_) routed_shard_ = placement::shard_of({options_.as, name}, options_.routing);
  routed_name_ = name;
  return routed_shard_;
}

shard_id restored_queues::shard_for(const std::string& name, const queue::message& message, std::size_t partition) {
  const auto found = layouts_.find(name);
  if (found == layouts_.end()) return shard_of(name);
  const auto& layout = found->second.layout;
  const auto keyed = queue::keyed_partition(layout, message.attributes.group, message.name);
  return layout.shards[keyed.value_or(partition % found->second.spread)];
}

void restored_queues::place_origin(queue::message& message) {
  // The subscription may have got a new id, and an envelope shows it.
  if (auto& copied = message.attributes.topic) {
    const auto planned = subscriptions_.find(queue::delivery_queue_name(copied->topic, copied->subscription.text26()));
    if (planned != subscriptions_.end()) copied->subscription = message_id::parse26(planned->second.command.id).value();
  }
  auto& origin = message.dead_letter;
  if (!origin) return;
  rename_delivery_queue(origin->queue);
  std::size_t partition = 0;
  if (const auto found = layouts_.find(origin->queue); found != layouts_.end()) {
    const auto& shards = found->second.original;
    const auto at = std::ranges::find(shards, origin->shard);
    if (at != shards.end()) partition = static_cast<std::size_t>(at - shards.begin());
  }
  origin->shard = shard_for(origin->queue, message, partition);
}

} // namespace burrow::backup
