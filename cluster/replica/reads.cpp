#include "cluster/replica/reads.hpp"

#include "cluster/queue/machine.hpp"

namespace burrow {

void read_queue::add(question what) {
  waiting_.push_back({std::move(what), {}, {}});
  new_.push_back(std::prev(waiting_.end()));
}

void read_queue::ask_core() {
  for (const auto at : std::exchange(new_, {})) {
    const auto id = in_.core.read();
    BURROW_ASSERT(id.ok()); // it leads, and reads are bounded as they come
    at_core_.emplace(*id, at);
  }
}

std::optional<answer_effect> read_queue::indexed(const raft::read_result& found) {
  const auto known = at_core_.extract(found.id);
  if (known.empty()) return std::nullopt;
  const auto at = known.mapped();
  if (found.index) {
    at->index = *found.index;
    return std::nullopt;
  }
  answer_effect out{at->what.from, found.index.error(), {}};
  waiting_.erase(at);
  return out;
}

bool read_queue::may_be_tried(const waiting_read& r) const {
  if (r.index.value == 0 || r.index > in_.applied.index || r.loads.loading) return false;
  // One that has met something missing waits for its turn at the readers rather than being tried again each time.
  return !r.needs_load || !r.loads.got.empty() || loading_ < limits::questions_loading_max;
}

result<std::optional<read_queue::answered>> read_queue::next_answer() {
  while (next_ != waiting_.end()) {
    const auto at = next_++;
    if (!may_be_tried(*at)) continue;
    auto done = try_one(at);
    if (!done || *done) return done;
  }
  return std::optional<answered>{};
}

result<std::optional<read_queue::answered>> read_queue::try_one(place at) {
  auto view = in_.view(at->loads);
  auto out = queue::ask({in_.options.shard, {}, in_.shard_now(), in_.steps.offsets().date}, at->what.what, view);
  if (view.failure()) return *view.failure();
  if (!out.missing.empty()) {
    at->needs_load = true;
    if (at->loads.got.empty()) {
      if (loading_ >= limits::questions_loading_max) return std::optional<answered>{};
      ++loading_; // until it is answered: what was loaded for it stays in memory
    }
    if (!view.wants()) for (const auto& k : out.missing) view.want(k);
    in_.loads.start(at->loads, view.take_wanted());
    return std::optional<answered>{};
  }
  if (!at->loads.got.empty()) --loading_;
  in_.release(at->loads);
  answered done{std::move(at->what), std::move(out.result)};
  waiting_.erase(at);
  return std::optional(std::move(done));
}

std::vector<correlation_id> read_queue::drop_all() {
  std::vector<correlation_id> out;
  for (auto& r : waiting_) {
    in_.release(r.loads);
    out.push_back(r.what.from);
  }
  loading_ = 0;
  new_.clear();
  at_core_.clear();
  waiting_.clear();
  next_ = waiting_.end();
  return out;
}

} // namespace burrow
