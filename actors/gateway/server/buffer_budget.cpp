#include "actors/gateway/server/buffer_budget.hpp"

namespace burrow {

std::size_t buffer_budget::held_by(std::string_view account) const {
  const auto at = held_.find(account);
  return at == held_.end() ? 0 : at->second;
}

void buffer_budget::set(std::string_view account, std::size_t held, std::size_t before) {
  total_ += counted(held) - counted(before);
  const auto at = held_.find(account);
  if (held == 0 && at != held_.end())
    held_.erase(at);
  else if (at != held_.end())
    at->second = held;
  else if (held > 0)
    held_.emplace(account, held);
}

bool buffer_budget::take(std::string_view account, std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  const std::size_t before = held_by(account), free = bytes_max_ - std::min(bytes_max_, total_.load());
  if (before + bytes > free) return false;
  set(account, before + bytes, before);
  return true;
}

void buffer_budget::take_anyway(std::string_view account, std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  const auto before = held_by(account);
  set(account, before + bytes, before);
}

void buffer_budget::give_back(std::string_view account, std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  const auto before = held_by(account);
  set(account, before - std::min(bytes, before), before);
}

bool buffer_budget::is_full(std::string_view account) const {
  if (total_.load(std::memory_order_relaxed) < bytes_max_ / 2) return false;
  const std::lock_guard lock{mutex_};
  const std::size_t free = bytes_max_ - std::min(bytes_max_, total_.load());
  return held_by(account) >= std::max(free, bytes_max_ / (held_.size() + 1));
}

std::size_t buffer_budget::begin_removal(std::string_view account) {
  const std::lock_guard lock{mutex_};
  auto at = removals_.find(account);
  if (at == removals_.end()) at = removals_.emplace(account, 0).first;
  return bytes_max_ / 4 / ++at->second;
}

void buffer_budget::end_removal(std::string_view account) {
  const std::lock_guard lock{mutex_};
  const auto at = removals_.find(account);
  if (--at->second == 0) removals_.erase(at);
}

bool buffer_share::take(std::string_view account, std::size_t bytes) {
  if (bytes_ == 0) account_ = account;
  if (!of_.take(account_, bytes)) return false;
  bytes_ += bytes;
  return true;
}

void buffer_share::take_anyway(std::string_view account, std::size_t bytes) {
  if (bytes_ == 0) account_ = account;
  of_.take_anyway(account_, bytes);
  bytes_ += bytes;
}

void buffer_share::release() {
  if (bytes_ > 0) of_.give_back(account_, bytes_);
  bytes_ = 0;
}

} // namespace burrow
