#include "actors/queue/usage_refresh.hpp"

#include "actors/queue/usage_gate.hpp"

#include <utility>

namespace burrow {
namespace {

constexpr duration usage_refresh_timeout = usage_gate::wait_max / 2;
/// A node that no longer leads a shard names its successor, so the next attempt may succeed at once.
constexpr unsigned usage_query_attempts = 3;
/// A correlation id is the number of the refresh, followed by the shard.
constexpr unsigned usage_query_shard_bits = 16;

} // namespace

usage_refresh::usage_refresh(tenant_id tenant, std::vector<shard_id> shards,
                             std::shared_ptr<const queue_settings> common)
    : tenant_(std::move(tenant))
    , shards_(std::move(shards))
    , common_(std::move(common)) {
  common_->gate->cancel_refresh(); // the gate outlives a supervisor that is restarted
}

routed_work usage_refresh::query(shard_id shard) const {
  routed_work out{shard, {}};
  const correlation_id id{number_ << usage_query_shard_bits | shard.value};
  out.work.questions.push_back({id, {{tenant_, {}}, queue::tenant_total{tenant_}}, false});
  return out;
}

std::vector<routed_work> usage_refresh::begin() {
  number_ = common_->gate->begin_refresh();
  deadline_ = common_->clock().steady + usage_refresh_timeout;
  complete_ = true;
  std::vector<routed_work> out;
  out.reserve(shards_.size());
  for (const auto shard : shards_) {
    attempts_[shard] = 1;
    out.push_back(query(shard));
  }
  return out;
}

std::optional<routed_work> usage_refresh::receive(const answer_effect& response) {
  const shard_id shard{static_cast<std::uint16_t>(response.to.value)};
  const auto open = attempts_.find(shard);
  if (response.to.value >> usage_query_shard_bits != number_ || open == attempts_.end()) return std::nullopt;
  const auto* const totals = response.outcome ? std::get_if<queue::tenants_answer>(&*response.outcome) : nullptr;
  if (totals == nullptr) {
    if (++open->second <= usage_query_attempts) return query(shard);
    complete_ = false;
  } else {
    account_usage usage; // a shard that holds nothing of the account lists nothing
    for (const auto& total : totals->items) usage = {total.queues, total.bytes, total.subscriptions};
    common_->gate->record(shard, usage);
    // A leader on this node updates the account itself, and may have applied more since it responded.
    if (!common_->led_by->leads_here(shard))
      common_->account->settle(shard, {}, queue::tenant_usage{tenant_, usage.queues, usage.bytes, usage.subscriptions});
  }
  attempts_.erase(open);
  if (attempts_.empty()) end();
  return std::nullopt;
}

void usage_refresh::end() {
  common_->gate->end_refresh(common_->clock().steady, complete_ && attempts_.empty());
  attempts_.clear();
  deadline_.reset();
}

} // namespace burrow
