#include "cluster/routing/limits/limit_gate.hpp"

#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/operation_rules.hpp"

#include <limits>
#include <set>
#include <utility>

namespace burrow::partitioning {
namespace {

/// Between surveys, a router adds at most room / (divisor * partitions), counting at most `racing_partitions_max`.
constexpr std::uint64_t fresh_divisor = 2, stale_divisor = 50, racing_partitions_max = 8;
constexpr duration figures_fresh_for{100}, figures_valid_for{10'000};

bool is_insert(const operation& command) { return std::holds_alternative<queue::insert>(command.what); }

/// The most that the command can add.
queue_usage amount_of(const operation& command) {
  if (const auto* const take = std::get_if<queue::take>(&command.what))
    return {.claimed = command.in_steps ? std::numeric_limits<std::uint32_t>::max() : take->limit};
  queue_usage amount;
  for (const auto& item : std::get<queue::insert>(command.what).items)
    if (item.refused == errc::ok) amount = plus(amount, {.messages = 1, .bytes = item.body_size});
  return amount;
}

/// The most that it has added.
queue_usage added_by(const operation& command, const operation_result& outcome) {
  if (const error* const why = outcome.failed()) return is_unsure(why->code) ? amount_of(command) : queue_usage{};
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what)) return {.claimed = taken->count};
  const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what);
  if (reply == nullptr) return {};
  const auto& items = std::get<queue::insert>(command.what).items;
  queue_usage added;
  for (std::size_t n = 0; n < std::min(items.size(), reply->items.size()); ++n) {
    const auto status = reply->items[n].status;
    if (status == queue::insert_status::created) ++added.messages;
    if (status == queue::insert_status::created || status == queue::insert_status::replaced)
      added.bytes += items[n].body_size;
  }
  return added;
}

std::uint64_t racing_partitions(const queue_context& queue) {
  return std::min<std::uint64_t>(queue.layout().partitions(), racing_partitions_max);
}

} // namespace

bool limit_gate::applies_to(const operation& command) {
  return is_insert(command) || (is_claim(command) && !is_claim_note(command));
}

// ---- events -----------------------------------------------------------------------------------------------------

void limit_gate::submit(queue_context& queue, part_number number, operation_ptr command, const job* sender) {
  if (limits_ && is_zero(*limits_)) return parts_.dispatch(number);
  waiting_.push_back({number, std::move(command), sender, queue.now() + wait_max, begun_});
  advance_soon(queue); // after the sender's other parts have arrived, so that one survey serves them all
}

bool limit_gate::holds_result(queue_context& queue, part_number number, const result_ptr& outcome) {
  auto node = in_flight_.extract(number);
  if (node.empty()) return false;
  gated_part& sent = node.mapped();
  const shard_id shard = sent.command->shard;
  const queue_usage added = limited_part(added_by(*sent.command, *outcome), limits_.value_or(queue_usage{}));
  ledger_.settle(number, shard, added);
  advance_soon(queue);
  const bool may_overflow =
      drops_oldest_ && !is_zero(added) && std::holds_alternative<queue::insert_reply>(outcome->what);
  if (!may_overflow || fits(added, plus(allowance(queue), added))) return false;
  held_.push_back({number, nullptr, sent.sender, queue.now() + hold_max, begun_, outcome});
  return true;
}

void limit_gate::learn(queue_context& queue, const queue::queue_rules& rules) {
  drops_oldest_ = rules.overflow == queue::overflow_rule::drop_oldest;
  limits_ = queue_usage{rules.max_messages.value_or(0), rules.max_bytes.value_or(0), rules.max_claimed.value_or(0)};
  if (!waiting_.empty()) advance_soon(queue);
}

void limit_gate::layout_changed(queue_context& queue) {
  limits_.reset();
  surveyed_at_ = no_instant;
  outdated_ = begun_;
  for (const gated_part& waiting : std::exchange(waiting_, {}))
    parts_.respond(waiting.number, moved_to(queue.layout()));
  for (const gated_part& stored : std::exchange(held_, {})) parts_.respond(stored.number, stored.outcome);
  queue.wake_at(*this, no_instant);
}

void limit_gate::wake(queue_context& queue) { advance(queue); }

