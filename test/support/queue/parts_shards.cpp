#include "test/support/queue/parts_shards.hpp"

#include "cluster/codec/log_codec.hpp"
#include "cluster/queue/records/part_records.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// Numbers the bodies of a command as a leader does, and returns them.
std::vector<raft::body_part> number_test_bodies(queue::action& command) {
  std::vector<raft::body_part> bodies;
  const auto add = [&bodies](std::uint32_t size, const hash128& hash) {
    bodies.push_back({{}, size, hash});
    return static_cast<std::uint32_t>(bodies.size() - 1);
  };
  if (auto* const batch = std::get_if<queue::insert>(&command))
    for (auto& item : batch->items) item.body = add(item.body_size, item.body_hash);
  if (auto* const batch = std::get_if<queue::arrive>(&command))
    for (auto& item : batch->items) item.what.body.n = add(item.what.body.size, item.what.body.hash);
  return bodies;
}

} // namespace

parts_shards::parts_shards(std::uint64_t seed, std::uint16_t version)
    : chance(seed) {
  hosts_.reserve(shard_count);
  for (std::uint16_t number = 1; number <= shard_count; ++number) {
    host& own = hosts_.emplace_back(shard_id{number}, part_reporter({number}, 1));
    own.state.is_cold = [this] { return has_faults && chance.chance(100); };
    log(own.shard, {{}, {}, queue::set_version{version}});
  }
}

void parts_shards::fail(const std::string& finding) {
  if (wrong.empty()) wrong = finding;
}

queue::reply parts_shards::log(shard_id shard, const queue::command& command) {
  host& own = host_of(shard);
  ++own.last.value;
  ++entries;
  codec::logged_command logged{now_, {{command}}};
  const auto bodies = number_test_bodies(logged.what.commands.front().what);
  for (std::uint32_t n = 0; n < bodies.size(); ++n) own.bodies.insert({own.last.value, n});
  const auto decoded = codec::decode_command(codec::encode_command(logged), bodies);
  BURROW_ASSERT(decoded.ok());
  own.state.forget_loaded();
  queue::outcome applied;
  do {
    own.state.load(applied.missing);
    applied = queue::apply({shard, own.last, now_}, decoded->what, own.state);
  } while (!applied.missing.empty());
  fail(own.state.accept(applied.changes));
  for (const auto& body : applied.changes.bodies_erased) own.bodies.erase({body.index.value, body.n});
  for (const auto& change : applied.tallies) own.reporter.note(change);
  if (checks_every_entry) check_entry(own, command, applied.replies.front());
  drive_soon(own, 5ms);
  return std::move(applied.replies.front());
}

queue::answer parts_shards::ask(shard_id shard, const queue::query& query) {
  map_view& view = state(shard);
  view.forget_loaded();
  queue::query_outcome found;
  do {
    view.load(found.missing);
    found = queue::ask(shard, now_, query, view);
  } while (!found.missing.empty());
  return std::move(found.result);
}

void parts_shards::after(duration delay, std::function<void()> event) {
  events_.emplace(now_ + delay, std::move(event));
}

void parts_shards::send(shard_id to, const std::function<void()>& request) {
  const auto deliver = [this, to, request] {
    if (host_of(to).stopped_until <= now_) request();
  };
  const auto late = [this] { return duration{chance.between(100, 8000)}; };
  if (has_faults && chance.chance(repeated_per_mille)) after(late(), deliver);
  if (has_faults && chance.chance(20)) return;
  after(has_faults && chance.chance(50) ? late() : duration{chance.between(1, 10)}, deliver);
}

void parts_shards::pass(duration time) {
  const instant end = now_ + time;
  while (!events_.empty() && events_.begin()->first <= end && wrong.empty()) {
    const auto event = events_.extract(events_.begin());
    now_ = event.key();
    event.mapped()();
  }
  now_ = end;
}

void parts_shards::change_leader(shard_id shard) {
  host_of(shard).reporter.clear();
  drive_soon(host_of(shard), 1ms);
}

