#include "cluster/replica/moves.hpp"

#include <algorithm>

namespace burrow {
namespace {

using namespace std::chrono_literals;
constexpr std::uint64_t own_bit = std::uint64_t{1} << 63; // correlation ids of the shell do not have it
constexpr duration put_off_for{200};
/// Outlasts an election on the other shard.
constexpr duration refusal_wait_max{10'000};

const std::vector<queue::move_key>* moves_of(const queue::reply& reply) {
  if (const auto* const r = std::get_if<queue::targets_reply>(&reply)) return &r->moves;
  if (const auto* const r = std::get_if<queue::take_reply>(&reply)) return &r->moves;
  return nullptr;
}

/// Whether the reply's content depends on a move that has begun. One that waits to move has no number to wait for.
bool awaits_refusal(const queue::reply& reply) {
  const auto* const settled = std::get_if<queue::targets_reply>(&reply);
  const auto has_begun = [](const queue::target_result& item) { return item.move && item.move->number.number != 0; };
  return settled != nullptr && std::ranges::any_of(settled->items, has_begun);
}

queue::part_report report_of(const queue::task_view& part) {
  return {{}, part.state, {part.id, part.moved, part.skipped, part.failed}};
}

/// Nothing if the partition has to be asked again.
std::optional<queue::part_report> report_of(const result<queue::reply>& outcome) {
  if (!outcome) return std::nullopt;
  // The queue was deleted.
  if (std::holds_alternative<queue::layout_mismatch>(*outcome))
    return queue::part_report{{}, queue::task_state::cancelled};
  const auto* const reply = std::get_if<queue::task_reply>(&*outcome);
  if (reply != nullptr && reply->problem == errc::task_not_found) return queue::part_report{};
  return reply != nullptr && reply->problem == errc::ok ? std::optional(report_of(reply->task)) : std::nullopt;
}

std::optional<queue::part_report> report_of(const result<queue::answer>& outcome) {
  const auto* const found = outcome ? std::get_if<queue::task_answer>(&*outcome) : nullptr;
  if (found == nullptr) return std::nullopt;
  return found->item ? report_of(*found->item) : queue::part_report{};
}

} // namespace

move_driver::move_driver(replica_context& with, read_queue& reads)
    : in_(with)
    , reads_(reads) {
  // An answer to a call of an earlier life may still be on its way: it must not be taken for one to a call of this.
  last_call_ = in_.record.start.value << 32U;
}

void move_driver::push(std::vector<reply_effect> replies) {
  for (auto& r : replies) in_.effects.push_back(std::move(r));
}

void move_driver::clear() {
  moves_.clear();
  tasks_.clear();
  own_reads_.clear();
  name_calls_.clear();
  part_calls_.clear();
  push(held_.take_all());
}

// ---- replies that wait --------------------------------------------------------------------------------------------

void move_driver::expect(correlation_id who, const queue::reply& reply) {
  const auto* const begun = moves_of(reply);
  if (begun == nullptr || begun->empty()) return;
  held_.expect(who, *begun, in_.now.steady + (awaits_refusal(reply) ? refusal_wait_max : limits::move_answer_max));
}

void move_driver::reply(reply_effect what) {
  if (auto now_due = held_.add(std::move(what))) in_.effects.push_back(std::move(*now_due));
}

// ---- own reads ----------------------------------------------------------------------------------------------------

bool move_driver::is_own(correlation_id read) { return (read.value & own_bit) != 0; }

void move_driver::start_read(queue::query what, std::uint32_t body_bytes_max, read_purpose why) {
  const correlation_id from{++last_read_ | own_bit};
  own_reads_.emplace(from, why);
  reads_.add({from, std::move(what), body_bytes_max > 0, body_bytes_max});
}

std::optional<queue::task_id> move_driver::read_done(answer_effect found) {
  const auto known = own_reads_.extract(found.to);
  if (known.empty()) return std::nullopt;
  if (const auto* const task = std::get_if<queue::task_id>(&known.mapped())) return ask_for_names(*task, found.outcome);
  send_leaving(std::get<shard_id>(known.mapped()), std::move(found));
  return std::nullopt;
}

// ---- moves --------------------------------------------------------------------------------------------------------

bool move_driver::start_reads() {
  moves_.give_up_late(in_.now.steady);
  put_off_late_tasks();
  bool reads = false;
  while (const auto next = moves_.next_read(in_.now.steady)) {
    start_read({{}, queue::list_leaving{next->to, next->after}}, next->body_bytes_max, next->to);
    reads = true;
  }
  return reads;
}

void move_driver::send_leaving(shard_id to, answer_effect found) {
  auto* const page = found.outcome ? std::get_if<queue::leaving_answer>(&found.outcome.value()) : nullptr;
  if (page == nullptr) return moves_.read_failed(to, in_.now.steady);
  queue::arrive what{in_.options.shard, page->done_below, {}};
  what.sender = queue::source_clock{std::max(in_.clock.running(in_.now), in_.applied.time),
                                    in_.steps.offsets().date != duration{0}};
  std::vector<shared_bytes> bodies;
  std::map<queue::move_number, std::size_t> at;
  for (std::size_t i = 0; i < page->items.size(); ++i) at.emplace(page->items[i].number, i);
  what.items = moves_.read_done(to, std::move(page->items), page->more);
  if (what.items.empty()) return;
  std::vector<queue::move_number> numbers;
  std::size_t bytes = 0;
  for (auto& item : what.items) {
    auto& body = item.what.body;
    body.index = {};
    body.n = static_cast<std::uint32_t>(bodies.size());
    bodies.push_back(found.bodies[at.at(item.number)]);
    numbers.push_back(item.number);
    bytes += body.size;
  }
  const correlation_id call{++last_call_};
  in_.counted.arrivals_resent += moves_.sent(to, call, {std::move(numbers), bytes}, in_.now.steady);
  in_.effects.push_back(call_effect{to, proposal{call, {{}, {}, std::move(what)}, std::move(bodies), false}});
}

std::optional<queue::task_id> move_driver::called(correlation_id call, const result<queue::reply>& outcome) {
  if (!in_.serves) return std::nullopt;
  if (const auto part = part_calls_.extract(call)) return part_responded(part.mapped(), report_of(outcome));
  (void)moves_.answered(call, outcome, in_.now.steady);
  return std::nullopt;
}

void move_driver::left(const queue::left& applied) {
  const mover::settled done{applied.to, applied.numbers};
  moves_.left(done);
  in_.counted.moves_left += applied.numbers.size();
  for (const auto& number : applied.refused) held_.refused({applied.to, number});
  push(held_.left(done));
}

// ---- tasks --------------------------------------------------------------------------------------------------------

void move_driver::start_tasks(const queue::pending_work& due) {
  // A task that was put off may have ended since. Its pause must not keep the timer running.
  std::erase_if(tasks_, [&](const auto& t) { return !t.second.busy && t.second.not_before <= in_.now.steady; });
  for (const auto& t : due.tasks) {
    if (t.due > in_.shard_now()) break;
    // The step of a redrive would only find that there is no room, for the price of an entry.
    if (due.moving >= limits::moves_open_max && !queue::is_purge(t.task)) continue;
    const auto [at, fresh] = tasks_.try_emplace(t.task);
    if (!fresh) continue;
    at->second = {t.queue, true, in_.now.steady + limits::move_patience + 1s, {}, {}, 0, {}};
    start_read({t.queue, queue::look_ahead{t.task}}, 0, t.task);
  }
}

void move_driver::put_off(queue::task_id task) {
  const auto at = tasks_.find(task);
  if (at == tasks_.end()) return;
  std::erase_if(name_calls_, [&](const auto& c) { return c.second.task == task; });
  std::erase_if(part_calls_, [&](const auto& c) { return c.second.task == task; });
  at->second.busy = false;
  at->second.not_before = in_.now.steady + put_off_for;
  in_.due_stale = true;
}

void move_driver::put_off_late_tasks() {
  std::vector<queue::task_id> late;
  for (const auto& [task, d] : tasks_)
    if (d.busy && d.calls > 0 && d.late <= in_.now.steady) late.push_back(task);
  for (const auto task : late) put_off(task);
}

/// Of the messages that the next step meets, other shards are asked whether their names are taken there.
std::optional<queue::task_id> move_driver::ask_for_names(queue::task_id task, const result<queue::answer>& found) {
  const auto at = tasks_.find(task);
  if (at == tasks_.end()) return std::nullopt;
  const auto* const ahead = found ? std::get_if<queue::look_ahead_answer>(&found.value()) : nullptr;
  if (ahead == nullptr) {
    put_off(task);
    return std::nullopt;
  }
  if (!ahead->runs) {
    tasks_.erase(at);
    return std::nullopt;
  }
  if (ahead->call) {
    call_part(task, *ahead->call);
    return std::nullopt;
  }
  auto& d = at->second;
  d.upto = ahead->upto;
  std::map<queue_ref, name_call> asks;
  std::map<queue_ref, queue::names_taken> names;
  for (const auto& n : ahead->ask) {
    auto& ask = asks[n.to];
    ask.task = task;
    ask.to = n.shard;
    ask.places.push_back(n.at);
    names[n.to].names.push_back(n.name);
  }
  d.calls = asks.size();
  d.late = in_.now.steady + limits::move_patience;
  for (auto& [to, ask] : asks) {
    const correlation_id call{++last_call_};
    ask.query = {to, std::move(names[to])};
    in_.effects.push_back(call_effect{ask.to, question{call, ask.query, false}});
    name_calls_.emplace(call, std::move(ask));
  }
  return d.calls == 0 ? std::optional{task} : std::nullopt;
}

std::optional<queue::task_id> move_driver::called(correlation_id call, const result<queue::answer>& outcome) {
  if (!in_.serves) return std::nullopt;
  if (const auto part = part_calls_.extract(call)) return part_responded(part.mapped(), report_of(outcome));
  const auto known = name_calls_.extract(call);
  if (known.empty()) return std::nullopt;
  const auto& ask = known.mapped();
  const auto found = tasks_.find(ask.task);
  if (found == tasks_.end()) return std::nullopt;
  const auto* const names = outcome ? std::get_if<queue::names_answer>(&outcome.value()) : nullptr;
  if (names == nullptr || names->taken.size() != ask.places.size()) {
    put_off(ask.task);
    return std::nullopt;
  }
  for (std::size_t i = 0; i < ask.places.size(); ++i)
    if (names->taken[i]) found->second.taken.push_back(ask.places[i]);
  if (!ask.query.queue.queue.empty()) ask_other_partitions(ask, names->other_partitions);
  return --found->second.calls == 0 ? std::optional{ask.task} : std::nullopt;
}

void move_driver::ask_other_partitions(const name_call& first, const std::vector<shard_id>& shards) {
  tasks_.at(first.task).calls += shards.size();
  for (const shard_id shard : shards) {
    const correlation_id call{++last_call_};
    in_.effects.push_back(call_effect{shard, question{call, first.query, false}});
    name_calls_.emplace(call, name_call{first.task, shard, first.places});
  }
}

void move_driver::call_part(queue::task_id task, const queue::look_ahead_answer::part_call& request) {
  auto& driven = tasks_.at(task);
  driven.calls = 1;
  driven.late = in_.now.steady + limits::move_patience;
  const correlation_id call{++last_call_};
  part_calls_.emplace(call, part_call{task, request.shard});
  if (request.change) {
    in_.effects.push_back(call_effect{request.shard, proposal{call, *request.change, {}, false}});
    return;
  }
  const queue::query read{driven.queue, queue::get_task{request.part}};
  in_.effects.push_back(call_effect{request.shard, question{call, read, false}});
}

std::optional<queue::task_id> move_driver::part_responded(part_call call, std::optional<queue::part_report> report) {
  const auto found = tasks_.find(call.task);
  if (found == tasks_.end()) return std::nullopt;
  if (!report) {
    put_off(call.task);
    return std::nullopt;
  }
  report->shard = call.to;
  found->second.report = report;
  found->second.calls = 0;
  return call.task;
}

queue::command move_driver::next_step(queue::task_id task) {
  auto& d = tasks_.at(task);
  return {d.queue, {}, queue::redrive_step{task, d.upto, std::move(d.taken), d.report}};
}

std::optional<duration> move_driver::wake(bool drives) const {
  std::optional<duration> at = held_.wake();
  const auto by = [&](std::optional<duration> t) {
    if (t) at = at ? std::min(*at, *t) : *t;
  };
  if (!drives) return at;
  by(moves_.wake());
  for (const auto& [task, d] : tasks_) by(d.busy ? d.calls > 0 ? std::optional(d.late) : std::nullopt : d.not_before);
  return at;
}

} // namespace burrow
