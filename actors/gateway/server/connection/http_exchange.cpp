// Reads a request, and decides who responds to it.
#include "actors/gateway/server/connection/http_exchange.hpp"

#include "actors/gateway/access/origin.hpp"
#include "actors/dispatch/dispatcher.hpp"
#include "actors/gateway/server/connection/connection.hpp"
#include "actors/gateway/server/connection/health.hpp"
#include "actors/gateway/server/connection/merged_operation.hpp"
#include "cluster/base/limits.hpp"

#include <boost/asio/redirect_error.hpp>

#include <tuple>
#include <utility>

namespace burrow {
namespace {

bool is_visible_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7F; });
}

void take_request_id(http_request& request, io_thread& home) {
  const auto sent = request.field("x-request-id");
  const bool good = !sent.empty() && sent.size() <= 128 && is_visible_ascii(sent);
  request.request_id = good ? std::string{sent} : home.new_request_id();
}

/// Whether to read and discard the body of a refused request. A small one costs less than a new connection.
bool drops_body(const http_request& head, const http_parser& parser) {
  const auto size = body_bytes_of(head);
  return size > 0 && size <= limits::http_uncharged_bytes && !parser.wants_continue() && !parser.wants_limit();
}

void free_if_large(std::string& text) {
  if (text.capacity() > input_buffer::bytes_max) std::string{}.swap(text); // an assignment would keep the memory
}

void parse_input(http_parser& parser, input_buffer& input) {
  if (!parser.done() && !parser.refused() && !parser.wants_limit()) input.consume(parser.feed(input.unread()));
}

/// Why the request is refused as one from a foreign web page, if it is.
std::optional<problem> foreign_page_problem(const http_request& request, const dialect& spoken,
                                            const gateway_options& options) {
  return refused_page(request, !is_safe(request.method) || spoken.acts_on_get(request), options.names);
}

/// False for the pages and paths that the node serves itself.
bool is_for_dialect(const http_request& request, std::span<const page_file> pages) {
  return !asks_for_page(request, pages) && !asks_for_health(request) && !is_of_admin(request.path) &&
         request.path != "/metrics";
}

/// Why the request is not read any further, if that is so.
std::optional<problem_type> early_refusal(const http_parser& parser, const http_request& request, bool is_overflow) {
  if (is_overflow && parser.head_done() && !asks_for_health(request)) return problem_type::overloaded;
  return parser.refused();
}

io_task<http_response> serve_health(io_thread& home, const http_request& request) {
  auto& shared = home.shared();
  std::vector<std::string> reasons;
  if (const auto kind = check_for(request)) {
    if (!shared.options.check_health) {
      const problem missing{problem_type::not_found, {}, {}};
      co_return problem_response(request, missing);
    }
    co_await suspend([&home, &reasons, check = *kind](std::unique_ptr<resumer> resume) {
      const std::shared_ptr<resumer> kept{std::move(resume)};
      auto receive = [&home, kept, &reasons](std::vector<std::string> found) {
        net::post(home.io(), [kept, &reasons, result = std::move(found)]() mutable {
          reasons = std::move(result);
          kept->go();
        });
      };
      home.shared().options.check_health(check, std::move(receive));
    });
  }
  co_return health_response(request, shared, home.gate(), std::move(reasons));
}

} // namespace

http_exchange::http_exchange(io_thread& home, connection& owner, const connection_peer& peer)
    : home_(home)
    , connection_(owner)
    , listener_(peer.listener)
    , access_(home, peer, request_)
    , calls_(home, owner, request_, access_, call_)
    , held_(home.shared().buffers)
    , room_(home, owner, access_, held_)
    , is_overflow_(peer.is_overflow) {}

