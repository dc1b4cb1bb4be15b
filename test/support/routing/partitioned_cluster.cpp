#include "test/support/routing/partitioned_cluster.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/routing/jobs/job_lookup.hpp"

#include <type_traits>
#include <utility>

namespace burrow::test {
namespace {

constexpr duration routing_tick{10};
constexpr std::size_t routing_steps_max = 100'000;

template <class Variant>
operation_result as_routed_result(Variant from) {
  operation_result outcome;
  std::visit(
      [&]<class T>(T& one) {
        if constexpr (std::is_assignable_v<decltype(operation_result::what)&, T>) outcome.what = std::move(one);
      },
      from);
  return outcome;
}

operation_result routed_error(errc code) {
  operation_result outcome;
  outcome.what = error{code};
  return outcome;
}

} // namespace

partitioned_cluster::partitioned_cluster(std::uint16_t shards)
    : routing_{shards, 4} {
  for (std::uint16_t n = 1; n <= shards; ++n) {
    const std::uint64_t node = 1U + n % 6U;
    leaders[shard_id{n}] = {node_id{node}, zone_id(1, "abc"[node % 3])};
    static_cast<void>(log(shard_id{n}, {{}, {}, queue::set_version{queue::version_supported}}, {}));
  }
}

partitioned_cluster::dispatcher& partitioned_cluster::add_dispatcher(partitioning::router_options options) {
  options.shards = routing_;
  return dispatchers_.emplace_back(std::move(options), *this);
}

partitioned_cluster::dispatcher& partitioned_cluster::add_dispatcher(const zone_id& zone) {
  partitioning::router_options options;
  options.zone = zone;
  return add_dispatcher(std::move(options));
}

partitioning::leader_location partitioned_cluster::leader_of(shard_id shard) const {
  const auto found = leaders.find(shard);
  return found == leaders.end() ? partitioning::leader_location{} : found->second;
}

// ---- the dispatcher ---------------------------------------------------------------------------------------------

partitioned_cluster::request_number partitioned_cluster::submit(dispatcher& by, operation what) {
  if (what.queue.queue.empty()) what.queue = name;
  const auto shared = std::make_shared<operation>(std::move(what));
  const request_number request = ++last_request_;
  if (by.wants(*shared))
    by.start(request, shared, now_);
  else
    flights_.push_back({&by, 0, request, shared, now_ + shared->wait});
  collect(by);
  return request;
}

void partitioned_cluster::collect(dispatcher& from) {
  while (from.has_effects()) {
    for (const auto& effect : from.take_effects()) {
      if (const auto* send = std::get_if<partitioning::send_part>(&effect)) {
        sent.push_back(*send->what);
        flights_.push_back({&from, send->part, 0, send->what, now_ + send->what->wait});
      } else if (const auto* end = std::get_if<partitioning::withdraw_part>(&effect)) {
        const auto is_it = [&](const flight& one) { return one.by == &from && one.part == end->part; };
        if (std::erase_if(flights_, is_it) + std::erase_if(held_, is_it) > 0)
          from.completed(end->part, std::make_shared<operation_result>(routed_error(errc::timed_out)), now_);
      } else if (const auto* finished = std::get_if<partitioning::finish_request>(&effect)) {
        const bool is_first = results_.emplace(finished->request, finished->outcome).second;
        BURROW_ASSERT(is_first);
        waiters.erase(finished->request);
      } else {
        waiters.insert(std::get<partitioning::hold_request>(effect).request);
      }
    }
  }
}

void partitioned_cluster::complete(const flight& done, operation_result outcome) {
  auto shared = std::make_shared<operation_result>(std::move(outcome));
  if (done.part == 0 && !std::holds_alternative<queue::layout_mismatch>(shared->what)) {
    results_.emplace(done.request, std::move(shared));
    return;
  }
  const auto part = done.part != 0 ? done.part : done.by->adopt(done.request, done.what, now_);
  done.by->completed(part, std::move(shared), now_);
  collect(*done.by);
}

bool partitioned_cluster::step() {
  if (flights_.empty()) return false;
  const flight next = std::move(flights_.front());
  flights_.pop_front();
  auto outcome = attempt(*next.what);
  if (must_wait(next, outcome))
    held_.push_back(next);
  else
    complete(next, std::move(outcome));
  return true;
}

void partitioned_cluster::release_held() {
  for (auto at = held_.begin(); at != held_.end();) {
    const shard_id shard = at->what->shard.value != 0 ? at->what->shard : home();
    if (leaders.contains(shard) && must_wait(*at, execute(shard, *at->what))) {
      ++at;
    } else {
      flights_.push_back(*at);
      at = held_.erase(at);
    }
  }
}

bool partitioned_cluster::must_wait(const flight& part, const operation_result& outcome) const {
  if (now_ >= part.held_until) return false;
  if (const auto* look = std::get_if<queue::look_answer>(&outcome.what)) return !look->maybe;
  if (const auto* found = std::get_if<queue::jobs_answer>(&outcome.what))
    return partitioning::has_ending_to_wait_for(*found);
  const auto* list = std::get_if<queue::messages_answer>(&outcome.what);
  return list != nullptr && list->items.empty() && !list->more && !list->remembered && list->problem == errc::ok;
}

void partitioned_cluster::settle() {
  for (std::size_t steps = 0;; ++steps) {
    BURROW_ASSERT(steps < routing_steps_max);
    if (flights_.empty()) release_held();
    if (!step()) return;
  }
}

void partitioned_cluster::pass(duration time) {
  settle();
  for (const instant end = now_ + time; now_ < end;) {
    now_ = std::min(end, now_ + routing_tick);
    for (auto& one : dispatchers_) {
      if (one.next_deadline() != no_instant && one.next_deadline() <= now_) one.tick(now_);
      collect(one);
    }
    settle();
  }
}

partitioning::result_ptr partitioned_cluster::result_of(request_number request) const {
  const auto found = results_.find(request);
  return found == results_.end() ? nullptr : found->second;
}

operation_result partitioned_cluster::run(dispatcher& by, operation what) {
  const instant deadline = now_ + what.wait + duration{30'000};
  const request_number request = submit(by, std::move(what));
  settle();
  while (!result_of(request) && now_ < deadline) pass(routing_tick);
  BURROW_ASSERT(result_of(request));
  return *result_of(request);
}

operation_result partitioned_cluster::run_body(dispatcher& by, operation_body what) {
  operation whole;
  whole.what = std::move(what);
  whole.want_bodies = true;
  return run(by, std::move(whole));
}

void partitioned_cluster::withdraw(dispatcher& by, request_number request) {
  by.withdraw(request, now_);
  collect(by);
}

void partitioned_cluster::drain(dispatcher& by) {
  by.drain(now_);
  collect(by);
}

// ---- the shards -------------------------------------------------------------------------------------------------

operation_result partitioned_cluster::attempt(const operation& what) {
  const shard_id shard = what.shard.value != 0 ? what.shard : placement::shard_of(what.queue, routing_);
  if (!leaders.contains(shard)) return routed_error(errc::not_leader);
  const auto planned = fault_for ? fault_for(what) : std::nullopt;
  if (planned && !planned->after_running) return routed_error(planned->code);
  auto outcome = execute(shard, what);
  outcome.zone = leaders.at(shard).zone;
  return planned ? routed_error(planned->code) : outcome;
}

operation_result partitioned_cluster::execute(shard_id shard, const operation& what) {
  auto outcome = std::visit(
      [&]<class T>(const T& body) -> operation_result {
        if constexpr (std::is_constructible_v<queue::action, const T&>) {
          return as_routed_result(log(shard, {what.queue, {}, body, what.layout_revision}, what.bodies));
        } else if constexpr (std::is_constructible_v<decltype(queue::query::what), const T&>) {
          const queue::query question{what.queue, body, what.layout_revision};
          return as_routed_result(queue::ask(shard, now_, question, machines_.at(shard).state).result);
        } else {
          return routed_error(errc::invalid_parameter);
        }
      },
      what.what);
  if (what.want_bodies) attach_bodies(shard, outcome);
  return outcome;
}

queue::reply partitioned_cluster::log(shard_id shard, const queue::command& what,
                                      const std::vector<shared_bytes>& bodies) {
  auto& own = machines_[shard];
  ++own.last.value;
  ++entries;
  for (std::uint32_t n = 0; n < bodies.size(); ++n) bodies_[{shard, own.last, n}] = bodies[n];
  auto applied = queue::apply({shard, own.last, now_}, {{what}}, own.state);
  const std::string wrong = own.state.accept(applied.changes);
  BURROW_ASSERT(applied.missing.empty() && wrong.empty());
  return std::move(applied.replies.front());
}

void partitioned_cluster::attach_bodies(shard_id shard, operation_result& outcome) const {
  const auto attach = [&](const queue::message& one) {
    outcome.bodies.push_back(bodies_.at({shard, one.body.index, one.body.n}));
  };
  if (const auto* taken = std::get_if<queue::take_reply>(&outcome.what)) std::ranges::for_each(taken->items, attach);
  if (const auto* list = std::get_if<queue::messages_answer>(&outcome.what)) std::ranges::for_each(list->items, attach);
  if (const auto* one = std::get_if<queue::message_answer>(&outcome.what); one != nullptr && one->item)
    attach(*one->item);
  if (const auto* targets = std::get_if<queue::targets_reply>(&outcome.what))
    for (const auto& target : targets->items)
      if (target.item) attach(*target.item);
}

operation_result partitioned_cluster::run_at(shard_id shard, operation what) {
  if (what.queue.queue.empty()) what.queue = name;
  what.layout_revision = queue::any_revision;
  return execute(shard, what);
}

void partitioned_cluster::hold_arrivals(shard_id shard, duration length) {
  static_cast<void>(log(shard, {{}, {}, queue::hold_arrivals{length}}, {}));
}

queue::settings_answer partitioned_cluster::settings_at(shard_id shard) {
  operation read;
  read.what = queue::get_settings{};
  return std::get<queue::settings_answer>(run_at(shard, std::move(read)).what);
}

std::vector<std::string> partitioned_cluster::bodies_at(shard_id shard) {
  operation read;
  read.what.emplace<queue::list_messages>().match_hidden = true;
  read.want_bodies = true;
  const auto listed = run_at(shard, std::move(read));
  std::vector<std::string> bodies;
  for (const auto& body : listed.bodies) bodies.emplace_back(body.view());
  return bodies;
}

// ---- operations -------------------------------------------------------------------------------------------------

operation insert_operation(const std::vector<routed_item>& items) {
  operation whole;
  auto& insert = whole.what.emplace<queue::insert>();
  insert.bounds.window = duration{600'000};
  for (const auto& one : items) {
    auto& item = insert.items.emplace_back();
    item.name = one.name;
    item.attributes.group = one.group;
    item.body = static_cast<std::uint32_t>(whole.bodies.size());
    item.body_size = static_cast<std::uint32_t>(one.body.size());
    item.body_hash = hash_of(one.body);
    whole.bodies.emplace_back(one.body);
  }
  return whole;
}

queue::configure partitions_change(std::uint8_t partitions) {
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.named = queue::bit_of(queue::setting::partitions);
  change.to.values.rules.partitions = partitions;
  return change;
}

operation claim_operation(std::uint32_t limit, duration wait) {
  operation whole;
  auto& take = whole.what.emplace<queue::take>();
  take.limit = limit;
  take.hide = duration{30'000};
  take.bounds.window = duration{600'000};
  whole.want_bodies = true;
  whole.wait = wait;
  whole.client = std::make_shared<client_presence>();
  return whole;
}

} // namespace burrow::test
