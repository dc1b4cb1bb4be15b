// One client connection: reads requests, has them answered one after the other, writes the answers. Owns the socket and
// the deadlines; knows nothing of what a request means (dialect) or who carries it out (dispatcher).
#pragma once

#include "actors/gateway/server/http_parser.hpp"
#include "actors/gateway/server/io_thread.hpp"
#include "actors/gateway/access/rated_request.hpp"
#include "actors/gateway/server/tls.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <array>

namespace burrow {

class connection final : public std::enable_shared_from_this<connection>, private parser_host {
 public:
  /// `tls` is null on a listener without.
  connection(io_thread& home, tcp_socket socket, const listener_options& from, const std::shared_ptr<SSL_CTX>& tls);
  ~connection() override;

  void start();
  /// Called by the sweep: ends what is past its deadline, and notices clients that are gone.
  void check(steady_time now);
  void close();
  void close_if_idle();
  /// Closes an idle one, which from now on counts no more.
  void close_for_room();
  [[nodiscard]] bool is_counted() const { return counted_; }
  /// Something came that was not read yet.
  [[nodiscard]] bool has_input();
  /// The client has not taken all of its answers.
  [[nodiscard]] bool is_taking() const { return taken_ < sent_; }
  /// The dispatcher ended: what it had under way is unknown.
  void dispatcher_lost();

 private:
  template <class T>
  using task = net::awaitable<T, io_executor>;
  using error_code = boost::system::error_code;
  static constexpr net::use_awaitable_t<io_executor> use{};
  /// Clients are told how long an idle connection stays open: what they send at the last moment still comes in time.
  static constexpr duration idle_grace{2000};
  enum class phase : std::uint8_t { idle, head, body, busy, writing, leaving };

  body_rule body_limit(const http_request& head) override;
  bool charge(std::size_t bytes) override;
  void uncharge();
  void hold_answer();
  /// Refuses the call after it was carried out, if that loses nothing: a read, or a claim, which is undone.
  [[nodiscard]] bool give_up_answer();
  void refuse_for_room();

  task<void> run();
  // With TLS (connection_tls.cpp).
  task<bool> shake_hands();
  task<std::size_t> read_tls(net::mutable_buffer into, error_code& ec);
  task<std::size_t> write_tls(net::const_buffer from, error_code& ec);
  task<void> wait_for(tls_session::waits what, error_code& ec);
  task<bool> read_request();
  task<bool> read_some();
  void make_room();
  void shrink();
  task<void> refuse(problem_type type);
  /// The head is read: whether its sender may do this. False: answer() says why not.
  [[nodiscard]] bool admit();
  /// Checks the credential of an unsigned request against the current keys and tenants, and sets admitted_.
  void check_credential(const identity::demand& what);
  /// Repeats the check of admit() for a body that arrived after its headers. A failure shows in is_refused().
  void admit_again();
  /// False: its account is over a rate.
  [[nodiscard]] bool take_of_rates(const identity::demand& what);
  /// For whoever answers below /admin/ on a public listener.
  void take_viewer();
  /// The dashboard's files, as this listener has them.
  [[nodiscard]] std::span<const page_file> pages() const;
  void refuse_sender();
  [[nodiscard]] bool is_refused() const { return admitted_.why != identity::refusal::none || rate_.is_refused(); }
  /// Waits for the refusal's turn (refusal_pace.hpp).
  task<void> await_turn();
  /// Whether to read the body of a refused request, and drop it.
  [[nodiscard]] bool drops_body() const;
  void take_origin();
  void tell_limits(operation& what) const;
  /// What the credential bounds beside the path. False: it is refused.
  [[nodiscard]] bool bound_by_credential();
  /// Removes from the call's outcome what it shows of queues outside the key's patterns.
  void filter_outcome();
  task<bool> list_in_ranges();
  /// Whether the head's signature may be good. False: it is refused.
  [[nodiscard]] bool may_be_signed();
  /// Who signed the request, all of which is there. False: it is refused.
  [[nodiscard]] bool know_signer();
  /// While identity is prepared: counts a signed request that would be refused.
  void rehearse_signer();
  /// Ends the connection so that the client gets all of the last answer.
  task<void> leave();
  /// False: there is nobody to answer.
  task<bool> answer();
  task<bool> ask_dialect();
  /// The operations that follow from the outcome of the first. False: the client is gone. Without a call: refused.
  task<bool> go_on();
  /// As carry_out(); a list of names in parts if the credential knows only some.
  task<bool> carry_out_all();
  [[nodiscard]] bool answer_by_recent();
  void note_settings();
  void note_taker() const;
  /// The dialect of the request under way.
  [[nodiscard]] const burrow::dialect& dialect() const { return home_.dialect(request_); }
  /// The account for which large requests and answers are counted.
  [[nodiscard]] std::string_view payer() const;
  /// Has the call's operation carried out. False: the client is gone.
  task<bool> carry_out();
  /// For what no queue does alone.
  void ask_node();
  /// Sends the call's outcome as events, then those that follow, until the client goes or the node stops.
  task<void> stream();
  task<bool> write_events(std::string text, bool last);
  /// Writes no faster than the account's byte rate allows. False: the stream is over.
  task<bool> write_paced(std::array<net::const_buffer, 2> parts);
  /// Whether the credential of the current request has stopped being valid.
  [[nodiscard]] bool is_revoked() const;
  /// Asks how large the body may be whose head was read. False: it is refused, or there is nobody to answer.
  task<bool> ask_limit();
  task<void> ask_elsewhere();
  [[nodiscard]] bool answer_here();
  void answer_readiness();
  void take_request_id();
  /// False if it could not be written whole.
  task<bool> write_answer();
  task<bool> write_all(std::array<net::const_buffer, 2> parts);
  enum class framing : std::uint8_t { length, stream };
  void write_head(std::string& out, bool keep, framing how = framing::length) const;
  void tell_answered(double seconds, std::size_t bytes_out) const;
  void note_refusal() const;
  void enter(phase next);
  void set_deadline(phase now, duration from_now);
  /// Notes how much the client has taken; false: nothing for too long.
  [[nodiscard]] bool keeps_taking(steady_time now);
  /// Gives up a client that does not read: what it has not taken yet is thrown away.
  void cut();
  void end();

