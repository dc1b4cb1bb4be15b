// Whatever happened to a queue, all that is stored comes out to consumers that keep asking: also under a bound of work
// so low that nearly every command stops at it. A failure prints the seed that replays it:
//   BURROW_SEED=4711 burrow_unit -tc='*keep asking*'
// BURROW_SEED_PERCENT=1000 runs ten times as many seeds.
#include "cluster/base/random.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/support/cluster/map_view.hpp"
#include "test/support/queue/queue_check.hpp"
#include "test/support/queue/queue_generator.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::queue;
using namespace std::chrono_literals;

namespace {

/// A random life of a shard, and consumers that then empty it.
class drained_shard {
 public:
  explicit drained_shard(std::uint64_t seed, bool groups = false)
      : chance_(seed)
      , draw_(chance_, lists_)
      , style_(seed / 2 % 4)
      , deep_(seed % 4 < 2)
      , leader_ticks_(seed % 2 == 0)
      , work_max_(seed % 5 == 0 ? limits::entry_messages_max : chance_.between(8, 40)) {
    run({{}, {}, set_version{version_supported}}); // model_test.cpp has lives of earlier ones
    if (groups) draw_.with_groups(seed + 1);
  }

  /// What is wrong; empty = nothing.
  std::string run_and_drain() {
    for (auto n = chance_.between(50, 250); n > 0 && wrong_.empty(); --n) live();
    if (wrong_.empty()) wrong_ = test::check_state(state_, bodies_);
    // No pause, bound or dead-letter rule keeps anything back from here on.
    for (const auto& ref : queues()) {
      configure forget;
      forget.action = configure_action::forget;
      while (wrong_.empty() && std::get<settings_reply>(run({ref, {}, forget})).problem == errc::busy)
        run({{}, {}, queue::clock{}}); // messages are indexed anew
    }
    for (int quiet = 0; wrong_.empty() && quiet < 400;) {
      now_ = now_ + 400ms;
      lead();
      std::uint64_t found = 0;
      for (const auto& ref : queues()) found += ask_for_messages(ref);
      quiet = found > 0 ? 0 : quiet + 1;
      if (is_drained()) return test::check_state(state_, bodies_);
    }
    return wrong_.empty() ? "something is stored and not given out" : wrong_;
  }

 private:
  static std::vector<queue_ref> queues() {
    return {{"ann", "one"}, {"ann", "two"}, {"ann", "dead"}, {"bob", "one"}, {"bob", "two"}, {"bob", "dead"}};
  }
  apply_meta next_entry() const { return {test::queue_generator::own_shard, {index_ + 1}, now_}; }

  reply run(const command& c) {
    const auto meta = next_entry();
    const auto out = apply_within(work_max_, meta, {{c}}, state_);
    state_.vary_pages.emplace(++index_);
    if (!test::same_changes(out.changes, apply_within(work_max_, meta, {{c}}, state_).changes))
      wrong_ += "the result depends on how the view cuts pages";
    state_.vary_pages.reset();
    wrong_ += state_.accept(out.changes);
    if (const auto* i = std::get_if<insert>(&c.what))
      for (const auto& item : i->items)
        if (item.refused == errc::ok) bodies_.insert({index_, item.body});
    if (const auto* a = std::get_if<arrive>(&c.what))
      for (const auto& item : a->items) bodies_.insert({index_, item.what.body.n});
    for (const auto& b : out.changes.bodies_erased)
      if (bodies_.erase({b.index.value, b.n}) == 0) wrong_ += "a body is erased twice";
    return out.replies.at(0);
  }

  void live() {
    now_ = now_ + duration(chance_.below(chance_.chance(700) ? 300 : 5000));
    look_at_lists();
    draw_.begin_entry();
    auto c = draw_.next();
    auto* const put = std::get_if<insert>(&c.what);
    // Into a deep queue much comes, and stays.
    if (deep_ && put == nullptr && !std::holds_alternative<arrive>(c.what) && chance_.chance(700)) return;
    if (deep_ && put != nullptr)
      for (auto& item : put->items) item.ttl = 0s;
    draw_.remember(c, run(c));
    if (chance_.chance(100)) lead();
  }

