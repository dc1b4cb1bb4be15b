// How the commands of one entry divide its work bound. The leader joins commands only while their shares fit into an
// entry (replica/admission/admission.hpp), and apply keeps each share for its command.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <cstddef>
#include <cstdint>

namespace burrow::queue {

/// A command cannot spend the shares of those that follow it in the entry.
inline constexpr std::uint16_t version_shares = 5;

/// The work that a command is sure to be given: the number of messages that it names or asks for. From
/// `version_shares` on, a change to these numbers needs a new machine version.
[[nodiscard]] std::size_t share_of(const command& c);

class entry_shares {
 public:
  explicit entry_shares(const entry_command& entry);

  /// Call it for each command in order. Returns how much of `budget` the command must leave to the later ones: their
  /// shares, and their equal parts of the rest. What a command does not use passes on to them.
  [[nodiscard]] std::size_t reserved_after(const command& c, std::size_t budget);

 private:
  std::size_t shares_left_ = 0, commands_left_ = 0;
};

} // namespace burrow::queue
