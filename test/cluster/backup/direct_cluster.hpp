// Real replicas of shard 0 and two data shards, each alone on its node, as a backup's coordinator sees them. Messages
// move between shards only when the test says so.
#pragma once

#include "cluster/backup/create.hpp"
#include "cluster/backup/memory_target.hpp"
#include "cluster/backup/verify.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/replica/log/stored_applied.hpp"
#include "cluster/storage/memory_store.hpp"
#include "test/support/cluster/direct_shard.hpp"

#include <deque>
#include <set>

namespace burrow::test {

inline result<void> unobserved(std::uint64_t) { return {}; }

class direct_cluster final : public backup::restore_access {
 public:
  static constexpr placement::routing routing{2, 2};
  static constexpr shard_id source{1}, destination{2};

  backup::memory_target target;
  backup::create_options options{{7, 7}, routing, "test", {{0}, source, destination}};
  std::set<shard_id> leaderless;
  /// These shards' checkpoints hold the oldest state that has reached the barrier, and not the newest.
  std::set<shard_id> lagging;
  std::function<void(const backup::shard_command&)> after_command = [](const auto&) {};
  std::function<void()> before_checkpoint = [] {};
  std::function<result<void>(const backup::job_progress&)> on_report = [](const auto&) { return result<void>{}; };

  direct_cluster() {
    for (std::uint16_t n = 0; n <= routing.shards; ++n) nodes_.emplace_back(shard_id{n});
    pass(duration{100});
  }

  /// A queue of the tenant that belongs on this shard.
  static queue_ref queue_on(shard_id shard, const tenant_id& tenant = "shop") {
    for (int n = 0;; ++n)
      if (queue_ref name{tenant, "q" + std::to_string(n)}; placement::shard_of(name, routing) == shard) return name;
  }
  memory_store& store_of(shard_id shard) { return nodes_[shard.value].data; }

  queue::reply run(shard_id shard, queue::command command, const std::vector<std::string>& bodies = {}) {
    auto reply = nodes_[shard.value].replica.run(std::move(command), bodies);
    pass(duration{100});
    return reply;
  }
  void pass(duration time) {
    for (auto& one : nodes_) {
      one.replica.pass(time);
      one.history.try_emplace(stored_applied(one.data, one.shard).index, one.data.pin().value());
    }
  }

  void insert(const queue_ref& to, const std::string& body, duration ttl = {}, duration hide = {}) {
    queue::insert command;
    auto& item = command.items.emplace_back();
    item.body_size = static_cast<std::uint32_t>(body.size());
    item.body_hash = hash_of(body);
    item.ttl = ttl;
    item.hide = hide;
    run(placement::shard_of(to, routing), {to, {}, command}, {body});
  }
  void take(const queue_ref& from, queue::take_action action, std::uint32_t limit, duration hide = {}) {
    queue::take command;
    command.action = action;
    command.limit = limit;
    if (action == queue::take_action::claim) command.hide = hide;
    run(placement::shard_of(from, routing), {from, {}, command});
  }
  std::pair<queue::answer, std::vector<shared_bytes>> ask(const queue::query& query) {
    return ask_on(placement::shard_of(query.queue, routing), query);
  }
  std::pair<queue::answer, std::vector<shared_bytes>> ask_on(shard_id shard, const queue::query& query) {
    return nodes_[shard.value].replica.ask(query);
  }
  std::vector<std::string> bodies_in(const queue_ref& name, bool with_hidden = true) {
    queue::list_messages list;
    list.match_hidden = with_hidden;
    std::vector<std::string> bodies;
    for (const auto& body : ask({name, list}).second) bodies.emplace_back(body.view());
    return bodies;
  }

  /// The first message of the source's queue starts to leave for the destination's.
  void dead_letter_one() {
    queue::configure rule;
    rule.to.named = queue::bit_of(queue::setting::dead_letter);
    rule.to.values.rules.dead_letter = {queue_on(destination).queue, destination, 1};
    run(source, {queue_on(source), {}, rule});
    take(queue_on(source), queue::take_action::claim, 1, duration{200});
    pass(duration{500});
  }
  /// Delivers what is leaving. Returns false if the destination refuses it.
  bool deliver(bool confirms = true) {
    const auto [answer, bodies] = nodes_[source.value].replica.ask({{}, queue::list_leaving{destination, {}}});
    const auto& leaving = std::get<queue::leaving_answer>(answer);
    REQUIRE(leaving.items.size() == 1);
    queue::arrive arrival{source, leaving.done_below, leaving.items};
    arrival.items[0].what.body.n = 0;
    const auto reply = run(destination, {{}, {}, arrival}, {std::string(bodies.at(0).view())});
    const bool arrived = std::get<queue::arrive_reply>(reply).items.at(0) == errc::ok;
    if (arrived && confirms) run(source, {{}, {}, queue::left{destination, {leaving.items[0].number}}});
    return arrived;
  }

  backup::manifest back_up() {
    auto created = backup::create_backup(*this, target, options);
    REQUIRE_MESSAGE(created.ok(), (created ? "" : created.error().context));
    return *created;
  }
  std::vector<std::string> problems_of(const backup::manifest& backup) {
    return backup::verify(target, backup, unobserved).value();
  }

  std::vector<result<queue::reply>> propose(std::vector<backup::shard_command> commands) override {
    std::vector<result<queue::reply>> replies;
    for (const auto& one : commands) {
      std::vector<std::string> bodies;
      for (const auto& body : one.bodies) bodies.emplace_back(body.view());
      replies.push_back(leaderless.contains(one.shard) ? result<queue::reply>(errc::not_leader)
                                                       : run(one.shard, one.command, bodies));
      after_command(one);
    }
    return replies;
  }
  result<queue::answer> read(shard_id shard, const queue::query& query) override {
    if (leaderless.contains(shard)) return errc::not_leader;
    return ask_on(shard, query).first;
  }
  backup::holders checkpoint(std::uint64_t, const backup::barriers& reached) override {
    before_checkpoint();
    backup::holders holders;
    for (const auto& [shard, barrier] : reached) {
      auto& one = nodes_[shard.value];
      one.checkpoint = lagging.contains(shard) ? one.history.lower_bound(barrier)->second : one.data.pin().value();
      holders.emplace(shard, node_id{shard.value});
    }
    return holders;
  }
  result<scan_page> scan(node_id at, std::uint64_t, family where, const std::string& from,
                         const std::string& to) override {
    return nodes_[at.value].checkpoint->scan(where, {.from = from, .to = to, .items_max = 5});
  }
  void drop_checkpoints(std::uint64_t) override {
    for (auto& one : nodes_) one.checkpoint.reset();
  }
  result<void> pause(duration length) override {
    pass(length);
    return {};
  }
  result<void> report(const backup::job_progress& progress) override { return on_report(progress); }
  result<void> confirm_lease() override { return {}; }
  instant now() override { return nodes_.front().replica.now().wall; }

 private:
  struct node {
    explicit node(shard_id own)
        : shard(own)
        , replica(data, options_of(own)) {}
    static replica_options options_of(shard_id own) {
      replica_options out;
      out.shard = own;
      out.self = {own.value + 1U};
      out.version_known = queue::version_supported;
      return out;
    }
    shard_id shard;
    memory_store data;
    direct_shard replica;
    std::map<log_index, std::shared_ptr<const pinned_state>> history; ///< by the index of the stored state
    std::shared_ptr<const pinned_state> checkpoint;
  };
  std::deque<node> nodes_;
};

} // namespace burrow::test
