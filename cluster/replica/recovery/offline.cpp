#include "cluster/replica/recovery/offline.hpp"

#include "cluster/replica/state/reading.hpp"
#include "cluster/replica/log/stored.hpp"

namespace burrow {

result<void> offline_replica::start() {
  auto stored = load_replica(data_, options_);
  if (!stored) return stored.error();
  now_ = {duration{1000}, no_instant}; // shard time stays where it was
  replica_ = std::make_unique<replica>(options_, data_, std::move(*stored), now_);
  if (auto done = pump(); !done) return done.error();
  const auto status = replica_->status();
  if (status.leads && status.applied == status.last) return {};
  return error{errc::corrupt, "cannot apply the shard's log"};
}

result<queue::reply> offline_replica::run(queue::command what) {
  const correlation_id from{++last_correlation_};
  replica_->propose(now_, {from, std::move(what), {}, false});
  if (auto done = pump(); !done) return done.error();
  const auto found = replies_.find(from);
  return found == replies_.end() ? result<queue::reply>(errc::timed_out) : found->second;
}

result<queue::answer> offline_replica::ask(queue::query what) {
  const correlation_id from{++last_correlation_};
  replica_->ask(now_, {from, std::move(what), false});
  if (auto done = pump(); !done) return done.error();
  const auto found = answers_.find(from);
  return found == answers_.end() ? result<queue::answer>(errc::timed_out) : found->second;
}

result<log_index> offline_replica::finish() {
  const auto last = replica_->status().last;
  replica_->drain(now_);
  if (auto done = pump(); !done) return done.error();
  return last;
}

result<void> offline_replica::pump() {
  for (bool more = true; more;) {
    more = false;
    for (auto& e : replica_->take_effects()) {
      if (const auto* const p = std::get_if<persist_effect>(&e)) {
        if (auto done = data_.write(*p->batch); !done) return done;
        replica_->persisted(now_, p->ticket);
        more = true;
      } else if (const auto* const l = std::get_if<load_effect>(&e)) {
        std::vector<loaded_item> values;
        for (const auto& item : l->items) values.push_back(read_item(data_, item));
        replica_->loaded(now_, l->id, std::move(values));
        more = true;
      } else if (auto* const r = std::get_if<reply_effect>(&e)) {
        replies_.insert_or_assign(r->to, std::move(r->outcome));
      } else if (auto* const a = std::get_if<answer_effect>(&e)) {
        answers_.insert_or_assign(a->to, std::move(a->outcome));
      } else if (const auto* const d = std::get_if<damaged_effect>(&e)) {
        return d->why;
      }
    }
  }
  return data_.sync();
}

} // namespace burrow
