// Where the dead letters of a queue go. The verdicts, `why` and `kinds` all follow this. Pure.
#pragma once

#include <string>
#include <string_view>

namespace burrow {

namespace queue {
struct queue_rules;
}

struct dead_letter_target {
  std::string queue{}; ///< empty = none
  /// No rule names it. It exists only after a rejection, or it may be an ordinary queue that has this name.
  bool is_default = false;
};

/// `named_by_rule` is empty if the source has no rule. A delivery queue has the default of its own source.
[[nodiscard]] dead_letter_target dead_letter_target_of(std::string_view source, std::string_view named_by_rule);
[[nodiscard]] dead_letter_target dead_letter_target_of(std::string_view source, const queue::queue_rules& rules);

/// The queue whose default target has this name. Empty if there is none.
[[nodiscard]] std::string default_source_of(std::string_view target);

} // namespace burrow
