// Workers, readers that follow a cursor, and a client that reads statistics and single messages.
#include "test/sim/partitions/clients.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

constexpr std::size_t recent_ids_max = 16;

} // namespace

void clients::work() {
  if (!is_reading_) return;
  queue::take take;
  take.limit = static_cast<std::uint32_t>(world_.chance.between(1, 4));
  if (world_.chance.chance(100))
    take.action = queue::take_action::remove;
  else
    take.hide = world_.draw(200ms, 1'500ms);
  take.request_hash = {world_.chance.next(), 1}; // identifies the request to the checker
  if (take.hide && world_.chance.chance(100)) {
    take.idempotency_key = "claim-" + std::to_string(++last_number_);
    take.bounds.window = world_.draw(500ms, 2s);
  }
  // Such a take goes through the partitions one after the other.
  take.match_hidden = role_ == role::names && take.idempotency_key.empty() && world_.chance.chance(150);
  const bool may_scan = role_ == role::names || role_ == role::jobs;
  if (world_.setup.has_deleting_scans && may_scan && take.idempotency_key.empty() && world_.chance.chance(400)) {
    take.match_hidden = true;
    take.action = queue::take_action::remove;
    take.hide.reset();
    take.limit = 16;
  }
  const duration wait = world_.chance.chance(600) ? world_.draw(100ms, 4s) : 0ms;
  const duration patience = world_.chance.chance(80) ? world_.draw(1ms, 4 * world_.setup.latency_max) : 0ms;
  const auto claim = take_on(name_, std::move(take), wait);
  const auto done = [this, claim](const operation_result& outcome) {
    handle(claim, outcome);
    world_.after(world_.draw(1ms, world_.setup.worker_pause_max), [this] { work(); });
  };
  nodes_.request(nodes_.any_node(), claim, done, patience);
}

void clients::handle(const operation& claim, const operation_result& outcome) {
  const auto& take = std::get<queue::take>(claim.what);
  const auto messages = messages_of(outcome);
  if (take.action != queue::take_action::claim || messages.empty()) return;
  if (!take.idempotency_key.empty()) send(take_on(name_, take, 0ms), ignore_result);
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (is_writing_ && world_.chance.chance(100)) continue; // the worker fails
    auto& target = receipts_.emplace_back();
    target.id = messages[i].shown_id();
    target.guard.receipt = messages[i].claim;
    target.guard.receipt_claims = messages[i].claims;
    target.guard.receipt_place = messages[i].place;
    if (outcome.shard_of(i).value != 0) target.guard.receipt_shard = outcome.shard_of(i);
  }
  world_.after(world_.draw(1ms, 150ms), [this] { send_receipts(); });
}

/// The workers share one list, so a batch has receipts of several partitions.
void clients::send_receipts() {
  if (receipts_.empty()) return;
  auto targets = std::exchange(receipts_, {});
  if (!is_writing_ || world_.chance.chance(850))
    return send(operation_on(name_, queue::remove{targets}), ignore_result);
  const duration hide = world_.chance.chance(500) ? 0ms : world_.draw(100ms, 1s);
  if (hide > 0ms) receipts_ = targets;
  send(operation_on(name_, queue::change{std::move(targets), std::nullopt, hide}), ignore_result);
}

void clients::inspect() {
  if (!is_reading_) return;
  const auto next = then(600ms, [this] { inspect(); });
  for (auto& id : stored_.some_ids(name_)) ids_.push_back(std::move(id));
  while (ids_.size() > recent_ids_max) ids_.pop_front();
  const auto choice = world_.chance.below(100);
  if (choice < 5) return send(operation_on(name_, queue::get_settings{}), next);
  if (choice < 25 || ids_.empty()) return send(operation_on(name_, queue::queue_stats{}), next);
  if (choice < 60 && role_ == role::log) {
    queue::take trim;
    trim.action = queue::take_action::remove;
    trim.limit = 8;
    return send(take_on(name_, std::move(trim), 0ms), next);
  }
  const std::string id = ids_[ids_.size() - 1 - world_.chance.below(ids_.size())];
  if (choice < 80 && world_.setup.keeps_endings) {
    queue::get_jobs lookup{{id}};
    if (choice % 2 == 0) lookup.ids.assign(ids_.begin(), ids_.end());
    return send(operation_on(name_, std::move(lookup)), next);
  }
  if (choice < 80) return send(operation_on(name_, queue::get_message{id}), next);
  send(operation_on(name_, queue::remove{{{id, {}}}}), next);
}

/// A reader is known to the checker by its `client`, which all its pages share.
void clients::follow(operation list) {
  if (!is_reading_) return;
  list.wait = world_.chance.chance(500) ? world_.draw(100ms, 2s) : 0ms;
  send(list, [this, list](const operation_result& outcome) mutable {
    const auto* const page = std::get_if<queue::messages_answer>(&outcome.what);
    auto& from = std::get<queue::list_messages>(list.what).from;
    if (page != nullptr && outcome.cursor) {
      list.cursor = outcome.cursor;
      from.after.reset();
    } else if (page != nullptr && page->last.value != 0) {
      from.after = page->last;
    }
    const bool hurries = hurries_from_ && *hurries_from_ <= world_.now() && page != nullptr && !page->items.empty();
    world_.after(hurries ? 1ms : world_.draw(1ms, world_.setup.worker_pause_max), [this, list] { follow(list); });
  });
}

} // namespace burrow::partition_sim
