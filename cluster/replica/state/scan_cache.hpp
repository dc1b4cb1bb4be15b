// What lies ahead of the takes of a queue, in memory: a search in RocksDB costs as much as thirty steps from one key to
// the next. Each series (queue::key::series_of) has one window, a range of which all pairs are here. Windows follow the
// applied state, so they change no answer.
#pragma once

#include "cluster/base/key_order.hpp"
#include "cluster/queue/types/view.hpp"

#include <deque>
#include <functional>
#include <map>

namespace burrow {

class scan_cache {
 public:
  using source = std::function<queue::view::page(const scan_request&)>;

  explicit scan_cache(std::size_t bytes_max)
      : bytes_max_(bytes_max) {}

  /// What `state` would answer. It is asked for what is not here, and for more the longer scans go on in one window.
  [[nodiscard]] queue::view::page scan(const scan_request& request, const source& state);
  void follow(const queue::delta::change& change);
  void clear();
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  using pair = std::pair<std::uint64_t, std::string>; ///< the number that a key ends with, and its value
  struct window {
    std::uint64_t from = 0, to = 0;
    std::deque<pair> pairs; ///< ascending
    std::size_t ahead = 0;  ///< pairs that the next read asks for beyond its need
    [[nodiscard]] std::deque<pair>::iterator at(std::uint64_t number);
  };
  [[nodiscard]] window& open(std::string_view series, std::uint64_t from);
  [[nodiscard]] bool extend(window& w, const scan_request& request, std::size_t needed, const source& state);
  void drop_first(window& w);
  void drop_last(window& w);

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::map<std::string, window, key_order> windows_; ///< by series
};

} // namespace burrow
