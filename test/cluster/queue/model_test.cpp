// Random commands with random steps of time, against the reference model. A failure prints the seed that replays it:
//   BURROW_SEED=4711 burrow_unit -tc='*reference model*'
// BURROW_SEED_PERCENT=1000 runs ten times as many seeds.
#include "cluster/base/random.hpp"
#include "cluster/queue/rebuild.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "test/support/cluster/map_view.hpp"
#include "test/support/queue/queue_check.hpp"
#include "test/support/queue/queue_generator.hpp"
#include "test/support/queue/queue_generator_jobs.hpp"
#include "test/support/queue/queue_model.hpp"
#include "test/support/queue/queue_text.hpp"
#include "test/support/queue/state_hashes.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>

#include <utility>

using namespace burrow;
using namespace burrow::queue;
using burrow::test::body_name;

namespace {

constexpr shard_id shard = test::queue_generator::own_shard;

/// The machine version of a log's first entries, and the one from entry 60 on.
struct version_plan {
  std::uint16_t first, later;
};

/// A third of the seeds run the newest version. The others go through the released ones from `oldest` on, and either
/// stay there or upgrade.
version_plan draw_versions(std::uint64_t seed, std::uint16_t oldest) {
  if (seed % 3 == 0) return {version_supported, version_supported};
  std::vector<std::uint16_t> versions;
  for (const auto& released : released_versions)
    if (released.version >= oldest) versions.push_back(released.version);
  const auto first = versions[seed / 3 % versions.size()];
  return {first, seed % 3 == 1 ? version_supported : first};
}

/// One random life of a shard. Stops at the first thing that is wrong and says what.
class life {
 public:
  life(std::uint64_t seed, version_plan versions, bool cold, bool groups)
      : chance_(seed)
      , draw_(chance_, model_)
      , versions_(versions) {
    if (groups) draw_.with_groups(seed + 1);
    now_ = {1'700'000'000'000};
    model_.own_shard = shard;
    model_.learn = [this](const queue_ref& to, const body_ref& body) { return placed(to, body); };
    model_.learn_leaving = [this](const body_ref& body) { return numbered(body); };
    if (cold) view_.is_cold = [this] { return chance_.chance(200); };
  }

  void with_sqs(std::uint64_t seed) { draw_.with_sqs(seed + 2); }
  void with_jobs(std::uint64_t seed) { draw_.with_jobs(seed + 4); }
  void with_due_times(std::uint64_t seed) { due_times_.emplace(seed + 5); }
  void with_group_limits(std::uint64_t seed) { group_limits_.emplace(seed + 6); }
  void with_endings(std::uint64_t seed) { endings_.emplace(seed + 7); }
  void with_named_claims(std::uint64_t seed) {
    draw_.with_named_claims(seed + 3);
    has_named_claims_ = true;
  }

  std::string run(std::size_t entries) {
    for (std::size_t n = 0; n < entries; ++n) {
      if (const auto wrong = step(); !wrong.empty()) return "entry " + std::to_string(n) + ": " + wrong;
    }
    return {};
  }

  [[nodiscard]] const test::state_history& history() const { return history_; }

  /// What a repair would make of this state, of which nothing is lost, is whole.
  std::string rebuilt() {
    test::map_view anew;
    rebuilder from({shard, {index_ + 1000}, now_}, anew, [&](const body_ref& b) {
      return bodies_.contains({b.index.value, b.n});
    });
    const auto take = [&] {
      for (const auto& c : from.take()) {
        if (c.value)
          anew.pairs.insert_or_assign(c.key, *c.value);
        else
          anew.pairs.erase(c.key);
      }
    };
    bool sweeping = false;
    for (const auto& [k, v] : view_.pairs) {
      sweeping |= k.front() == key::sweep_family;
      from.pair(k, v);
      if (chance_.chance(100)) take();
    }
    take(), take();
    if (from.report().lost_messages > 0) return "a message is lost";
    return sweeping ? std::string() : test::check_state(anew, bodies_); // who waits to be swept has its body still
  }

