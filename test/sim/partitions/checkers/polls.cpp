#include "test/sim/partitions/checkers/polls.hpp"

namespace burrow::partition_sim {
namespace {

/// If the reply to such a take is lost, a resend cannot return its messages, and the dispatcher tries until it gives
/// up. This applies to a long poll too, because it reads each partition without waiting.
bool is_delete(const operation& what) { return std::get<queue::take>(what.what).action == queue::take_action::remove; }

} // namespace

void polls::started(const std::shared_ptr<const client_request>& request) {
  if (std::holds_alternative<queue::take>(request->what.what)) open_.push_back(request);
}

void polls::expired_claim_resent(const queue::take& claim) {
  for (const auto& one : open_)
    if (std::get<queue::take>(one->what.what).request_hash == claim.request_hash) excused_.insert(one.get());
}

void polls::ending_wait(const client_presence* client) {
  for (const auto& one : open_)
    if (one->what.client.get() == client && one->what.wait > 0ms) excused_.insert(one.get());
}

const ledger::stored_message* polls::takeable_before(const queue_ref& name, instant time) const {
  return stored_.find(
      name, [&](const ledger::stored_message& m) { return m.takeable_since != no_instant && m.takeable_since < time; });
}

void polls::finished(const client_request& request, const operation_result& outcome) {
  std::erase_if(open_, [&](const auto& one) { return one.get() == &request; });
  const bool is_excused = excused_.erase(&request) == 1;
  const auto* const reply = std::get_if<queue::take_reply>(&outcome.what);
  if (reply == nullptr || reply->count > 0 || reply->replayed || reply->problem != errc::ok) return;
  world_.count("empty_polls");
  if (is_excused) return;
  if (const auto* const overlooked = takeable_before(request.what.queue, request.started))
    world_.fail("polls", "a take is empty, but " + world_.name_of(overlooked->message.body.hash) + " was takeable");
  if (world_.now() < request.started + request.what.wait) world_.fail("polls", "a long poll is empty before its time");
}

void polls::tick() {
  const instant second_ago = world_.now() - 1s;
  if (prompt_from_ == no_instant || prompt_from_ > second_ago) return;
  for (const auto& take : open_) {
    if (take->started > second_ago || take->what.client->gone) continue;
    if (take->started < prompt_from_ && is_delete(take->what)) continue;
    if (const auto* const overlooked = takeable_before(take->what.queue, second_ago))
      world_.fail("polls", "a take has waited for a second beside " + world_.name_of(overlooked->message.body.hash));
  }
}

} // namespace burrow::partition_sim
