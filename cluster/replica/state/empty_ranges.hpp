// Key ranges of the applied state that hold no key but many deleted ones. RocksDB steps over each tombstone until a
// compaction removes it, so a scan that starts at the same key again and again would cost more each time: a purge, the
// deadline indexes, the front of a queue. Scans skip these ranges instead. They follow every delta, so they change no
// result.
//
// A sample of the deleted keys shows where tombstones are; each starts as a range of one key. When a scan finds ranges
// between two neighbouring keys, they become one range that fills that gap.
#pragma once

#include "cluster/base/key_order.hpp"
#include "cluster/queue/types/view.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace burrow {

class empty_ranges {
 public:
  static constexpr std::uint64_t sample_interval = 32; ///< one deleted key in so many is noted, chosen by its hash
  static constexpr std::size_t ranges_max = 256;

  void follow(const queue::delta::change& change);
  /// Joins ranges by the result of a scan of the current state.
  void learn(const scan_request& request, const queue::view::page& found);

  /// Moves the start of the scan past the ranges that it starts in.
  void skip(scan_request& request) const;
  enum class stop : std::uint8_t { at_any, at_joined };
  /// The part of the scan that lies before the next range. Call skip() first.
  [[nodiscard]] scan_request first_part(scan_request request, stop where) const;

  [[nodiscard]] std::size_t size() const { return ranges_.size(); }

 private:
  struct range {
    std::string from;
    std::string first_deleted, last_deleted; ///< bounds of the samples in it; both empty if it has none
    std::uint64_t weight = 1;                ///< rises with samples and with use; the lightest ranges are dropped
    bool is_joined = false;
  };
  using ranges = std::map<std::string, range, key_order>; ///< by end (excluded); they do not overlap

  void split(ranges::iterator at, const std::string& key);
  void join(std::string_view from, std::string_view to);
  void join_between(const std::string& key, std::string_view to);
  void drop_lightest();

  ranges ranges_;
};

} // namespace burrow
