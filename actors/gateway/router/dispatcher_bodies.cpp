// The part of the dispatcher that gets large bodies from this zone instead of a leader in another one. No dialect sees
// a result with a body missing.
//
// If a body cannot be fetched, the claim is undone and the operation runs again with all bodies in the response.
// Dropping only that message would be cheaper, but would break counts, cursors and the linearizability of lists, and
// a leader that had really lost a body would never notice its damage.
#include "actors/gateway/router/dispatcher_state.hpp"

#include "actors/queue/queue_request.hpp"

#include <algorithm>

namespace burrow {
namespace {

bool may_fetch_bodies(const operation& what) {
  if (!what.want_bodies || what.in_steps) return false;
  if (const auto* const take = std::get_if<queue::take>(&what.what)) return allows_bodies_by_ref(*take);
  return std::holds_alternative<queue::list_messages>(what.what) ||
         std::holds_alternative<queue::get_message>(what.what);
}

std::span<const queue::message> messages_in(const operation_result& outcome) {
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what)) return taken->items;
  if (const auto* const listed = std::get_if<queue::messages_answer>(&outcome.what)) return listed->items;
  const auto* const one = std::get_if<queue::message_answer>(&outcome.what);
  if (one != nullptr && one->item) return {&*one->item, 1};
  return {};
}

bool lacks_a_body(const operation_result& outcome) {
  const auto count = messages_in(outcome).size();
  return count > 0 && (outcome.bodies.size() < count || !std::ranges::all_of(outcome.bodies, &shared_bytes::present));
}

/// Waits for the unclaims of a request. Until they are applied, its repetition would skip those messages.
class undo_then_repeat final : public dispatcher_job {
 public:
  undo_then_repeat(std::uint64_t number, std::size_t unclaims)
      : number_(number)
      , open_(unclaims) {}

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    const auto* const done = std::get_if<queue::done_reply>(&outcome->what);
    undone_ = undone_ && done != nullptr && done->problem == errc::ok;
    if (--open_ == 0) dispatcher.repeat_with_bodies(number_, undone_);
  }

 private:
  std::uint64_t number_;
  std::size_t open_;
  bool undone_ = true;
};

} // namespace

std::uint32_t dispatcher_state::by_ref_above(request& r, node_id to) const {
  const bool by_ref = !r.fetch_failed && may_fetch_bodies(*r.what) && bodies_->has_zone_replica(shard_of(*r.queue), to);
  return by_ref ? body_fetcher::by_ref_above : 0;
}

void dispatcher_state::end_with_bodies(std::uint64_t number, node_id leader,
                                       std::shared_ptr<operation_result> outcome) {
  auto& r = requests_.at(number);
  if (r.hops == 0 && !r.withdrawn) {
    if (r.what->by_ref_above > 0 && lacks_a_body(*outcome)) {
      auto refs = body_refs_of(messages_in(*outcome));
      bodies_->fetch(number, shard_of(*r.queue), leader, std::move(refs), std::exchange(outcome->bodies, {}));
      r.incomplete = std::move(outcome);
      return;
    }
    options_.forward.net->metrics().bodies(body_source::leader, outcome->bodies.size());
  }
  end(std::move(requests_.extract(number).mapped()), std::move(outcome));
}

void dispatcher_state::on_fetched(body_fetcher::finished fetched) {
  const auto found = requests_.find(fetched.number);
  if (found == requests_.end()) return; // a read whose client has gone
  const auto outcome = found->second.incomplete;
  if (!fetched.bodies.empty() || found->second.withdrawn) {
    auto& metrics = options_.forward.net->metrics();
    metrics.bodies(body_source::leader, fetched.bodies.size() - fetched.from_zone - fetched.from_leader);
    metrics.bodies(body_source::zone, fetched.from_zone);
    metrics.bodies(body_source::fallback, fetched.from_leader);
    outcome->bodies = std::move(fetched.bodies);
    return end(std::move(requests_.extract(found).mapped()), outcome);
  }
  const auto original = found->second.what;
  const auto* const taken = std::get_if<queue::take_reply>(&outcome->what);
  auto unclaims = taken != nullptr ? undo_of(*original, *taken, outcome->step) : std::vector<queue::unclaim>{};
  if (unclaims.empty()) return repeat_with_bodies(fetched.number, true);
  const auto job = std::make_shared<undo_then_repeat>(fetched.number, unclaims.size());
  for (auto& unclaim : unclaims) send(unclaim_on(original->queue, original->shard, std::move(unclaim)), job);
}

void dispatcher_state::repeat_with_bodies(std::uint64_t number, bool undone) {
  if (!undone) return give_up(number, errc::unknown_outcome);
  auto& r = requests_.at(number);
  r.incomplete = nullptr;
  r.fetch_failed = true;
  // Under its old retry id, the leader would return the claim that was just undone.
  no_more_repeats(*r.what);
  r.what->retry_id = {};
  give_retry_id(*r.what);
  r.trouble_ends = {};
  r.attempts = 0;
  again(number, r, errc::timed_out);
}

} // namespace burrow
