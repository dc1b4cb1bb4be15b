#include "actors/gateway/api/queue_cursor.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/routing/accounts/paging.hpp"

namespace burrow {

queue_cursor::queue_cursor(tenant_id tenant, std::string after, std::string prefix, std::size_t first_page)
    : query_{std::move(tenant), std::move(after), std::move(prefix), limits::list_items_max, true} {
  query_.skips_delivery_queues = true;
  if (first_page > 0 && first_page < query_.limit) query_.limit = static_cast<std::uint32_t>(first_page);
}

std::optional<queue::queue_summary> queue_cursor::next() {
  if (page_.empty()) return std::nullopt;
  auto first = std::move(page_.front());
  page_.pop_front();
  return first;
}

step queue_cursor::read_page(std::function<step()> then) {
  const auto store = [this, resume = std::move(then)](const queue::queues_answer& page) {
    page_.assign(page.items.begin(), page.items.end());
    has_more_ = advance_list(query_, page);
    query_.limit = limits::list_items_max;
    return resume();
  };
  return perform<queue::queues_answer>({query_.tenant, {}}, query_, store);
}

} // namespace burrow
