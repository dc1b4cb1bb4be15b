// The deadlines of a queue actor. It asks the ticker for the earliest one only.
#include "actors/queue/queue_shell.hpp"

#include <algorithm>

namespace burrow {

void queue_shell::tick() {
  armed_.reset();
  const auto at_now = now();
  if (next_deadline_ <= at_now) expire_waiters(at_now);
  lookups_.wake_due(at_now);
  if (retry_at_ && *retry_at_ <= at_now) {
    retry_at_.reset();
    if (replica_lost_) {
      self_->send(o_.common->nodes_supervisor, get_replicas{me()});
      retry_at_ = at_now + limits::tick;
    }
    retry_all();
  }
  if (look_at_ && *look_at_ <= at_now) {
    look_at_.reset();
    if (anyone_waits()) own_look();
  }
  if (watches_due_ && *watches_due_ <= at_now) answer_watches();
  if (end_if_idle(o_.common->passivate_after)) return;
  send_out(); // a tick alone is no work
}

/// Only when nothing of what was sent here is begun and not answered: then nothing has to be said at the end.
bool queue_shell::end_if_idle(duration idle_for) {
  if (!requests_.empty() || !answers_.empty() || flushing_ || worked_at_ + idle_for > now()) return false;
  self_->quit();
  return true;
}

void queue_shell::rearm() {
  auto first = requests_.empty() ? worked_at_ + o_.common->passivate_after : duration::max();
  if (anyone_waits()) first = std::min(first, next_deadline_);
  if (anyone_waits() && look_at_) first = std::min(first, *look_at_);
  first = std::min(first, lookups_.next_due());
  if (watches_due_) first = std::min(first, *watches_due_);
  if (retry_at_ && (!requests_.empty() || replica_lost_)) first = std::min(first, *retry_at_);
  if (first == duration::max() || (armed_ && *armed_ <= first)) return;
  armed_ = first;
  self_->send(o_.ticker, wake_at{first, me()});
}

} // namespace burrow
