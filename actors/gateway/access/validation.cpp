#include "actors/gateway/access/validation.hpp"

#include "actors/gateway/access/keystone/grant.hpp"

namespace burrow::authn {

outcome outcome::for_request(std::string_view method, std::string_view path) const {
  if (!granted || !granted->rules || keystone::allows(*granted->rules, method, path)) return *this;
  return {identity::refusal::token, nullptr,
          "The access rules of the application credential do not allow this request. It needs a rule with the service "
          "messaging, this method and this path."};
}

validation::waiter::waiter(std::shared_ptr<validation> on, std::function<void()> wake)
    : on_(std::move(on)) {
  const std::lock_guard lock{on_->mutex_};
  entry_ = on_->waiters_.insert(on_->waiters_.end(), std::move(wake));
  if (on_->outcome_) (*entry_)();
}

validation::waiter::~waiter() {
  const std::lock_guard lock{on_->mutex_};
  on_->waiters_.erase(entry_);
}

void validation::finish(outcome with) {
  const std::lock_guard lock{mutex_};
  outcome_ = std::move(with);
  for (const auto& wake : waiters_) wake();
}

void validation::note_keystone_finished() {
  const std::lock_guard lock{mutex_};
  has_keystone_finished_ = true;
}

outcome validation::outcome_or(outcome known) const {
  const std::lock_guard lock{mutex_};
  if (outcome_) return *outcome_;
  if (known.granted || !has_keystone_finished_) return known;
  return {identity::refusal::stale, nullptr,
          "The credentials are valid, but the cluster has not created the project's tenant yet. Retry later."};
}

} // namespace burrow::authn
