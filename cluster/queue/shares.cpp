#include "cluster/queue/shares.hpp"

#include "cluster/base/limits.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

// The retry of an attempt first examines the messages of its earlier claim, whatever its own limit is.
constexpr std::size_t attempt_messages_max = 10;

struct share_counter {
  std::size_t operator()(const insert& c) const { return c.items.size(); }
  std::size_t operator()(const take& c) const {
    return std::max<std::size_t>(c.limit, c.only.size()) + (c.attempt ? attempt_messages_max : 0);
  }
  std::size_t operator()(const change& c) const { return c.targets.size(); }
  std::size_t operator()(const remove& c) const { return c.targets.size(); }
  std::size_t operator()(const unclaim& c) const { return c.places.size(); }
  std::size_t operator()(const clock&) const { return limits::entry_messages_max; }
  std::size_t operator()(const purge&) const { return 1; }
  std::size_t operator()(const configure&) const { return 1; }
  std::size_t operator()(const redrive& c) const { return 1 + c.ids.size(); }
  std::size_t operator()(const cancel_task&) const { return 1; }
  std::size_t operator()(const redrive_step&) const { return limits::entry_messages_max; }
  std::size_t operator()(const arrive& c) const { return c.items.size(); }
  std::size_t operator()(const left& c) const { return c.numbers.size(); }
  std::size_t operator()(const begin_life&) const { return 1; }
  std::size_t operator()(const registry_put&) const { return 1; }
  std::size_t operator()(const set_version&) const { return limits::entry_messages_max; }
};

// The leader gives a larger command an entry of its own. If it is joined anyway, it reserves nothing.
std::size_t reserved_for(std::size_t share) {
  return share <= limits::entry_messages_max - limits::entry_due_max ? share : 0;
}

} // namespace

std::size_t share_of(const command& c) { return std::visit(share_counter{}, c.what); }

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
