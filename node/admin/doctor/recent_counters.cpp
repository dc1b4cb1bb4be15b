#include "node/admin/doctor/recent_counters.hpp"

namespace burrow {

bool recent_counters::is_sample_due(duration now) const {
  const std::lock_guard lock(mutex_);
  return samples_.empty() || now >= samples_.back().first + sample_interval;
}

void recent_counters::add_sample(duration now, values counters) {
  const std::lock_guard lock(mutex_);
  samples_.emplace_back(now, std::move(counters));
  while (samples_.size() > 1 && samples_[1].first + window <= now) samples_.pop_front();
}

recent_counters::values recent_counters::increases(duration now, const values& counters) const {
  const std::lock_guard lock(mutex_);
  values baseline;
  for (const auto& [at, sample] : samples_)
    if (at + window <= now) baseline = sample;
  values out;
  for (const auto& [name, value] : counters)
    if (const auto increase = value - baseline[name]; increase > 0) out[name] = increase;
  return out;
}

} // namespace burrow