 private:
  std::string step() {
    const std::uint64_t long_step = chance_.chance(50) ? 30000 : 4000;
    now_ = now_ + duration(chance_.below(chance_.chance(600) ? 900 : long_step));
    if (chance_.chance(4)) now_ = now_ + limits::producer_silence_max - duration(chance_.below(30'000));
    // Even at the highest rate a task moves more than one message only when time has passed.
    if (!model_.tasks.empty()) now_ = now_ + duration{1};
    const apply_meta meta{shard, {++index_}, now_};
    // Earlier machines could tell from a page what was cached.
    if (model_.version >= 5) view_.vary_pages.emplace(index_ + static_cast<std::uint64_t>(now_.ms));
    entry_command entry;
    draw_.begin_entry();
    version_before_ = model_.version;
    model_.version = index_ < 60 ? versions_.first : versions_.later;
    if (model_.version != version_before_) {
      entry.commands.push_back({{}, {}, set_version{model_.version}});
    }
    for (auto n = chance_.between(1, 3); n > 0; --n) entry.commands.push_back(draw_.next());
    if (due_times_ && model_.version >= version_long_delays)
      for (auto& drawn : entry.commands) test::use_due_times(drawn, now_, *due_times_);
    if (group_limits_)
      for (auto& drawn : entry.commands) test::use_group_limits(drawn, model_, *group_limits_);
    if (endings_)
      for (auto& drawn : entry.commands) test::use_endings(drawn, model_, *endings_);
    for (const auto& c : entry.commands)
      if (auto wrong = idle(meta, c); !wrong.empty()) return wrong;
    outcome out;
    before_ = view_.pairs;
    if (auto wrong = apply_cold(meta, entry, out); !wrong.empty()) return wrong;
    if (auto wrong = view_.accept(out.changes); !wrong.empty()) return wrong;
    history_.add(out.changes);
    if (auto wrong = bodies_of(entry, out, meta); !wrong.empty()) return wrong;
    const auto awaited = awaited_jobs();
    if (auto wrong = compare(meta, entry, out); !wrong.empty()) return wrong;
    if (auto wrong = check_waiters(awaited, out); !wrong.empty()) return wrong;
    if (auto wrong = test::check_state(view_, bodies_); !wrong.empty()) return wrong;
    return questions();
  }

  using job_set = std::set<std::pair<queue_ref, std::string>>;

  /// The live jobs of queues that keep endings.
  [[nodiscard]] job_set awaited_jobs() const {
    job_set jobs;
    for (const auto& [ref, messages] : model_.queues)
      if (model_.rules_of(ref).keeps_endings())
        for (const auto& one : messages) jobs.emplace(ref, one.m.shown_id());
    return jobs;
  }

  [[nodiscard]] std::string check_waiters(job_set awaited, const outcome& out) const {
    for (const auto& job : awaited_jobs()) awaited.erase(job);
    for (const auto& one : out.effects) {
      const auto* const notice = std::get_if<jobs_ended>(&one);
      if (notice == nullptr) continue;
      std::erase_if(awaited, [&](const auto& job) {
        return job.first == notice->queue && (notice->affects_all || std::ranges::count(notice->ids, job.second) > 0);
      });
    }
    return awaited.empty() ? "" : "no effect wakes the waiters of " + awaited.begin()->second;
  }

  [[nodiscard]] get_jobs all_jobs_of(const queue_ref& ref) {
    const auto& past = model_.endings[ref].past_ids();
    get_jobs request{{past.begin(), past.end()}, chance_.chance(800)};
    if (const auto* const live = model_.of(ref))
      for (const auto& one : *live) request.ids.push_back(one.m.shown_id());
    return request;
  }

  /// An entry with an earlier time could still undo such an ending.
  [[nodiscard]] bool ends_by_time_alone(const queue_ref& ref, instant later) {
    const auto* const live = model_.of(ref);
    if (live == nullptr || !model_.rules_of(ref).keeps_endings()) return false;
    get_jobs request;
    for (const auto& one : *live) request.ids.push_back(one.m.shown_id());
    const auto found = std::get<jobs_answer>(ask_cold(later, {ref, request}));
    return std::ranges::any_of(found.items, [](const auto& job) { return !job || job->has_ended(); });
  }

  /// What is said to do nothing gets the same reply from an entry, which leaves all messages as one without it does.
  std::string idle(const apply_meta& meta, command c) {
    c.request = {};
    test::map_view copy;
    copy.pairs = view_.pairs;
    auto said = fruitless(meta, c, copy);
    if (!said) return {};
    auto with = apply(meta, {{c}}, copy), without = apply(meta, {}, copy);
    for (auto* r : {&*said, &with.replies[0]})
      if (auto* const taken = std::get_if<take_reply>(r)) taken->next_place = {}; // what is due draws numbers, too
    const auto wanted = test::to_text(with.replies[0]), real = test::to_text(*said);
    if (wanted != real) return "a command that does nothing should get\n" + wanted + "\nbut gets\n" + real;
    const auto messages = [](const outcome& o) {
      std::map<std::string, std::optional<std::string>> all;
      for (const auto& change : o.changes.changes)
        if (key::is_message(change.key)) all.emplace(change.key, change.value);
      return all;
    };
    return messages(with) == messages(without) ? "" : "a command does something that is said to do nothing";
  }

  /// Repeats the call until everything is there; a call that gave up must leave no trace. Then once more on a copy of
  /// the map alone, which must come to the same.
  std::string apply_cold(const apply_meta& meta, const entry_command& entry, outcome& out) {
    view_.forget_loaded();
    for (const auto& known : keys(entry)) view_.load({known});
    for (int tries = 0;; ++tries) {
      out = apply(meta, entry, view_);
      if (out.missing.empty()) break;
      if (!out.replies.empty() || !out.effects.empty() || !out.changes.changes.empty()) return "gave up with effect";
      if (tries > 200) return "does not get further by loading";
      view_.load(out.missing);
    }
    test::map_view copy;
    copy.pairs = view_.pairs;
    const auto again = apply(meta, entry, copy);
    if (test::to_text(again) != test::to_text(out) || !test::same_changes(again.changes, out.changes))
      return "a second apply differs";
    return out.replies.size() == entry.commands.size() ? "" : "not one reply for each command";
  }

  std::string bodies_of(const entry_command& entry, const outcome& out, const apply_meta& meta) {
    for (const auto& c : entry.commands) {
      if (const auto* i = std::get_if<insert>(&c.what))
        for (const auto& item : i->items)
          if (item.refused == errc::ok) bodies_.insert({meta.index.value, item.body});
      if (const auto* a = std::get_if<arrive>(&c.what))
        for (const auto& item : a->items) bodies_.insert({meta.index.value, item.what.body.n});
    }
    for (const auto& b : out.changes.bodies_erased)
      if (bodies_.erase({b.index.value, b.n}) == 0) return "a body is erased twice";
    return {};
  }

  std::string compare(const apply_meta& meta, const entry_command& entry, const outcome& out) {
    model_.begin_entry();
    begin_stage(meta, {});
    const auto version = std::exchange(model_.version, version_before_); // deadlines come before set_version
    model_.settle(now_);
    model_.version = version;
    for (std::size_t n = 0; n < entry.commands.size(); ++n) {
      begin_stage(meta, {{entry.commands.begin(), entry.commands.begin() + static_cast<std::ptrdiff_t>(n) + 1}});
      const auto wanted = test::to_text(model_.run(entry.commands[n], meta, out.replies[n]));
      const auto real = test::to_text(out.replies[n]);
      if (wanted != real) return "reply " + std::to_string(n) + " should be\n" + wanted + "\nbut is\n" + real;
      draw_.remember(entry.commands[n], out.replies[n]);
    }
    std::map<queue_ref, std::uint64_t> shown;
    std::map<queue_ref, std::uint64_t> left;
    for (const auto& e : out.effects) {
      if (endings_ && std::holds_alternative<jobs_ended>(e)) continue;
      const auto& told = std::get<became_visible>(e);
      shown[told.queue] += told.count;
      if (told.count > 0) left[told.queue] = told.left;
    }
    for (const auto& [key, value] : view_.pairs) {
      if (key[0] != key::queue_family) continue;
      const auto ref = key::queue_of(key);
      const auto was = before_.find(key);
      const auto before = was == before_.end() ? queue_record{} : *decode_queue(was->second);
      const auto after = *decode_queue(value);
      if (before.takeable() == 0 && after.takeable() > 0 && shown[ref] == 0) return "nobody is woken in " + ref.queue;
      if (left.contains(ref) && left[ref] != after.takeable()) return "it is told what is not left in " + ref.queue;
    }
    // Of groups it is told who gets in line, which is not who is shown; also where they come or go with this entry.
    for (const auto* pairs : {&std::as_const(before_), &std::as_const(view_.pairs)})
      for (const auto& [key, value] : *pairs)
        if (key[0] == key::queue_family && decode_queue(value)->has_groups())
          model_.shown[key::queue_of(key)] = shown[key::queue_of(key)];
    for (const auto& c : entry.commands) {
      const auto* const set = std::get_if<configure>(&c.what);
      if (set != nullptr && set->to.values.rules.grouping() != group_mode::none) model_.shown[c.queue] = shown[c.queue];
    }
    for (auto* counts : {&shown, &model_.shown}) std::erase_if(*counts, [](const auto& x) { return x.second == 0; });
    for (const auto* counts : {&shown, &model_.shown})
      for (const auto& [ref, count] : *counts)
        if (shown[ref] != model_.shown[ref])
          return "in " + ref.queue + " are shown " + std::to_string(model_.shown[ref]) + ", it is told of " +
                 std::to_string(shown[ref]);
    return model_.wrong;
  }

  /// What the machine would have after these commands alone: where moved messages are, before others touch them.
  void begin_stage(const apply_meta& meta, entry_command commands) {
    stage_meta_ = meta;
    stage_commands_ = std::move(commands);
    stage_.reset();
  }
  const test::map_view& stage() {
    if (!stage_) {
      stage_.emplace().pairs = before_;
      const auto out = apply(stage_meta_, stage_commands_, *stage_);
      if (const auto wrong = stage_->accept(out.changes); !wrong.empty()) model_.wrong += wrong;
    }
    return *stage_;
  }
  std::optional<test::queue_model::drawn> placed(const queue_ref& to, const body_ref& body) {
    const auto& pairs = stage().pairs;
    const auto record = pairs.find(key::queue(to));
    if (record == pairs.end()) return std::nullopt;
    const auto number = decode_queue(record->second)->number;
    for (auto at = pairs.lower_bound(key::message(number, {}));
         at != pairs.end() && at->first < key::message(number, place_end); ++at) {
      const auto m = decode_message({key::last_number(at->first)}, at->second)->item;
      if (m.body.index == body.index && m.body.n == body.n) return test::queue_model::drawn{m.place, m.id, m.name};
    }
    return std::nullopt;
  }
  std::optional<move_key> numbered(const body_ref& body) {
    const auto& pairs = stage().pairs;
    for (auto at = pairs.lower_bound(std::string(1, key::leaving_family));
         at != pairs.end() && at->first < key::family_end(key::leaving_family); ++at) {
      const auto number = key::move_of(at->first);
      const auto m = decode_leaving(number, at->second)->moved.what;
      if (m.body.index == body.index && m.body.n == body.n) return move_key{key::shard_of(at->first), number};
    }
    return std::nullopt;
  }

  std::string questions() {
    const instant later = now_ + duration(chance_.chance(500) ? 0 : chance_.below(8000));
    const queue_ref ref{chance_.chance(700) ? "ann" : "bob", chance_.chance(600) ? "one" : "two"};
    list_messages all;
    all.limit = static_cast<std::uint32_t>(chance_.between(1, 20));
    all.match_hidden = chance_.chance(500);
    all.lifo = chance_.chance(300);
    list_messages taken = all;
    taken.taking = static_cast<take_action>(chance_.below(3));
    taken.order = static_cast<take_order>(chance_.below(3));
    if (chance_.chance(300)) taken.idempotency_key = std::string(1, static_cast<char>('A' + chance_.below(3)));
    const query queues{{}, list_queues{"ann", {}, {}, 1000, chance_.chance(500)}};
    std::vector<query> asked{{ref, all},          {ref, taken}, {ref, queue_stats{}}, {ref, get_settings{}},
                             {ref, list_tasks{}}, queues,       {{}, list_tenants{}}};
    if (endings_) asked.back() = {ref, all_jobs_of(ref)}; // check_state() covers the tenants' bytes
    for (const auto claim : model_.claims_on_record(ref)) asked.push_back({ref, get_claim{claim}});
    if (has_named_claims_) {
      all.filter = {{}, {}, chance_.chance(500), chance_.chance(500)};
      asked.push_back({ref, all});
    }
    for (const auto& q : asked) {
      // What is about to move within the shard is counted here or there by whoever counts several queues.
      const bool shows_endings = std::holds_alternative<get_jobs>(q.what) && model_.rules_of(ref).keeps_endings();
      const instant at = q.queue.queue.empty() || shows_endings ? now_ : later;
      const auto wanted = test::to_text(model_.ask(at, q));
      const auto real = test::to_text(ask_cold(at, q));
      if (wanted != real && !same_but_more(wanted, real)) return "answer should be\n" + wanted + "\nbut is\n" + real;
    }
    if (endings_ && ends_by_time_alone(ref, later)) return "a lookup reports an ending that no entry has stored";
    look_answer seen = std::get<look_answer>(ask_cold(later, {ref, look{false, "A"}}));
    if (model_.is_remembered(later, ref, "A") && !seen.maybe) return "look does not see a remembered claim";
    seen = std::get<look_answer>(ask_cold(later, {ref, look{}}));
    if (model_.can_take(later, ref) && !seen.maybe) return "look sees nothing";
    return {};
  }
  /// "There may be more" of a list that reached its limit may be wrong.
  static bool same_but_more(std::string wanted, std::string real) {
    const auto at = real.find(" more");
    if (at != std::string::npos) real.erase(at, 5);
    return wanted == real;
  }
  answer ask_cold(instant at, const query& q) {
    view_.forget_loaded();
    for (;;) {
      auto got = ask(shard, at, q, view_);
      if (got.missing.empty()) return got.result;
      view_.load(got.missing);
    }
  }

  burrow::random chance_;
  std::optional<burrow::random> due_times_, group_limits_, endings_;
  test::map_view view_;
  test::queue_model model_;
  test::queue_generator draw_;
  std::set<body_name> bodies_;
  version_plan versions_;
  std::uint16_t version_before_ = version_first;
  test::state_history history_;
  std::uint64_t index_ = 0;
  bool has_named_claims_ = false;
  instant now_;
  decltype(test::map_view::pairs) before_; ///< the state before this entry
  apply_meta stage_meta_{};
  entry_command stage_commands_;
  std::optional<test::map_view> stage_;
};

struct life_features {
  bool cold = false, groups = false, sqs = false, named_claims = false, jobs = false, due_times = false;
  bool group_limits = false, endings = false;
};

test::state_history run_life(std::uint64_t seed, version_plan versions, life_features with) {
  life one(seed, versions, with.cold, with.groups);
  if (with.sqs) one.with_sqs(seed);
  if (with.named_claims) one.with_named_claims(seed);
  if (with.jobs) one.with_jobs(seed);
  if (with.due_times) one.with_due_times(seed);
  if (with.group_limits) one.with_group_limits(seed);
  if (with.endings) one.with_endings(seed);
  auto wrong = one.run(150);
  if (wrong.empty()) wrong = one.rebuilt();
  REQUIRE_MESSAGE(wrong.empty(), "BURROW_SEED=" << seed << " burrow_unit -tc='*reference model*', versions "
                                                << versions.first << " and " << versions.later << ": " << wrong);
  return one.history();
}

void run_lives(std::uint64_t first, std::uint64_t count, bool cold, bool groups = false, bool sqs = false,
               bool named_claims = false, bool jobs = false, bool due_times = false) {
  for (const auto seed : burrow::test::seeds(count, first)) {
    auto versions = draw_versions(seed, groups ? version_groups : version_first);
    // A log that never reaches the version of its features would not use them.
    versions.later = std::max(versions.later, jobs           ? version_jobs
                                              : named_claims ? version_named_claims
                                                             : version_first);
    run_life(seed, versions, {cold, groups, sqs, named_claims, jobs, due_times});
  }
}

} // namespace

TEST_CASE("released machine versions reach their recorded states") {
  auto previous = version_first;
  for (const auto& released : released_versions) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      const version_plan versions{seed % 3 == 0 ? previous : released.version, released.version};
      const life_features with{.groups = seed % 2 == 0 && versions.first >= version_groups,
                               .sqs = seed % 4 >= 2,
                               .named_claims = seed > 2,
                               .jobs = seed > 4,
                               .due_times = seed > 8};
      const auto line = run_life(seed, versions, with).line("queues", released.version, seed);
      CHECK_MESSAGE(test::is_recorded_state(line), "not in state-hashes.txt: " << line);
    }
    previous = released.version;
  }
}

