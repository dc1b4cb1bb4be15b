#include "cluster/sim/replicas/restored_world.hpp"

#include "cluster/backup/tenant_copy.hpp"
#include "cluster/sim/history.hpp"
#include "cluster/sim/replicas/restored_node.hpp"

#include <algorithm>
#include <array>

namespace burrow::sim {
namespace {

constexpr std::array drained_tenants{moving_tenant, ordered_tenant};

class restored_consumer {
 public:
  restored_consumer(restored_node& node, std::vector<shard_id> shards, findings& found)
      : node_(node)
      , shards_(std::move(shards))
      , found_(found) {}

  result<void> expect(backup::target& from, const backup::manifest& backup, std::string_view tenant) {
    memory_store scratch;
    backup::damage_report damage;
    backup::tenant_copy copy(scratch, {tenant_id(tenant), {}}, damage);
    const auto each = [&](const backup::staged_message& message) {
      const auto body = copy.read_body(message);
      if (!body) return result<void>(body.error());
      remaining_.emplace(key_of(message.moved.what, body->value_or("")), message.moved);
      return result<void>{};
    };
    const auto loaded = copy.load(from, backup, [](std::uint64_t) { return result<void>{}; });
    return loaded ? copy.for_each_message(each) : loaded;
  }

  std::uint64_t drain() {
    for_each_queue([this](shard_id shard, const queue_ref& name) { claim(shard, name); });
    int idle = 0;
    for (int round = 0; round < rounds_max && idle < idle_rounds && !found_.any(); ++round) {
      const auto queues = for_each_queue([this](shard_id shard, const queue_ref& name) { consume(shard, name); });
      node_.pass_time();
      idle = queues == 0 && !node_.has_open_moves() && !lacks_message() ? idle + 1 : 0;
    }
    if (lacks_message()) fail("a message of the backup is never delivered");
    if (idle < idle_rounds) fail("the queues do not become empty");
    return consumed_;
  }

 private:
  static constexpr int rounds_max = 400, idle_rounds = 4;

  /// Bodies are unique, except that the ordered tenant sends some again. Its messages have groups, and never move.
  using message_key = std::pair<hash128, place>;
  static message_key key_of(const queue::message& message, std::string_view body) {
    return {hash_of(body), message.attributes.group.empty() ? place{} : message.place};
  }

  void fail(std::string what) { found_.add("restore", std::move(what)); }

  [[nodiscard]] bool lacks_message() const {
    return std::ranges::any_of(remaining_, [](const auto& one) { return one.second.what.expires == no_instant; });
  }

  /// Returns the number of queues that hold messages.
  std::size_t for_each_queue(const std::function<void(shard_id, const queue_ref&)>& visit) {
    std::size_t count = 0;
    for (const auto shard : shards_) {
      for (const auto tenant : drained_tenants) {
        queue::list_queues list;
        list.tenant = tenant;
        const auto listed = node_.ask(shard, {{list.tenant, {}}, list});
        if (!listed) return count;
        for (const auto& summary : std::get<queue::queues_answer>(*listed).items) {
          visit(shard, {list.tenant, summary.name});
          ++count;
        }
      }
    }
    return count;
  }

  /// The reply has a take_reply, which is empty after a failure.
  reply_effect take(shard_id shard, const queue_ref& name, queue::take_action action, std::optional<duration> hide) {
    queue::take command;
    command.action = action;
    command.limit = 1000;
    command.hide = hide;
    command.match_hidden = action == queue::take_action::change;
    return node_.run(shard, {name, {}, command}).value_or(reply_effect{{}, queue::reply{queue::take_reply{}}, {}});
  }

  /// These claims also lead to new dead letters, whose numbers must not repeat those in the backup.
  void claim(shard_id shard, const queue_ref& name) {
    const auto reply = take(shard, name, queue::take_action::claim, duration{100});
    const auto& taken = std::get<queue::take_reply>(*reply.outcome);
    for (std::size_t i = 0; i < taken.items.size(); ++i) {
      const auto saved = remaining_.find(key_of(taken.items[i], reply.bodies.at(i).view()));
      if (saved == remaining_.end()) return fail(name.queue + " has a message that is not in the backup");
      const auto& before = saved->second;
      if (before.to == name && before.what.place == taken.items[i].place && before.what.hidden_until > taken.now)
        fail(name.queue + " delivers a message that is still hidden");
    }
  }

  void consume(shard_id shard, const queue_ref& name) {
    take(shard, name, queue::take_action::change, duration{0});
    const auto reply = take(shard, name, queue::take_action::remove, std::nullopt);
    const auto& taken = std::get<queue::take_reply>(*reply.outcome);
    for (std::size_t i = 0; i < taken.items.size(); ++i) {
      const auto& message = taken.items[i];
      ++consumed_;
      if (remaining_.erase(key_of(message, reply.bodies.at(i).view())) == 0)
        fail(name.queue + " delivers a message twice, or one that is not in the backup");
      const auto& group = message.attributes.group;
      if (!group.empty() && std::exchange(last_of_group_[{name, group}], message.place) > message.place)
        fail(name.queue + " delivers group " + group + " out of order");
    }
  }

  restored_node& node_;
  const std::vector<shard_id> shards_;
  findings& found_;
  std::map<message_key, queue::moved_message> remaining_;
  std::map<std::pair<queue_ref, std::string>, place> last_of_group_;
  std::uint64_t consumed_ = 0;
};

} // namespace

std::uint64_t drain_restored(backup::target& from, const backup::manifest& backup, random& chance, findings& found) {
  std::vector<shard_id> shards;
  for (const auto& copy : backup.shards) shards.push_back(copy.shard);
  restored_node node(chance, found);
  restored_consumer consumer(node, std::move(shards), found);
  auto ready = node.restore(from, backup);
  for (const auto tenant : drained_tenants)
    if (ready) ready = consumer.expect(from, backup, tenant);
  if (ready) return consumer.drain();
  found.add("restore", backup.id + ": " + ready.error().context);
  return 0;
}

} // namespace burrow::sim
