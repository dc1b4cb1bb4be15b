#include "cluster/replica/time/clock_steps.hpp"

namespace burrow {
namespace {

constexpr duration trusted_step_max = std::chrono::hours(24) + clock_tolerance;
constexpr duration large_step_wait = std::chrono::hours(1), step_reported_for = std::chrono::hours(1);
/// Reports that were delayed look like clocks that are behind. This outlasts voters_clock::fresh.
constexpr duration step_confirmation{15'000};
/// A clock that returns to within this of where it was leaves no offset behind.
constexpr duration step_residue_max{1'000};

} // namespace

void clock_history::appended(log_index index, const clock_offsets& offsets, const clock_offsets& applied) {
  if (offsets != logged(applied)) changes_.insert_or_assign(index, offsets);
}

void clock_history::note_applied(log_index index, instant time, duration offset, duration step,
                                 const clock_reading& own) {
  changes_.erase(index);
  if (step != duration{0}) {
    step_ = step;
    step_seen_ = own.steady;
  }
  if (clocks_agree(time + offset, own.wall)) {
    entry_time_ = time;
    entry_seen_ = own;
  } else if (time > estimate(own).value_or(time) + clock_tolerance) {
    entry_time_ = no_instant; // an old entry had matched a clock that is behind
  }
}

std::optional<instant> clock_history::estimate(const clock_reading& own) const {
  if (entry_time_ == no_instant) return std::nullopt;
  return entry_time_ + (own.steady - entry_seen_.steady);
}

bool clock_history::has_stepped(const clock_reading& own) const {
  return !clocks_agree(own.wall, entry_seen_.wall + (own.steady - entry_seen_.steady));
}

duration clock_history::recent_step(duration steady) const {
  return steady - step_seen_ < step_reported_for ? step_ : duration{0};
}

void step_follower::observe(instant shard_time, std::optional<instant> majority, const clock_reading& own) {
  // A pause of this process delays the reports, so it does not count towards the confirmation.
  if (own.steady - observed_at_ > clock_report_delay_max) differs_since_.reset();
  observed_at_ = own.steady;
  if (!majority || clocks_agree(*majority, shard_time + offsets_.wall)) {
    differs_since_.reset();
  } else if (clocks_agree(*majority, own.wall) ||
             own.steady - differs_since_.value_or(own.steady) >= step_confirmation) {
    offsets_.wall = *majority - shard_time;
    for (const duration earlier : {offsets_.date, duration{0}})
      if (std::chrono::abs(offsets_.wall - earlier) <= step_residue_max) offsets_.wall = earlier;
    stepped_at_ = own.steady;
    differs_since_.reset();
  } else if (!differs_since_) {
    differs_since_ = own.steady;
  }
  if (std::chrono::abs(offsets_.wall - offsets_.date) <= trusted_step_max ||
      own.steady - stepped_at_ >= large_step_wait)
    offsets_.date = offsets_.wall;
}

std::optional<duration> step_follower::wake() const {
  return offsets_.date == offsets_.wall ? std::nullopt : std::optional(stepped_at_ + large_step_wait);
}

} // namespace burrow
