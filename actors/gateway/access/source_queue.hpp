// A bounded queue that serves its sources in turn, so that one client with many tokens does not delay the others. Pure.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace burrow {

template <class Item>
class source_queue {
 public:
  source_queue(std::size_t items_max, std::size_t per_source_max)
      : items_max_(items_max)
      , per_source_max_(per_source_max) {}

  /// False: the queue, or the source's share of it, is full.
  [[nodiscard]] bool push(std::string_view source, Item item) {
    auto found = by_source_.find(source);
    if (size_ >= items_max_ || (found != by_source_.end() && found->second.size() >= per_source_max_)) return false;
    if (found == by_source_.end()) {
      found = by_source_.try_emplace(std::string{source}).first;
      turns_.push_back(found);
    }
    found->second.push_back(std::move(item));
    ++size_;
    return true;
  }

  [[nodiscard]] bool empty() const { return size_ == 0; }

  /// The oldest item of the next source.
  [[nodiscard]] std::optional<Item> pop() {
    if (turns_.empty()) return std::nullopt;
    const auto source = turns_.front();
    turns_.pop_front();
    std::optional<Item> out{std::move(source->second.front())};
    source->second.pop_front();
    --size_;
    if (source->second.empty())
      by_source_.erase(source);
    else
      turns_.push_back(source);
    return out;
  }

 private:
  using source_map = std::map<std::string, std::deque<Item>, std::less<>>;

  const std::size_t items_max_, per_source_max_;
  std::size_t size_ = 0;
  source_map by_source_;
  std::deque<typename source_map::iterator> turns_;
};

} // namespace burrow
