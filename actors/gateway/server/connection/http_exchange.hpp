// The requests of one connection, one at a time: parses each, has it checked (request_access), runs the operations that
// its dialect plans, and writes the response. The connection owns it and outlives its coroutines.
#pragma once

#include "actors/gateway/server/connection/request_access.hpp"
#include "actors/gateway/server/connection/suspend.hpp"
#include "actors/gateway/server/http_parser.hpp"

#include <array>
#include <optional>
#include <string>

namespace burrow {

class http_exchange final : private parser_host {
 public:
  http_exchange(io_thread& home, connection& owner, const connection_peer& peer);

  /// Returns after the last response, or when the connection has ended.
  io_task<void> serve();
  /// No request is read after the current one.
  void end_keep_alive() { keep_ = false; }
  /// Withdraws the call that is_waiting().
  void client_gone();
  /// Fails the call that is_waiting(), if any, with an unknown outcome.
  void dispatcher_lost();

  /// Whether a call is waiting for its outcome.
  [[nodiscard]] bool is_waiting() const { return call_ && call_->resume; }
  [[nodiscard]] bool is_revoked_long_poll() const;
  [[nodiscard]] bool is_revoked_stream() const { return streaming_ && access_.is_revoked(); }
  [[nodiscard]] bool is_refused() const { return access_.is_refused(); }
  /// Whether it holds buffers of an account that is over its share.
  [[nodiscard]] bool is_over_share() const { return held_.is_over(); }

 private:
  // Reading and routing (http_exchange.cpp). A coroutine that returns false leaves no client to respond to.
  body_rule body_limit(const http_request& head) override;
  bool charge(std::size_t bytes) override;
  void uncharge();
  void select_dialect();
  io_task<bool> read_request();
  /// Responds to a request that could not be read.
  io_task<void> refuse(problem_type type);
  void refuse_sender();
  /// Waits for the refusal's turn (refusal_pace.hpp).
  io_task<void> await_turn();
  io_task<bool> answer();
  /// For /metrics and the paths below /admin/.
  io_task<void> ask_elsewhere();

  // The dialect's operations (http_exchange_dialect.cpp).
  /// Asks how large the body may be. Also false if the request is refused.
  io_task<bool> ask_limit();
  io_task<bool> ask_dialect();
  /// Runs the operations that follow from the outcome of the first. Leaves no call if one of them is refused.
  io_task<bool> go_on();
  /// As carry_out(), but lists names in ranges if the key has queue patterns.
  io_task<bool> carry_out_all();
  io_task<bool> list_in_ranges();
  /// Submits the call's operation and waits for its outcome.
  io_task<bool> carry_out();

  // Writing (http_exchange_write.cpp).
  /// Gives back the claim of a long poll if its client has closed. True: write no response.
  [[nodiscard]] bool abandon_long_poll();
  void hold_answer();
  /// Refuses the call after it was carried out, if that loses nothing: a read, or a claim, which is undone.
  [[nodiscard]] bool give_up_answer();
  void refuse_for_room();
  /// False if it could not be written whole.
  io_task<bool> write_answer();
  enum class framing : std::uint8_t { length, stream };
  void write_head(std::string& out, bool keep, framing how = framing::length);
  void tell_answered(double seconds, std::size_t bytes_out) const;

  // Event streams (http_exchange_stream.cpp).
  /// Sends the call's outcome as events, then those that follow, until the client goes or the node stops.
  io_task<void> stream();
  io_task<bool> write_events(std::string text, bool last);
  /// Writes no faster than the account's byte rate allows. False: the stream is over.
  io_task<bool> write_paced(std::array<net::const_buffer, 2> parts);

  io_thread& home_;
  connection& connection_;
  const listener_options& listener_;
  http_arena arena_;
  http_request request_;
  std::optional<http_parser> parser_;
  const dialect* dialect_ = nullptr; ///< of the current request, once its headers are read or refused
  request_access access_;
  call_ptr call_;
  http_response answer_;
  std::string_view route_ = "none";
  std::string out_;
  steady_time began_{};
  std::size_t body_read_ = 0;
  buffer_share held_;
  bool keep_ = true;
  bool gone_ = false;      ///< the client has disconnected
  bool streaming_ = false; ///< the response is an event stream, and the last on this connection
};

} // namespace burrow
