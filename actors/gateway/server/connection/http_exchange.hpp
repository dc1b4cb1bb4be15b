// One request at a time: parses it, has it checked (request_access), runs the operations that its dialect plans
// (call_runner), and writes the response. Its http_pipeline reuses it, and keeps it while its coroutines run.
#pragma once

#include "actors/gateway/server/connection/call_runner.hpp"
#include "actors/gateway/server/connection/request_access.hpp"
#include "actors/gateway/server/connection/response_room.hpp"
#include "actors/gateway/server/connection/suspend.hpp"
#include "actors/gateway/server/http_parser.hpp"

#include <array>
#include <optional>
#include <string>

namespace burrow {

class http_exchange final : private parser_host {
 public:
  http_exchange(io_thread& home, connection& owner, const connection_peer& peer);

  /// Serves one request, or continues the one that was read ahead. False: the connection cannot be used any more.
  io_task<bool> serve();
  [[nodiscard]] bool keeps_alive() const { return keep_; }
  /// No request is read after the current one.
  void end_keep_alive() { keep_ = false; }
  [[nodiscard]] call_runner& calls() { return calls_; }
  [[nodiscard]] response_room& room() { return room_; }

  [[nodiscard]] bool is_revoked_stream() const { return streaming_ && access_.is_revoked(); }
  [[nodiscard]] bool is_refused() const { return access_.is_refused(); }
  /// Whether it holds buffers of an account that is over its share.
  [[nodiscard]] bool is_over_share() const { return held_.is_over(); }

  // For a request that has arrived behind the one being served. None of these waits or writes to the socket.
  enum class ahead : std::uint8_t {
    incomplete,
    complete, ///< and admitted
    deferred, ///< only serve() can continue: it is refused, or has to wait for something other than input
  };
  /// Parses as much of the request as the connection's input holds.
  [[nodiscard]] ahead read_ahead();
  /// Adds the items of a complete request to `first`, and returns their number. 0: it has to wait for serve().
  [[nodiscard]] std::size_t merge_ahead(operation& first);
  void finish_merged(operation_result outcome);
  /// Appends the whole response, and records it in metrics and logs.
  void append_response(std::string& out, bool keep);

 private:
  // Reading and routing (http_exchange.cpp). A coroutine that returns false leaves no client to respond to.
  body_rule body_limit(const http_request& head) override;
  bool charge(std::size_t bytes) override;
  void uncharge();
  void select_dialect();
  void begin_request();
  /// Admits or refuses the request once its headers are complete. True: this call did so.
  bool check_headers();
  io_task<bool> read_request();
  /// Notes what the response needs to know about a complete request.
  void accept_request();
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
  /// Asks the dialect what the request means, unless that was done ahead.
  void plan_call();
  /// Plans the request and runs it. Sets `missing_bytes_` if it can be run again when there is room.
  io_task<bool> run_request();
  /// Runs the authorized plan, and creates the response.
  io_task<bool> run_plan();
  /// Follows the steps from the outcome of the first operation to the response. Leaves no call after a refusal.
  io_task<bool> follow_steps();

  // Writing (http_exchange_write.cpp).
  void hold_answer();
  /// Drops the call's outcome, if that loses nothing: a read, or a claim, which is undone. `bytes` is what it needs.
  [[nodiscard]] bool give_up_answer(std::size_t bytes);
  void refuse_for_room();
  /// False if it could not be written whole.
  io_task<bool> write_answer();
  enum class framing : std::uint8_t { length, stream };
  /// Appends the headers, and records the response in metrics and logs. Returns the size of the body to send.
  [[nodiscard]] std::size_t begin_response(std::string& out, bool keep);
  void write_head(std::string& out, bool keep, framing how = framing::length);
  void tell_answered(double seconds, std::size_t bytes_out) const;

  // Event streams (http_exchange_stream.cpp).
  /// Sends the call's outcome as events, then those that follow, until the client goes or the node stops.
  io_task<void> stream();

  io_thread& home_;
  connection& connection_;
  const listener_options& listener_;
  http_arena arena_;
  http_request request_;
  std::optional<http_parser> parser_;
  const dialect* dialect_ = nullptr; ///< of the current request, once its headers are read or refused
  request_access access_;
  client_call_ptr call_;
  call_runner calls_;
  http_response answer_;
  std::string_view route_ = "none";
  std::string out_;
  steady_time began_{};
  std::size_t body_read_ = 0;
  buffer_share held_;
  response_room room_;
  std::size_t missing_bytes_ = 0; ///< of the outcome that was given up; 0 = the request is not to be run again
  bool is_repeatable_ = false;    ///< the request has changed nothing before its current operation
  const bool is_overflow_;        ///< the connection serves one health probe, and nothing else
  bool keep_ = true;
  bool is_ahead_ = false; ///< read_ahead() has begun the request
  bool headers_checked_ = false;
  bool streaming_ = false; ///< the response is an event stream, and the last on this connection
};

} // namespace burrow
