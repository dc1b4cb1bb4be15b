#include "cluster/queue/types/settings.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

bool properties_fit(const settings& x) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : x.properties) {
    if (name.empty() || name.size() > property_name_bytes_max || x.labels.contains(name)) return false;
    bytes += name.size() + value.size();
  }
  return x.properties.size() <= properties_max && bytes <= properties_bytes_max;
}

} // namespace

bool is_valid(const dead_letter_rule& x) {
  return is_name(x.queue) && x.max_claims >= 1 && x.max_claims <= limits::dead_letter_claims_max &&
         x.fallback_ttl_s >= 0 && x.fallback_ttl_s <= limits::ttl_s_max;
}

bool is_valid(const settings& x) {
  bool fine = properties_fit(x) && (!x.rules.dead_letter || is_valid(*x.rules.dead_letter));
  each_rule([&](setting which, auto member) {
    const auto& value = x.rules.*member;
    if (!value) return;
    const auto [low, high] = range_of(which);
    const auto n = static_cast<std::uint64_t>(*value);
    fine = fine && n >= low && n <= high;
  });
  for (const auto& [name, value] : x.labels)
    fine =
        fine && !name.empty() && name.size() <= limits::label_name_bytes_max && value.size() <= limits::label_bytes_max;
  return fine && x.labels.size() <= limits::labels_max && (!x.zone || x.zone->size() <= limits::name_bytes_max);
}

setting_bits later_settings_in(const queue_rules& rules) {
  setting_bits bits = 0;
  each_rule([&](setting which, auto member) {
    if (which >= setting::partitions && rules.*member) bits |= bit_of(which);
  });
  return bits;
}

settings after_change(settings from, const settings_change& by) {
  each_rule([&](setting which, auto member) {
    if ((by.named & bit_of(which)) != 0) from.rules.*member = by.values.rules.*member;
  });
  if ((by.named & bit_of(setting::dead_letter)) != 0) from.rules.dead_letter = by.values.rules.dead_letter;
  if ((by.named & bit_of(setting::zone)) != 0) from.zone = by.values.zone;
  if ((by.named & bit_of(setting::labels)) != 0) {
    from.labels.clear();
    from.properties.clear();
  }
  for (const auto& name : by.labels_erased) {
    from.labels.erase(name);
    from.properties.erase(name);
  }
  for (const auto& [name, value] : by.values.labels) {
    from.properties.erase(name);
    from.labels.insert_or_assign(name, value);
  }
  for (const auto& [name, value] : by.values.properties) {
    from.labels.erase(name);
    from.properties.insert_or_assign(name, value);
  }
  return from;
}

} // namespace burrow::queue
