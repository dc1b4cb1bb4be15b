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
  return take_locked(account, bytes);
}

bool buffer_budget::take_locked(std::string_view account, std::size_t bytes) {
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
  serve_lines();
}

void buffer_budget::serve_lines() {
  for (auto& [account, line] : lines_) {
    for (; !line.empty() && take_locked(account, line.front()->bytes); line.pop_front()) {
      line.front()->is_served = true;
      line.front()->wake();
    }
  }
  std::erase_if(lines_, [](const auto& line) { return line.second.empty(); });
  has_lines_ = !lines_.empty();
}

void buffer_budget::line_up(std::string_view account, waiter& one) {
  const std::lock_guard lock{mutex_};
  lines_[std::string{account}].push_back(&one);
  serve_lines();
}

bool buffer_budget::leave_line(std::string_view account, waiter& one) {
  const std::lock_guard lock{mutex_};
  if (one.is_served) return true;
  auto& line = lines_.find(account)->second;
  line.erase(std::ranges::find(line, &one));
  serve_lines();
  return false;
}

bool buffer_budget::is_crowded(std::string_view account) const {
  if (is_full(account)) return true;
  if (!has_lines_.load(std::memory_order_relaxed)) return false;
  const std::lock_guard lock{mutex_};
  return lines_.contains(account);
}

bool buffer_budget::is_full(std::string_view account) const {
  if (total_.load(std::memory_order_relaxed) < bytes_max_ / 2) return false;
  const std::lock_guard lock{mutex_};
  const std::size_t free = bytes_max_ - std::min(bytes_max_, total_.load());
  return held_by(account) >= std::max(free, bytes_max_ / (held_.size() + 1));
}

std::size_t buffer_budget::begin_page(std::string_view account) {
  const std::lock_guard lock{mutex_};
  auto at = pages_.find(account);
  if (at == pages_.end()) at = pages_.emplace(account, 0).first;
  // Up to four accounts get a quarter each, and more of them share the whole.
  return bytes_max_ / std::max<std::size_t>(4, pages_.size()) / ++at->second;
}

void buffer_budget::end_page(std::string_view account) {
  const std::lock_guard lock{mutex_};
  const auto at = pages_.find(account);
  if (--at->second == 0) pages_.erase(at);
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

void buffer_share::request(std::string_view account, std::size_t bytes, std::function<void()> wake) {
  release();
  account_ = account;
  of_.line_up(account_, request_.emplace(buffer_budget::waiter{bytes, std::move(wake)}));
}

bool buffer_share::end_request() {
  const bool is_served = request_ && of_.leave_line(account_, *request_);
  if (is_served) bytes_ = request_->bytes;
  request_.reset();
  return is_served;
}

void buffer_share::release() {
  end_request();
  if (bytes_ > 0) of_.give_back(account_, bytes_);
  bytes_ = 0;
}

} // namespace burrow
