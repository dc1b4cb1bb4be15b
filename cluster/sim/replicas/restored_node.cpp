#include "cluster/sim/replicas/restored_node.hpp"

#include "cluster/backup/cut.hpp"
#include "cluster/backup/restore.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/replica/state/reading.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

constexpr duration restored_tick{250};
constexpr int response_ticks_max = 40, settle_rounds_max = 10'000;
constexpr std::uint64_t replies_lost_per_mille = 100;

} // namespace

result<void> restored_node::restore(backup::target& from, const backup::manifest& backup) {
  replica_options options;
  options.self = {1};
  options.version_known = queue::version_supported;
  const auto unobserved = [](std::uint64_t) { return result<void>{}; };
  if (auto done = backup::restore_store(from, backup, store_, options.self, chance_, unobserved); !done) return done;
  for (const auto& copy : backup.shards)
    now_.wall = std::max(now_.wall, shifted(copy.applied.time, copy.applied.offsets.wall));
  // The backup contains its own holds. Claims are shorter than these, so some nodes start before they have ended.
  if (chance_.chance(700)) now_.wall = now_.wall + backup::hold_length;
  for (const auto& copy : backup.shards) {
    options.shard = copy.shard;
    auto checking = options;
    checking.check_state = true; // a replica that started with this would also begin a new life
    if (const auto checked = load_replica(store_, checking); !checked) return checked.error();
    const auto stored = load_replica(store_, options);
    if (!stored) return stored.error();
    replicas_.try_emplace(copy.shard, options, store_, *stored, now_);
  }
  settle();
  return {};
}

template <class Response>
bool restored_node::await(const std::optional<Response>& response) {
  settle();
  for (int ticks = 0; !response && ticks < response_ticks_max; ++ticks) pass_time();
  if (response && response->outcome) return true;
  found_.add("restore", "a request fails: " + std::string(response ? to_string(response->outcome.code()) : "timeout"));
  return false;
}

std::optional<reply_effect> restored_node::run(shard_id shard, queue::command command) {
  reply_.reset();
  replicas_.at(shard).propose(now_, {{++last_request_}, std::move(command), {}, true});
  return await(reply_) ? reply_ : std::nullopt;
}

std::optional<queue::answer> restored_node::ask(shard_id shard, queue::query query) {
  answer_.reset();
  replicas_.at(shard).ask(now_, {{++last_request_}, std::move(query)});
  return await(answer_) ? std::optional(*answer_->outcome) : std::nullopt;
}

void restored_node::pass_time() {
  now_ = {now_.steady + restored_tick, now_.wall + restored_tick};
  for (auto& [shard, one] : replicas_) one.tick(now_);
  settle();
}

bool restored_node::has_open_moves() const {
  return std::ranges::any_of(replicas_, [](const auto& one) { return one.second.moves().open > 0; });
}

void restored_node::settle() {
  for (int round = 0; round < settle_rounds_max; ++round) {
    bool had_input = false;
    for (auto& [shard, one] : replicas_)
      for (auto& effect : one.take_effects()) had_input = carry_out(shard, effect) || had_input;
    if (!had_input) return;
  }
  found_.add("restore", "the shards do not come to rest");
}

template <class Response>
bool restored_node::deliver(Response& response, std::optional<Response>& to_client) {
  const auto waiting = calls_.extract(response.to);
  if (waiting.empty()) {
    to_client = std::move(response);
    return false;
  }
  if (chance_.chance(replies_lost_per_mille)) return false;
  replicas_.at(waiting.mapped().shard).called(now_, waiting.mapped().call, std::move(response.outcome));
  return true;
}

void restored_node::call(shard_id from, call_effect& effect) {
  const correlation_id id{++last_request_};
  auto& to = replicas_.at(effect.to);
  if (auto* const command = std::get_if<proposal>(&effect.what)) {
    calls_.emplace(id, caller{from, std::exchange(command->from, id)});
    to.propose(now_, std::move(*command));
  } else {
    auto& query = std::get<question>(effect.what);
    calls_.emplace(id, caller{from, std::exchange(query.from, id)});
    to.ask(now_, std::move(query));
  }
}

bool restored_node::carry_out(shard_id shard, replica_effect& effect) {
  if (auto* const reply = std::get_if<reply_effect>(&effect)) return deliver(*reply, reply_);
  if (auto* const answer = std::get_if<answer_effect>(&effect)) return deliver(*answer, answer_);
  if (auto* const request = std::get_if<call_effect>(&effect)) {
    call(shard, *request);
    return true;
  }
  if (const auto* const persist = std::get_if<persist_effect>(&effect)) {
    if (!store_.write(*persist->batch) || !store_.sync()) found_.add("restore", "a write fails");
    replicas_.at(shard).persisted(now_, persist->ticket);
    return true;
  }
  if (const auto* const load = std::get_if<load_effect>(&effect)) {
    std::vector<loaded_item> values;
    for (const auto& item : load->items) values.push_back(read_item(store_, item));
    replicas_.at(shard).loaded(now_, load->id, std::move(values));
    return true;
  }
  if (const auto* const damaged = std::get_if<damaged_effect>(&effect))
    found_.add("restore", "a shard is damaged: " + damaged->why.context);
  return false;
}

} // namespace burrow::sim
