#include "test/sim/partitions/shard_log.hpp"

#include "cluster/codec/log_codec.hpp"

namespace burrow::partition_sim {

shard_log::shard_log(context& world, shard_id id)
    : world_(world)
    , id_(id) {
  apply({{}, {}, queue::set_version{queue::version_supported}}, {});
}

std::optional<queue::outcome> shard_log::apply(const queue::command& command, const std::vector<shared_bytes>& bodies) {
  std::vector<raft::body_part> parts;
  for (const auto& body : bodies)
    parts.push_back({body, static_cast<std::uint32_t>(body.size()), hash_of(body.view())});
  const auto logged = codec::decode_command(codec::encode_command({world_.now(), {{command}}}), parts);
  if (!logged) {
    world_.fail("log", "a command cannot be decoded" + on_shard(id_));
    return std::nullopt;
  }
  ++last_.value;
  auto out = queue::apply({id_, last_, world_.now()}, logged->what, state_);
  if (const auto wrong = state_.accept(out.changes); !wrong.empty()) world_.fail("log", wrong + on_shard(id_));
  for (std::uint32_t n = 0; n < bodies.size(); ++n) bodies_.emplace(last_.value, n);
  for (const auto& body : out.changes.bodies_erased) bodies_.erase({body.index.value, body.n});
  return out;
}

queue::answer shard_log::ask(const queue::query& query) { return queue::ask(id_, world_.now(), query, state_).result; }

std::optional<queue::reply> shard_log::fruitless(const queue::command& command) {
  return queue::fruitless({id_, {last_.value + 1}, world_.now()}, command, state_);
}

void shard_log::check_state() {
  if (const auto wrong = test::check_state(state_, bodies_); !wrong.empty())
    world_.fail("state", wrong + on_shard(id_));
}

} // namespace burrow::partition_sim
