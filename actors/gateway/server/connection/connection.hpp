// One client connection: its socket, TLS and deadlines, and whether a response reached the client. It moves bytes for
// its http_pipeline, which knows what they mean.
#pragma once

#include "actors/gateway/server/connection/http_pipeline.hpp"
#include "actors/gateway/server/connection/input_buffer.hpp"
#include "actors/gateway/server/tls.hpp"

#include <netinet/tcp.h>

#include <array>

namespace burrow {

class connection final : public std::enable_shared_from_this<connection> {
 public:
  /// `from` outlives the connection. `tls` is null on a listener without TLS. An `overflow` connection is beyond the
  /// limit and is not counted. It gets one response, which is 503 unless the request is for a health route.
  connection(io_thread& home, tcp_socket socket, const listener_options& from, const std::shared_ptr<SSL_CTX>& tls,
             bool overflow);
  ~connection();

  // For the io_thread.
  void start();
  /// Called by the sweep: ends what is past its deadline, and notices clients that are gone.
  void check(steady_time now);
  void close();
  void close_if_idle();
  /// Closes an idle one, which from now on counts no more, or an overflow connection.
  void close_for_room();
  [[nodiscard]] bool is_counted() const { return counted_; }
  /// Something came that was not read yet.
  [[nodiscard]] bool has_input();
  /// The client has not taken all of its answers.
  [[nodiscard]] bool is_taking() const { return taken_ < sent_; }
  [[nodiscard]] http_pipeline& pipeline() { return pipeline_; }

  // For the exchange.
  enum class phase : std::uint8_t { handshake, idle, head, body, busy, writing, leaving };
  /// Enters a phase that has no deadline of its own.
  void enter(phase next);
  void set_deadline(phase now, duration from_now);
  void await_request();
  /// The first byte of a request has arrived. Further calls for the same request change nothing.
  void begin_headers();
  void begin_body();
  /// The whole request has arrived.
  void end_request();
  [[nodiscard]] input_buffer& input() { return input_; }
  /// Appends to input(). False: the connection has ended, or has_timed_out().
  io_task<bool> read_some();
  /// Appends to input() what can be read without waiting, and returns its size. Errors are left for read_some().
  [[nodiscard]] std::size_t read_available();
  /// Whether more than the current request has probably arrived. Costs no system call.
  [[nodiscard]] bool is_client_ahead() const { return !input_.unread().empty() || more_to_read_; }
  /// False if not all could be written.
  io_task<bool> write_all(std::array<net::const_buffer, 2> parts);
  [[nodiscard]] bool has_timed_out() const { return timed_out_; }
  [[nodiscard]] bool is_closed() const { return closed_; }
  /// False once either side has closed.
  [[nodiscard]] bool is_established() { return tcp_state() == TCP_ESTABLISHED; }
  /// Tells the exchange if the client disconnects while the call waits.
  void watch_client(const client_call_ptr& waiting);
  void stop_watching();
  /// Ends the connection, but leaves its socket open for the caller. Negative if it is closed already.
  [[nodiscard]] int release_socket();
  /// Called after the response to a claim was handed to the kernel, completely or not. The claim is given back only if
  /// that response certainly did not reach the client.
  void track_claim(client_call_ptr claim, bool written);

 private:
  using error_code = boost::system::error_code;
  /// Clients are told how long an idle connection stays open: what they send at the last moment still comes in time.
  static constexpr duration idle_grace{2000};

  io_task<void> run();
  // With TLS (connection_tls.cpp).
  io_task<bool> shake_hands();
  io_task<std::size_t> read_tls(net::mutable_buffer into, error_code& ec);
  io_task<std::size_t> write_tls(net::const_buffer from, error_code& ec);
  io_task<void> wait_for(tls_session::waits what, error_code& ec);

  /// Ends the connection so that the client gets all of the last answer.
  io_task<void> leave();
  /// Notes how much the client has taken; false: nothing for too long.
  [[nodiscard]] bool keeps_taking(steady_time now);
  /// Gives up a client that does not read: what it has not taken yet is thrown away.
  void cut();
  void end();
  /// Finds out why the socket became readable during a long poll.
  void inspect_input(const client_call_ptr& waiting);
  [[nodiscard]] int tcp_state(); ///< TCP_ESTABLISHED, or that somebody has closed

  io_thread& home_;
  tcp_socket socket_;
  std::optional<tls_session> tls_;
  connection_peer peer_;
  input_buffer input_;
  steady_time deadline_{}, body_until_{}, taking_until_{};
  /// Bytes of all answers so far; what of them the socket has, and what the client's side has acknowledged.
  std::uint64_t sent_ = 0, written_ = 0, taken_ = 0;
  client_call_ptr claim_;              ///< whose response the kernel may not have sent yet
  std::list<connection*> place_{this}; ///< its node is in the thread's list while the connection is idle
  const std::list<connection*>::iterator node_ = place_.begin();
  phase phase_ = phase::busy;
  bool timed_out_ = false, watching_ = false, data_ahead_ = false, closed_ = false;
  bool counted_ = true;
  bool more_to_read_ = false;           ///< the last read filled its buffer or, with TLS, did not have to wait
  bool finished_ = false;               ///< our side: nothing more will be sent
  bool ended_ = false, broken_ = false; ///< the client's side; the connection
  http_pipeline pipeline_;              ///< last, because it refers to the members above
};

} // namespace burrow
