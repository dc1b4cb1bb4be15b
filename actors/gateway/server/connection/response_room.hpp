// Keeps the response to one request within its account's share of the buffers (buffer_budget.hpp).
//
// The size of a response is known only when its messages have arrived. So a page gets shorter with each one that the
// account has under way. If a result still does not fit, the exchange gives it up, waits here until that many bytes
// are free, and runs the request again.
#pragma once

#include "actors/gateway/server/connection/request_access.hpp"
#include "actors/gateway/server/connection/suspend.hpp"
#include "actors/gateway/server/response_size.hpp"

#include <optional>

namespace burrow {

class response_room {
 public:
  /// All outlive this object. `held` is the exchange's share, which also has the request's body.
  response_room(io_thread& home, connection& owner, const request_access& access, buffer_share& held)
      : home_(home)
      , connection_(owner)
      , access_(access)
      , held_(held) {}

  /// Lowers the limits of a list or take that is about to be submitted. It counts until end_page().
  void begin_page(std::string_view account, operation& requested);
  void end_page() {
    page_.reset();
    poll_idle_at_.reset();
  }
  /// A long poll that is still waiting stops counting, so that idle workers do not shorten other pages.
  void forget_idle_poll(steady_time now);

  /// Whether a request for bodies need not wait first. Its result may be small enough to pass those that wait for room.
  [[nodiscard]] bool may_run(std::string_view account, const operation& requested) const;
  /// Whether a result of this size is not worth building a response for. That also holds while the thread falls behind
  /// with its results: giving one up takes no time, and the request then has its room before it runs again.
  [[nodiscard]] bool should_give_up(std::string_view account, std::size_t bytes) const;
  /// Waits until the account has `bytes` for the response, which may be 0. False if this request has waited too long in
  /// total, its client has closed, or the node is stopping. Closes the connection if its key was revoked meanwhile.
  io_task<bool> wait(std::string_view account, std::size_t bytes);
  /// False if there is no room for a response of this size.
  [[nodiscard]] bool hold(std::string_view account, std::size_t bytes);
  void hold_anyway(std::string_view account, std::size_t bytes);
  /// Gives back everything, also the share of the request's body.
  void release();

 private:
  /// Whether a large response would have to wait.
  [[nodiscard]] bool is_lacking(std::string_view account) const;

  io_thread& home_;
  connection& connection_;
  const request_access& access_;
  buffer_share& held_;
  std::optional<page_share> page_;
  std::optional<steady_time> poll_idle_at_;
  std::optional<steady_time> deadline_; ///< from the first wait
  std::size_t reserved_ = 0;            ///< of `held_`, for the response
};

} // namespace burrow
