#include "actors/queue/usage_refresh.hpp"

#include "actors/queue/usage_gate.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

constexpr duration usage_refresh_timeout = usage_gate::wait_max / 2;
/// A node that no longer leads a shard names its successor, so the next attempt may succeed at once.
constexpr unsigned usage_query_attempts = 3;
/// A correlation id is the number of the refresh, followed by the shard.
constexpr unsigned usage_query_shard_bits = 16;
constexpr duration usage_scan_interval{1'000};

} // namespace

usage_refresh::usage_refresh(tenant_id tenant, const placement::routing& how,
                             std::shared_ptr<const queue_settings> common)
    : tenant_(std::move(tenant))
    , routing_(how)
    , homes_(placement::shards_of(tenant_, how))
    , common_(std::move(common)) {
  common_->gate->cancel_refresh(); // the gate outlives a supervisor that is restarted
}

routed_work usage_refresh::query(shard_id shard) const {
  routed_work out{shard, {}};
  const correlation_id id{number_ << usage_query_shard_bits | shard.value};
  out.work.questions.push_back({id, {{tenant_, {}}, queue::tenant_total{tenant_}}, false});
  return out;
}

void usage_refresh::ask(shard_id shard, std::vector<routed_work>& queries) {
  attempts_[shard] = 1;
  queries.push_back(query(shard));
}

void usage_refresh::ask_other_shards(std::vector<routed_work>& queries) {
  scanned_ = common_->clock().steady;
  for (const auto shard : placement::other_shards(tenant_, routing_)) ask(shard, queries);
}

std::vector<routed_work> usage_refresh::begin() {
  const auto now = common_->clock().steady;
  number_ = common_->gate->begin_refresh();
  deadline_ = now + usage_refresh_timeout;
  complete_ = true;
  std::vector<routed_work> out;
  for (const auto shard : homes_) ask(shard, out);
  if (scanned_ && *scanned_ + usage_scan_interval <= now) {
    ask_other_shards(out);
  } else {
    for (const auto shard : occupied_) ask(shard, out);
  }
  return out;
}

void usage_refresh::record(shard_id shard, const queue::tenants_answer& totals) {
  account_usage usage; // a shard that holds nothing of the account lists nothing
  for (const auto& total : totals.items) usage = {total.queues, total.bytes, total.subscriptions, total.schedules};
  if (std::ranges::find(homes_, shard) == homes_.end()) {
    // A shard with an empty partition lists nothing either, but it has the mark.
    const bool occupied = totals.wide || !totals.items.empty();
    if (!occupied && occupied_.erase(shard) == 0) return;
    if (occupied) occupied_.insert(shard);
    common_->gate->set_shards(homes_.size() + occupied_.size());
  }
  common_->gate->record(shard, usage);
  // A leader on this node updates the account itself, and may have applied more since it responded.
  if (!common_->led_by->leads_here(shard))
    common_->account->settle(
        shard, {},
        queue::tenant_usage{tenant_, usage.queues, usage.bytes, usage.subscriptions, false, usage.schedules});
}

std::vector<routed_work> usage_refresh::receive(const answer_effect& response) {
  const shard_id shard{static_cast<std::uint16_t>(response.to.value)};
  const auto open = attempts_.find(shard);
  if (response.to.value >> usage_query_shard_bits != number_ || open == attempts_.end()) return {};
  std::vector<routed_work> out;
  const auto* const totals = response.outcome ? std::get_if<queue::tenants_answer>(&*response.outcome) : nullptr;
  if (totals == nullptr) {
    if (++open->second <= usage_query_attempts) return {query(shard)};
    complete_ = false;
  } else {
    record(shard, *totals);
    if (totals->wide && !scanned_) ask_other_shards(out);
  }
  attempts_.erase(open);
  if (attempts_.empty()) end();
  return out;
}

void usage_refresh::end() {
  common_->gate->end_refresh(common_->clock().steady, complete_ && attempts_.empty());
  attempts_.clear();
  deadline_.reset();
}

} // namespace burrow