TEST_CASE("released machine versions reach their recorded states with endings and limits of groups") {
  for (const auto& released : released_versions) {
    if (released.version < version_0_6) continue;
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      const bool limits_groups = seed % 3 == 0;
      const life_features with{.groups = limits_groups,
                               .sqs = seed % 2 == 0,
                               .jobs = true,
                               .group_limits = limits_groups,
                               .endings = !limits_groups};
      const auto line = run_life(seed, {released.version, released.version}, with).line("jobs", released.version, seed);
      CHECK_MESSAGE(test::is_recorded_state(line), "not in state-hashes.txt: " << line);
    }
  }
}

TEST_CASE("the machine does what the reference model does") { run_lives(1, 60, false); }

TEST_CASE("with reads that are not here at random it does what the reference model does") { run_lives(1000, 40, true); }

TEST_CASE("messages of groups come out as the reference model says") { run_lives(1, 60, false, true); }

TEST_CASE("with reads that are not here messages of groups come out as the reference model says") {
  run_lives(2000, 30, true, true);
}

TEST_CASE("retention, deleted queues and SQS rules work as the reference model says") {
  run_lives(3000, 30, false, false, true);
  run_lives(4000, 20, false, true, true);
  run_lives(5000, 10, true, true, true);
}

TEST_CASE("named claims and list filters work as the reference model says") {
  run_lives(6000, 20, false, false, false, true);
  run_lives(7000, 10, false, true, false, true);
  run_lives(8000, 10, true, true, true, true);
}

