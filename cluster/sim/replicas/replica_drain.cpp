// Phase 2 for queues whose settings changed: whatever they went through, a consumer gets every message.
#include "cluster/sim/replicas/replica_world.hpp"

namespace burrow::sim {
namespace {

constexpr int drain_rounds_max = 100, idle_rounds_max = 10;

queue::configure reset_settings(queue::setting_bits mask) {
  queue::configure command;
  command.action = queue::configure_action::merge;
  command.to.named = mask;
  return command;
}

queue::take take_all(queue::take_action action) {
  queue::take what;
  what.action = action;
  what.limit = 1000;
  what.match_hidden = action == queue::take_action::change;
  if (what.match_hidden) what.hide = duration{0};
  return what;
}

} // namespace

/// Gives up without a finding if the leader does not respond: other checks cover that.
void replica_world::drain_queue(std::size_t shard, const queue_ref& queue) {
  const auto reset = [&](std::uint32_t mask) {
    return ask_leader(shard, queue::command{queue, {}, reset_settings(mask)}) != nullptr;
  };
  if (!reset(bit_of(queue::setting::pause_take) | bit_of(queue::setting::dead_letter))) return;
  // A low rate outlasts the idle rounds, and a topic stores dead letters but refuses takes. This is a separate command,
  // because earlier machine versions refuse it.
  if (plan_.jobs > 0 && !reset(bit_of(queue::setting::rate) | bit_of(queue::setting::topic))) return;
  queue::list_messages left;
  left.match_hidden = true;
  for (int round = 0, idle = 0; round < drain_rounds_max && idle < idle_rounds_max; ++round) {
    const auto* op = ask_leader(shard, queue::query{queue, left});
    if (op == nullptr || std::get<queue::messages_answer>(*op->answer).items.empty()) return;
    if (ask_leader(shard, queue::command{queue, {}, take_all(queue::take_action::change)}) == nullptr) return;
    op = ask_leader(shard, queue::command{queue, {}, take_all(queue::take_action::remove)});
    if (op == nullptr) return;
    idle = std::get<queue::take_reply>(*op->reply).count > 0 ? 0 : idle + 1;
  }
  found_.add("liveness", queue.tenant + "/" + queue.queue + " holds messages that no take returns");
}

} // namespace burrow::sim