void parts_shards::stop_for(shard_id shard, duration length) {
  host_of(shard).stopped_until = now_ + length;
  has_lost_trails_ = has_lost_trails_ || length >= 1h;
  after(length, [this, shard] { change_leader(shard); });
}

void parts_shards::drive_soon(host& own, duration delay) {
  const instant at = now_ + delay;
  if (own.next_drive > now_ && own.next_drive <= at) return;
  own.next_drive = at;
  after(delay, [this, &own, at] {
    if (own.next_drive == at && own.stopped_until <= now_) drive(own);
  });
}

/// What a leader does by itself.
void parts_shards::drive(host& own) {
  own.state.forget_loaded();
  queue::pending_work due;
  do {
    own.state.load(due.missing);
    due = queue::pending(own.state);
  } while (!due.missing.empty());
  if (due.sweeping || (due.earliest != no_instant && due.earliest <= now_))
    log(own.shard, {{}, {}, queue::clock{}});
  else if (due.earliest != no_instant)
    drive_soon(own, due.earliest - now_);
  for (const shard_id to : due.leaving_to) move_messages(own.shard, to);
  for (const auto& task : due.tasks)
    if (task.due <= now_) step_task(own.shard, task);
  if (!due.leaving_to.empty() || !due.tasks.empty()) drive_soon(own, 5s);
  own.reporter.set_has_tallies(due.tallies > 0);
  const duration steady{now_.ms};
  for (const call_effect& effect : own.reporter.take_calls(steady)) call(own, effect);
  if (const auto wake = own.reporter.wake()) drive_soon(own, std::max<duration>(*wake - steady, 1ms));
}

void parts_shards::call(host& from, const call_effect& effect) {
  const auto respond = [this, &from](correlation_id number, auto outcome) {
    send(from.shard, [this, &from, number, outcome] {
      from.reporter.called(number, result<decltype(outcome)>(outcome));
      drive_soon(from, 1ms);
    });
  };
  send(effect.to, [this, effect, respond] {
    if (const auto* const write = std::get_if<proposal>(&effect.what))
      respond(write->from, log(effect.to, write->what));
    else if (const auto* const read = std::get_if<question>(&effect.what))
      respond(read->from, ask(effect.to, read->what));
  });
}

void parts_shards::move_messages(shard_id from, shard_id to) {
  const auto leaving = std::get<queue::leaving_answer>(ask(from, {{}, queue::list_leaving{to, {0, 0}}}));
  if (leaving.items.empty()) return;
  send(to, [this, from, to, leaving] {
    const auto reply = log(to, {{}, {}, queue::arrive{from, leaving.done_below, leaving.items}});
    queue::left arrived{to, {}};
    for (std::size_t i = 0; i < leaving.items.size(); ++i)
      if (std::get<queue::arrive_reply>(reply).items.at(i) == errc::ok)
        arrived.numbers.push_back(leaving.items[i].number);
    send(from, [this, from, arrived] { log(from, {{}, {}, arrived}); });
  });
}

void parts_shards::step_task(shard_id shard, const queue::pending_work::due_task& task) {
  const auto ahead = std::get<queue::look_ahead_answer>(ask(shard, {task.queue, queue::look_ahead{task.task}}));
  log(shard, {task.queue, {}, queue::redrive_step{task.task, ahead.upto, {}}});
}

std::uint64_t parts_shards::remains() const {
  std::uint64_t count = 0;
  for (const host& own : hosts_) {
    for (const auto& [key, value] : own.state.pairs) {
      const bool is_numbered = key.starts_with(queue::key::everything({}).front());
      count +=
          is_numbered || key.front() == queue::key::tally_family || key.front() == queue::key::trail_family ? 1 : 0;
      if (key.front() == queue::key::tenant_family) count += queue::decode_tenant(value).value().bytes;
    }
  }
  return count;
}

} // namespace burrow::test
