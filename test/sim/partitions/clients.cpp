#include "test/sim/partitions/clients.hpp"

#include <utility>

namespace burrow::partition_sim {

operation operation_on(const queue_ref& name, operation_body body) {
  operation out;
  out.queue = name;
  out.what = std::move(body);
  return out;
}

operation take_on(const queue_ref& name, queue::take take, duration wait) {
  auto out = operation_on(name, std::move(take));
  out.wait = wait;
  out.want_bodies = true;
  out.client = std::make_shared<client_presence>();
  return out;
}

clients::clients(context& world, const ledger& stored, cluster& nodes, role of)
    : world_(world)
    , stored_(stored)
    , nodes_(nodes)
    , role_(of)
    , name_(queue_of(of)) {
  // A queue that gets its partitions before its first message has all of them keyed.
  const auto first_settings =
      world.chance.chance(600) ? more_partitions(world.chance.between(1, 2)) : ordinary_settings();
  send(operation_on(name_, first_settings), [this](const operation_result&) {
    for (std::size_t i = 0; i < world_.setup.operators; ++i) world_.after(world_.draw(1ms, 2s), [this] { operate(); });
    for (int i = 0; i < 2; ++i) produce();
  });
  for (auto left = world.chance.between(2, 4); left > 0; --left) {
    if (role_ != role::log) {
      work();
      continue;
    }
    queue::list_messages list;
    list.limit = static_cast<std::uint32_t>(world.chance.between(1, 6));
    auto first_page = operation_on(name_, list);
    first_page.want_bodies = true;
    first_page.client = std::make_shared<client_presence>();
    follow(std::move(first_page));
  }
  inspect();
}

cluster::result_handler clients::then(duration pause_max, std::function<void()> next) {
  return [this, pause_max, next = std::move(next)](const operation_result&) {
    world_.after(world_.draw(1ms, pause_max), next);
  };
}

void clients::send(operation what, cluster::result_handler done) {
  nodes_.request(nodes_.any_node(), std::move(what), std::move(done));
}

} // namespace burrow::partition_sim
