#include "cluster/queue/types/shares.hpp"

#include "cluster/queue/types/operation_traits.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

// The leader gives a larger command an entry of its own. If it is joined anyway, it reserves nothing.
std::size_t reserved_for(std::size_t share) {
  return share <= limits::entry_messages_max - limits::entry_due_max ? share : 0;
}

} // namespace

std::size_t share_of(const command& c) {
  return std::visit([]<class Command>(const Command& one) { return traits<Command>.work(one); }, c.what);
}

entry_shares::entry_shares(const entry_command& entry)
    : commands_left_(entry.commands.size()) {
  for (const auto& c : entry.commands) shares_left_ += reserved_for(share_of(c));
}

std::size_t entry_shares::reserved_after(const command& c, std::size_t budget) {
  const std::size_t own = reserved_for(share_of(c));
  const std::size_t spare = budget - std::min(budget, shares_left_);
  const std::size_t allowed = own + (spare + commands_left_ - 1) / commands_left_;
  shares_left_ -= own;
  --commands_left_;
  return budget - std::min(budget, allowed);
}

} // namespace burrow::queue