io_task<bool> http_exchange::serve() {
  const bool read = co_await read_request();
  if (!read) co_return false;
  connection_.end_request();
  if (!call_) accept_request(); // else merge_ahead() did, and the plan may contain the request id
  const bool there = co_await answer();
  if (!there) co_return false;
  if (is_refused()) co_await await_turn();
  if (call_ && call_->plan.next_events && answer_.status == 200) {
    co_await stream();
    co_return false;
  }
  if (calls_.abandon_long_poll()) co_return false;
  hold_answer();
  if (answer_.close || home_.shared().draining || connection_.pipeline().producers().is_full()) keep_ = false;
  const bool whole = co_await write_answer();
  if (call_ && is_claim(*call_->plan.operation)) connection_.track_claim(std::move(call_), whole);
  call_.reset();
  // A closing connection stays until its client has read everything, and these are no longer charged.
  for (auto* text : {&out_, &answer_.body}) free_if_large(*text);
  uncharge();
  co_return whole;
}

// ---- reading ----------------------------------------------------------------------------------------------------

void http_exchange::select_dialect() {
  if (home_.shared().options.serves_emulator_health) rewrite_emulator_health(request_);
  dialect_ = &home_.dialects().select(*listener_.dialect, request_);
}

body_rule http_exchange::body_limit(const http_request& head) {
  access_.take_origin();
  select_dialect();
  return dialect_->body_limit(head);
}

bool http_exchange::charge(std::size_t bytes) {
  body_read_ += bytes;
  // A small body passes whatever others hold back, or a few large ones would shut everybody out.
  return body_read_ <= limits::http_uncharged_bytes || held_.take(access_.payer(*dialect_), bytes);
}

void http_exchange::uncharge() {
  room_.release();
  body_read_ = 0;
}

void http_exchange::begin_request() {
  parser_.emplace(static_cast<parser_host&>(*this), arena_, request_);
  access_.rate().clear();
  headers_checked_ = false;
}

bool http_exchange::check_headers() {
  if (!parser_->head_done() || std::exchange(headers_checked_, true)) return false;
  std::ignore = access_.admit(*dialect_, arena_.text.size()); // callers ask is_refused(), perhaps much later
  return true;
}

void http_exchange::accept_request() {
  began_ = std::chrono::steady_clock::now();
  if (!parser_->keeps_alive() || is_overflow_) keep_ = false;
  take_request_id(request_, home_);
  access_.take_origin();
}

http_exchange::ahead http_exchange::read_ahead() {
  if (!std::exchange(is_ahead_, true)) begin_request();
  parse_input(*parser_, connection_.input());
  if (parser_->refused()) return ahead::deferred;
  check_headers();
  if (is_refused() || parser_->wants_limit() || parser_->wants_continue()) return ahead::deferred;
  return parser_->done() ? ahead::complete : ahead::incomplete;
}

io_task<bool> http_exchange::read_request() {
  auto& input = connection_.input();
  if (!std::exchange(is_ahead_, false)) begin_request();
  bool continued = false, has_headers = false;
  if (input.unread().empty() && !parser_->begun()) {
    input.shrink();
    free_if_large(request_.body);
  }
  connection_.await_request();
  for (;;) {
    parse_input(*parser_, input);
    // Empty lines begin no request, so a client that sent some after its last one has its idle time all the same. Half
    // of one does: it would be input for ever.
    if (parser_->begun() || !input.unread().empty()) connection_.begin_headers();
    if (const auto why = early_refusal(*parser_, request_, is_overflow_)) {
      co_await refuse(*why);
      co_return false;
    }
    const bool just_checked = check_headers();
    const bool head_arrived = parser_->head_done() && !std::exchange(has_headers, true);
    if (head_arrived && access_.is_pending()) {
      connection_.enter(connection::phase::busy);
      co_await access_.finish_admit(*dialect_);
      if (connection_.is_closed()) co_return false;
    }
    if (head_arrived && is_refused() && !parser_->done() && !drops_body(request_, *parser_)) {
      keep_ = false; // the body of a refused request is not read, but discarded with the connection
      co_return true;
    }
    if (parser_->done() && !just_checked) access_.admit_again(*dialect_);
    if (parser_->done()) co_return true;
    if (head_arrived) connection_.begin_body();
    if (parser_->wants_limit()) {
      const bool allowed = co_await ask_limit();
      if (!allowed) co_return false;
      continue;
    }
    if (parser_->wants_continue() && !continued) {
      continued = true;
      static constexpr std::string_view interim = "HTTP/1.1 100 Continue\r\n\r\n";
      const bool sent =
          co_await connection_.write_all({net::buffer(interim.data(), interim.size()), net::const_buffer{}});
      if (!sent) co_return false;
      connection_.set_deadline(connection::phase::body, limits::http_body_pause_max);
    }
    if (input.is_full()) { // no line of a head or chunk is so long
      co_await refuse(problem_type::headers_too_large);
      co_return false;
    }
    const bool more = co_await connection_.read_some();
    if (more) continue;
    if (connection_.has_timed_out()) co_await refuse(problem_type::request_timeout);
    co_return false;
  }
}

