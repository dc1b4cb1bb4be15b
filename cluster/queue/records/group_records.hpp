// Groups of messages, as they are stored: canonical keys and values like those of records.hpp. What they are for is in
// groups.hpp.
//
//   0x30 number:8 0x07 mode:1 group 0x00           a group with messages or timers
//   0x30 number:8 0x08 mode:1 group 0x00 place:8   one that follows the next message of its group; value empty. In
//                                                  `fifo` all others, in `fair` the visible ones, but for the first
//                                                  few, which stand in the group's record from machine version 4 on
//   0x30 number:8 0x09 kind:1 epoch:8 deadline:8 mode:1 group    a timer of the group, from version 9; value empty
#pragma once

#include "cluster/queue/records/records.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace burrow::queue {

/// At most a few places, ascending, without an allocation: a take reads some for each message.
class few_places {
 public:
  static constexpr std::size_t most = 8;

  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const place* begin() const { return at_.data(); }
  [[nodiscard]] const place* end() const { return begin() + size_; }
  [[nodiscard]] place front() const { return at_[0]; }
  [[nodiscard]] place back() const { return at_[size_ - 1]; }
  void push_back(place x) { at_[size_++] = x; }
  void pop_back() { --size_; }
  /// Only if there is room.
  void add(place x) {
    auto* const to = at_.data() + (std::upper_bound(begin(), end(), x) - begin());
    std::copy_backward(to, at_.data() + size_, at_.data() + size_ + 1);
    *to = x;
    ++size_;
  }
  /// False: it is none of them.
  bool remove(place x) {
    auto* const last = at_.data() + size_;
    auto* const found = std::find(at_.data(), last, x);
    if (found == last) return false;
    std::copy(found + 1, last, found);
    --size_;
    return true;
  }
  bool operator==(const few_places& o) const { return std::equal(begin(), end(), o.begin(), o.end()); }

 private:
  std::array<place, most> at_{};
  std::size_t size_ = 0;
};

/// A group's hold and rate (indexes/group_limits.hpp).
struct group_limits {
  group_timer hold{}, rate{};
  queue_rate used{};       ///< it has a debt exactly while `rate` is set
  bool is_limited = false; ///< the rate allows no message until that timer fires
  bool operator==(const group_limits&) const = default;

  [[nodiscard]] bool has_timer() const { return hold.is_set() || rate.is_set(); }
  /// Whether the group is kept out of the line.
  [[nodiscard]] bool is_waiting() const { return hold.is_set() || is_limited; }
  [[nodiscard]] timer_kind rate_kind() const { return is_limited ? timer_kind::limit : timer_kind::debt; }
};

/// What the key of a timer says.
struct indexed_timer {
  group_timer time;
  group_mode mode = group_mode::none;
  std::string group{};
};

struct group_record {
  bool followers = false;    ///< there may be keys of followers: a search that finds none takes it back
  place next;                ///< in `fifo` the oldest message, in `fair` the oldest visible one; 0 = none
  std::uint64_t turn = 0;    ///< where the group stands in line; 0 = nowhere, or in `fifo` at the place of `next`
  std::uint64_t claimed = 0; ///< in `fair`: messages in flight
  std::uint64_t passes = 0;  ///< in `fair`: turns skipped since its last message. In `fifo`: 1 if it takes turns
  few_places ahead;          ///< the first that follow `next`, ascending; all with a key lie behind them
  group_limits limits{};
  bool operator==(const group_record&) const = default;
};

namespace key {
[[nodiscard]] std::string message_group(queue_number number, group_mode mode, std::string_view group);
[[nodiscard]] std::string follower(queue_number number, group_mode mode, std::string_view group, place at);
[[nodiscard]] std::string regroup(queue_number number);
[[nodiscard]] std::string timer(queue_number number, timer_kind which, const indexed_timer& entry);
[[nodiscard]] indexed_timer timer_of(std::string_view key);
} // namespace key

[[nodiscard]] std::string encode(const group_record& x);
/// Nothing if these are not bytes that encode() could have made.
[[nodiscard]] std::optional<group_record> decode_group(std::string_view bytes);

} // namespace burrow::queue
