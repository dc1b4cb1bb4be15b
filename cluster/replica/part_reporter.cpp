#include "cluster/replica/part_reporter.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

constexpr std::uint64_t reporter_call_bit = std::uint64_t{1} << 62U; // the calls of moves do not have it
constexpr duration changed_tallies_every{1000}, all_tallies_every{10'000};
/// Between two pages of a pass, which thus lists at most 12 800 tallies a second.
constexpr duration tally_page_pause{20};
constexpr duration report_patience{10'000};
/// Nothing more is listed while so many calls are open.
constexpr std::size_t report_calls_max = 256;

} // namespace

part_reporter::part_reporter(shard_id own, std::uint64_t start)
    : own_(own)
    , last_call_(start << 32U) {}

bool part_reporter::is_own(correlation_id call) { return (call.value & reporter_call_bit) != 0; }

void part_reporter::note(const queue::tally_change& change) {
  (change.is_complete ? due_ : changed_).insert(change.tally);
}

void part_reporter::clear() {
  const std::uint64_t last_call = last_call_;
  *this = part_reporter(own_, 0);
  last_call_ = last_call;
}

correlation_id part_reporter::open(open_call call) {
  const correlation_id id{++last_call_ | reporter_call_bit};
  call.late = now_ + report_patience;
  calls_.emplace(id, std::move(call));
  return id;
}

void part_reporter::ask(open_call call, queue::query query) {
  const shard_id to = call.to;
  unsent_.push_back({to, question{open(std::move(call)), std::move(query), false}});
}

void part_reporter::propose(open_call call, queue::action command) {
  const shard_id to = call.to;
  unsent_.push_back({to, proposal{open(std::move(call)), {{}, {}, std::move(command)}, {}, false}});
}

bool part_reporter::may_list(purpose why) const {
  if (calls_.size() >= report_calls_max) return false;
  return why == purpose::list_all ? has_tallies_ && !is_listing_all_ : !is_listing_changed_;
}

void part_reporter::list_changed() {
  std::vector<queue::tally_ref> batch;
  while (!due_.empty() && batch.size() < queue::tally_batch_max)
    batch.push_back(std::move(due_.extract(due_.begin()).value()));
  is_listing_changed_ = true;
  ask({.why = purpose::list_changed, .to = own_, .listed = batch}, {{}, queue::list_tallies{.only = batch}});
}

std::vector<call_effect> part_reporter::take_calls(duration now) {
  now_ = now;
  while (!calls_.empty() && calls_.begin()->second.late <= now) failed(calls_.extract(calls_.begin()).mapped());
  if (!changed_.empty() && next_changed_ <= now) {
    due_.merge(std::exchange(changed_, {}));
    next_changed_ = now + changed_tallies_every;
  }
  if (!due_.empty() && may_list(purpose::list_changed)) list_changed();
  if (next_page_ <= now && may_list(purpose::list_all)) {
    if (!pass_after_) pass_started_ = now;
    is_listing_all_ = true;
    ask({.why = purpose::list_all, .to = own_}, {{}, queue::list_tallies{.after = pass_after_}});
  }
  return std::exchange(unsent_, {});
}

void part_reporter::called(correlation_id call, const result<queue::answer>& outcome) {
  const auto known = calls_.extract(call);
  if (known.empty()) return;
  const auto* const page = outcome ? std::get_if<queue::tallies_answer>(&*outcome) : nullptr;
  const auto* const parents = outcome ? std::get_if<queue::parents_answer>(&*outcome) : nullptr;
  if (page != nullptr)
    listed(known.mapped(), *page);
  else if (parents != nullptr && parents->items.size() == known.mapped().reports.size())
    checked(known.mapped(), *parents);
  else
    failed(known.mapped());
}

void part_reporter::called(correlation_id call, const result<queue::reply>& outcome) {
  const auto known = calls_.extract(call);
  const auto* const reply = outcome ? std::get_if<queue::done_reply>(&*outcome) : nullptr;
  if (!known.empty() && (reply == nullptr || reply->problem != errc::ok)) failed(known.mapped());
}

void part_reporter::listed(const open_call& call, const queue::tallies_answer& page) {
  if (call.why == purpose::list_all) {
    is_listing_all_ = false;
    pass_after_ = page.more && !page.items.empty() ? std::optional(page.items.back().tally) : std::nullopt;
    next_page_ = pass_after_ ? now_ + tally_page_pause : pass_started_ + all_tallies_every;
  } else {
    is_listing_changed_ = false;
  }
  std::map<shard_id, std::vector<queue::tally_report>> by_shard;
  for (const queue::tally_report& report : page.items) by_shard[report.parent.shard].push_back(report);
  for (const auto& [shard, reports] : by_shard)
    ask({.why = purpose::check, .to = shard, .reports = reports}, {{}, queue::check_parents{reports}});
}

void part_reporter::checked(const open_call& call, const queue::parents_answer& parents) {
  queue::report_parts outdated;
  queue::revise_tallies revised;
  for (std::size_t i = 0; i < call.reports.size(); ++i) {
    const queue::tally_report& report = call.reports[i];
    const auto& [status, moved_to] = parents.items[i];
    switch (status) {
    case queue::parent_status::current: break;
    case queue::parent_status::outdated: outdated.items.push_back(report); break;
    case queue::parent_status::moved: revised.items.push_back({report.tally, report.round, moved_to}); break;
    case queue::parent_status::gone: revised.items.push_back({report.tally, report.round}); break;
    }
  }
  if (!outdated.items.empty()) propose({.to = call.to, .reports = outdated.items}, outdated);
  if (!revised.items.empty()) propose({.to = own_}, std::move(revised));
}

/// Only a report that may resume its parent is worth repeating before the next pass.
void part_reporter::failed(const open_call& call) {
  if (call.why == purpose::list_all) {
    is_listing_all_ = false;
    next_page_ = now_ + changed_tallies_every;
  } else if (call.why == purpose::list_changed) {
    is_listing_changed_ = false;
  }
  changed_.insert(call.listed.begin(), call.listed.end());
  for (const queue::tally_report& report : call.reports)
    if (report.counts.is_complete()) changed_.insert(report.tally);
}

std::optional<duration> part_reporter::wake() const {
  std::optional<duration> at;
  const auto by = [&at](duration time) { at = std::min(at.value_or(time), time); };
  if (!unsent_.empty() || (!due_.empty() && may_list(purpose::list_changed))) by(now_);
  if (!calls_.empty()) by(calls_.begin()->second.late);
  if (!changed_.empty()) by(next_changed_);
  if (may_list(purpose::list_all)) by(next_page_);
  return at;
}

} // namespace burrow
