#include "actors/gateway/server/connection/producer_order.hpp"

#include <algorithm>
#include <span>

namespace burrow {
namespace {

std::span<const queue::insert_item> inserted_items(const operation& request) {
  const auto* const insert = std::get_if<queue::insert>(&request.what);
  if (insert == nullptr) return {};
  return insert->items;
}

/// A client that is over its quota is told not to retry at once, but may do so when it has made room.
bool invites_retry(problem_type type) { return facts_of(type).retryable || type == problem_type::quota_exceeded; }

/// The problem of later requests. They were certainly not carried out, whatever became of the first.
problem_type problem_of_followers(problem_type first) {
  const int status = facts_of(first).status;
  return status == 429 || status == 503 || first == problem_type::queue_paused ? first : problem_type::overloaded;
}

} // namespace

bool producer_order::has_refusals(const operation& request, const operation_result& outcome) {
  if (std::ranges::none_of(inserted_items(request), [](const auto& item) { return item.sequence > 0; })) return false;
  const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what);
  return reply == nullptr ||
         std::ranges::any_of(reply->items, [](const auto& item) { return item.problem != errc::ok; });
}

std::optional<problem> producer_order::admit(const operation& request) {
  if (refused_.empty()) return std::nullopt;
  std::map<producer_key, std::uint64_t> retried; // the highest sequence of each producer in this request
  for (const auto& item : inserted_items(request)) {
    const auto found = item.sequence > 0 ? refused_.find({request.queue, item.attributes.producer}) : refused_.end();
    if (found == refused_.end()) continue;
    const auto& [key, state] = *found;
    const auto [sent, is_first] = retried.try_emplace(key, 0);
    const std::uint64_t allowed = state.is_retrying || !is_first ? state.highest : state.last;
    if (item.sequence > allowed && sent->second < state.highest) {
      return problem{state.type,
                     "An earlier message of producer " + key.second +
                         " on this connection was refused, and its retry would be dropped as a duplicate if this "
                         "one were stored first. Send the refused requests again, in order.",
                     {}};
    }
    sent->second = std::max(sent->second, item.sequence);
  }
  for (const auto& [key, sequence] : retried) {
    refusals& state = refused_.at(key);
    state.is_retrying = true;
    unretried_ = 0;
    if (sequence >= state.highest) refused_.erase(key);
  }
  return std::nullopt;
}

void producer_order::note_item(const queue_ref& queue, const queue::insert_item& item, problem_type type) {
  if (item.sequence == 0 || !invites_retry(type)) return;
  ++unretried_;
  refusals& state = refused_[{queue, item.attributes.producer}];
  state = {item.sequence, std::max(state.highest, item.sequence), false, problem_of_followers(type)};
}

void producer_order::note_refusal(const operation& request, problem_type type) {
  for (const auto& item : inserted_items(request)) note_item(request.queue, item, type);
}

void producer_order::note_outcome(const operation& request, const operation_result& outcome) {
  if (const auto* const failed = outcome.failed()) return note_refusal(request, problem_of(failed->code));
  const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what);
  if (reply == nullptr) return;
  const auto items = inserted_items(request);
  for (std::size_t n = 0; n < std::min(items.size(), reply->items.size()); ++n) {
    const errc code = reply->items[n].problem;
    if (code == errc::ok) continue;
    if (reply->problem == errc::batch_rejected) // an atomic batch has stored none of its items
      note_refusal(request, problem_of(code));
    else
      note_item(request.queue, items[n], problem_of(code));
  }
}

} // namespace burrow
