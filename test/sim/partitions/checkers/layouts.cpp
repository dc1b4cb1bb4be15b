#include "test/sim/partitions/checkers/layouts.hpp"

#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/types/layout.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partition_sim {

void layouts::applying(const applied_entry& entry) {
  check_kept_replies(entry);
  if (const auto* const arrive = entry.ran<queue::arrive>()) check_arrivals(*arrive, entry);
  const auto& current = stored_.of(entry.command.queue, entry.shard).layout;
  const bool is_home = entry.command.queue.queue.empty() || entry.shard == world_.setup.home_of(entry.command.queue);
  const auto* const configure = entry.ran<queue::configure>();
  if (configure != nullptr && configure->copied && !is_home && current.is_tombstone() && !configure->copied->ending &&
      configure->copied->revision < current.revision)
    world_.count("late_copies");
  if (entry.ran<queue::insert>() == nullptr && entry.ran<queue::take>() == nullptr &&
      entry.ran<queue::purge>() == nullptr)
    return;
  const auto revision = entry.command.revision;
  const bool fits = current.is_partitioned() ? revision == current.revision && !current.ending
                                             : is_home && (revision == 0 || revision == current.revision);
  if (fits) return;
  world_.fail("layouts", "a command of revision " + std::to_string(revision) + " runs under revision " +
                             std::to_string(current.revision) + on_shard(entry.shard));
}

/// A shard that is not behind the sender stores a message with a key only if the key is its own.
void layouts::check_arrivals(const queue::arrive& arrive, const applied_entry& entry) {
  if (!std::get<queue::arrive_reply>(entry.reply()).redirected.empty()) world_.count("redirected");
  for (const auto& item : arrive.items) {
    const auto is_stored = [key = queue::key::arrived(arrive.from, item.number)](const auto& change) {
      return change.key == key && change.value && change.value->empty();
    };
    const auto& current = stored_.of(item.to, entry.shard).layout;
    if (!current.is_partitioned() || current.ending || item.route.revision > current.revision ||
        std::ranges::none_of(entry.outcome.changes.changes, is_stored))
      continue;
    const auto keyed = queue::keyed_partition(current, item.what.attributes.group, item.what.name);
    if (keyed && current.shards.at(*keyed) != entry.shard)
      world_.fail("layouts",
                  world_.name_of(item.what.body.hash) + " arrives apart from its key" + on_shard(entry.shard));
  }
}

void layouts::check_kept_replies(const applied_entry& entry) {
  const std::pair id{entry.command.request.gateway, entry.command.request.number};
  if (id.first == 0) return;
  if (entry.is_repeated()) {
    world_.count("kept_replies");
    if (mismatched_.contains(id)) world_.fail("layouts", "moved or behind is kept as a reply" + on_shard(entry.shard));
  } else if (std::holds_alternative<queue::layout_mismatch>(entry.reply())) {
    mismatched_.insert(id);
  } else {
    mismatched_.erase(id);
  }
}

void layouts::changed(const queue_ref& name, shard_id shard) {
  const auto& now = stored_.of(name, shard);
  const auto before = std::exchange(last_[{name, shard}], now.layout);
  if (now.layout.revision < before.revision)
    world_.fail("layouts", "the revision of " + name.queue + " falls" + on_shard(shard));
  const std::pair revision{name, now.layout.revision};
  if (shard == world_.setup.home_of(name)) {
    check_growth(before, now.layout);
    if (now.layout.is_partitioned()) originals_.try_emplace(revision, original{now.settings, now.layout});
  }
  if (!now.layout.is_partitioned()) return;
  const auto home = originals_.find(revision);
  if (home == originals_.end() || home->second.settings != now.settings || home->second.layout != now.layout)
    world_.fail("layouts", name.queue + on_shard(shard) + " differs from its home at that revision");
}

void layouts::check_growth(const queue::layout& before, const queue::layout& after) {
  if (before.ending && after.is_tombstone()) return world_.count("queues_ended");
  if (after.partitions() > before.partitions()) world_.count("partitions_added");
  if (after.keyed > before.keyed) world_.count(before.keyed == 1 ? "keyed_raised" : "keyed_raised_again");
  if (after.partitions() > before.partitions() && after.keyed == before.keyed) world_.count("keyed_held_back");
  const bool appends = after.shards.size() >= before.shards.size() &&
                       std::equal(before.shards.begin(), before.shards.end(), after.shards.begin());
  if (!appends || (after.keyed < before.keyed && !after.ending)) world_.fail("layouts", "a queue loses a partition");
}

void layouts::finished(const client_request& request, const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
  if (reply == nullptr || reply->problem != errc::ok) return;
  for (const shard_id shard : reply->layout.shards) {
    if (stored_.of(request.what.queue, shard).layout.revision < reply->layout.revision)
      world_.fail("layouts", "a change of " + request.what.queue.queue + " is answered, but missing" + on_shard(shard));
  }
}

} // namespace burrow::partition_sim
