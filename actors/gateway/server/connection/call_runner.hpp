// Submits the operations of one request to the dispatcher, and waits for their outcomes. A coroutine that returns false
// leaves no client to respond to; the call may then still be the dispatcher's.
#pragma once

#include "actors/gateway/server/account_traffic.hpp"
#include "actors/gateway/server/connection/request_access.hpp"
#include "actors/gateway/server/connection/suspend.hpp"

#include <memory>

namespace burrow {

class call_runner {
 public:
  /// All outlive this object. `current` is the exchange's call.
  call_runner(io_thread& home, connection& owner, const http_request& request, request_access& access,
              client_call_ptr& current)
      : home_(home)
      , connection_(owner)
      , request_(request)
      , access_(access)
      , call_(current) {}

  /// Submits the call's operation and waits for its outcome.
  io_task<bool> carry_out();
  /// As carry_out(), but lists names in ranges if the key has queue patterns.
  io_task<bool> carry_out_all();
  /// Submits plan::preceding and waits for its outcome. `with_call` submits the call right behind it. If
  /// the outcome is a failure the call is then withdrawn; otherwise carry_out() must follow, and only waits.
  io_task<bool> carry_out_preceding(bool with_call);
  /// Waits for plan::delay. False: the client has left meanwhile, or its key was revoked.
  io_task<bool> wait_for_delay();

  /// Whether a call is waiting for its outcome.
  [[nodiscard]] bool is_waiting() const { return preceding_ || (call_ && call_->resume); }
  [[nodiscard]] bool is_revoked_long_poll() const;
  /// Gives back the claim of a long poll if its client has closed. True: write no response.
  [[nodiscard]] bool abandon_long_poll();
  /// Withdraws the call that is_waiting().
  void client_gone();
  /// Fails the call that is_waiting(), if any, with an unknown outcome.
  void dispatcher_lost();
  /// The messages of the calls so far will not be sent.
  void forget_messages() { traffic_.forget(traffic_kind::messages_out); }
  /// Charges the request's account with these amounts, and with the messages of the calls since the last time.
  void charge_traffic(const dialect& spoken, int status, std::uint64_t requests, std::size_t bytes_in,
                      std::size_t bytes_out);

 private:
  io_task<bool> list_in_ranges();
  /// Withdraws the submitted call, or undoes its claim if the outcome has arrived. Returns what waited for it.
  std::unique_ptr<resumer> withdraw_call();

  io_thread& home_;
  connection& connection_;
  const http_request& request_;
  request_access& access_;
  client_call_ptr& call_;
  traffic_meter traffic_;
  client_call_ptr preceding_; ///< while carry_out_preceding() waits for it
  bool submitted_ = false;    ///< by carry_out_preceding()
  bool gone_ = false;         ///< the client has disconnected
};

} // namespace burrow
