#include "node/admin/legacy_tasks/redrive_selection.hpp"

#include <algorithm>

namespace burrow {

redrive_fit fit_of(const queue::message& m, instant now, const queue::redrive& order,
                   const queue::task_filter& filter) {
  if (!filter.selects(m)) return redrive_fit::no;
  return m.is_visible(now) && (order.to || filter.origin_of(m) != nullptr) ? redrive_fit::moves : redrive_fit::stays;
}

void redrive_selection::add(const queue::message& m) {
  pending_.push_back({m.shown_id(), m.dead_letter ? m.dead_letter->queue : std::string{}, !m.name.empty()});
}

redrive_batch redrive_selection::take_batch(const queue::redrive& order, const queue::task_filter& filter,
                                            std::uint64_t moved) {
  redrive_batch out{{}, order.to};
  // Until the step reaches it, a name may pass to a dead letter from a queue outside the patterns. A step with names
  // therefore has one origin, and names it as the destination.
  const bool by_origin = !order.to && !filter.origins.empty() && std::ranges::any_of(pending_, &entry::named);
  if (by_origin) out.to = pending_.front().origin;
  const auto window = order.limit > 0 ? order.limit - moved : pending_.size();
  std::vector<entry> rest;
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    if (i < window && (!by_origin || pending_[i].origin == out.to))
      out.ids.push_back(std::move(pending_[i].id));
    else
      rest.push_back(std::move(pending_[i]));
  }
  pending_ = std::move(rest);
  return out;
}

} // namespace burrow
