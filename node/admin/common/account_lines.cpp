#include "node/admin/common/account_lines.hpp"

#include <utility>

namespace burrow {

void account_lines::add(const std::string& account, job what) {
  std::unique_lock lock(mutex_);
  const auto [line, is_first] = lines_.try_emplace(account);
  if (line->second.size() >= waiting_max) {
    lock.unlock();
    return what(false);
  }
  line->second.push_back(std::move(what));
  lock.unlock();
  if (is_first) schedule(account);
}

void account_lines::schedule(const std::string& account) {
  if (thread_.add([this, account] { run_first(account); })) return;
  std::unique_lock lock(mutex_);
  const auto refused = lines_.extract(account);
  lock.unlock();
  for (const auto& one : refused.mapped()) one(false);
}

void account_lines::run_first(const std::string& account) {
  std::unique_lock lock(mutex_);
  auto& line = lines_.at(account);
  const job first = std::move(line.front());
  line.pop_front();
  lock.unlock();
  first(true);
  lock.lock();
  if (line.empty()) return static_cast<void>(lines_.erase(account));
  lock.unlock();
  schedule(account);
}

} // namespace burrow
