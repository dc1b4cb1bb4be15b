#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/text/json_write.hpp"
#include "actors/gateway/access/origin.hpp"
#include "actors/gateway/router/dispatcher.hpp"
#include "actors/gateway/server/connection/suspend.hpp"
#include "cluster/base/limits.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace burrow {
namespace {

constexpr std::size_t buffer_small = 4 * limits::kib, buffer_large = 64 * limits::kib;

bool is_visible_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7F; });
}

} // namespace

connection::connection(io_thread& home, tcp_socket socket, const listener_options& from,
                       const std::shared_ptr<SSL_CTX>& tls)
    : home_(home)
    , socket_(std::move(socket))
    , admin_(from.admin)
    , sqs_(from.sqs)
    , held_(home.shared().buffers) {
  if (tls) tls_.emplace(tls, socket_.native_handle());
  set_deadline(phase::idle, home_.shared().options.idle_max); // a sweep may come before the first read
}

connection::~connection() {
  enter(phase::busy);
  home_.forget(this);
}

void connection::start() {
  error_code ec;
  socket_.set_option(net::ip::tcp::no_delay{true}, ec);
  socket_.non_blocking(true, ec);
  const auto from = socket_.remote_endpoint(ec);
  if (!ec) client_ = from.address().to_string();
  if (home_.shared().options.proxies.has(client_)) proxy_ = client_;
  if (const auto at = socket_.local_endpoint(ec); !ec) {
    near_ = from.address().is_loopback() || from.address() == at.address();
    if (at.address().is_loopback())
      loopback_ = is_listener({at.address().to_string(), at.port(), admin_}, home_.shared().options.listeners);
  }
  net::co_spawn(socket_.get_executor(), [self = shared_from_this()]() -> task<void> { co_await self->run(); },
                net::detached);
}

void connection::dispatcher_lost() {
  if (!call_ || !call_->resume) return;
  call_->outcome = std::make_shared<operation_result>();
  std::exchange(call_->resume, nullptr)->go();
}

// ---- reading ----------------------------------------------------------------------------------------------------

bool connection::charge(std::size_t bytes) {
  body_read_ += bytes;
  // A small body passes whatever others hold back, or a few large ones would shut everybody out.
  return body_read_ <= limits::http_uncharged_bytes || held_.take(payer(), bytes);
}

void connection::uncharge() {
  held_.release();
  body_read_ = 0;
}

void connection::make_room() {
  if (from_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + from_, to_ - from_);
    to_ -= from_;
    from_ = 0;
  }
  // A body is read in large pieces; reads that follow a small buffer's spare room cost ten times as much.
  const bool large = phase_ == phase::body || phase_ == phase::leaving;
  const std::size_t wanted = large ? buffer_large : to_ == buffer_.size() ? buffer_.size() * 2 : 0;
  buffer_.resize(std::min(std::max({buffer_.size(), wanted, buffer_small}), buffer_large));
}

void connection::shrink() {
  if (buffer_.size() > buffer_small && to_ - from_ < buffer_small) {
    std::vector<char> small(buffer_small);
    std::copy(buffer_.begin() + static_cast<std::ptrdiff_t>(from_), buffer_.begin() + static_cast<std::ptrdiff_t>(to_),
              small.begin());
    to_ -= from_;
    from_ = 0;
    buffer_ = std::move(small);
  }
  for (auto* text : {&out_, &answer_.body, &request_.body})
    if (text->capacity() > buffer_large) std::string{}.swap(*text); // an assignment would keep the memory
}

connection::task<bool> connection::read_some() {
  make_room();
  error_code ec;
  std::size_t n = 0;
  const auto into = net::buffer(buffer_.data() + to_, buffer_.size() - to_);
  buffer_[to_] = '\0'; // for has_input()
  if (tls_)
    n = co_await read_tls(into, ec);
  else
    n = co_await socket_.async_read_some(into, net::redirect_error(use, ec));
  if (ec) {
    ended_ = ec == net::error::eof;
    broken_ = !ended_ && ec != net::error::operation_aborted;
    co_return false;
  }
  to_ += n;
  co_return true;
}

