// A simulation of one topic: three real dispatchers in front of two real queue machines. Subscriptions, filters and
// target queues change, leaders fail, and requests and responses are lost, late or out of order. The model is the
// history of the filters. A confirmed publish must be in exactly the queues that matched at one step of its request.
//   BURROW_SEED=4711 burrow_unit -tc='*world of a topic*'
#include "cluster/base/random.hpp"
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"
#include "test/cluster/queue/topics/topics_fixture.hpp"
#include "test/cluster/routing/topics/letter_filters.hpp"
#include "test/support/seeds.hpp"

#include <deque>

namespace burrow::test {
namespace {

/// Slots 0 and 1 are native. The others are from SNS, and their targets come and go. The last has no dead-letter queue.
constexpr std::uint64_t topic_slots = 7, native_slots = 2, lossy_slot = 6;
constexpr std::size_t topic_publishers = 4;

shard_id slot_shard(std::uint64_t slot) { return slot % 2 == 0 ? topic_shard : other_shard; }
std::string slot_target(std::uint64_t slot) { return "target" + std::to_string(slot); }

struct topic_gateway final : partitioning::cluster_view, dispatching::environment {
  explicit topic_gateway(std::uint64_t number)
      : core({.self = {number}, .seed = number, .topics = {letter_filters::compile}}, *this, *this) {}

  [[nodiscard]] partitioning::leader_location leader_of(shard_id) const override { return {leader, {}}; }
  dispatching::queue_entry& entry_of(const operation&) override { return entry; }
  [[nodiscard]] node_id known_leader(shard_id) const override { return leader; }
  [[nodiscard]] bool holds_replica(shard_id) const override { return true; }
  [[nodiscard]] node_id another_holder(shard_id, node_id, std::size_t) const override { return {}; }
  [[nodiscard]] std::uint32_t by_ref_above(const operation&, shard_id, node_id) const override { return 0; }
  void note_result(shard_id) override {}

  node_id leader{8};
  dispatching::queue_entry entry{.shard = topic_shard};
  dispatching::dispatcher core;
};

class topic_world : topics_fixture {
 public:
  explicit topic_world(std::uint64_t seed)
      : chance_(seed) {
    state.vary_pages.emplace(seed);
    for (const shard_id id : {topic_shard, other_shard})
      on(id).run({{{}, {}, queue::set_version{queue::version_supported}}});
    for (std::uint64_t n = 1; n <= 3; ++n) gateways_.emplace_back(n);
    create_queue("dead", topic_shard);
    create_queue("dead", other_shard);
  }

  /// Returns how often a shard has refused stale recipients.
  std::uint64_t play() {
    for (int n = 0; n < 600; ++n) step(true);
    for (int n = 0; n < 5000 && (!flights_.empty() || !open_.empty()); ++n) step(false);
    REQUIRE(open_.empty());
    pass(2s);
    deliver();
    for (std::uint64_t slot = 0; slot < topic_slots; ++slot) consume(slot_shard(slot), slot_target(slot));
    for (const shard_id id : {topic_shard, other_shard}) consume(id, "dead");
    deliver();
    REQUIRE(bodies.size() + other.bodies.size() == 0);
    REQUIRE(copies_made_ == copies_consumed_ + stats().topic.value().dropped);
    for (const auto& one : publishes_) check_publish(one);
    return stale_attempts_;
  }

 private:
  using filter_state = std::map<std::uint64_t, std::string>; ///< by slot
  struct publish_record {
    char letter = 'a';
    std::size_t publisher = 0, first_state = 0, last_state = 0;
    errc outcome = errc::unknown_outcome;
    std::uint64_t slots = 0; ///< in which it was found
  };
  struct flight {
    topic_gateway* from = nullptr; ///< null if it no longer waits for the response
    dispatching::request_number number = 0;
    node_id to;
    operation op;
    dispatching::result_ptr response{};
  };

