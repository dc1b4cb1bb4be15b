#include "cluster/queue/records/open_groups.hpp"

#include "cluster/base/assert.hpp"

#include <optional>
#include <tuple>

namespace burrow::queue {
namespace {

bool is_kept(const group_record& g) { return g.next != place{} || g.claimed != 0 || g.limits.has_timer(); }

} // namespace

group_record& open_groups::open(const std::string& key) {
  bool is_new = false;
  if (last_ == open_.end() || last_->first != key) std::tie(last_, is_new) = open_.try_emplace(key);
  slot& g = last_->second;
  if (!is_new) {
    if (!is_kept(g.now)) g.now = {}; // it ended, and begins anew
    return g.now;
  }
  if (auto bytes = state_.get(key)) {
    auto read = decode_group(*bytes);
    BURROW_ASSERT(read);
    g.now = *read;
    g.stored = std::move(*bytes);
  }
  return g.now;
}

void open_groups::store() {
  for (const auto& [key, g] : open_) {
    auto bytes = is_kept(g.now) ? encode(g.now) : std::string();
    if (bytes == g.stored) continue;
    if (bytes.empty())
      state_.erase(key, g.stored);
    else
      state_.put(key, std::move(bytes), g.stored.empty() ? std::nullopt : std::optional<std::string_view>(g.stored));
  }
  close_all();
}

void open_groups::close_all() {
  open_.clear();
  last_ = open_.end();
}

} // namespace burrow::queue
