// The state of a shard as the queue machine reads it, directly from a store that nothing else uses.
#pragma once

#include "cluster/queue/types/view.hpp"
#include "cluster/storage/keys.hpp"

#include <map>

namespace burrow {

/// With `in_memory`, the state consists only of what keep() was given.
class offline_view final : public queue::view {
 public:
  offline_view(const store& data, std::string prefix, bool in_memory)
      : data_(data)
      , prefix_(std::move(prefix))
      , in_memory_(in_memory) {}

  lookup get(std::string_view key) override {
    if (in_memory_) {
      const auto at = pairs_.find(key);
      return at == pairs_.end() ? lookup{} : lookup{state::found, at->second};
    }
    auto got = data_.get(family::queue, prefix_ + std::string(key), read_tier::disk);
    if (!got) failed_ = got.error();
    return got && got->found ? lookup{state::found, std::move(got->value)} : lookup{};
  }
  page scan(const scan_request& request) override {
    page out;
    if (in_memory_) {
      const auto end = request.to.empty() ? pairs_.end() : pairs_.lower_bound(request.to);
      auto at = pairs_.lower_bound(request.from);
      for (; at != end && out.items.size() < request.items_max; ++at) out.items.push_back(*at);
      out.complete = at == end;
      return out;
    }
    auto full = request;
    full.from = prefix_ + request.from;
    full.to = request.to.empty() ? keys::after_prefix(prefix_) : prefix_ + request.to;
    auto got = data_.scan(family::queue, full, read_tier::disk);
    if (!got) failed_ = got.error();
    if (!got) return {true, {}, true};
    for (auto& [key, value] : got->items) out.items.emplace_back(key.substr(prefix_.size()), std::move(value));
    out.complete = got->complete;
    return out;
  }

  void keep(const std::vector<queue::delta::change>& changes) {
    for (const auto& change : changes) {
      if (change.value)
        pairs_.insert_or_assign(change.key, *change.value);
      else
        pairs_.erase(change.key);
    }
  }
  /// After a failed read, which looks like an absent key, no result that used this view is valid.
  [[nodiscard]] const std::optional<error>& failed() const { return failed_; }

 private:
  const store& data_;
  std::string prefix_;
  bool in_memory_;
  std::map<std::string, std::string, std::less<>> pairs_;
  std::optional<error> failed_;
};

} // namespace burrow
