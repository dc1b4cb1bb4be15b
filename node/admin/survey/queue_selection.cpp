#include "node/admin/survey/queue_selection.hpp"

namespace burrow {

void choose_for_reading(std::vector<surveyed_queue*>& queues, std::size_t limit) {
  if (queues.size() <= limit) return;
  std::ranges::stable_sort(queues, {}, [](const surveyed_queue* one) {
    const bool is_urgent = one->is_outdated || (one->summary().has_settings && !one->has_details);
    return std::pair{!is_urgent, one->read_at};
  });
  interleave_accounts(queues);
  std::ranges::stable_sort(queues.begin() + static_cast<std::ptrdiff_t>(limit / 2), queues.end(), {},
                           [](const surveyed_queue* one) { return one->read_at; });
  queues.resize(limit);
}

void choose_sampled(std::vector<surveyed_queue*>& queues, std::size_t limit, duration now) {
  std::vector<surveyed_queue*> filled, failing, active, idle, light;
  for (auto* const one : queues) {
    if (one->messages() > 0)
      filled.push_back(one);
    else if (one->has_failures)
      failing.push_back(one);
    else if (now < one->kept_until)
      (one->is_active() ? active : idle).push_back(one);
    else if (now < one->active_until)
      light.push_back(one);
  }
  std::ranges::stable_sort(filled, [](const auto* a, const auto* b) { return a->messages() > b->messages(); });
  queues.clear();
  for (auto* const group : {&filled, &failing, &active, &idle, &light}) {
    interleave_accounts(*group);
    queues.insert(queues.end(), group->begin(), group->end());
  }
  queues.resize(std::min(queues.size(), limit));
}

bool reports_ttl(const queue::expiry_forecast& next_expiry, instant now) {
  constexpr std::int64_t reported_per_mille = 500;
  return !next_expiry.empty() && next_expiry.used_per_mille(now) >= reported_per_mille;
}

void choose_discarding(std::vector<const surveyed_queue*>& queues, std::size_t limit, instant now) {
  constexpr duration discard_alert_lasts = std::chrono::hours(1); // as in the rule BurrowMessagesDiscarded
  constexpr duration choice_lasts = std::chrono::minutes(1);      // until the next listing
  std::erase_if(queues, [&](const surveyed_queue* one) {
    const auto& summary = one->summary();
    const bool has_published = summary.topic && *summary.topic != queue::topic_counts{};
    return summary.discards.empty() && !reports_ttl(summary.next_expiry, now + choice_lasts) &&
           summary.delivery.since == no_instant && !has_published;
  });
  if (queues.size() <= limit) return;
  const auto raises_alert = [&](const surveyed_queue* one) {
    const auto& summary = one->summary();
    return now <= summary.discards.unexpected.last + discard_alert_lasts || summary.next_expiry.warns(now) ||
           summary.delivery.needs_attention(one->messages(), now);
  };
  std::ranges::stable_sort(queues, std::greater{}, [&](const surveyed_queue* one) {
    return std::pair{raises_alert(one), one->summary().discards.total().last};
  });
  interleave_accounts(queues);
  std::stable_partition(queues.begin(), queues.end(), raises_alert);
  queues.resize(limit);
}

} // namespace burrow
