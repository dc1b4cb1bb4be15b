#include "test/sim/partitions/checkers/ledger.hpp"

#include <utility>

namespace burrow::partition_sim {

std::vector<queue_ref> ledger::update(const applied_entry& entry, shard_log& log) {
  std::vector<queue_ref> changed;
  for (const auto& change : entry.outcome.changes.changes)
    if (change.key.front() == queue::key::queue_family) changed.push_back(queue::key::queue_of(change.key));
  for (const auto& name : changed) read(name, log);
  const auto* const configure = entry.ran<queue::configure>();
  if (configure != nullptr && (configure->deletes_queue || (configure->copied && configure->copied->ending)))
    queues_[entry.command.queue].deleted = world_.now();
  return changed;
}

void ledger::read(const queue_ref& name, shard_log& log) {
  const instant now = world_.now();
  queues_[name].changed = now;
  auto& here = queues_[name].partitions[log.id()];
  auto settings = std::get<queue::settings_answer>(log.ask({name, queue::get_settings{}}));
  here.settings = std::move(settings.value);
  here.layout = std::move(settings.layout);
  queue::list_messages all;
  all.match_hidden = true;
  auto page = std::get<queue::messages_answer>(log.ask({name, all, queue::any_revision}));
  const auto before = std::exchange(here.messages, {});
  const bool is_in_order = here.settings.rules.grouping() == queue::group_mode::fifo;
  std::set<std::string> groups, hidden_groups;
  for (const auto& message : page.items)
    if (!message.is_visible(now)) hidden_groups.insert(message.attributes.group);
  for (auto& message : page.items) {
    const hash128 body = message.body.hash;
    const auto& group = message.attributes.group;
    const bool is_blocked = is_in_order && (!groups.insert(group).second || hidden_groups.contains(group));
    const bool is_takeable = message.is_visible(now) && !is_blocked;
    stored_message next{std::move(message), now, is_takeable ? now : no_instant};
    if (const auto known = before.find(body); known != before.end()) {
      next.since = known->second.since;
      if (is_takeable && known->second.takeable_since != no_instant) next.takeable_since = known->second.takeable_since;
    }
    here.messages.emplace(body, std::move(next));
  }
}

const ledger::queue_state& ledger::of(const queue_ref& name) const {
  static const queue_state none;
  const auto found = queues_.find(name);
  return found == queues_.end() ? none : found->second;
}

const ledger::partition& ledger::of(const queue_ref& name, shard_id shard) const {
  static const partition none;
  const auto& partitions = of(name).partitions;
  const auto found = partitions.find(shard);
  return found == partitions.end() ? none : found->second;
}

const queue::layout& ledger::layout_of(const queue_ref& name) const {
  return of(name, world_.setup.home_of(name)).layout;
}

const ledger::stored_message* ledger::find(const queue_ref& name, const message_test& test) const {
  if (layout_of(name).ending) return nullptr;
  for (const auto& [shard, one] : of(name).partitions)
    for (const auto& [body, message] : one.messages)
      if (test(message)) return &message;
  return nullptr;
}

std::size_t ledger::count(const queue_ref& name) const {
  std::size_t total = 0;
  for (const auto& [shard, one] : of(name).partitions) total += one.messages.size();
  return total == 0 || layout_of(name).ending ? 0 : total;
}

std::vector<std::string> ledger::some_ids(const queue_ref& name) const {
  std::vector<std::string> ids;
  if (layout_of(name).ending) return ids;
  for (const auto& [shard, one] : of(name).partitions)
    if (!one.messages.empty()) ids.push_back(one.messages.begin()->second.message.shown_id());
  return ids;
}

} // namespace burrow::partition_sim
