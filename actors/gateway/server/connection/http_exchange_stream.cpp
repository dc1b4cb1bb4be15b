// The part of an exchange that sends a stream of events. A page of a queue is read when the one before it is written,
// so a client that reads slowly makes the node keep one page, and one that does not read is closed like any other.
#include "actors/gateway/server/connection/connection.hpp"

#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

namespace burrow {
namespace {

/// How many streams are open.
class open_stream {
 public:
  explicit open_stream(gateway_metrics& metrics)
      : metrics_(metrics) {
    metrics_.streams(1);
  }
  ~open_stream() { metrics_.streams(-1); }
  open_stream(const open_stream&) = delete;
  open_stream& operator=(const open_stream&) = delete;

 private:
  gateway_metrics& metrics_;
};

constexpr std::string_view comment = ":\n\n";
/// How long a stream that has used its part of the byte rate waits before it asks for more.
constexpr std::chrono::milliseconds stream_rate_pause{100};

/// Reads and writes the pages of one stream. All members outlive it.
struct page_pump {
  io_thread& home;
  connection& client;
  request_access& access;
  call_runner& calls;
  response_room& room;
  std::string_view account;
  bool is_chunked;

  /// Replaces the call with one for the next page. Its outcome is an error if no room was found for that in time.
  io_task<bool> read(client_call_ptr& call) const;
  io_task<bool> write(std::string text, bool is_last) const;
  /// Writes no faster than the account's byte rate allows. False: the stream is over.
  io_task<bool> write_paced(std::array<net::const_buffer, 2> parts) const;
};

void renew_call(client_call_ptr& call) {
  auto next = std::make_shared<client_call>();
  next->plan = std::move(call->plan);
  call = std::move(next);
}

/// Any error ends a stream, and its client continues after its last event.
void drop_page(client_call& call) {
  call.outcome = std::make_shared<operation_result>();
  call.plan.operation = std::make_shared<operation>(*call.plan.operation);
  call.plan.operation->wait = duration{0}; // the repeated read must not keep its room while the queue is empty
}

io_task<bool> page_pump::read(client_call_ptr& call) const {
  bool has_room = true;
  while (has_room) { // room.wait() has one deadline for all rounds
    renew_call(call);
    const bool is_connected = co_await calls.carry_out();
    if (!is_connected) co_return false;
    const auto bytes = expected_response_bytes(*call->outcome);
    if (room.hold(account, bytes)) break;
    calls.forget_messages();
    drop_page(*call);
    has_room = co_await room.wait(account, bytes);
  }
  co_return !client.is_closed();
}

io_task<bool> page_pump::write(std::string text, bool is_last) const {
  std::string head;
  if (is_chunked && !text.empty()) {
    head = fmt::format("{:x}\r\n", text.size());
    text += "\r\n";
  }
  if (is_chunked && is_last) text += "0\r\n\r\n";
  room.hold_anyway(account, text.size());
  const bool written = co_await write_paced({net::buffer(head), net::buffer(text)});
  room.release();
  co_return written;
}

io_task<bool> page_pump::write_paced(std::array<net::const_buffer, 2> parts) const {
  for (;;) {
    if (client.is_closed()) co_return false;
    if (access.is_revoked()) {
      client.close();
      co_return false;
    }
    const auto wanted = parts[0].size() + parts[1].size();
    const auto allowed = access.take_stream_bytes(wanted);
    const std::array<net::const_buffer, 2> slice{net::buffer(parts[0], allowed),
                                                 net::buffer(parts[1], allowed - std::min(allowed, parts[0].size()))};
    const bool written = co_await client.write_all(slice);
    if (!written || allowed == wanted) co_return written;
    if (home.shared().draining) co_return false; // the client resumes after its last complete event
    parts[0] += slice[0].size();
    parts[1] += slice[1].size();
    boost::system::error_code ec;
    steady_timer pause{home.io(), stream_rate_pause};
    co_await pause.async_wait(net::redirect_error(use_io_task, ec));
  }
}

} // namespace

io_task<void> http_exchange::stream() {
  auto& shared = home_.shared();
  const open_stream counted{shared.metrics};
  keep_ = false;
  streaming_ = true;
  out_.clear();
  write_head(out_, false, framing::stream);
  const auto seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count();
  shared.metrics.answered("stream", answer_.status, seconds, arena_.text.size() + body_read_, out_.size());
  calls_.charge_traffic(*dialect_, answer_.status, 1, arena_.text.size() + body_read_, out_.size());
  const bool begun = co_await connection_.write_all({net::buffer(out_), net::const_buffer{}});
  if (!begun) co_return;
  const page_pump pages{home_, connection_, access_, calls_, room_, access_.payer(*dialect_), !parser_->is_http_1_0()};
  // A comment at once, for those who wait for a first byte.
  auto written_at = std::chrono::steady_clock::now() - limits::stream_comment_every;
  for (;;) {
    auto page = call_->plan.next_events(call_->plan.operation, *call_->outcome);
    const auto silent = std::chrono::steady_clock::now() - written_at;
    if (page.text.empty() && silent >= limits::stream_comment_every) page.text = comment;
    if (!page.text.empty()) written_at = std::chrono::steady_clock::now();
    const bool last = page.last || shared.draining;
    call_->outcome.reset(); // a slow client must not keep the bodies twice
    shared.metrics.events(page.events, page.text.size());
    calls_.charge_traffic(*dialect_, answer_.status, 0, 0, page.text.size());
    const bool written = co_await pages.write(std::move(page.text), last);
    if (!written || last) co_return;
    const auto quiet = std::chrono::duration_cast<duration>(std::chrono::steady_clock::now() - written_at);
    call_->plan.operation->wait = std::max(limits::stream_comment_every - quiet, duration{1});
    const bool there = co_await pages.read(call_);
    if (!there) co_return;
  }
}

} // namespace burrow