  /// What the generator draws ids and places from.
  void look_at_lists() {
    lists_.queues.clear();
    for (const auto& ref : queues()) {
      const auto stored = state_.pairs.find(key::queue(ref));
      if (stored == state_.pairs.end()) continue;
      const auto number = decode_queue(stored->second)->number;
      const auto end = state_.pairs.lower_bound(key::message(number, place_end));
      for (auto at = state_.pairs.lower_bound(key::message(number, {})); at != end; ++at)
        lists_.queues[ref].push_back({decode_message({key::last_number(at->first)}, at->second)->item, false});
    }
  }
  bool is_drained() {
    look_at_lists();
    for (const auto& [ref, list] : lists_.queues)
      for (const auto& x : list)
        if (!x.m.is_gone(now_) && x.m.hidden_until < now_ + 1min) return false; // long delays are not awaited
    return pending(state_).moving == 0;
  }

  /// What a leader does by itself. Deadlines are worked off by takes, too, so some leaders leave them to those.
  void lead() {
    const auto waiting = pending(state_);
    const bool due = waiting.earliest != no_instant && waiting.earliest <= now_;
    if (waiting.sweeping || (due && leader_ticks_)) run({{}, {}, queue::clock{}});
    for (const auto& t : waiting.tasks) run({t.queue, {}, redrive_step{t.task, ~std::uint64_t{0}, {}}});
    std::map<shard_id, std::vector<move_number>> arrived;
    const auto end = state_.pairs.lower_bound(key::family_end(key::leaving_family));
    for (auto at = state_.pairs.lower_bound(std::string(1, key::leaving_family)); at != end; ++at)
      arrived[key::shard_of(at->first)].push_back(key::move_of(at->first));
    for (const auto& [to, numbers] : arrived) run({{}, {}, left{to, numbers}});
  }

  take a_take() {
    take what;
    what.action = style_ == 0 ? take_action::remove : take_action::claim;
    what.limit = static_cast<std::uint32_t>(chance_.between(1, 5));
    what.order = static_cast<take_order>(chance_.below(3));
    if (style_ > 0) what.hide = 2s;
    if (style_ == 2) what.ttl = 1000s;
    if (style_ == 3) what.idempotency_key = std::to_string(index_), what.bounds.window = 5s;
    return what;
  }

  /// One request, in as many steps as it takes (actors/queue/queue_request.cpp). What it claims is acknowledged.
  std::uint64_t ask_for_messages(const queue_ref& ref) {
    if (!std::get<look_answer>(ask(next_entry().shard, now_, {ref, look{}}, state_).result).maybe) return 0;
    for (take what = a_take();;) {
      const auto idle = fruitless_within(work_max_, next_entry(), {ref, {}, what}, state_);
      const auto step = std::get<take_reply>(idle ? *idle : run({ref, {}, what}));
      if (step.count > 0) {
        if (style_ > 0) acknowledge(ref, step);
        return step.count;
      }
      if (step.problem != errc::ok || !step.more || step.last == place{} || what.from.after == step.last) return 0;
      if (!what.below) what.below = step.next_place;
      what.order = step.lifo ? take_order::lifo : take_order::fifo;
      what.from.after = step.last;
      what.from.priority = step.by_priority ? std::optional(step.last_priority) : std::nullopt;
    }
  }
  void acknowledge(const queue_ref& ref, const take_reply& taken) {
    queue::remove done;
    for (const auto& m : taken.items) {
      auto& guard = done.targets.emplace_back().guard;
      guard.receipt = m.claim;
      guard.receipt_claims = m.claims;
      guard.receipt_place = m.place;
    }
    run({ref, {}, done});
  }

  burrow::random chance_;
  test::map_view state_;
  test::queue_model lists_; ///< only what is in the queues
  test::queue_generator draw_;
  std::uint64_t style_;
  bool deep_, leader_ticks_;
  std::size_t work_max_;
  std::set<test::body_name> bodies_;
  std::uint64_t index_ = 0;
  instant now_{1'700'000'000'000};
  std::string wrong_;
};

} // namespace

namespace {

void drain_lives(bool groups) {
  for (const auto seed : burrow::test::seeds(200)) {
    const auto wrong = drained_shard(seed, groups).run_and_drain();
    REQUIRE_MESSAGE(wrong.empty(), "BURROW_SEED=" << seed << " burrow_unit -tc='*keep asking*': " << wrong);
  }
}

} // namespace

TEST_CASE("whatever is stored comes out to those who keep asking, however little an entry may do") {
  drain_lives(false);
}

TEST_CASE("messages of groups come out to those who keep asking, however little an entry may do") { drain_lives(true); }
