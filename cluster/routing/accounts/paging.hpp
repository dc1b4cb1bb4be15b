// The one rule for paging through a list of queues or tenants.
#pragma once

namespace burrow {

/// Moves a list_queues or list_tenants past its page. False if that was the last page.
template <class List, class Page>
[[nodiscard]] bool advance_list(List& list, const Page& page) {
  if (!page.more || page.items.empty()) return false;
  list.after = page.items.back().name;
  return true;
}

} // namespace burrow
