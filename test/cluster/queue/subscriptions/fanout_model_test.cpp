// Random entries against a reference model of subscriptions, in which a queue is a list of bodies. After each entry
// every queue must hold what the model says, and the stored bodies must be exactly those that messages refer to.
//   BURROW_SEED=4711 burrow_unit -tc='*model of subscriptions*'
#include "cluster/base/random.hpp"
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"
#include "test/support/queue/state_hashes.hpp"
#include "test/support/seeds.hpp"

#include <map>
#include <utility>

namespace burrow::test {
namespace {

/// Subscriptions 0 and 1 have a URL, 2 has a queue on this shard, and 3 one on another shard.
constexpr std::uint64_t kinds_of_subscription = 4, near_kind = 2, far_kind = 3;

std::string target_of(const std::string& source, std::uint64_t kind) {
  return (kind == near_kind ? "near " : "away ") + source;
}
std::string delivery_of(const std::string& source, std::uint64_t kind) {
  return queue::delivery_queue_name(source, subscription_id(kind));
}

struct fanout_model {
  struct item {
    std::string name;
    std::uint64_t body;
  };
  struct subscription {
    instant expires;
    bool paused = false;
  };
  /// A queue on the other shard stands for what is on its way there.
  std::map<std::string, std::vector<item>> queues;
  std::map<std::pair<std::string, std::uint64_t>, subscription> subscriptions; ///< by source and kind
  /// From version 7, the backlog for a queue still moves after its subscription has ended, unless that was paused.
  bool drains = false;
  std::vector<std::pair<std::string, std::uint64_t>> closed;

  template <class Which>
  void unsubscribe(Which which) {
    std::erase_if(subscriptions, [&](const auto& one) {
      if (!which(one)) return false;
      if (drains && one.first.second >= near_kind && !one.second.paused)
        closed.push_back(one.first);
      else
        queues.erase(delivery_of(one.first.first, one.first.second));
      return true;
    });
  }
  void expire(instant now) {
    unsubscribe([&](const auto& one) { return one.second.expires != no_instant && one.second.expires <= now; });
  }
  void forward() {
    auto moving = std::exchange(closed, {});
    for (const auto& [which, one] : subscriptions)
      if (which.second >= near_kind && !one.paused) moving.push_back(which);
    for (const auto& which : moving) {
      for (const auto& copy : std::exchange(queues[delivery_of(which.first, which.second)], {}))
        queues[target_of(which.first, which.second)].push_back(copy);
    }
  }
  void insert(const std::string& source, const queue::insert_item& added) {
    auto& list = queues[source];
    const auto same = added.name.empty() ? list.end() : std::ranges::find(list, added.name, &item::name);
    (same == list.end() ? list.emplace_back() : *same) = {added.name, added.body_hash.low};
    for (const auto& [which, one] : subscriptions) {
      if (which.first != source) continue;
      const auto delivery = delivery_of(source, which.second);
      const bool passes = which.second >= near_kind && !one.paused && queues[delivery].empty();
      queues[passes ? target_of(source, which.second) : delivery].push_back({{}, added.body_hash.low});
    }
  }
  /// `is_name_taken`: the delivery queue of an earlier subscription still has copies on their way.
  errc subscribe(const std::string& source, const queue::subscribe& what, instant now, bool is_name_taken) {
    const std::pair which{source, message_id::parse26(what.id).value().low};
    const bool exists = subscriptions.contains(which), creates = what.action == queue::subscribe_action::create;
    if (exists == creates) return exists ? errc::subscription_exists : errc::subscription_not_found;
    if (creates && (is_name_taken || !queues[delivery_of(source, which.second)].empty())) return errc::already_exists;
    std::erase(closed, which);
    if (what.action == queue::subscribe_action::erase) {
      unsubscribe([&](const auto& one) { return one.first == which; });
      return errc::ok;
    }
    auto& one = subscriptions[which];
    one.paused = what.paused.value_or(one.paused);
    if (what.ttl) one.expires = now + *what.ttl;
    return errc::ok;
  }
  void take(const std::string& name, std::size_t limit) {
    for (const auto& [which, one] : subscriptions)
      if (one.paused && delivery_of(which.first, which.second) == name) return;
    auto& list = queues[name];
    list.erase(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(std::min(limit, list.size())));
  }
};

class fanout_run : subscriptions_fixture {
 public:
  fanout_run(std::uint64_t seed, std::uint16_t version)
      : chance_(seed)
      , version_(version) {
    enable_version();
    model_.drains = version >= queue::version_0_4;
    state.vary_pages.emplace(seed);
  }

  state_history play() {
    for (int n = 0; n < 120; ++n) {
      CAPTURE(n);
      pass(duration{static_cast<std::int64_t>(chance_.below(1000))});
      model_.expire(now);
      step();
      for (int ticks = 0; ticks < 10 && queue::pending(state).sweeping; ++ticks) tick();
      REQUIRE(!queue::pending(state).sweeping);
      if (chance_.chance(30)) {
        rebuild();
        enable_version();
      }
      model_.forward();
      REQUIRE(check() == "");
      compare();
    }
    return history_;
  }

 private:
  void enable_version() { run({{{}, {}, queue::set_version{version_}}}); }

  void step() {
    if (chance_.chance(100)) {
      have_left(256);
      for (const auto& source : sources_) model_.queues.erase(target_of(source, far_kind));
      return;
    }
    std::vector<queue::command> commands;
    bodies_in_entry_ = 0;
    for (auto n = chance_.between(1, 4); n > 0; --n) commands.push_back(draw());
    const auto cold = apply_with_misses(commands);
    run(commands);
    history_.add(last.changes);
    REQUIRE(same_changes(cold, last.changes));
    for (std::size_t n = 0; n < commands.size(); ++n) follow(commands[n], last.replies[n]);
  }

