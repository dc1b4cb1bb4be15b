#include "node/admin/health/discard_views.hpp"

#include "cluster/queue/types/discard_counts.hpp"
#include "node/admin/common/cluster_names.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

std::string discarded_text(const queue::discard_counts& counts) {
  return fmt::format("has discarded {}, most recently at {}", queue::describe_discards(counts),
                     at_text(counts.total().last));
}

} // namespace

std::string discard_note(const queue::discard_counts& counts) {
  return fmt::format("The queue {}.", discarded_text(counts));
}

std::string expiry_note(const queue::expiry_forecast& next_expiry, instant now) {
  return fmt::format("The queue's oldest message has used {} % of its ttl, and will be discarded at {}.",
                     next_expiry.used_per_mille(now) / 10, at_text(next_expiry.expires));
}

std::vector<std::string> discard_notes(const queue::discard_counts& counts, const queue::expiry_forecast& next_expiry,
                                       instant now) {
  std::vector<std::string> notes;
  if (!counts.empty()) notes.push_back(discard_note(counts));
  if (next_expiry.warns(now)) notes.push_back(expiry_note(next_expiry, now));
  return notes;
}

std::string subscription_discard_note(const std::string& id, const queue::discard_counts& counts) {
  return fmt::format("The queue's subscription {} {}.", id, discarded_text(counts));
}

void put_discards(nlohmann::ordered_json& into, const queue::discard_counts& counts,
                  const queue::expiry_forecast& next_expiry, instant now) {
  const auto last_of = [](const queue::discard_tally& tally) {
    return tally.count == 0 ? json() : json(at_text(tally.last));
  };
  json by_reason = json::object();
  for (std::size_t i = 0; i < queue::discard_reason_names.size(); ++i)
    by_reason[std::string(queue::discard_reason_names[i])] = counts.by_reason[i].count;
  into["discarded"] = std::move(by_reason);
  into["last_discard"] = last_of(counts.total());
  into["last_unexpected_discard"] = last_of(counts.unexpected);
  into["oldest_expires"] = next_expiry.empty() ? json() : json(at_text(next_expiry.expires));
  into["notes"] = discard_notes(counts, next_expiry, now);
}

} // namespace burrow
