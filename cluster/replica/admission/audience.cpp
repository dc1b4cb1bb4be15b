#include "cluster/replica/admission/audience.hpp"

#include <utility>

namespace burrow {

void shorten_audience(queue::insert& command) {
  if (!command.audience || command.audience->read_during_request) return;
  queue::recipient_set used;
  for (const auto& item : command.items) used |= item.recipients;
  auto& listed = command.audience->subscriptions;
  std::vector<std::size_t> kept;
  for (std::size_t i = 0; i < listed.size(); ++i)
    if (used[i]) kept.push_back(i);
  if (kept.size() == listed.size()) return;
  for (auto& item : command.items) {
    const queue::recipient_set before = std::exchange(item.recipients, {});
    for (std::size_t i = 0; i < kept.size(); ++i) item.recipients[i] = before[kept[i]];
  }
  for (std::size_t i = 0; i < kept.size(); ++i) listed[i] = listed[kept[i]];
  command.audience->omitted += static_cast<std::uint32_t>(listed.size() - kept.size());
  listed.resize(kept.size());
}

} // namespace burrow
