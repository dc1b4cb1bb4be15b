#include "actors/gateway/access/keystone/validation.hpp"

namespace burrow::keystone {

const identity::table::credential_ptr& grant::credential_for(const identity::demand& what,
                                                             bool on_admin_listener) const {
  if (!manager || !member) return manager ? manager : member;
  const bool beyond_project =
      !may(identity::role::owner, what.need) || (!what.account.empty() && what.account != account);
  return on_admin_listener || beyond_project ? manager : member;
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

std::optional<outcome> validation::finished() const {
  const std::lock_guard lock{mutex_};
  return outcome_;
}

} // namespace burrow::keystone
