// An id does not identify a message that a user has seen. Several partitions can have it, a client can replace its
// message, and a later message can take it over. A preview therefore returns a stamp with each id.
//
// A stamped id is both in one string, so that it passes through a redrive's command, stored list and parts like any
// other id. A redrive can have stamped ids from version_0_6 on.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <string>
#include <string_view>

namespace burrow::queue {

inline constexpr std::size_t stamp_digits = 16;

/// It changes when the message is replaced or moved, but not when it is claimed.
[[nodiscard]] std::string stamp_of(const message& item);
[[nodiscard]] bool is_stamp(std::string_view text);
[[nodiscard]] std::string stamped_id(std::string_view id, std::string_view stamp);
[[nodiscard]] std::string stamped_id(const message& item);

/// The parts of an id that may be stamped. They point into its text.
struct chosen_id {
  explicit chosen_id(std::string_view text);

  std::string_view id;
  std::string_view stamp; ///< empty = any message with the id

  /// Takes a message that was found by `id`.
  [[nodiscard]] bool accepts(const message& item) const { return stamp.empty() || stamp == stamp_of(item); }
};

} // namespace burrow::queue
