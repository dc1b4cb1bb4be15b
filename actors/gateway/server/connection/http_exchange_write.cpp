// The part of an exchange that writes a response, and records it in metrics and logs.
#include "actors/gateway/api/warning.hpp"
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/dispatch/dispatcher.hpp"
#include "cluster/base/limits.hpp"

#include <boost/beast/http/status.hpp>

namespace burrow {
namespace {

namespace http = boost::beast::http;
/// A message is whatever somebody has put: shown by a browser it may not run, load or be taken for anything else.
constexpr std::string_view inert = "\r\nX-Content-Type-Options: nosniff\r\n"
                                   "Content-Security-Policy: sandbox; default-src 'none'";
/// An answer up to this size is one piece with its head.
constexpr std::size_t joined_max = 16 * limits::kib;

/// Whether the requests of this route are for the queues of an account.
bool is_metered_route(std::string_view route) {
  return route != "malformed" && route != "none" && route != "document" && route != "health" && route != "metrics" &&
         route != "admin";
}

} // namespace

void http_exchange::write_head(std::string& out, bool keep, framing how) {
  const int status = answer_.status;
  out += "HTTP/1.1 ";
  out += std::to_string(status);
  out += ' ';
  const auto text = http::obsolete_reason(http::int_to_status(static_cast<unsigned>(status)));
  out.append(text.data(), text.size());
  out += "\r\nDate: ";
  out += home_.date();
  for (const auto& [name, value] : answer_.fields) {
    out += "\r\n";
    out += name;
    out += ": ";
    out += value;
  }
  if (!answer_.has_policy && (!answer_.body.empty() || how == framing::stream)) out += inert;
  access_.rate().write_fields(out);
  out += "\r\nX-Request-Id: ";
  out += request_.request_id;
  if (how == framing::stream) {
    if (!parser_->is_http_1_0()) out += "\r\nTransfer-Encoding: chunked";
    out += "\r\nX-Accel-Buffering: no"; // by default nginx holds events back until its buffer is full
  } else if (status == 204 ? home_.shared().options.content_length_on_204 : status != 304) {
    out += "\r\nContent-Length: ";
    out += std::to_string(answer_.body.size());
  }
  if (keep)
    out += home_.shared().keep_alive;
  else
    out += "\r\nConnection: close";
  out += "\r\n\r\n";
}

void http_exchange::tell_answered(double seconds, std::size_t bytes_out) const {
  const auto& to = home_.shared().options;
  const bool administrative = listener_.admin && to.administrative;
  if (!to.access && !administrative) return;
  // A head that was refused may not have been read whole: then there is no path to speak of.
  const bool known = route_ != "malformed";
  const std::string_view query = known ? request_.query : std::string_view{};
  const answered_request told{request_.client,
                              known ? request_.method_text : "-",
                              known ? request_.path : "-",
                              route_,
                              request_.request_id,
                              query.find("limit=") != query.npos,
                              answer_.status,
                              seconds,
                              arena_.text.size() + body_read_,
                              bytes_out,
                              request_.who};
  if (to.access) to.access(told);
  if (administrative) to.administrative(told);
}

void http_exchange::hold_answer() {
  const auto size = answer_.body.size();
  const auto account = access_.payer(*dialect_);
  if (!room_.hold(account, size) && !give_up_answer(size)) room_.hold_anyway(account, size);
}

bool http_exchange::give_up_answer(std::size_t bytes) {
  if (!call_) return false;
  const bool claims = is_claim(*call_->plan.operation);
  if (!claims && !is_read(*call_->plan.operation)) return false;
  if (is_repeatable_) {
    missing_bytes_ = bytes;
    std::string{}.swap(answer_.body);
    calls_.forget_messages();
  } else {
    refuse_for_room();
  }
  if (claims) home_.unclaim(call_);
  call_.reset();
  return true;
}

void http_exchange::refuse_for_room() {
  constexpr const char* detail = "This account has too many unread responses. Read them, then retry.";
  home_.shared().metrics.refused(gateway_metrics::reason::buffers);
  if (!call_ || !call_->plan.preceding) {
    answer_ = dialect_->refuse(request_, {problem_type::overloaded, detail, {}});
    return;
  }
  // The client must still learn what the preceding operation did.
  operation_result outcome;
  outcome.what = error{errc::busy, detail};
  answer_ = call_->plan.finish(request_, outcome);
}

std::size_t http_exchange::begin_response(std::string& out, bool keep) {
  const auto start = out.size();
  dialect_->add_request_id(request_, answer_);
  write_head(out, keep);
  const bool body = request_.method != http_method::head && answer_.status != 204 && answer_.status != 304;
  const std::size_t size = body ? answer_.body.size() : 0;
  const auto bytes_in = arena_.text.size() + body_read_, bytes_out = out.size() - start + size;
  const auto seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count();
  home_.shared().metrics.answered(route_, answer_.counted_status(), seconds, bytes_in, bytes_out);
  if (call_ && call_->plan.operation && std::holds_alternative<queue::insert>(call_->plan.operation->what))
    home_.shared().metrics.insert_answered(seconds);
  for (const auto& [name, value] : answer_.fields)
    if (name == warning_header) home_.shared().metrics.warned(value.substr(0, value.find(' ')));
  tell_answered(seconds, bytes_out);
  access_.note_refusal(*dialect_, answer_.counted_status());
  if (is_metered_route(route_)) calls_.charge_traffic(*dialect_, answer_.status, 1, bytes_in, bytes_out);
  access_.rate().took(bytes_in + bytes_out);
  return size;
}

void http_exchange::append_response(std::string& out, bool keep) {
  const auto size = begin_response(out, keep);
  out.append(answer_.body, 0, size);
}

io_task<bool> http_exchange::write_answer() {
  std::array<net::const_buffer, 2> parts;
  out_.clear();
  if (auto& pipeline = connection_.pipeline(); pipeline.has_merged()) {
    append_response(out_, true);
    keep_ = pipeline.append_responses(out_, keep_);
  } else if (const auto size = begin_response(out_, keep_); size <= joined_max) {
    out_.append(answer_.body, 0, size);
  } else {
    parts[1] = net::buffer(answer_.body);
  }
  parts[0] = net::buffer(out_);
  co_return co_await connection_.write_all(parts);
}

} // namespace burrow