  queue::delta apply_with_misses(const std::vector<queue::command>& commands) {
    map_view cold;
    cold.pairs = state.pairs;
    cold.is_cold = [this] { return chance_.chance(300); };
    for (int rounds = 0; rounds < 200; ++rounds) {
      auto out = queue::apply({shard, {index + 1}, now}, {commands}, cold);
      if (out.missing.empty()) return std::move(out.changes);
      cold.load(out.missing);
    }
    FAIL("loading does not help");
    return {};
  }

  queue::insert draw_insert() {
    auto what = items(chance_.between(1, 3));
    what.atomic = chance_.chance(400);
    for (auto& item : what.items) {
      item.body = bodies_in_entry_++;
      item.body_hash = {0, ++last_body_};
      if (chance_.chance(300)) item.name = "m" + std::to_string(chance_.below(3));
      if (chance_.chance(100)) item.ttl = 0s;
      if (chance_.chance(100)) item.guard.receipt = claim_id{1}; // it is refused
    }
    return what;
  }

  queue::subscribe draw_subscribe(const std::string& source, std::uint64_t kind) {
    if (chance_.chance(150)) return erase_command(kind);
    if (chance_.chance(400)) return pause_command(kind, chance_.chance(500));
    auto what = kind < near_kind ? url_subscription(kind)
                                 : queue_subscription(kind, target_of(source, kind), kind == near_kind ? here : far);
    if (chance_.chance(300)) what.ttl = duration{static_cast<std::int64_t>(chance_.between(1, 8000))};
    return what;
  }

  queue::command draw() {
    const auto& source = sources_[chance_.below(sources_.size())];
    const auto kind = chance_.below(kinds_of_subscription), what = chance_.below(100);
    if (what < 35) return {{ref.tenant, source}, {}, draw_insert()};
    if (what < 65) return {{ref.tenant, source}, {}, draw_subscribe(source, kind)};
    if (what < 67) return {{ref.tenant, source}, {}, queue_deletion()};
    const auto which = chance_.below(3);
    const auto name = which == 0 ? source : which == 1 ? delivery_of(source, kind) : target_of(source, near_kind);
    if (what < 73) return {{ref.tenant, name}, {}, queue::purge{}};
    queue::take take;
    take.action = queue::take_action::remove;
    take.limit = static_cast<std::uint32_t>(chance_.between(1, 4));
    return {{ref.tenant, name}, {}, take};
  }

  void follow(const queue::command& c, const queue::reply& reply) {
    const std::string& name = c.queue.queue;
    if (const auto* const put = std::get_if<queue::insert>(&c.what)) {
      const auto is_refused = [](const queue::insert_item& item) { return item.guard.receipt.has_value(); };
      if (put->atomic && std::ranges::any_of(put->items, is_refused)) return;
      for (const auto& item : put->items)
        if (!is_refused(item)) model_.insert(name, item);
    } else if (const auto* const subscribe = std::get_if<queue::subscribe>(&c.what)) {
      const bool is_name_taken =
          subscribe->id == subscription_id(far_kind) && !model_.queues[target_of(name, far_kind)].empty();
      REQUIRE(std::get<queue::subscription_reply>(reply).problem ==
              model_.subscribe(name, *subscribe, now, is_name_taken));
    } else if (const auto* const take = std::get_if<queue::take>(&c.what)) {
      model_.take(name, take->limit);
    } else if (std::holds_alternative<queue::purge>(c.what)) {
      model_.queues.erase(name);
    } else { // a source without settings keeps its messages
      model_.unsubscribe([&](const auto& one) { return one.first.first == name; });
    }
  }

  void compare() {
    std::map<std::string, std::vector<std::uint64_t>> wanted, real;
    for (const auto& [name, list] : model_.queues)
      for (const auto& one : list) wanted[name].push_back(one.body);
    for (const auto& listed : ask<queue::queues_answer>(queue::list_queues{ref.tenant, {}, {}, 1000, false}).items)
      for (const auto& m : list_of(listed.name)) real[listed.name].push_back(m.body.hash.low);
    for (const auto& m : leaving(1000).items) real[m.to.queue].push_back(m.what.body.hash.low);
    REQUIRE(real == wanted);
    REQUIRE(ask<queue::subscriptions_answer>(queue::list_shard_subscriptions{}).items.size() ==
            model_.subscriptions.size());
  }

  const std::vector<std::string> sources_{"one", "two"};
  burrow::random chance_;
  const std::uint16_t version_;
  state_history history_;
  fanout_model model_;
  std::uint64_t last_body_ = 0;
  std::uint32_t bodies_in_entry_ = 0;
};

} // namespace

TEST_CASE("the machine does what the reference model of subscriptions does") {
  std::vector<std::uint16_t> versions{queue::version_supported};
  for (const auto& released : queue::released_versions)
    if (released.version >= queue::version_subscriptions) versions.push_back(released.version);
  for (const auto seed : seeds(100, 1)) {
    CAPTURE(seed);
    fanout_run(seed, versions[seed % versions.size()]).play();
  }
}

TEST_CASE("released machine versions reach their recorded states with subscriptions") {
  for (const auto& released : queue::released_versions) {
    if (released.version < queue::version_subscriptions) continue;
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
      const auto line = fanout_run(seed, released.version).play().line("subscriptions", released.version, seed);
      CHECK_MESSAGE(is_recorded_state(line), "not in state-hashes.txt: " << line);
    }
  }
}

} // namespace burrow::test
