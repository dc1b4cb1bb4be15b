#include "cluster/backup/present_messages.hpp"

#include "cluster/backup/shard_requests.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/storage/keys.hpp"

#include <set>

namespace burrow::backup {
namespace {

/// A staged backup does not use this family.
constexpr family presence_family = family::raft_state;
constexpr std::uint32_t presence_page = 256;

std::string key_of_id(const queue::message& message) { return keys::node_wide("id/" + message.id.text26()); }

std::string key_of_name(const queue::message& message, shard_id shard) {
  return keys::node_wide("name/" + std::to_string(shard.value) + '/' + message.name);
}

bool any_message(const queue::message&) { return true; }

} // namespace

result<void> present_messages::read_queue() {
  const auto own = describe(name_.queue);
  if (!own) return own.error();
  for (const auto shard : own->shards)
    if (auto done = read_partition(name_, shard, cursors_[shard], any_message); !done) return done;
  return {};
}

result<void> present_messages::read_dead_letters(const std::string& first) {
  auto source = describe(name_.queue);
  if (!source) return source.error();
  std::set<std::string> chain{name_.queue};
  // Another queue's dead letter has the same id if that queue was restored from the same backup.
  const auto is_from_chain = [&](const queue::message& message) {
    return message.dead_letter && chain.contains(message.dead_letter->queue);
  };
  for (auto next = first; chain.size() <= limits::dead_letter_hops_max && chain.insert(next).second;) {
    auto target = describe(next);
    if (!target) return target.error();
    if (auto done = read_neighbour(*source, *target, is_from_chain); !done) return done;
    const auto& rule = target->rule;
    if (!rule) break;
    next = rule->queue;
    source = std::move(target);
  }
  return read_queue();
}

result<void> present_messages::read_origin(const std::string& origin) {
  const auto own = describe(name_.queue);
  const auto other = own ? describe(origin) : own.error();
  if (!other) return other.error();
  if (auto done = read_neighbour(*own, *other, any_message); !done) return done;
  return read_queue();
}

result<bool> present_messages::contains(const queue::message& message, shard_id shard) const {
  auto found = scratch_.get(presence_family, key_of_id(message), read_tier::disk);
  if (found && !found->found && !message.name.empty())
    found = scratch_.get(presence_family, key_of_name(message, shard), read_tier::disk);
  if (!found) return found.error();
  return found->found;
}

result<present_messages::running_queue> present_messages::describe(const std::string& name) {
  running_queue out{{name_.tenant, name}, {}, {}};
  const auto home = placement::shard_of(out.name, routing_);
  const auto stored = read_from<queue::settings_answer>(cluster_, home, {out.name, queue::get_settings{}});
  if (!stored) return stored.error();
  // The messages in the partitions of a deleted queue are about to be removed.
  const auto& layout = stored->layout;
  out.shards = layout.is_partitioned() && !layout.ending ? layout.shards : std::vector<shard_id>{home};
  out.rule = stored->value.rules.dead_letter;
  return out;
}

result<void> present_messages::read_partition(const queue_ref& name, shard_id shard, queue::message_cursor& cursor,
                                              const message_filter& counts) {
  queue::list_messages list;
  list.limit = 1;
  list.match_hidden = list.lifo = true;
  // The reading stops at the message that is the newest now, so that producers cannot prolong it.
  const auto newest = read_from<queue::messages_answer>(cluster_, shard, {name, list, queue::any_revision});
  if (!newest) return newest.error();
  list.limit = presence_page;
  list.lifo = false;
  for (bool more = true; more && cursor.from().after.value_or(place{}) < newest->last;) {
    list.from = cursor.from();
    const auto page = read_from<queue::messages_answer>(cluster_, shard, {name, list, queue::any_revision});
    if (!page) return page.error();
    write_batch batch;
    for (const auto& message : page->items) {
      if (counts(message)) batch.put(presence_family, key_of_id(message), {});
      if (name == name_ && !message.name.empty()) batch.put(presence_family, key_of_name(message, shard), {});
    }
    if (auto written = batch.empty() ? result<void>{} : scratch_.write(batch); !written) return written;
    if (!cursor.advance(*page)) return restore_refused(shard, errc::busy);
    more = !cursor.at_end();
  }
  return {};
}

result<void> present_messages::read_neighbour(const running_queue& from, const running_queue& to,
                                              const message_filter& counts) {
  if (auto done = read_moves(from, to, counts); !done) return done;
  for (const auto shard : to.shards) {
    queue::message_cursor cursor;
    if (auto done = read_partition(to.name, shard, cursor, counts); !done) return done;
  }
  return read_moves(to, from, from.name == name_ ? any_message : counts);
}

result<void> present_messages::read_moves(const running_queue& from, const running_queue& to,
                                          const message_filter& counts) {
  for (const auto source : from.shards)
    for (const auto target : to.shards)
      if (auto done = read_leaving(source, target, to.name, counts); !done) return done;
  return {};
}

result<void> present_messages::read_leaving(shard_id from, shard_id to, const queue_ref& name,
                                            const message_filter& counts) {
  queue::list_leaving list{to, {0, 0}};
  // Any moves beyond this many began after the first page was read.
  for (std::uint64_t listed = 0; listed < limits::moves_open_max;) {
    const auto page = read_from<queue::leaving_answer>(cluster_, from, {{}, list});
    if (!page) return page.error();
    write_batch batch;
    for (const auto& moved : page->items)
      if (moved.to == name && counts(moved.what)) batch.put(presence_family, key_of_id(moved.what), {});
    if (auto written = batch.empty() ? result<void>{} : scratch_.write(batch); !written) return written;
    if (!page->more || page->items.empty()) break;
    listed += page->items.size();
    list.after = page->items.back().number;
  }
  return {};
}

} // namespace burrow::backup
