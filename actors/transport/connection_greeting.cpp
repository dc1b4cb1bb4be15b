// How a connection begins: TLS, the greetings, and the streams of join questions, which are nothing but a beginning.
#include "actors/transport/connection.hpp"

#include "actors/transport/core.hpp"
#include "actors/transport/tcp.hpp"
#include "actors/transport/tls/tls.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>

namespace burrow::transport {
namespace {

std::string frame_of(std::string_view payload, frame_kind kind) {
  std::string out;
  append_header(out, payload.size(), static_cast<std::uint8_t>(kind), {});
  out += payload;
  return out;
}

/// Waits for the first lookup of the name, if there was none yet. The connection's deadline bounds the wait.
task<void> await_lookup(core& home, const connection& one) {
  steady_timer pause(home.io());
  while (!one.closed()) {
    if (!home.locator().lookup(one.address()).pending()) break;
    error_code ec;
    pause.expires_after(bounds::lookup_poll_every);
    co_await pause.async_wait(net::redirect_error(use, ec));
  }
}

bool has_outlived(const core& home, const hash128& cluster) {
  return std::ranges::count(home.options().outlived, cluster) > 0;
}

/// `tls`: if there is, the other side has a certificate, which must be for its name.
refusal judge_them(const core& home, const greeting& theirs, node_id meant, std::optional<tls_stream>& tls) {
  const auto& them = theirs.who;
  if (tls) {
    const auto names = peer_names(*tls);
    if (std::find(names.begin(), names.end(), them.name) == names.end()) return refusal::certificate;
  }
  // A seed can lead back to this process, for example through a load balancer. That is not a copied data directory.
  const auto& self = home.self();
  const bool is_self = them.node == self.node && them.life == self.life && them.name == self.name;
  if (is_self && theirs.stream == stream_kind::join && self.cluster != hash128{}) return refusal::crossed;
  const auto why = judge(self, theirs, home.standing_of(them), meant);
  return why == refusal::other_cluster && has_outlived(home, them.cluster) ? refusal::recovered : why;
}

void report_if_foreign(const core& home, const connection& call) {
  const auto& caller = call.theirs().who;
  const auto& report = home.options().sinks.foreign_call;
  const bool is_foreign = caller.cluster != hash128{} && caller.cluster != home.self().cluster;
  if (is_foreign && !has_outlived(home, caller.cluster) && report) report(caller, call.address());
}

} // namespace

// (g++ 12 destroys a temporary of an aggregate twice if it is made in the expression of a co_await: greetings are
// encoded in statements of their own.)
task<void> connection::answer_call() {
  tune_socket(socket_.native_handle());
  if (!co_await secure()) co_return;
  auto hello = co_await read_greeting(greeting_step::hello);
  if (!hello) co_return;
  theirs_ = std::move(*hello);
  stream_ = theirs_.stream;
  auto why = judge_them(home_, theirs_, meant_, tls_);
  if (why != refusal::certificate) report_if_foreign(home_, *this);
  if (why == refusal::none) why = home_.called_by(shared_from_this());
  if (why != refusal::none) {
    co_await refuse(why);
    co_return;
  }
  auto welcome = encode_greeting({greeting_step::welcome, home_.self(), stream_, {}, {}, home_.options().versions});
  if (!co_await write_now(std::move(welcome))) co_return;
  const auto go = co_await read_greeting(greeting_step::go);
  if (!go) co_return;
  co_await serve();
}

task<void> connection::call() {
  address_ = host_;
  co_await await_lookup(home_, *this);
  if (closed_) co_return;
  const auto found = home_.locator().lookup(host_);
  if (!found.failure.empty()) co_return close(found.failure);
  const auto endpoints = home_.locator().dial_order(found, port_);
  error_code ec;
  co_await net::async_connect(socket_, endpoints, net::redirect_error(use, ec));
  if (closed_) co_return;
  if (ec) co_return close(ec.message());
  tune_socket(socket_.native_handle());
  if (!co_await secure()) co_return;
  // While we were on the way the other side may have called: it then has our word already.
  if (!home_.may_greet(*this)) co_return close("replaced by an incoming connection", true);
  greeted_ = true;
  auto hello = encode_greeting({greeting_step::hello, home_.self(), stream_, meant_, {}, home_.options().versions});
  if (!co_await write_now(std::move(hello))) co_return;
  auto welcome = co_await read_greeting(greeting_step::welcome);
  if (!welcome) co_return;
  theirs_ = std::move(*welcome);
  if (const auto why = theirs_.stream != stream_ ? refusal::malformed : judge_them(home_, theirs_, meant_, tls_);
      why != refusal::none) {
    co_await refuse(why);
    co_return;
  }
  auto go = encode_greeting({greeting_step::go, {}, {}, {}, {}});
  if (!co_await write_now(std::move(go))) co_return;
  co_await serve();
}

task<void> connection::serve() {
  if (closed_) co_return;
  if (stream_ == stream_kind::join) {
    if (const auto& report = home_.options().sinks.greeted; report) co_return report({theirs_.who, theirs_.versions});
    if (dialed_ && !done_) co_return home_.locator().identified(*this); // a probe has no question
    parser_.allow(bounds::join_bytes_max);
    if (dialed_) co_await put_question();
    else co_await take_question();
    co_return;
  }
  parser_.allow(bounds::frame_bytes_max);
  timed_ = false;
  open_ = true;
  moved_ = began_ = steady_clock::now();
  home_.opened(shared_from_this());
  flush();
  co_await read_frames();
}

task<bool> connection::secure() {
  context_ = home_.tls(); // keeps the context that this connection began with
  if (!context_) co_return true;
  tls_.emplace(socket_, *context_);
  error_code ec;
  const auto side = dialed_ ? net::ssl::stream_base::client : net::ssl::stream_base::server;
  co_await tls_->async_handshake(side, net::redirect_error(use, ec));
  if (ec && !closed_) {
    const auto problem = verify_problem(*tls_);
    // A node that stops, or a port check, hangs up without having shown a certificate.
    const bool hung_up = !dialed_ && (ec == net::ssl::error::stream_truncated || ec == net::error::eof ||
                                      ec == net::error::connection_reset || ec == net::error::broken_pipe);
    if (!hung_up || !problem.empty()) home_.refused(*this, refusal::tls, problem.empty() ? ec.message() : problem);
    close("TLS: " + ec.message());
  }
  co_return !ec && !closed_;
}

task<std::optional<greeting>> connection::read_greeting(greeting_step wanted) {
  frame_parser::parsed one;
  if (!co_await read_frame(one)) co_return std::nullopt;
  auto wrong = refusal::malformed;
  std::optional<greeting> got;
  if (one.kind == greeting_kind) got = decode_greeting(one.bytes, wrong);
  if (got) got->versions = decode_versions(one.shard);
  if (got && got->step == wanted) co_return got;
  if (got && got->step == greeting_step::refused) {
    home_.refused_by(*this, got->why);
    close("refused by the peer: " + std::string(to_string(got->why)), got->why == refusal::crossed);
  } else {
    co_await refuse(wrong);
  }
  co_return std::nullopt;
}

task<void> connection::refuse(refusal why) {
  if (closed_) co_return;
  if (is_fault(why)) home_.refused(*this, why);
  auto words = encode_greeting({greeting_step::refused, {}, {}, {}, why});
  co_await write_now(std::move(words));
  close("refused: " + std::string(to_string(why)), why == refusal::crossed);
}

// ---- join questions ----------------------------------------------------------------------------------------------

task<void> connection::put_question() {
  auto question = frame_of(question_, frame_kind::join);
  if (!co_await write_now(std::move(question))) co_return;
  frame_parser::parsed one;
  if (!co_await read_frame(one)) co_return;
  if (one.kind != static_cast<std::uint8_t>(frame_kind::join)) {
    close("unexpected response type");
    co_return;
  }
  answer_ = std::move(one.bytes);
}

task<void> connection::take_question() {
  asked_ = true;
  deadline_ = steady_clock::now() + home_.options().patience;
  frame_parser::parsed one;
  if (!co_await read_frame(one)) co_return;
  if (one.kind != static_cast<std::uint8_t>(frame_kind::join)) {
    home_.refused(*this, refusal::malformed);
    co_return close("unexpected request type");
  }
  home_.question(shared_from_this(), std::move(one.bytes));
  // The asker says no more: what ends this is our answer, its going away, or the deadline.
  while (co_await read_some()) unread_ = {};
}

void connection::answer(std::string text) {
  if (closed_ || !asked_ || writing_) return;
  if (text.size() > bounds::join_bytes_max) return close("response exceeds the size limit");
  writing_ = true;
  auto bytes = std::make_shared<std::string>(frame_of(text, frame_kind::join));
  auto then = [self = shared_from_this(), bytes](error_code, std::size_t) {
    error_code ec;
    // The end comes behind the answer; the asker closes when it has read it, and the deadline stands behind that.
    self->socket_.shutdown(tcp_socket::shutdown_send, ec);
  };
  if (tls_) net::async_write(*tls_, net::buffer(*bytes), std::move(then));
  else net::async_write(socket_, net::buffer(*bytes), std::move(then));
}

} // namespace burrow::transport
