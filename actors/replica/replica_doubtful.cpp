// Commands that would do nothing to the state as it is applied here: a poll of a queue that gives out nothing, an
// acknowledgement of nothing. A read confirms that, and then they are answered without an entry. An entry that is
// written anyway costs no more with them in it, so only where a drain brings nothing else are they looked at.
#include "actors/replica/replica_shell.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Inserts are mostly stored. Those of a queue that refused its last one may well be refused, too.
constexpr std::size_t refusing_max = 1000;

bool is_guarded(const queue::insert& what) {
  return std::ranges::any_of(what.items, [](const auto& item) { return item.guard != queue::condition{}; });
}

/// Bodies come only with what was logged.
bool lacks_bodies(const proposal& p, const queue::reply& made) {
  const auto* const targets = std::get_if<queue::targets_reply>(&made);
  return p.want_bodies && targets != nullptr &&
         std::ranges::any_of(targets->items, [](const auto& t) { return t.item.has_value(); });
}

} // namespace

std::optional<queue::reply> replica_shell::fruitless(const clock_reading& at, const proposal& p) {
  auto made = core_->fruitless(at, p.what);
  if (made && lacks_bodies(p, *made)) made.reset();
  return made;
}

bool replica_shell::is_doubtful(const clock_reading& at, const shard_work& with, proposal& p) {
  // What was sent before may have been done.
  if (writes_ || !leads_ || p.what.request.again) return false;
  const auto* const insert = std::get_if<queue::insert>(&p.what.what);
  const bool looks = insert == nullptr || is_guarded(*insert) || refusing_.contains(with.from.id());
  if (looks && fruitless(at, p)) {
    doubtful_.push_back({with.from, with.account, with.queue_exists, std::move(p)});
    return true;
  }
  writes_ = true;
  return false;
}

void replica_shell::settle_doubtful() {
  const bool writes = std::exchange(writes_, false);
  for (auto& d : std::exchange(doubtful_, {})) {
    if (writes) {
      propose(now(), d.from, d.account, d.queue_exists, d.what);
      continue;
    }
    auto queue = d.what.what.queue;
    replica_callers::caller who{d.from, d.what.from};
    who.doubtful = std::make_shared<doubtful_proposal>(std::move(d));
    core_->ask(now(), {callers_.add(std::move(who)), {std::move(queue), queue::look{}}, false});
  }
}

void replica_shell::decide(doubtful_proposal& d, const answer_effect& read) {
  auto& replies = callers_.results_for(d.from).replies;
  if (!read.outcome) return replies.push_back({d.what.from, read.outcome.error(), {}});
  const auto at = now();
  if (auto made = fruitless(at, d.what)) {
    if (const auto* const inserted = std::get_if<queue::insert_reply>(&*made))
      core_->note_refusal(at, d.what.what.queue, inserted->refused_by);
    return replies.push_back({d.what.from, std::move(*made), {}});
  }
  propose(at, d.from, d.account, d.queue_exists, d.what);
  flush_later();
}

void replica_shell::note_refusals(const caf::actor& from, const reply_effect& e) {
  const auto* const put = e.outcome ? std::get_if<queue::insert_reply>(&e.outcome.value()) : nullptr;
  if (put == nullptr) return;
  const bool refused =
      std::ranges::all_of(put->items, [](const auto& item) { return item.status == queue::insert_status::failed; });
  if (!refused) {
    if (!refusing_.empty()) refusing_.erase(from.id());
    return;
  }
  if (refusing_.size() >= refusing_max) refusing_.clear();
  refusing_.insert(from.id());
}

} // namespace burrow
