// Workers that split, run and merge jobs on two levels, while they crash, calls are lost or late, leaders change and an
// operator interferes. parts_shards checks properties 1 to 4 after each entry, and this file checks property 5.
#include "test/support/queue/parts_commands.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

class pipeline_world : public parts_shards {
 public:
  explicit pipeline_world(std::uint64_t seed)
      : parts_shards(seed) {
    for (const char* const name : {"uploads", "pages", "lines"}) {
      levels_.push_back({name, any_shard()});
      dead_.push_back({std::string(name) + "-dead", any_shard()});
      run(levels_.back(), dead_letter_change(dead_.back(), 3));
    }
    for (std::size_t level = 0; level < levels_.size(); ++level) poll(level);
  }

  void run_with_faults(duration length) {
    has_faults = true;
    for (const instant end = now() + length; now() < end; pass(duration{chance.between(100, 1500)})) interfere();
  }

  /// The parents die meanwhile, and their trails expire. They are redriven while erasures are still under way.
  void outlast_trails() {
    stop_for(levels_[1].shard, 100min);
    pause_ = 20s;
    pass(100min - 21s);
    pause_ = 100ms;
    const std::uint64_t usual = std::exchange(repeated_per_mille, 800);
    pass(21s + 200ms);
    for (int i = 0; i < 5; ++i, pass(1s)) redrive(0);
    repeated_per_mille = usual;
  }

  /// Property 5.
  void check_end() {
    has_faults = false;
    pause_ = 2s;
    for (int minute = 0; minute < 60 && has_jobs(); ++minute) pass(1min);
    if (has_jobs() && wrong.empty()) wrong = "a parent has not resumed";
    is_over_ = true;
    for (int round = 0; round < 3; ++round, pass(30s)) // each level is cancelled by the one above
      for (const placed_queue& letters : dead_) run(letters, queue::purge{});
    pass(61min);
    if (remains() != 0 && wrong.empty()) wrong = "ended parents have left something behind";
  }

 private:
  [[nodiscard]] shard_id any_shard() { return {static_cast<std::uint16_t>(chance.between(1, shard_count))}; }
  queue::reply run(const placed_queue& to, queue::action command) {
    return log(to.shard, {to.ref(), {}, std::move(command)});
  }
  [[nodiscard]] std::vector<queue::message> jobs_in(const placed_queue& holder) {
    queue::list_messages all;
    all.match_hidden = true;
    return std::get<queue::messages_answer>(ask(holder.shard, {holder.ref(), all})).items;
  }
  [[nodiscard]] bool has_jobs() {
    return std::ranges::any_of(levels_, [this](const placed_queue& level) { return !jobs_in(level).empty(); });
  }
  [[nodiscard]] bool suffers(std::uint64_t per_mille) { return has_faults && chance.chance(per_mille); }

  /// A worker continues once, with the first response that reaches it.
  template <class Reply>
  void request(const placed_queue& to, const queue::action& command, std::function<void(const Reply&)> then) {
    if (suffers(30)) return; // it has crashed
    send(to.shard, [this, to, command, then, is_answered = std::make_shared<bool>()] {
      const Reply reply = std::get<Reply>(run(to, command));
      if (!std::exchange(*is_answered, true)) then(reply);
    });
  }

  void poll(std::size_t level) {
    if (is_over_) return;
    after(pause_ + duration{chance.below(300)}, [this, level] { poll(level); });
    const placed_queue& from = levels_[level];
    if (!std::get<queue::look_answer>(ask(from.shard, {from.ref(), queue::look{}})).maybe) return;
    request<queue::take_reply>(from, job_claim(4), [this, level](const queue::take_reply& taken) {
      for (const queue::message& job : taken.items) work_on(level, job);
    });
  }

  [[nodiscard]] static std::uint32_t parts_of(std::size_t level, const queue::message& job) {
    return static_cast<std::uint32_t>(level == 0 ? job.body.hash.low % 6 : 2);
  }

  void work_on(std::size_t level, const queue::message& job) {
    const bool is_parent = level == 0 || (level == 1 && job.part && job.part->number == 1);
    if (!is_parent) return finish(level, job);
    if (!job.parent || job.parent->state != queue::parent_state::resumed) return split(level, job, 0);
    if (job.parent->counts.failed > 0 && suffers(600)) return split(level, job, 0);
    merge(level, job, *job.parent);
  }

  void finish(std::size_t level, const queue::message& job) {
    queue::settle report =
        job_outcome_of(job, queue::job_outcome::done, job.part ? std::to_string(job.part->number) : "");
    if (suffers(40)) report.targets[0].result_omitted = queue::result_omission::invalid;
    if (suffers(200))
      report = job_outcome_of(job, suffers(600) ? queue::job_outcome::reject : queue::job_outcome::retry);
    after(duration{suffers(300) ? chance.below(5000) : 0},
          [this, level, report] { request<queue::targets_reply>(levels_[level], report, [](const auto&) {}); });
  }

