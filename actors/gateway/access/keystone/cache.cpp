#include "actors/gateway/access/keystone/cache.hpp"

#include <algorithm>

namespace burrow::keystone {

cache::entry* cache::use_entry(const cache_key& key, duration now) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  auto& held = found->second;
  const auto lifetime = held.known.granted        ? std::max(limits_.fresh, limits_.stale)
                        : held.known.is_failure() ? retry_time
                                                  : refusal_time;
  if (now - held.recorded_at >= lifetime) {
    forget(key);
    return nullptr;
  }
  auto& order = order_of(held.known);
  order.splice(order.end(), order, held.use_order);
  return &held;
}

cache::advice cache::find(const cache_key& key, duration now, instant wall) {
  const auto* const held = use_entry(key, now);
  if (held == nullptr) return {};
  const auto& granted = held->known.granted;
  if (!granted) return {held->known, action::none};
  if (granted->expires <= wall) {
    // An expired token stays expired. An EC2 credential outlives the token that Keystone issued for it.
    if (granted->ec2_secret.empty()) return {{identity::refusal::token}, action::none};
    forget(key);
    return {};
  }
  const auto age = now - held->recorded_at;
  const bool is_stale = age >= limits_.fresh;
  const auto failed_within = [&](duration time) { return held->failed_at && now - *held->failed_at < time; };
  if (age < limits_.fresh * 4 / 5 || failed_within(retry_time)) return {held->known, action::none, is_stale};
  return {held->known, is_stale && !failed_within(outage_time) ? action::wait : action::refresh, is_stale};
}

outcome cache::record(const cache_key& key, outcome validated, duration now) {
  if (auto* const held = use_entry(key, now); held != nullptr && held->known.granted && validated.is_failure()) {
    held->failed_at = now;
    return held->known;
  }
  forget(key);
  auto& order = order_of(validated);
  if (order.size() >= (validated.granted ? limits_.grants_max : limits_.refusals_max)) forget(order.front());
  entries_.emplace(key, entry{validated, now, std::nullopt, order.insert(order.end(), key)});
  return validated;
}

void cache::forget(const cache_key& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  order_of(found->second.known).erase(found->second.use_order);
  entries_.erase(found);
}

} // namespace burrow::keystone
