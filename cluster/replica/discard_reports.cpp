#include "cluster/replica/discard_reports.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

/// The item of this name in a sorted page, which is added if it is missing. Null if it belongs to a later page.
template <class Page>
auto* find_or_add_item(Page& page, const std::string& name, std::uint32_t limit) {
  using item = typename decltype(page.items)::value_type;
  const auto position = std::ranges::lower_bound(page.items, name, {}, &item::name) - page.items.begin();
  const auto index = static_cast<std::size_t>(position);
  if (index < page.items.size() && page.items[index].name == name) return &page.items[index];
  if (index == page.items.size() && page.more) return static_cast<item*>(nullptr);
  page.items.emplace(page.items.begin() + position)->name = name;
  if (page.items.size() > std::max(limit, 1U)) {
    page.items.pop_back();
    page.more = true;
  }
  return index < page.items.size() ? &page.items[index] : nullptr;
}

} // namespace

std::optional<queue::messages_discarded> discard_log::add(duration now, const queue::discard_change& change) {
  if (change.added.empty()) return std::nullopt;
  if (!window_end_) window_end_ = now + window;
  if (const auto found = unreported_.find(change.queue); found != unreported_.end()) {
    found->second += change.added;
    return std::nullopt;
  }
  if (unreported_.size() >= (change.added.unexpected.count > 0 ? named_queues_max : named_queues_max / 2)) {
    of_other_queues_ += change.added;
    return std::nullopt;
  }
  unreported_.try_emplace(change.queue);
  return queue::messages_discarded{change.queue, change.added};
}

std::vector<queue::messages_discarded> discard_log::end_window() {
  std::vector<queue::messages_discarded> lines;
  for (const auto& [queue, counts] : unreported_)
    if (!counts.empty()) lines.push_back({queue, counts});
  if (!of_other_queues_.empty()) lines.push_back({{}, of_other_queues_});
  *this = {};
  return lines;
}

void unstored_discards::apply(const queue::discard_change& change) {
  if (change.queue_deleted)
    counts_.erase(change.queue);
  else if (counts_.size() < queues_max || counts_.contains(change.queue))
    counts_[change.queue] += change.added;
}

void unstored_discards::add_to(const queue::query& query, queue::answer& result) const {
  if (counts_.empty()) return;
  if (auto* const stats = std::get_if<queue::stats_answer>(&result)) {
    if (const auto found = counts_.find(query.queue); found != counts_.end()) stats->summary.discards += found->second;
  } else if (auto* const queues = std::get_if<queue::queues_answer>(&result)) {
    add_to(std::get<queue::list_queues>(query.what), *queues);
  } else if (const auto* const tenants = std::get_if<queue::list_tenants>(&query.what)) {
    add_to(*tenants, std::get<queue::tenants_answer>(result));
  }
}

void unstored_discards::add_to(const queue::list_queues& query, queue::queues_answer& page) const {
  if (!query.include_discards) return;
  for (auto at = counts_.lower_bound({query.tenant, std::max(query.after, query.prefix)}); at != counts_.end(); ++at) {
    const auto& [tenant, name] = at->first;
    if (tenant != query.tenant || !name.starts_with(query.prefix)) return;
    if (name == query.after) continue;
    auto* const summary = find_or_add_item(page, name, query.limit);
    if (summary == nullptr) return;
    summary->discards += at->second;
  }
}

void unstored_discards::add_to(const queue::list_tenants& query, queue::tenants_answer& page) const {
  if (!query.include_discards) return;
  for (auto at = counts_.lower_bound({std::max(query.after, query.prefix), {}}); at != counts_.end(); ++at) {
    const tenant_id& tenant = at->first.tenant;
    if (!tenant.starts_with(query.prefix)) return;
    if (tenant != query.after && find_or_add_item(page, tenant, query.limit) == nullptr) return;
  }
}

} // namespace burrow
