#include "cluster/replica/admission/rates.hpp"

#include <algorithm>
#include <tuple>

namespace burrow {
namespace {

std::int64_t second_of(duration t) { return t.count() / 1000; }

void add_to(std::uint32_t& sum, std::uint64_t n) { sum += static_cast<std::uint32_t>(n); }

} // namespace

void rate_table::add(duration now, const queue_ref& queue, const queue::activity& did) {
  const auto at = second_of(now);
  const auto [found, fresh] = lines_.try_emplace(queue, &pool_);
  auto& l = found->second;
  if (fresh) {
    l.turn = turns_.insert(turns_.end(), &*found);
  } else if (l.seconds.back().at != at) {
    turns_.splice(turns_.end(), turns_, l.turn);
    std::erase_if(l.seconds, [&](const second& s) { return s.at <= at - window_s; });
  }
  if (l.seconds.empty() || l.seconds.back().at != at) l.seconds.push_back({.at = at});
  auto& s = l.seconds.back();
  add_to(s.inserted, did.inserted);
  add_to(s.claimed, did.claimed);
  add_to(s.deleted, did.deleted);
  add_to(s.expired, did.expired);
  add_to(s.dead, did.dead);
  add_to(s.retried, did.retried);
  add_to(s.rejected, did.rejected);
  add_to(s.finished, did.finished);
  add_to(s.failed, did.failed);
  add_to(s.abandoned, did.abandoned);
  add_to(s.republished, did.republished);
  s.refused_by |= did.refused_by;
  if (lines_.size() > queues_max_) forget_front();
}

void rate_table::add_refusal(duration now, const queue_ref& queue, std::uint8_t refused_by) {
  if (refused_by == 0) return;
  ++refusals_;
  add(now, queue, {.refused_by = refused_by});
}

queue::activity rate_table::of(duration now, const queue_ref& queue) const {
  queue::activity out;
  const auto found = lines_.find(queue);
  if (found == lines_.end()) return out;
  const auto first = second_of(now) - window_s + 1;
  for (const auto& s : found->second.seconds) {
    if (s.at < first) continue;
    out.inserted += s.inserted;
    out.claimed += s.claimed;
    out.deleted += s.deleted;
    out.expired += s.expired;
    out.dead += s.dead;
    out.retried += s.retried;
    out.rejected += s.rejected;
    out.finished += s.finished;
    out.failed += s.failed;
    out.abandoned += s.abandoned;
    out.republished += s.republished;
    out.refused_by |= s.refused_by;
  }
  return out;
}

std::vector<queue_ref> rate_table::failing(duration now, std::size_t limit) const { return choose(now, limit, true); }

std::vector<queue_ref> rate_table::active(duration now, std::size_t limit) const { return choose(now, limit, false); }

std::vector<queue_ref> rate_table::choose(duration now, std::size_t limit, bool with_failures) const {
  struct candidate {
    const queue_ref* name;
    std::uint64_t failed;
    std::size_t rank = 0; ///< within its account
  };
  std::vector<candidate> found;
  for (const entry* const one : turns_) {
    const auto minute = of(now, one->first);
    const bool has_failures = minute.failed > 0 || minute.refused_by != 0;
    if (minute != queue::activity{} && has_failures == with_failures) found.push_back({&one->first, minute.failed});
  }
  std::ranges::sort(found, [](const candidate& a, const candidate& b) {
    return std::tie(a.name->tenant, b.failed, a.name->queue) < std::tie(b.name->tenant, a.failed, b.name->queue);
  });
  for (std::size_t i = 1; i < found.size(); ++i)
    if (found[i].name->tenant == found[i - 1].name->tenant) found[i].rank = found[i - 1].rank + 1;
  std::ranges::stable_sort(found, {}, &candidate::rank);
  std::vector<queue_ref> names;
  for (std::size_t i = 0; i < std::min(found.size(), limit); ++i) names.push_back(*found[i].name);
  return names;
}

void rate_table::forget_quiet(duration now) {
  for (auto at = quiet_at(); at && *at <= now; at = quiet_at()) forget_front();
}

std::optional<duration> rate_table::quiet_at() const {
  if (turns_.empty()) return std::nullopt;
  return std::chrono::seconds{turns_.front()->second.seconds.back().at + window_s};
}

void rate_table::clear() {
  turns_.clear();
  lines_ = decltype(lines_){&pool_}; // its buckets, too
  pool_.release();
}

void rate_table::forget_front() {
  const auto quiet = lines_.find(turns_.front()->first);
  turns_.pop_front();
  lines_.erase(quiet);
  if (lines_.empty()) clear();
}

} // namespace burrow
