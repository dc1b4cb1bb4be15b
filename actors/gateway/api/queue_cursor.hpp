// Goes through the queues of an account in the order of their names, for a request that is written as steps.
#pragma once

#include "actors/gateway/api/step.hpp"

#include <deque>
#include <string>

namespace burrow {

/// It includes empty queues, and leaves out delivery queues.
class queue_cursor {
 public:
  /// `first_page` is how many names the caller expects to need; 0 = all. Later pages are as large as possible.
  queue_cursor(tenant_id tenant, std::string after, std::string prefix = {}, std::size_t first_page = 0);

  [[nodiscard]] bool is_done() const { return !has_more_ && page_.empty(); }
  /// Nothing if it is done, or if read_page() has to come first.
  [[nodiscard]] std::optional<queue::queue_summary> next();
  /// `then` must keep the cursor alive.
  [[nodiscard]] step read_page(std::function<step()> then);

 private:
  queue::list_queues query_;
  std::deque<queue::queue_summary> page_;
  bool has_more_ = true;
};

} // namespace burrow