  /// Sends two parts a request, and then the total.
  void split(std::size_t level, const queue::message& job, std::uint32_t from) {
    const std::uint32_t total = parts_of(level, job), to = std::min(from + 2, total);
    const auto change = round_change(job, levels_[level + 1], from == total ? std::optional(total) : std::nullopt);
    request<queue::targets_reply>(levels_[level], change, [=, this](const queue::targets_reply& begun) {
      const auto& parent = begun.items.at(0).item;
      if (!parent) return; // the claim runs out
      if (from == total) return seal(level, *parent, total);
      request<queue::insert_reply>(levels_[level + 1], parts_insert(levels_[level], *parent, from, to),
                                   [=, this](const queue::insert_reply& sent) {
                                     for (const auto& item : sent.items)
                                       met["a part is not repeated"] +=
                                           item.status == queue::insert_status::duplicate ? 1 : 0;
                                     // A repeat is slow, so that its first parts can end before the others are sent.
                                     const bool is_slow = suffers(job.parent ? 900 : 300);
                                     if (sent.problem == errc::ok)
                                       after(duration{is_slow ? 500 : 0}, [=, this] { split(level, job, to); });
                                   });
    });
  }

  void seal(std::size_t level, const queue::message& parent, std::uint32_t total) {
    const queue::seal_parts command{sender_of(levels_[level], parent), total};
    request<queue::done_reply>(levels_[level + 1], command, [=, this](const queue::done_reply& sealed) {
      if (sealed.problem != errc::ok) return;
      request<queue::targets_reply>(levels_[level], job_outcome_of(parent, queue::job_outcome::wait),
                                    [](const auto&) {});
    });
  }

  void merge(std::size_t level, const queue::message& job, const queue::parent_link& link) {
    const placed_queue& parts = levels_[level + 1];
    const auto page = std::get<queue::parts_answer>(ask(parts.shard, {parts.ref(), queue::list_parts{link.key}}));
    for (const auto& [number, part] : page.items)
      if (part_state_of(part) == queue::part_state::done && part.result != std::to_string(number))
        wrong = "a wrong result";
    if (page.counts.is_complete() && page.items.size() != parts_of(level, job)) wrong = "a part is missing";
    ++met["a parent merges"];
    if (page.is_found && page.counts.done == page.counts.total) return finish(level, job);
    request<queue::targets_reply>(levels_[level], job_outcome_of(job, queue::job_outcome::reject), [](const auto&) {});
  }

  void redrive(std::size_t level) { run(dead_[level], queue::redrive{}); }

  void interfere_with(const placed_queue& holder, const queue::message& job) {
    switch (chance.below(4)) {
    case 0: run(holder, queue::remove{{{job.shown_id(), {}}}}); break;
    case 1: run(holder, queue::change{{{job.shown_id(), {}}}, {}, duration{chance.below(2) * 2000}}); break;
    case 2: run(holder, queue::change{{{job.shown_id(), {}}}, duration{1000}, {}}); break;
    default: run(holder, job_insert(job.shown_id(), std::to_string(chance.below(3))));
    }
  }

  void interfere() {
    run(levels_[0], job_insert("u" + std::to_string(chance.below(12)), std::to_string(chance.below(9))));
    const std::size_t level = chance.below(levels_.size());
    if (const auto jobs = jobs_in(levels_[level]); !jobs.empty() && chance.chance(200))
      interfere_with(levels_[level], jobs[chance.below(jobs.size())]);
    if (chance.chance(300)) redrive(level);
    if (chance.chance(30)) run(chance.chance(500) ? levels_[level] : dead_[level], queue::purge{});
    if (chance.chance(50)) change_leader(any_shard());
    if (chance.chance(20)) log(any_shard(), {{}, {}, queue::hold_arrivals{3s}});
  }

  std::vector<placed_queue> levels_, dead_;
  duration pause_ = 200ms; ///< between the polls of a worker
  bool is_over_ = false;
};

TEST_CASE("parts: the simulation keeps all five properties") {
  std::map<std::string, std::uint64_t> met;
  for (const std::uint64_t seed : seeds(36)) {
    CAPTURE(seed);
    pipeline_world world(seed);
    world.run_with_faults(60s);
    if (seed % 2 == 0) world.outlast_trails();
    world.run_with_faults(20s);
    world.check_end();
    REQUIRE(world.wrong == "");
    for (const auto& [name, count] : world.met) met[name] += count;
  }
  for (const char* const name :
       {"a report resumes a parent", "a parent merges", "a part is not repeated", "a tally is erased",
        "a tally follows its parent", "a tally has lost its parent's trail"}) {
    CAPTURE(name);
    CHECK(met[name] > 0);
  }
}

} // namespace
} // namespace burrow::test