connection::task<bool> connection::read_request() {
  parser_.emplace(static_cast<parser_host&>(*this), arena_, request_);
  rate_.clear();
  bool continued = false;
  if (from_ == to_) shrink();
  set_deadline(phase::idle, home_.shared().options.idle_max + idle_grace);
  for (;;) {
    const bool in_head = !parser_->head_done();
    from_ += parser_->feed({buffer_.data() + from_, to_ - from_});
    // Empty lines begin no request, so a client that sent some after its last one has its idle time all the same. Half
    // of one does: it would be input for ever.
    const bool begun = parser_->begun() || from_ < to_;
    if (phase_ == phase::idle && begun) set_deadline(phase::head, limits::http_head_time_max);
    if (const auto why = parser_->refused()) {
      co_await refuse(*why);
      co_return false;
    }
    if (in_head && parser_->head_done() && !admit() && !parser_->done() && !drops_body()) {
      // A stranger's body is not read: what of it has come is dropped with the connection.
      keep_ = false;
      co_return true;
    }
    if (parser_->done() && !in_head) admit_again();
    if (parser_->done()) co_return true;
    if (in_head && parser_->head_done()) {
      body_until_ = std::chrono::steady_clock::now() + limits::http_body_time_max;
      set_deadline(phase::body, limits::http_body_pause_max);
    }
    if (parser_->wants_limit()) {
      if (!co_await ask_limit()) co_return false;
      continue;
    }
    if (parser_->wants_continue() && !continued) {
      continued = true;
      static constexpr std::string_view interim = "HTTP/1.1 100 Continue\r\n\r\n";
      if (!co_await write_all({net::buffer(interim.data(), interim.size()), net::const_buffer{}})) co_return false;
      set_deadline(phase::body, limits::http_body_pause_max);
    }
    if (to_ - from_ == buffer_large) { // no line of a head or chunk is so long
      co_await refuse(problem_type::headers_too_large);
      co_return false;
    }
    if (!co_await read_some()) {
      if (timed_out_) co_await refuse(problem_type::request_timeout);
      co_return false;
    }
    if (phase_ == phase::body) set_deadline(phase::body, limits::http_body_pause_max);
  }
}

connection::task<void> connection::refuse(problem_type type) {
  using reason = gateway_metrics::reason;
  home_.shared().metrics.refused(type == problem_type::request_timeout ? reason::too_slow
                                 : type == problem_type::overloaded    ? reason::buffers
                                 : type == problem_type::bad_request   ? reason::malformed : reason::too_large);
  if (!parser_->head_done()) request_.fields.clear();
  take_origin(); // a proxy's last request was perhaps another client's
  take_request_id();
  route_ = "malformed";
  began_ = std::chrono::steady_clock::now();
  problem why{type, {}, {}};
  const bool large = type == problem_type::body_too_large || type == problem_type::request_too_large;
  if (large && parser_->refused())
    why.detail = "At most " + std::to_string(parser_->body_bytes_max()) + " bytes are taken here.";
  answer_ = dialect().refuse(request_, why);
  keep_ = false;
  co_await write_answer();
}

// ---- answering --------------------------------------------------------------------------------------------------

connection::task<void> connection::run() {
  const auto self = shared_from_this();
  if (tls_) {
    const bool safe = co_await shake_hands();
    if (!safe) keep_ = false;
  }
  // (g++ 12 evaluates a co_await behind && in a condition whatever stands before it: it has a statement of its own.)
  while (keep_ && !closed_) {
    if (!co_await read_request()) break;
    began_ = std::chrono::steady_clock::now();
    enter(phase::busy);
    claim_.reset(); // who asks again has the last answer, or does not wait for it
    if (!parser_->keeps_alive()) keep_ = false;
    take_request_id();
    take_origin();
    if (!co_await answer()) break;
    if (is_refused()) co_await await_turn();
    if (call_ && call_->made.streams && answer_.status == 200) {
      co_await stream();
      break;
    }
    if (abandon_long_poll()) break;
    hold_answer();
    if (answer_.close || home_.shared().draining) keep_ = false;
    const bool whole = co_await write_answer();
    if (call_ && is_claim(*call_->made.what)) track_claim(whole);
    call_.reset();
    uncharge();
    if (!whole) break;
  }
  co_await leave();
}

void connection::take_request_id() {
  const auto sent = request_.field("x-request-id");
  const bool good = !sent.empty() && sent.size() <= 128 && is_visible_ascii(sent);
  request_.request_id = good ? std::string{sent} : home_.new_request_id();
}

connection::task<bool> connection::answer() {
  if (is_refused()) {
    refuse_sender();
    co_return true;
  }
  const bool may_change = !is_safe(request_.method) || dialect().acts_on_get();
  if (const auto why = refused_page(request_, may_change, home_.shared().options.names)) {
    route_ = "none";
    answer_ = dialect().refuse(request_, *why);
    co_return true;
  }
  if (answer_here()) co_return true;
  if (is_of_admin(request_.path) || request_.path == "/metrics") {
    co_await ask_elsewhere();
    co_return true;
  }
  co_return co_await ask_dialect();
}

bool connection::answer_here() {
  if (asks_for_page(request_, pages())) {
    route_ = "document";
    answer_ = page_response(request_, pages());
    return true;
  }
  const bool live = request_.path == "/healthz/live", ready = request_.path == "/healthz/ready";
  if (!live && !ready) return false;
  route_ = "health";
  answer_ = {};
  if (request_.method != http_method::get && request_.method != http_method::head) {
    answer_ = problem_response(request_, {problem_type::method_not_allowed, {}, {}});
    answer_.fields.emplace_back("Allow", "GET, HEAD");
    return true;
  }
  if (ready) answer_readiness();
  else answer_.body = "live\n";
  if (answer_.status == 200) answer_.fields.emplace_back("Content-Type", "text/plain; charset=utf-8");
  answer_.fields.emplace_back("Cache-Control", "no-store");
  return true;
}