// ---- refusing ---------------------------------------------------------------------------------------------------

io_task<void> http_exchange::refuse(problem_type type) {
  using reason = gateway_metrics::reason;
  const bool has_no_room = is_overflow_ && type == problem_type::overloaded;
  home_.shared().metrics.refused(has_no_room                             ? reason::connections
                                 : type == problem_type::request_timeout ? reason::too_slow
                                 : type == problem_type::overloaded      ? reason::buffers
                                 : type == problem_type::bad_request     ? reason::malformed
                                                                         : reason::too_large);
  if (!parser_->head_done()) request_.fields.clear();
  access_.take_origin(); // a proxy's last request was perhaps another client's
  select_dialect();
  take_request_id(request_, home_);
  route_ = "malformed";
  began_ = std::chrono::steady_clock::now();
  problem why{type, has_no_room ? "Node has too many connections." : "", {}};
  const bool large = type == problem_type::body_too_large || type == problem_type::request_too_large;
  if (large && parser_->refused())
    why.detail = "The request body exceeds the limit of " + std::to_string(parser_->body_bytes_max()) + " bytes." +
                 (type == problem_type::body_too_large ? " A body must fit the queue's max_body." : "");
  answer_ = dialect_->refuse(request_, why);
  keep_ = false;
  co_await write_answer();
}

void http_exchange::refuse_sender() {
  if (access_.exposes_secret()) { // neither the logs nor the response may repeat the URL, or depend on it
    request_.path = request_.query = request_.target = {};
    select_dialect();
  }
  answer_ = access_.refuse_sender(*dialect_);
  auto& pipeline = connection_.pipeline();
  const bool is_retryable = answer_.status == 429 || answer_.status == 503;
  if (is_retryable && parser_->done() && !dialect_->is_signed(request_) && pipeline.detect_pipelining(request_)) {
    plan_call(); // only the dialect can find the producers of a request that was refused after its headers
    const auto type = answer_.status == 429 ? problem_type::rate_limited : problem_type::unavailable;
    if (call_->plan.operation) pipeline.producers().note_refusal(*call_->plan.operation, type);
  }
  route_ = "none";
  call_.reset();
}

io_task<void> http_exchange::await_turn() {
  // A wrong signature shows only after the body has been read, so a large body takes more turns.
  const auto turns = 1 + static_cast<unsigned>(body_read_ / (64 * limits::kib));
  const auto wait = home_.refusals().next(std::chrono::steady_clock::now(), turns);
  if (wait.count() <= 0) co_return;
  home_.shared().metrics.refusal_delayed();
  // It counts as idle, so it can be closed if there are too many connections.
  connection_.set_deadline(connection::phase::idle, home_.shared().options.idle_max);
  boost::system::error_code ec;
  steady_timer turn{home_.io(), wait};
  co_await turn.async_wait(net::redirect_error(use_io_task, ec));
  connection_.enter(connection::phase::busy);
  began_ += wait; // the delay is not part of the request's duration
}

// ---- routing ----------------------------------------------------------------------------------------------------

