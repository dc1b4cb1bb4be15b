#include "cluster/replica/recovery/pause_schedules.hpp"

#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/storage/keys.hpp"

namespace burrow {
namespace {

result<std::vector<queue::due_schedule>> running_schedules(const store& data, shard_id shard) {
  std::vector<queue::due_schedule> running;
  const auto found = data.get(family::raft_state, keys::raft_state(shard), read_tier::disk);
  if (!found) return found.error();
  if (!found->found) return running;
  const auto record = codec::decode_replica(shard, found->value);
  if (!record) return record.error();
  const auto prefix = keys::queue(shard, record->generation, std::string(1, queue::key::schedule_due_family));
  scan_request request{prefix, keys::after_prefix(prefix), direction::ascending, queue::schedules_page_max};
  for (bool complete = false; !complete;) {
    const auto page = data.scan(family::queue, request, read_tier::disk);
    if (!page) return page.error();
    for (const auto& [key, value] : page->items) {
      auto& item = running.emplace_back();
      if (!queue::key::read_schedule(value, item.queue, item.name))
        return error{errc::corrupt, "the index of schedules"};
      request.from = key + '\0';
    }
    complete = page->complete || page->items.empty();
  }
  return running;
}

} // namespace

result<std::size_t> count_running_schedules(const store& data, shard_id shard) {
  const auto running = running_schedules(data, shard);
  if (!running) return running.error();
  return running->size();
}

result<void> pause_schedules(store& data, shard_id shard, node_id self) {
  const auto running = running_schedules(data, shard);
  if (!running) return running.error();
  if (running->empty()) return {};
  offline_replica replica(data, shard, self);
  if (auto started = replica.start(); !started) return started;
  for (const auto& item : *running) {
    const queue::change_schedule pause{
        .action = queue::schedule_action::set_paused, .run = {.name = item.name}, .paused = true};
    const auto reply = replica.run({item.queue, {}, pause});
    if (!reply) return reply.error();
    const errc problem = std::get<queue::done_reply>(*reply).problem;
    if (problem != errc::ok && problem != errc::schedule_not_found)
      return error{errc::corrupt, "cannot pause a schedule: " + std::string(to_string(problem))};
  }
  const auto last = replica.finish();
  return last ? result<void>{} : last.error();
}

} // namespace burrow