TEST_CASE("outcomes, back-off and rates work as the reference model says") {
  run_lives(9000, 21, false, false, false, false, true);
  run_lives(10'000, 10, false, true, false, true, true);
  run_lives(11'000, 10, true, true, true, false, true);
}

TEST_CASE("due times work as the reference model says") {
  run_lives(12'000, 9, false, false, false, false, true, true);
  run_lives(13'000, 6, true, true, true, true, true, true);
}

TEST_CASE("holds and rates of groups work as the reference model says") {
  for (const auto seed : test::seeds(30, 14'000)) {
    const version_plan versions{seed % 5 == 0 ? version_0_5 : version_supported, version_supported};
    run_life(
        seed, versions,
        {.cold = seed % 3 == 0, .groups = true, .sqs = seed % 4 == 0, .jobs = seed % 2 == 0, .group_limits = true});
  }
}

TEST_CASE("every lookup of a job gives the state of the reference model") {
  for (const auto seed : test::seeds(30, 15'000)) {
    const version_plan versions{seed % 7 == 0 ? version_0_5 : version_supported, version_supported};
    run_life(seed, versions,
             {.cold = seed % 3 == 0, .groups = seed % 4 == 0, .sqs = seed % 5 < 2, .jobs = true, .endings = true});
  }
}

TEST_CASE("lives that once went wrong go right") {
  constexpr version_plan newest{version_supported, version_supported};
  for (const bool cold : {false, true}) {
    run_life(755, {version_first, version_first}, {.cold = cold});
    run_life(2385, newest, {.cold = cold});
  }
  // The rate ends a take from fair groups.
  run_life(10'030, {version_groups, version_supported}, {.groups = true, .named_claims = true, .jobs = true});
  // A take continues in the order of a cursor that has no priority.
  run_life(2010, newest, {.cold = true, .groups = true});
  run_life(4017, newest, {.groups = true, .sqs = true});
  // A search takes a later message of a fair group that has a rate.
  run_life(14'221, newest, {.groups = true, .group_limits = true});
  // A job with progress is purged during a move, which is then refused.
  run_life(15'056, newest, {.groups = true, .sqs = true, .jobs = true, .endings = true});
  constexpr life_features sqs_jobs{.cold = true, .groups = true, .sqs = true, .jobs = true};
  run_life(11'087, {version_0_5, version_0_5}, sqs_jobs); // an import meets default_hide
  run_life(11'017, newest, sqs_jobs);                     // the deadline of an id outlives its queue's memory
  run_life(11'127, newest, sqs_jobs);                     // two queues dead-letter the same name in one sweep
}