  // A claim is given back only if its response certainly did not reach the client (connection_close.cpp).
  /// Gives back the claim of a long poll if its client has closed. True: write no response.
  [[nodiscard]] bool abandon_long_poll();
  /// Called after the response to the current claim was handed to the kernel, completely or not.
  void track_claim(bool written);
  /// Whether the kernel holds bytes of the last response that it has not transmitted even once.
  [[nodiscard]] bool has_unsent_bytes();

  void watch_client();
  /// Finds out why the socket became readable during a long poll.
  void inspect_input();
  void client_gone();
  [[nodiscard]] int tcp_state(); ///< TCP_ESTABLISHED, or that somebody has closed

  io_thread& home_;
  tcp_socket socket_;
  std::optional<tls_session> tls_;
  const bool admin_, sqs_; ///< what the listener is for
  bool loopback_ = false;  ///< came in on a listener that only this machine reaches
  bool near_ = false;      ///< the client is on this machine
  http_arena arena_;
  http_request request_;
  std::optional<http_parser> parser_;
  http_response answer_;
  std::string_view route_ = "none";
  identity::verdict admitted_;                      ///< of the request under way
  identity::right needed_ = identity::right::known; ///< likewise: what it takes to send it
  std::unique_ptr<request_signature> signature_;    ///< likewise; null: none is asked for
  signing_secret secret_;                           ///< of the key that it names, until it was checked
  rated_request rate_;                              ///< likewise
  call_ptr call_;
  std::vector<char> buffer_;
  std::size_t from_ = 0, to_ = 0; ///< what of buffer_ is read and not used up
  std::string out_;
  std::string client_, proxy_; ///< addresses: where the request began; who passed it on, if its word counts for that
  steady_time deadline_{}, began_{}, body_until_{}, taking_until_{};
  std::size_t body_read_ = 0;
  buffer_share held_;
  /// Bytes of all answers so far; what of them the socket has, and what the client's side has acknowledged.
  std::uint64_t sent_ = 0, written_ = 0, taken_ = 0;
  call_ptr claim_;                     ///< whose response the kernel may not have sent yet
  std::list<connection*> place_{this}; ///< its node is in the thread's list while the connection is idle
  const std::list<connection*>::iterator node_ = place_.begin();
  phase phase_ = phase::busy;
  bool keep_ = true, timed_out_ = false, watching_ = false, data_ahead_ = false, closed_ = false;
  bool gone_ = false; ///< the client: there is nobody to answer
  bool counted_ = true;
  bool streaming_ = false;              ///< the response is an event stream, and the last on this connection
  bool finished_ = false;               ///< our side: nothing more will be sent
  bool ended_ = false, broken_ = false; ///< the client's side; the connection
};

} // namespace burrow
