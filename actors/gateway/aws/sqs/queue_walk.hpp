// Goes over the queues that this API knows, those with settings and a name that it can write: all of them, or those
// whose dead letters go to one. Pure: an outcome in, the next operation out.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace burrow::sqs {

class queue_walk {
 public:
  struct range {
    std::string tenant, prefix, after;
    std::size_t most = 1; ///< names to be found
    std::optional<std::string> dead_letters_to{};
  };
  struct step {
    std::string queue; ///< empty: it is about no single one
    operation_body what;
  };

  explicit queue_walk(range of)
      : of_(std::move(of)) {}

  /// `last` is the outcome of the step before; null at first. Nothing: names() has all there is, or as many as wanted.
  [[nodiscard]] std::optional<step> next(const operation_result* last) {
    if (last != nullptr) take(*last);
    if (names_.size() >= of_.most) return std::nullopt;
    if (looked_ < found_.size()) return step{found_[looked_], queue::get_settings{}};
    if (!more_) return std::nullopt;
    const auto limit = static_cast<std::uint32_t>(
        of_.dead_letters_to ? limits::list_items_max : std::min(of_.most, std::size_t{limits::list_items_max}));
    queue::list_queues page{of_.tenant, of_.after, of_.prefix, limit, true};
    page.skips_delivery_queues = true;
    return step{{}, std::move(page)};
  }
  [[nodiscard]] std::vector<std::string>& names() { return names_; }

 private:
  void take(const operation_result& last) {
    if (const auto* settings = std::get_if<queue::settings_answer>(&last.what)) {
      const auto& rule = settings->value.rules.dead_letter;
      if (rule && rule->queue == of_.dead_letters_to) names_.push_back(found_[looked_]);
      ++looked_;
      return;
    }
    const auto& page = std::get<queue::queues_answer>(last.what);
    auto& into = of_.dead_letters_to ? found_ : names_;
    found_.clear();
    looked_ = 0;
    for (const auto& q : page.items)
      if (q.has_settings && is_queue_name(q.name)) into.push_back(q.name);
    more_ = page.more && !page.items.empty();
    if (more_) of_.after = page.items.back().name;
  }

  range of_;
  bool more_ = true;
  std::vector<std::string> found_; ///< of the last page, whose settings are read one by one
  std::size_t looked_ = 0;         ///< how many of them were
  std::vector<std::string> names_;
};

} // namespace burrow::sqs