void limit_gate::advance_soon(queue_context& queue) {
  if (std::exchange(is_advancing_soon_, true)) return;
  parts_.defer([this, &queue] {
    is_advancing_soon_ = false;
    advance(queue);
  });
}

void limit_gate::advance(queue_context& queue) {
  const job* alone = nullptr;
  waiting_.remove_if([&](const gated_part& waiting) { return try_pass(queue, waiting, alone); });
  for (; !held_.empty() && held_.front().deadline <= queue.now(); held_.pop_front())
    parts_.respond(held_.front().number, held_.front().outcome);

  if (!limits_ && !waiting_.empty()) read_rules(queue);
  if (limits_ && !survey_->is_running() && is_survey_due(queue)) begin_survey(queue);
  instant due = waiting_.empty() ? no_instant : waiting_.front().deadline;
  if (!held_.empty() && (due == no_instant || held_.front().deadline < due)) due = held_.front().deadline;
  queue.wake_at(*this, due);
}

// ---- settings and figures ---------------------------------------------------------------------------------------

/// Every partition has a copy, so inserts do not depend on the home. The router passes the results to learn().
void limit_gate::read_rules(queue_context& queue) {
  if (rule_reads_ > 0 || !queue.layout().is_partitioned()) return;
  const auto& shards = queue.layout().shards;
  for (const shard_id shard : {shards.front(), shards.back()}) {
    ++rule_reads_;
    read_settings(queue, shard, [this, revision = queue.layout().revision](queue_context& context, const auto&) {
      if (--rule_reads_ > 0 || limits_) return;
      // Unless the layout has changed, another read would fail too.
      if (context.layout().revision == revision)
        for (auto& waiting : waiting_) waiting.deadline = context.now();
      advance_soon(context);
    });
  }
}

bool limit_gate::is_survey_due(const queue_context& queue) const {
  if (!held_.empty()) return true;
  if (!waiting_.empty())
    return surveyed_at_ == no_instant || waiting_.back().surveys_before >= finished_ || ledger_.has_settled();
  if (!ledger_.has_settled() || surveyed_at_ == no_instant) return false;
  // Surveys ahead at half of each bound, so that steady traffic does not wait.
  const duration age = queue.now() - surveyed_at_;
  const queue_usage unused = room();
  const auto is_half_used = [&](quantity which) {
    return 2 * ledger_.total().*which > unused.*which / (stale_divisor * racing_partitions(queue));
  };
  return age >= figures_valid_for / 2 ||
         (age >= figures_fresh_for / 2 && std::ranges::any_of(quantities, is_half_used));
}

void limit_gate::begin_survey(queue_context& queue) {
  queue_usage drop_above;
  // Only inserts make room, as in a queue with one partition.
  const bool has_grown = !held_.empty() || ledger_.total().messages + ledger_.total().bytes > 0;
  if (drops_oldest_ && has_grown) drop_above = limits_.value_or(queue_usage{});
  drop_above.claimed = 0;
  ++begun_;
  ledger_.begin_survey();
  survey_->begin(queue, drop_above, ledger_.total(),
                 [this](queue_context& context, std::uint64_t dropped) { end_survey(context, dropped); });
}

void limit_gate::end_survey(queue_context& queue, std::uint64_t dropped) {
  finished_ = begun_;
  ledger_.end_survey(queue.now() - usage_survey::step_timeout);
  advance_soon(queue);
  if (finished_ > outdated_) surveyed_at_ = queue.now();
  // Each drop is reported once: one for each inserted message, and the rest to the first insert.
  for (const gated_part& stored : held_) {
    auto& reply = std::get<queue::insert_reply>(stored.outcome->what);
    const std::uint64_t share = std::min(dropped, minus(reply.items.size(), reply.dropped));
    reply.dropped += share;
    dropped -= share;
  }
  if (!held_.empty()) std::get<queue::insert_reply>(held_.front().outcome->what).dropped += dropped;
  for (; !held_.empty() && held_.front().surveys_before < finished_; held_.pop_front())
    parts_.respond(held_.front().number, held_.front().outcome);
}

// ---- admission --------------------------------------------------------------------------------------------------

