// The memory for large requests and answers that a gateway holds while their clients send or read them. Shared fairly
// between accounts: a client that does not read what it asked for takes the room of its own account.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// An account may hold as many bytes as are free, so a greedy one ends at half of all, two at a third each, and there
/// is always room left for the next. What one has beyond half, since it could not be refused, is no other's loss. Any
/// thread.
class buffer_budget {
 public:
  explicit buffer_budget(std::size_t bytes_max)
      : bytes_max_(bytes_max) {}

  /// False, and nothing is taken, if the account may not hold so many bytes more.
  [[nodiscard]] bool take(std::string_view account, std::size_t bytes);
  /// For what cannot be refused any more.
  void take_anyway(std::string_view account, std::size_t bytes);
  void give_back(std::string_view account, std::size_t bytes);
  /// The account holds its share or more. Cheap while less than half of all is held.
  [[nodiscard]] bool is_full(std::string_view account) const;
  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }

  struct waiter {
    std::size_t bytes;
    std::function<void()> wake; ///< called on any thread when its bytes were taken; it must not use the budget
    bool is_served = false;
  };
  /// The waiters of an account are served in order. `one` stays in place until leave_line().
  void line_up(std::string_view account, waiter& one);
  /// True if its bytes were taken.
  [[nodiscard]] bool leave_line(std::string_view account, waiter& one);
  /// Whether a new response of the account must line up. As cheap as is_full() while nobody waits.
  [[nodiscard]] bool is_crowded(std::string_view account) const;

  /// One more page of the account is on its way, of unknown size. Returns how many bytes it may have. The n-th gets an
  /// n-th of the first, so that a thousand together have less than eight times as much.
  [[nodiscard]] std::size_t begin_page(std::string_view account);
  void end_page(std::string_view account);

 private:
  [[nodiscard]] std::size_t counted(std::size_t held) const { return std::min(held, bytes_max_ / 2); }
  void set(std::string_view account, std::size_t held, std::size_t before);
  [[nodiscard]] bool take_locked(std::string_view account, std::size_t bytes);
  void serve_lines();
  [[nodiscard]] std::size_t held_by(std::string_view account) const;

  const std::size_t bytes_max_;
  std::atomic<std::size_t> total_{0}; ///< of what is counted; changed under the mutex
  mutable std::mutex mutex_;
  std::map<std::string, std::size_t, std::less<>> held_;
  std::map<std::string, std::size_t, std::less<>> pages_;        ///< under way
  std::map<std::string, std::list<waiter*>, std::less<>> lines_; ///< none is empty
  std::atomic<bool> has_lines_{false};                           ///< changed under the mutex
};

/// A page that is under way, until its messages have arrived.
class page_share {
 public:
  page_share(buffer_budget& of, std::string_view account)
      : of_(of)
      , account_(account)
      , bytes_max_(of.begin_page(account)) {}
  ~page_share() { of_.end_page(account_); }
  page_share(const page_share&) = delete;
  page_share& operator=(const page_share&) = delete;
  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }

 private:
  buffer_budget& of_;
  const std::string account_;
  const std::size_t bytes_max_;
};

/// What one connection holds of the budget, for one account at a time; given back at its end.
class buffer_share {
 public:
  explicit buffer_share(buffer_budget& of)
      : of_(of) {}
  ~buffer_share() { release(); }
  buffer_share(const buffer_share&) = delete;
  buffer_share& operator=(const buffer_share&) = delete;

  [[nodiscard]] bool take(std::string_view account, std::size_t bytes);
  void take_anyway(std::string_view account, std::size_t bytes);
  /// Releases what it holds, and lines up for `bytes`.
  void request(std::string_view account, std::size_t bytes, std::function<void()> wake);
  /// Leaves the line. True if it holds those bytes now.
  bool end_request();
  void release();
  /// It holds something, and its account holds more than it may.
  [[nodiscard]] bool is_over() const { return bytes_ > 0 && of_.is_full(account_); }

 private:
  buffer_budget& of_;
  std::string account_; ///< that of the first bytes
  std::size_t bytes_ = 0;
  std::optional<buffer_budget::waiter> request_;
};

} // namespace burrow
