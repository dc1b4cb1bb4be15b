#include "test/sim/partitions/shard_server.hpp"

#include "cluster/routing/operation_rules.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partition_sim {
namespace {

/// Moves the alternative that `from` holds into `to`, if that has the same one.
template <class From, class... To>
void convert(From from, std::variant<To...>& to) {
  std::visit(
      [&]<class T>(T& value) {
        if constexpr ((std::is_same_v<T, To> || ...)) to = std::move(value);
      },
      from);
}

template <class Response>
operation_result result_of(Response response) {
  operation_result out;
  convert(std::move(response), out.what);
  return out;
}

/// A kept reply has only the count of the messages that its command removed.
bool lacks_removed_messages(const queue::reply& kept) {
  const auto* const taken = std::get_if<queue::take_reply>(&kept);
  return taken != nullptr && taken->count > taken->items.size();
}

} // namespace

partitioning::result_ptr error_result(errc code) {
  auto out = std::make_shared<operation_result>();
  out->what = error{code};
  return out;
}

shard_server::shard_server(context& world, checkers& checks, shard_id id, node_id first_leader)
    : world_(world)
    , checks_(checks)
    , leader_(world, checks, id, first_leader) {
  leader_.after_entry = [this] { run_held(); };
}

void shard_server::submit(node_id at, const zone_id& zone, operation what, responder respond) {
  if (at != leader_.node()) return respond(error_result(errc::not_leader));
  if (world_.fault(world_.setup.overload)) return respond(error_result(errc::busy));
  const instant deadline = world_.now() + what.wait;
  const bool is_local = zone == world_.setup.zone_of(at);
  if (is_local && std::holds_alternative<queue::take>(what.what))
    watch_rules_[what.queue].local_demand(duration{world_.now().ms});
  run(std::make_shared<request>(request{std::move(what), std::move(respond), deadline, is_local}));
}

void shard_server::end_wait(const std::shared_ptr<client_presence>& client) {
  ended_waits_.insert(client);
  run_held();
}

void shard_server::depose(duration silence) {
  leader_.depose();
  watch_rules_.clear();
  for (const auto& r : std::exchange(held_, {})) {
    const bool is_watch = std::holds_alternative<queue::look>(r->what.what);
    if (is_watch && silence > 0ms) world_.count("watches_lost");
    // Only watches stay silent. When other requests time out is not up to the router.
    world_.after(is_watch ? silence : 0ms, [r] { r->respond(error_result(errc::not_leader)); });
  }
}

void shard_server::run(const request_ptr& r) {
  if (r->what.client && r->what.client->gone) return r->respond(error_result(errc::timed_out));
  if (is_read(r->what)) return run_query(r);
  if (!has_no_effect_if_empty(r->what)) return run_command(r);
  const auto& take = std::get<queue::take>(r->what.what);
  const queue::look look{take.match_hidden, take.idempotency_key};
  auto answer = leader_.log().ask({r->what.queue, look, r->what.layout_revision});
  const auto* const seen = std::get_if<queue::look_answer>(&answer);
  if (seen == nullptr) return respond(*r, result_of(std::move(answer)));
  if (seen->maybe) return run_command(r);
  queue::take_reply none;
  none.queue_exists = seen->queue_exists;
  hold_or_respond(r, result_of(queue::reply{none}));
}

void shard_server::run_query(const request_ptr& r) {
  queue::query query{r->what.queue, {}, r->what.layout_revision};
  convert(r->what.what, query.what);
  auto answer = leader_.log().ask(query);
  const auto* const seen = std::get_if<queue::look_answer>(&answer);
  if (seen != nullptr && r->what.wait > 0ms) return run_watch(r, *seen);
  const auto* const page = std::get_if<queue::messages_answer>(&answer);
  const bool is_empty = page != nullptr && page->items.empty() && !page->more && page->problem == errc::ok;
  if (is_empty) return hold_or_respond(r, result_of(std::move(answer)));
  respond(*r, result_of(std::move(answer)));
}

void shard_server::run_watch(const request_ptr& r, const queue::look_answer& seen) {
  const duration now{world_.now().ms};
  auto& rule = watch_rules_[r->what.queue];
  if (seen.maybe)
    rule.takeable(now);
  else
    rule.emptied();
  const auto due = rule.due(r->is_local);
  if (due && *due <= now) {
    world_.count("watches_answered");
    if (r->is_local) rule.local_demand(now);
    return respond(*r, result_of(queue::answer{seen}));
  }
  if (due) world_.at({due->count()}, [this] { run_held(); });
  hold_or_respond(r, result_of(queue::answer{seen}));
}

void shard_server::run_command(const request_ptr& r) {
  queue::command command{r->what.queue, r->what.retry_id, {}, r->what.layout_revision};
  convert(r->what.what, command.what);
  // A resent command must reach the log, which may have kept the reply to its first copy.
  if (!command.request.again && !leader_.has_open_proposals()) {
    if (auto reply = leader_.log().fruitless(command)) return on_reply(r, std::move(*reply), false);
  }
  leader_.propose({std::move(command), r->what.bodies, [this, r](std::optional<queue::reply> reply, bool repeated) {
                     if (reply)
                       on_reply(r, std::move(*reply), repeated);
                     else
                       r->respond(error_result(errc::unknown_outcome));
                   }});
}

void shard_server::on_reply(const request_ptr& r, queue::reply reply, bool repeated) {
  if (const auto* const refused = std::get_if<queue::refused_reply>(&reply))
    return r->respond(error_result(refused->problem));
  if (repeated && lacks_removed_messages(reply)) return r->respond(error_result(errc::unknown_outcome));
  const auto* const taken = std::get_if<queue::take_reply>(&reply);
  const bool is_empty = taken != nullptr && taken->count == 0 && taken->problem == errc::ok && !taken->replayed;
  if (is_empty && repeated && is_claim(r->what)) checks_.expired_claim_resent(std::get<queue::take>(r->what.what));
  if (is_empty && !repeated) return hold_or_respond(r, result_of(std::move(reply)));
  respond(*r, result_of(std::move(reply)));
}

void shard_server::hold_or_respond(const request_ptr& r, operation_result nothing) {
  if (world_.now() >= r->deadline || ended_waits_.contains(r->what.client)) return respond(*r, std::move(nothing));
  held_.push_back(r);
  if (std::exchange(r->has_timer, true)) return;
  world_.at(r->deadline, [this, r] {
    if (std::erase(held_, r) > 0) run(r);
  });
}

void shard_server::respond(const request& r, operation_result outcome) {
  if (const auto* const mismatch = std::get_if<queue::layout_mismatch>(&outcome.what))
    world_.count(mismatch->problem == errc::moved ? "replies_moved" : "replies_behind");
  if (r.what.want_bodies)
    for (const auto& message : messages_of(outcome)) outcome.bodies.push_back(world_.body(message.body.hash));
  r.respond(std::make_shared<operation_result>(std::move(outcome)));
}

void shard_server::run_held() {
  for (const auto& r : std::exchange(held_, {})) run(r);
}

} // namespace burrow::partition_sim
