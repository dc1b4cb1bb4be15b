#include "test/sim/partitions/mover.hpp"

#include <utility>

namespace burrow::partition_sim {

void mover::tick() {
  for (auto& [id, server] : shards_) {
    auto& source = server.leader();
    if (source.node().value == 0) continue;
    const auto work = source.log().pending();
    if (work.sweeping || (work.earliest != no_instant && work.earliest <= world_.now()))
      source.propose({{{}, {}, queue::clock{}}});
    // A backup holds arrivals and changes of layout.
    if (world_.fault(world_.setup.holds)) source.propose({{{}, {}, queue::hold_arrivals{world_.draw(50ms, 500ms)}}});
    for (const auto& task : work.tasks)
      if (task.due <= world_.now()) step_task(source, task);
    for (const shard_id to : work.leaving_to) send_leaving(source, to);
  }
}

/// The messages that move have no names, so their destination need not be asked.
void mover::step_task(shard_leader& source, const queue::pending_work::due_task& task) {
  const auto ahead = std::get<queue::look_ahead_answer>(source.log().ask({task.queue, queue::look_ahead{task.task}}));
  if (ahead.runs) source.propose({{task.queue, {}, queue::redrive_step{task.task, ahead.upto, {}}}});
}

/// Each tick sends everything that has not left yet, so arrivals repeat and overtake each other.
void mover::send_leaving(shard_leader& source, shard_id to) {
  auto page = std::get<queue::leaving_answer>(source.log().ask({{}, queue::list_leaving{to, {0, 0}}}));
  if (page.items.empty() || world_.fault(world_.setup.loss)) return;
  queue::arrive arrive{source.log().id(), page.done_below, std::move(page.items)};
  std::vector<shared_bytes> bodies;
  for (auto& item : arrive.items) {
    item.what.body.index = {};
    item.what.body.n = static_cast<std::uint32_t>(bodies.size());
    bodies.push_back(world_.body(item.what.body.hash));
  }
  const auto on_reply = [this, &source, to, arrive](std::optional<queue::reply> reply, bool) {
    if (reply) settle(source, to, arrive, std::get<queue::arrive_reply>(*reply));
  };
  const duration delay = world_.fault(world_.setup.stalls) ? 1s : world_.setup.latency_max;
  world_.after(world_.draw(1ms, delay), [this, to, arrive, bodies, on_reply] {
    auto& target = shards_.at(to).leader();
    if (target.node().value != 0) target.propose({{{}, {}, arrive}, bodies, on_reply});
  });
}

void mover::settle(shard_leader& source, shard_id to, const queue::arrive& sent, const queue::arrive_reply& reply) {
  queue::left left{to, {}};
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    const bool is_refused = reply.items[i] == errc::queue_not_found;
    if (is_refused) left.refused.push_back(sent.items[i].number);
    if (is_refused || reply.items[i] == errc::ok || reply.items[i] == errc::moved)
      left.numbers.push_back(sent.items[i].number);
  }
  left.redirected = reply.redirected;
  if (left.numbers.empty() || source.node().value == 0 || world_.fault(world_.setup.loss)) return;
  source.propose({{{}, {}, std::move(left)}});
}

} // namespace burrow::partition_sim