std::size_t http_exchange::merge_ahead(operation& first) {
  if (dialect_->is_signed(request_) || !is_for_dialect(request_, access_.pages())) return 0;
  if (foreign_page_problem(request_, *dialect_, home_.shared().options)) return 0;
  accept_request();
  if (!access_.verify_signature()) return 0; // as in ask_dialect(): it also names the tenant, which the plan needs
  plan_call();
  auto& next = call_->plan;
  if (!is_mergeable(next) || !can_merge(first, *next.operation)) return 0;
  // Only one request per connection is free of charge. If the account has no room, this one just waits for its turn.
  const auto uncharged = std::min(body_read_, limits::http_uncharged_bytes) + arena_.text.size() + sizeof(*this);
  if (!held_.take(access_.payer(*dialect_), uncharged) || !access_.authorize(next)) return 0;
  // authorize() has set the tenant's quotas. They apply to the whole operation, and an operator's request has none.
  const auto* const insert = std::get_if<queue::insert>(&next.operation->what);
  if (insert != nullptr && insert->fallback != std::get<queue::insert>(first.what).fallback) return 0;
  if (connection_.pipeline().producers().admit(*next.operation)) return 0; // it is refused when its turn comes
  const auto items = item_count(*next.operation);
  merge_into(first, *next.operation);
  return items;
}

io_task<bool> http_exchange::answer() {
  if (is_refused()) {
    refuse_sender();
  } else if (const auto why = foreign_page_problem(request_, *dialect_, home_.shared().options)) {
    route_ = "none";
    answer_ = dialect_->refuse(request_, *why);
  } else if (is_for_dialect(request_, access_.pages())) {
    if (const auto& is_on_hold = home_.shared().options.is_on_hold; !is_on_hold || !is_on_hold())
      co_return co_await ask_dialect();
    route_ = "none";
    answer_ = dialect_->refuse(
        request_, {problem_type::unavailable, "This node was restored and is not serving yet. Run burrow doctor.", {}});
  } else if (asks_for_page(request_, access_.pages())) {
    route_ = "document";
    answer_ = page_response(request_, access_.pages());
  } else if (asks_for_health(request_)) {
    route_ = "health";
    answer_ = co_await serve_health(home_, request_);
  } else if (const auto& options = home_.shared().options; options.hand_over && listener_.admin && !listener_.tls &&
                                                           request_.method == http_method::post &&
                                                           request_.path == options.hand_over_path) {
    options.hand_over(connection_.release_socket());
    co_return false;
  } else {
    co_await ask_elsewhere();
  }
  co_return true;
}

io_task<void> http_exchange::ask_elsewhere() {
  auto& shared = home_.shared();
  const bool metrics = request_.path == "/metrics";
  route_ = metrics ? "metrics" : "admin";
  const bool served =
      listener_.admin || (metrics ? shared.options.public_metrics : home_.gate().account_right(request_).has_value());
  if (!served || (!metrics && !shared.options.admin)) {
    answer_ = problem_response(request_, {problem_type::not_found, metrics ? "" : shared.where_admin_is(request_), {}});
    co_return;
  }
  if (metrics && request_.method != http_method::get && request_.method != http_method::head) {
    answer_ = problem_response(request_, {problem_type::method_not_allowed, {}, {}});
    answer_.fields.emplace_back("Allow", "GET, HEAD");
    co_return;
  }
  if (!metrics) access_.take_viewer();
  co_await suspend([this, metrics, &shared](std::unique_ptr<resumer> resume) {
    const std::shared_ptr<resumer> kept{std::move(resume)};
    // `kept` owns the connection until go(). Another reference here could destroy it on the wrong thread.
    auto hand_back = [this, kept](http_response r) {
      net::post(home_.io(), [this, kept, made = std::move(r)]() mutable {
        answer_ = std::move(made);
        kept->go();
      });
    };
    if (!metrics) return shared.options.admin(request_, std::move(hand_back));
    const bool with_names = listener_.admin || access_.credential() != nullptr;
    net::post(shared.background, [hand_back = std::move(hand_back), &shared, with_names] {
      if (shared.options.before_metrics) shared.options.before_metrics();
      auto page = shared.metrics.page();
      if (shared.options.more_metrics) page += shared.options.more_metrics(with_names);
      hand_back({200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}, std::move(page), false});
    });
  });
}

} // namespace burrow