bool limit_gate::try_pass(const queue_context& queue, const gated_part& waiting, const job*& alone) {
  const bool is_overdue = waiting.deadline <= queue.now();
  const std::optional no_others{queue_usage{}};
  if (!limits_) {
    if (is_overdue) pass(queue, waiting, {}, is_insert(*waiting.command) ? no_others : std::nullopt);
    return is_overdue;
  }
  const queue_usage amount = limited_part(amount_of(*waiting.command), *limits_);
  const bool is_limited = is_insert(*waiting.command) ? limits_->messages + limits_->bytes > 0 : limits_->claimed > 0;
  if (!is_limited) {
    parts_.dispatch(waiting.number);
    return true;
  }
  const bool drops_afterwards = drops_oldest_ && is_insert(*waiting.command);
  if (drops_afterwards || fits(amount, allowance(queue))) {
    pass(queue, waiting, drops_afterwards ? queue_usage{} : amount, no_others);
    return true;
  }
  const bool is_confirmed = surveyed_at_ != no_instant && waiting.surveys_before < finished_;
  const bool is_alone = fits(amount, amount) || (waiting.sender == alone && fits(amount, room()));
  if (!is_overdue && !(is_confirmed && is_alone)) return false;
  if (is_insert(*waiting.command)) alone = waiting.sender;
  pass_near_limit(queue, waiting, amount);
  return true;
}

/// The partition decides, because only it knows which items are retries or replacements.
void limit_gate::pass_near_limit(const queue_context& queue, const gated_part& waiting, const queue_usage& amount) {
  const shard_id shard = waiting.command->shard;
  const queue_usage unused = room();
  // A part that cannot add anything must not keep others waiting.
  const bool is_full =
      std::ranges::any_of(quantities, [&](quantity which) { return amount.*which > 0 && unused.*which == 0; });
  const queue_usage reserved = is_full ? queue_usage{} : minus(amount, minus(amount, unused));
  queue_usage others = minus(plus(survey_->total(), ledger_.total()), plus(survey_->at(shard).held, ledger_.at(shard)));
  if (amount.claimed > 0)
    others.claimed = std::max(others.claimed, minus(limits_.value_or(queue_usage{}).claimed, claims_for(shard)));
  pass(queue, waiting, reserved, others);
}

void limit_gate::pass(const queue_context& queue, const gated_part& waiting, const queue_usage& reserved,
                      const std::optional<queue_usage>& others) {
  auto& body = waiting.command->what;
  auto* const insert = std::get_if<queue::insert>(&body);
  (insert != nullptr ? insert->fallback : std::get<queue::take>(body).fallback).other_partitions = others;
  ledger_.reserve(waiting.number, waiting.command->shard, reserved, queue.now());
  in_flight_.emplace(waiting.number, waiting);
  parts_.dispatch(waiting.number);
}

queue_usage limit_gate::room() const { return minus(limits_.value_or(queue_usage{}), survey_->total()); }

queue_usage limit_gate::allowance(const queue_context& queue) const {
  const duration age = queue.now() - surveyed_at_;
  if (surveyed_at_ == no_instant || age >= figures_valid_for) return {};
  queue_usage allowed = room();
  for (const quantity which : quantities)
    allowed.*which /= (age < figures_fresh_for ? fresh_divisor : stale_divisor) * racing_partitions(queue);
  return allowed;
}

/// Whether `amount` fits beside what the ledger has. Quantities that it does not add to do not matter.
bool limit_gate::fits(const queue_usage& amount, const queue_usage& within) const {
  return std::ranges::all_of(quantities, [&](quantity which) {
    return amount.*which == 0 || ledger_.total().*which + amount.*which <= within.*which;
  });
}

/// The partition's part of max_claimed: an equal share, and its part of what the others have no messages for. Routers
/// with the same figures compute the same parts, so together they keep the limit without knowing of each other.
std::uint64_t limit_gate::claims_for(shard_id shard) const {
  std::multiset<std::uint64_t> demands;
  for (const auto& [other, usage] : survey_->partitions())
    if (other != shard) demands.insert(usage.held.claimed + usage.takeable);
  std::uint64_t unused = limits_.value_or(queue_usage{}).claimed, sharing = demands.size() + 1;
  for (const std::uint64_t demand : demands) {
    if (demand > unused / sharing) break;
    unused -= demand;
    --sharing;
  }
  return unused / sharing + (unused % sharing > 0 ? 1 : 0);
}

} // namespace burrow::partitioning
