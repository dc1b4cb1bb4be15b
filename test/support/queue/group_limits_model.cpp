#include "test/support/queue/group_limits_model.hpp"

#include <algorithm>

namespace burrow::test {

void group_limits_model::advance(instant now) {
  for (auto& [group, used] : used_) used -= (now - now_).count() * rate_;
  std::erase_if(used_, [](const auto& group) { return group.second <= 0; });
  std::erase_if(held_until_, [&](const auto& group) { return group.second <= now; });
  now_ = now;
}

void group_limits_model::configure(const queue::queue_rules& rules, instant now) {
  advance(now);
  if (rules.grouping() != mode_) purge();
  mode_ = rules.grouping();
  const bool has_groups = mode_ != queue::group_mode::none;
  holds_ = has_groups && rules.release_holds_group == true;
  if (!holds_) end_holds();
  const std::int64_t rate = has_groups ? rules.group_rate.value_or(0) : 0;
  const std::int64_t period_ms = std::int64_t{1000} * rules.group_rate_period_s.value_or(1);
  const std::int64_t burst =
      rules.group_rate_burst ? *rules.group_rate_burst : (rate * 100 + period_ms - 1) / period_ms;
  if (rate != rate_ || period_ms != period_ms_ || burst != burst_) used_.clear();
  burst_ = burst;
  rate_ = rate;
  period_ms_ = period_ms;
}

void group_limits_model::release(const std::string& group, duration delay) {
  if (holds_ && !group.empty() && delay > duration{0}) held_until_[group] = std::max(held_until_[group], now_ + delay);
}

void group_limits_model::deliver(const std::string& group) {
  if (rate_ > 0 && !group.empty()) used_[group] += period_ms_;
}

void group_limits_model::purge() {
  held_until_.clear();
  used_.clear();
}

std::uint64_t group_limits_model::allowance(const std::string& group) const {
  if (held_until_.contains(group)) return 0;
  if (rate_ == 0 || group.empty()) return ~std::uint64_t{0};
  return static_cast<std::uint64_t>((whole_burst() - (used_.contains(group) ? used_.at(group) : 0)) / period_ms_);
}

queue::group_waits group_limits_model::waits() const {
  const auto add = [](queue::waiting_groups& groups, instant until) {
    if (groups.count++ == 0 || until < groups.first_until) groups.first_until = until;
  };
  queue::group_waits all;
  for (const auto& [group, until] : held_until_) add(all.held, until);
  for (const auto& [group, used] : used_)
    if (const std::int64_t lacking = used + period_ms_ - whole_burst(); lacking > 0)
      add(all.limited, now_ + duration{(lacking + rate_ - 1) / rate_});
  return all;
}

} // namespace burrow::test
