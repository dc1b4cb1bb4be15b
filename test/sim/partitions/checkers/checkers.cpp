#include "test/sim/partitions/checkers/checkers.hpp"

namespace burrow::partition_sim {

checkers::checkers(context& world)
    : world_(world)
    , stored_(world)
    , acknowledged_(world, stored_)
    , layouts_(world, stored_)
    , repeats_(world, stored_)
    , live_claims_(world, stored_)
    , polls_(world, stored_)
    , cursors_(world, stored_)
    , deliveries_(world, stored_) {}

void checkers::applied(const applied_entry& entry, shard_log& log) {
  layouts_.applying(entry);
  const bool follows_jobs = world_.setup.keeps_endings;
  const auto read = [&](const queue::query& request) { return log.ask(request); };
  if (follows_jobs && !entry.is_repeated()) lookups_.ran(entry.shard, entry.command, entry.reply());
  for (const auto& name : stored_.update(entry, log)) {
    layouts_.changed(name, entry.shard);
    acknowledged_.changed(name);
    if (follows_jobs) lookups_.applied(entry.shard, name, read, static_cast<std::uint64_t>(world_.now().ms));
  }
  acknowledged_.applied(entry);
  repeats_.applied(entry);
  live_claims_.applied(entry);
  deliveries_.applied(entry);
  // That checker takes the reply to an insert for what the entry has stored.
  queue::entry_command effective;
  if (!std::holds_alternative<queue::insert>(entry.command.what) || entry.ran<queue::insert>() != nullptr)
    effective.commands.push_back(entry.command);
  moves_.applied(entry.shard, effective, entry.outcome, world_.found);
  if (std::holds_alternative<queue::take>(entry.command.what)) ++takes_logged_;
  if (const auto* const arrive = entry.ran<queue::arrive>())
    world_.count(arrive->items.front().to == dead_letter_queue() ? "dead_letters" : "redriven");
}

std::shared_ptr<const client_request> checkers::started(const operation& what) {
  auto request = std::make_shared<const client_request>(client_request{what, world_.now()});
  repeats_.started(*request);
  polls_.started(request);
  return request;
}

void checkers::finished(const client_request& request, const operation_result& outcome) {
  acknowledged_.finished(request, outcome);
  layouts_.finished(request, outcome);
  repeats_.finished(request, outcome);
  live_claims_.finished(request, outcome);
  polls_.finished(request, outcome);
  cursors_.finished(request, outcome);
  deliveries_.finished(request, outcome);
  if (const auto* const jobs = std::get_if<queue::jobs_answer>(&outcome.what)) check_lookup(request, *jobs);
}

void checkers::check_lookup(const client_request& request, const queue::jobs_answer& response) {
  const queue_ref& name = request.what.queue;
  // During a deletion, partitions still hold jobs that no request reaches.
  if (stored_.layout_of(name).ending || stored_.of(name).deleted >= request.started) return;
  const auto wrong = lookups_.check(name, std::get<queue::get_jobs>(request.what.what), response,
                                    static_cast<std::uint64_t>(request.started.ms));
  if (!wrong.empty()) world_.fail("lookups", wrong);
}

} // namespace burrow::partition_sim
