#include "cluster/replica/recovery/pause_subscriptions.hpp"

#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/storage/keys.hpp"

namespace burrow {
namespace {

result<void> pause_one(offline_replica& shard, const queue::subscription_view& one) {
  const auto reply =
      shard.run({one.source,
                 {},
                 queue::subscribe{.action = queue::subscribe_action::change, .id = one.record.id, .paused = true}});
  if (!reply) return reply.error();
  const errc problem = std::get<queue::subscription_reply>(*reply).problem;
  if (problem == errc::ok || problem == errc::subscription_not_found) return {};
  return error{errc::corrupt, "cannot pause a subscription: " + std::string(to_string(problem))};
}

} // namespace

result<bool> stores_subscriptions(const store& data, shard_id shard) {
  const auto found = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (!found) return found.error();
  if (!found->found) return false;
  const auto record = codec::decode_replica(shard, found->value);
  if (!record) return record.error();
  const auto from = keys::queue(shard, record->generation, std::string(1, queue::key::subscription_family));
  const auto page =
      data.scan(family::queue, {from, keys::after_prefix(from), direction::ascending, 1}, read_tier::disk);
  if (!page) return page.error();
  return !page->items.empty();
}

result<void> pause_subscriptions(store& data, shard_id shard, node_id self) {
  const auto has_any = stores_subscriptions(data, shard);
  if (!has_any) return has_any.error();
  if (!*has_any) return {};
  offline_replica replica(data, shard, self);
  if (auto started = replica.start(); !started) return started;
  queue::list_shard_subscriptions next;
  for (bool more = true; more;) {
    const auto listed = replica.ask({{}, next});
    if (!listed) return listed.error();
    const auto& page = std::get<queue::subscriptions_answer>(*listed);
    for (const auto& one : page.items) {
      next = {one.source, one.record.id};
      if (one.paused) continue;
      if (auto paused = pause_one(replica, one); !paused) return paused;
    }
    more = page.more;
  }
  const auto last = replica.finish();
  return last ? result<void>{} : last.error();
}

} // namespace burrow