  void step(bool has_faults) {
    pass(duration{static_cast<std::int64_t>(chance_.between(1, 20))});
    for (auto& gateway : gateways_) gateway.core.set_time(now);
    if (has_faults && chance_.chance(300)) start_publish();
    if (has_faults && chance_.chance(80)) change_subscription();
    if (has_faults && chance_.chance(30)) change_target();
    if (has_faults && chance_.chance(10)) leader_ = {17 - leader_.value};
    if (chance_.chance(100)) gateways_[chance_.below(gateways_.size())].leader = leader_;
    if (chance_.chance(100)) tick();
    if (chance_.chance(200)) move_batch();
    for (int n = 0; n < 2 && !flights_.empty(); ++n) advance_flight(has_faults);
    for (auto& gateway : gateways_) run_effects(gateway);
  }

  void start_publish() {
    const std::size_t publisher = chance_.below(topic_publishers);
    if (std::ranges::any_of(open_, [&](const auto& one) { return publishes_[one.second].publisher == publisher; }))
      return;
    const auto letter = static_cast<char>('a' + chance_.below(3));
    const auto op = letter_insert(ref, letter, publishes_.size());
    std::get<queue::insert>(op->what).items[0].attributes.group = std::to_string(publisher);
    auto& gateway = gateways_[chance_.below(gateways_.size())];
    open_[{&gateway, gateway.core.start(op, {})}] = publishes_.size();
    publishes_.push_back({letter, publisher, history_.size() - 1});
  }

  void change_subscription() {
    const std::uint64_t slot = chance_.below(topic_slots);
    filter_state next = history_.back();
    auto command = slot < native_slots ? queue_subscription(slot, slot_target(slot), slot_shard(slot))
                   : slot == lossy_slot
                       ? sns_subscription(slot, slot_target(slot), slot_shard(slot))
                       : sns_subscription(slot, slot_target(slot), slot_shard(slot), "dead", slot_shard(slot / 2));
    if (next.contains(slot)) command.action = queue::subscribe_action::change;
    next[slot] = command.options->topic.filter = std::array{"", "a", "b", "c"}.at(chance_.below(4));
    // Deleting a subscription deletes its backlog.
    const auto backlog = stats_of(delivery(slot));
    if (history_.back().contains(slot) && chance_.chance(300) && backlog.visible + backlog.moving == 0) {
      command = erase_command(slot);
      next.erase(slot);
    }
    add(command);
    history_.push_back(std::move(next));
  }

  void change_target() {
    const std::uint64_t slot = chance_.between(native_slots, topic_slots - 1);
    consume(slot_shard(slot), slot_target(slot));
    on(slot_shard(slot))
        .run_in<queue::settings_reply>(slot_target(slot), chance_.chance(600) ? queue::configure{} : queue_deletion());
  }

  void advance_flight(bool has_faults) {
    const auto at = flights_.begin() + static_cast<std::ptrdiff_t>(chance_.below(flights_.size()));
    if (has_faults && at->from != nullptr && chance_.chance(40))
      return std::exchange(at->from, nullptr)->core.call_lost(at->number);
    if (!at->response) {
      at->response = at->to == leader_ ? execute(at->op) : partitioning::failure(errc::not_leader);
      return;
    }
    if (at->from != nullptr) at->from->core.operation_returned(at->number, {at->to, leader_, {}}, at->response);
    flights_.erase(at);
  }

  dispatching::result_ptr execute(const operation& op) {
    auto outcome = std::make_shared<operation_result>();
    const auto* const insert = std::get_if<queue::insert>(&op.what);
    if (insert == nullptr) {
      outcome->what = ask<queue::subscriptions_answer>(queue::list_subscriptions{});
      return outcome;
    }
    const queue::reply reply = run({{ref, op.retry_id, *insert}}).replies[0];
    if (const auto* const refused = std::get_if<queue::refused_reply>(&reply))
      return partitioning::failure(refused->problem);
    const auto& inserted = std::get<queue::insert_reply>(reply);
    if (inserted.problem == errc::ok && last.repeated.empty()) copies_made_ += remaining_recipients(*insert);
    if (inserted.problem == errc::topic_changed && insert->audience) ++stale_attempts_;
    outcome->what = inserted;
    return outcome;
  }

