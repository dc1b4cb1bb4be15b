#include "test/sim/partitions/context.hpp"

#include <utility>

namespace burrow::partition_sim {
namespace {

/// A run takes some ten thousand. More means that requests go round in a circle.
constexpr std::uint64_t steps_max = 1'000'000;

} // namespace

context::context(const plan& drawn)
    : setup(drawn)
    , chance(~drawn.seed) {
  for (const auto name : case_names) cases.emplace(name, 0);
}

void context::at(instant time, std::function<void()> event) { events_.emplace(std::max(time, now_), std::move(event)); }

bool context::run_until(const std::function<bool()>& condition, duration limit) {
  const instant end = now_ + limit;
  while (!found.any() && !condition()) {
    if (events_.empty() || events_.begin()->first > end) {
      now_ = end;
      break;
    }
    const auto next = events_.extract(events_.begin());
    now_ = next.key();
    trace = trace * 1'000'003 + static_cast<std::uint64_t>(now_.ms);
    if (++steps > steps_max) fail("progress", "the run takes too many steps");
    next.mapped()();
  }
  return condition();
}

void context::run_for(duration length) {
  run_until([] { return false; }, length);
}

duration context::draw(duration low, duration high) {
  return low + duration{static_cast<std::int64_t>(chance.between(0, static_cast<std::uint64_t>((high - low).count())))};
}

void context::fail(std::string checker, const std::string& what) {
  found.add(std::move(checker), what + ", at " + std::to_string((now_ - start).count()) + " ms");
}

shared_bytes context::new_body() {
  const shared_bytes bytes("message " + std::to_string(bodies_.size() + 1));
  return bodies_.emplace(hash_of(bytes.view()), bytes).first->second;
}

} // namespace burrow::partition_sim