void connection::answer_readiness() {
  auto& shared = home_.shared();
  const std::lock_guard lock{shared.mutex};
  if (!shared.draining && shared.not_ready.empty()) {
    answer_.body = "ready\n";
    return;
  }
  // Anybody may ask, so where identity is on only those are told what is wrong who may see the status.
  if (home_.gate().admit(request_, {identity::right::watch, {}, {}, false}).why != identity::refusal::none) {
    answer_ =
        problem_response(request_, {shared.draining ? problem_type::draining : problem_type::unavailable, {}, {}});
    return;
  }
  problem why{shared.draining ? problem_type::draining : problem_type::unavailable, {}, ", \"reasons\": ["};
  for (const auto& reason : shared.not_ready) {
    if (!why.members.ends_with('[')) why.members += ", ";
    json_string(why.members, reason);
    why.detail += (why.detail.empty() ? "" : "; ") + reason;
  }
  why.members += "]";
  answer_ = problem_response(request_, why);
}

connection::task<void> connection::ask_elsewhere() {
  auto& shared = home_.shared();
  const bool metrics = request_.path == "/metrics";
  route_ = metrics ? "metrics" : "admin";
  const bool served =
      admin_ || (metrics ? shared.options.public_metrics : home_.gate().account_right(request_).has_value());
  if (!served || (!metrics && !shared.options.admin)) {
    answer_ = problem_response(request_, {problem_type::not_found, metrics ? "" : shared.where_admin_is(request_), {}});
    co_return;
  }
  if (metrics && request_.method != http_method::get && request_.method != http_method::head) {
    answer_ = problem_response(request_, {problem_type::method_not_allowed, {}, {}});
    answer_.fields.emplace_back("Allow", "GET, HEAD");
    co_return;
  }
  if (!metrics) take_viewer();
  co_await suspend([this, metrics, &shared](std::unique_ptr<resumer> resume) {
    const std::shared_ptr<resumer> kept{std::move(resume)};
    auto hand_back = [this, self = shared_from_this(), kept](http_response r) {
      net::post(home_.io(), [this, self, kept, made = std::move(r)]() mutable {
        answer_ = std::move(made);
        kept->go();
      });
    };
    if (!metrics) return shared.options.admin(request_, std::move(hand_back));
    net::post(shared.background, [hand_back = std::move(hand_back), &shared] {
      hand_back({200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}, shared.metrics.page(), false});
    });
  });
}

connection::task<bool> connection::ask_dialect() {
  while (signature_ && signature_->hash_some(request_)) {
    co_await suspend([this](std::unique_ptr<resumer> resume) { home_.yield(std::move(resume)); });
    if (closed_) co_return false;
  }
  if (signature_ && !know_signer()) co_return true;
  call_ = std::make_shared<call>();
  call_->made = dialect().begin(request_);
  route_ = call_->made.route;
  if (call_->made.answer) {
    answer_ = std::move(*call_->made.answer);
    call_.reset();
    co_return true;
  }
  if (call_->made.needs && home_.gate().rehearses()) rehearse_signer();
  if (!bound_by_credential()) {
    refuse_sender();
    call_.reset();
    co_return true;
  }
  auto& buffers = home_.shared().buffers;
  const auto account = payer();
  auto& what = *call_->made.what;
  // Nothing is taken for a client that lets its account's answers lie.
  if (what.want_bodies && buffers.is_full(account)) {
    refuse_for_room();
    call_.reset();
    co_return true;
  }
  std::optional<removal_share> removal;
  if (auto* take = std::get_if<queue::take>(&what.what);
      take != nullptr && what.want_bodies && take->action == queue::take_action::remove) {
    removal.emplace(buffers, account);
    const auto most = removal->bytes_max();
    take->bytes_max = take->bytes_max == 0 ? most : std::min<std::uint64_t>(take->bytes_max, most);
  }
  bool there = co_await carry_out_all();
  if (there) there = co_await go_on();
  if (!there) co_return false; // the outcome may be under way: it is not ours to look at
  if (!call_) co_return true;
  // Many may have been under way when the room ran out: no answer is made that could only be thrown away.
  if (call_->made.what->want_bodies && buffers.is_full(account) && give_up_answer()) co_return true;
  answer_ = dialect().finish(request_, call_->made, *call_->outcome);
  if (!call_->made.streams) std::vector<shared_bytes>{}.swap(call_->outcome->bodies); // they are in the answer
  co_return true;
}

} // namespace burrow