  /// A retry can name subscriptions that were deleted during its request.
  [[nodiscard]] std::uint64_t remaining_recipients(const queue::insert& command) const {
    const auto& listed = command.audience.value().subscriptions;
    std::uint64_t count = 0;
    for (std::size_t n = 0; n < listed.size(); ++n)
      if (command.items[0].recipients[n] && history_.back().contains(listed[n].low)) ++count;
    return count;
  }

  void run_effects(topic_gateway& gateway) {
    auto& core = gateway.core;
    core.tick();
    for (std::vector<dispatching::effect> effects; core.has_effects() || core.has_router_work();) {
      if (!core.has_effects()) core.run_router();
      core.take_effects(effects);
      for (const auto& effect : effects) {
        if (const auto* const sent = std::get_if<dispatching::forward_operation>(&effect))
          flights_.push_back({&gateway, sent->number, sent->to, *sent->op});
        else if (const auto* const finished = std::get_if<dispatching::finish_request>(&effect))
          finish(gateway, *finished);
      }
    }
  }

  void finish(topic_gateway& gateway, const dispatching::finish_request& finished) {
    const auto request = open_.extract({&gateway, finished.number});
    REQUIRE(!request.empty());
    publish_record& record = publishes_[request.mapped()];
    record.last_state = history_.size() - 1;
    const error* const failure = finished.outcome->failed();
    record.outcome = failure != nullptr ? failure->code : std::get<queue::insert_reply>(finished.outcome->what).problem;
    REQUIRE(record.outcome != errc::topic_changed);
  }

  /// Takes all messages of a queue. Copies within one queue must be in the order of their publishes.
  void consume(shard_id where, const std::string& name) {
    for (const queue::message& copy : on(where).list_of(name)) {
      const queue::topic_origin& origin = copy.attributes.topic.value();
      const std::uint64_t slot = origin.subscription.low, bit = std::uint64_t{1} << slot;
      publish_record& record = publishes_.at(copy.body.hash.low);
      REQUIRE((record.slots & bit) == 0);
      record.slots |= bit;
      ++copies_consumed_;
      if (name == "dead") continue;
      REQUIRE(name == slot_target(slot));
      REQUIRE(std::exchange(last_in_group_[name + '/' + copy.attributes.group], origin.publish.low) <
              origin.publish.low);
    }
    on(where).remove_all(name);
  }

  void check_publish(const publish_record& record) const {
    if (record.outcome == errc::unknown_outcome || record.outcome == errc::session_lost) return;
    if (record.outcome != errc::ok) {
      REQUIRE(record.slots == 0);
      return;
    }
    constexpr std::uint64_t may_be_dropped = std::uint64_t{1} << lossy_slot;
    bool is_explained = false;
    for (std::size_t n = record.first_state; n <= record.last_state; ++n) {
      std::uint64_t matching = 0;
      for (const auto& [slot, filter] : history_[n])
        if (letter_filters::accepts(filter, record.letter)) matching |= std::uint64_t{1} << slot;
      is_explained = is_explained || record.slots == matching || record.slots == (matching & ~may_be_dropped);
    }
    REQUIRE(is_explained);
  }

  burrow::random chance_;
  std::deque<topic_gateway> gateways_;
  node_id leader_{8}; ///< or 9
  std::vector<flight> flights_;
  std::vector<filter_state> history_{filter_state{}};
  std::vector<publish_record> publishes_;
  std::map<std::pair<topic_gateway*, dispatching::request_number>, std::size_t> open_;
  std::map<std::string, std::uint64_t> last_in_group_;
  std::uint64_t copies_made_ = 0, copies_consumed_ = 0, stale_attempts_ = 0;
};

} // namespace

TEST_CASE("in the world of a topic, each confirmed publish reaches exactly the queues that matched") {
  std::uint64_t stale_attempts = 0;
  for (const auto seed : seeds(60, 1)) {
    CAPTURE(seed);
    stale_attempts += topic_world(seed).play();
  }
  CHECK(stale_attempts > 0);
}

} // namespace burrow::test
