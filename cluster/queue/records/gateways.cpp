#include "cluster/queue/records/gateways.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

gateway_state& gateways::adopt(std::uint64_t id, std::optional<std::string> bytes) {
  auto& g = open_[id];
  g.id = id;
  g.known = bytes.has_value();
  if (!bytes) return g;
  auto read = decode_gateway(*bytes);
  BURROW_ASSERT(read);
  g.before = g.record = std::move(*read);
  g.stored = std::move(*bytes);
  return g;
}

gateway_state& gateways::open(std::uint64_t id) {
  const auto known = open_.find(id);
  return known != open_.end() ? known->second : adopt(id, state_.get(key::gateway(id)));
}

gateways::listing gateways::list(std::uint64_t first, std::uint64_t last, std::size_t records_max) {
  const bool to_the_end = last == ~std::uint64_t{0};
  auto page = state_.scan({.from = key::gateway(first),
                           .to = to_the_end ? key::family_end(key::gateway_family) : key::gateway(last + 1),
                           .order = direction::ascending,
                           .items_max = records_max});
  listing out;
  if (page.items.size() == records_max) {
    last = key::last_number(page.items.back().first);
    out.next = last + 1;
  }
  for (auto& [key, bytes] : page.items)
    if (const auto id = key::last_number(key); !open_.contains(id)) adopt(id, std::move(bytes));
  for (auto at = open_.lower_bound(first); at != open_.end() && at->first <= last; ++at)
    if (at->second.known) out.items.push_back(&at->second);
  return out;
}

void gateways::erase(const gateway_state& which) {
  BURROW_ASSERT(!which.keeps());
  if (!which.stored.empty()) state_.erase(key::gateway(which.id), which.stored);
  open_.erase(which.id);
}

void gateways::store(log_index entry) {
  for (auto& [id, g] : open_) {
    if (!g.fresh.empty()) {
      auto bytes = encode(g.fresh);
      const auto key = key::kept(id, entry.value);
      kept_page page{entry.value, bytes.size(), hash_of(key, bytes), {}};
      for (const auto& [number, told] : g.fresh) page.replies.push_back(number);
      g.record.pages.push_back(std::move(page));
      state_.put(key, std::move(bytes), std::nullopt);
    }
    if (g.record == g.before) continue;
    state_.put(key::gateway(id), encode(g.record),
               g.stored.empty() ? std::nullopt : std::optional<std::string_view>(g.stored));
  }
}

} // namespace burrow::queue
