// Posts each job to a URL. The request has no time limit, and only the start of the response is read.
#include "actors/text/ascii.hpp"
#include "actors/text/percent.hpp"
#include "actors/webhooks/request.hpp"
#include "actors/webhooks/rules/retry.hpp"
#include "actors/transport/outbound/curl_request.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/work/job_handler.hpp"
#include "node/cli/commands/work/reported_value.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow::work {
namespace {

constexpr long connect_timeout_s = 10;
/// Of the headers and the body together.
constexpr std::size_t response_bytes_max = std::size_t{256} << 10;

bool is_web_url(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&::curl_url_cleanup)> parsed(curl_url(), ::curl_url_cleanup);
  return (url.starts_with("http://") || url.starts_with("https://")) && parsed &&
         curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
}

outbound_headers job_headers(const claimed_message& message, const std::string& queue) {
  outbound_request post{.url = {},
                        .headers = {{"Burrow-Message-Id", percent_encoded_for_header(message.id)},
                                    {"Burrow-Queue", percent_encoded_for_header(queue)},
                                    {"Burrow-Attempt", std::to_string(message.attempt)},
                                    {"Burrow-Meta", message.meta}}};
  if (!message.group.empty()) post.headers.emplace_back("Burrow-Group", percent_encoded_for_header(message.group));
  const bool has_type = !message.content_type.empty() && webhooks::is_header_value(message.content_type);
  post.headers.emplace_back("Content-Type", has_type ? message.content_type : "application/octet-stream");
  if (webhooks::are_content_codings(message.content_encoding))
    webhooks::add_default_header(post, "content-encoding", message.content_encoding);
  webhooks::add_default_header(post, "traceparent", message.traceparent);
  webhooks::add_default_header(post, "tracestate", message.tracestate);
  return std::move(post.headers);
}

CURLcode run_transfer(CURL* transfer, const poll_flag& cancel) {
  const curl_multi_ptr multi(curl_multi_init(), ::curl_multi_cleanup);
  if (!multi || curl_multi_add_handle(multi.get(), transfer) != CURLM_OK) return CURLE_FAILED_INIT;
  auto code = CURLE_ABORTED_BY_CALLBACK;
  curl_waitfd cancelled{cancel.get(), CURL_WAIT_POLLIN, 0};
  for (int count = 0; curl_multi_perform(multi.get(), &count) == CURLM_OK;) {
    if (const auto* const finished = curl_multi_info_read(multi.get(), &count)) {
      code = finished->data.result;
      break;
    }
    if (cancelled.revents != 0 || curl_multi_poll(multi.get(), &cancelled, 1, 60'000, nullptr) != CURLM_OK) break;
  }
  curl_multi_remove_handle(multi.get(), transfer);
  return code;
}

/// In seconds. A number may exceed the hour to which webhooks limit it, because it delays only this job.
std::optional<std::uint64_t> requested_delay(const outbound_response& reply) {
  const auto header = reply.header("retry-after");
  if (const auto seconds = parse_number(header)) return std::clamp<std::uint64_t>(*seconds, 1, seconds_max);
  const auto now = std::chrono::duration_cast<duration>(std::chrono::system_clock::now().time_since_epoch());
  const auto delay = webhooks::parse_retry_after(header, instant{now.count()});
  if (!delay) return std::nullopt;
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::seconds>(*delay).count());
}

job_result result_of_response(const outbound_response& reply) {
  if (reply.status >= 200 && reply.status < 300) return {};
  // As the delay of a retry, a short Retry-After would replace the back-off and use up the attempts within seconds.
  const auto delay = requested_delay(reply);
  if (reply.status == 429 || (reply.status == 503 && delay))
    return {.kind = outcome::release, .after = delay.value_or(release_delay_s)};
  auto text = fmt::format("status {}: {}", reply.status, std::string_view(reply.body).substr(0, error_bytes_max));
  text.erase(text.find_last_not_of(": \t\r\n") + 1);
  return {.kind = reply.status == 422 ? outcome::reject : outcome::retry, .error = std::move(text)};
}

bool is_json_response(const outbound_response& reply) {
  const auto header = reply.header("content-type");
  const auto type = header.substr(0, header.find_first_of("; \t"));
  return equal_ignoring_case(type, "application/json") || type.ends_with("+json");
}

class url_handler final : public job_handler {
 public:
  url_handler(std::string url, std::string queue)
      : url_(std::move(url))
      , queue_(std::move(queue)) {}

  /// Each job has its own connection. If a reused one broke, it would be unknown whether the job had started.
  job_result run(std::size_t /*slot*/, const claimed_message& message, const poll_flag& cancel,
                 const progress_sink& /*on_progress*/) override {
    curl_request post;
    post.begin(url_, {response_bytes_max, true});
    post.connect_directly();
    post.set(CURLOPT_CONNECTTIMEOUT, connect_timeout_s);
    post.set(CURLOPT_TCP_KEEPALIVE, 1L);
    post.send_only_once();
    for (const char* const line : {"Expect:", "Connection: close"}) post.add_header_line(line);
    post.add_headers(job_headers(message, queue_));
    post.set_body(message.body);
    const auto code = post.setup() == CURLE_OK ? run_transfer(post.handle(), cancel) : post.setup();
    if (!post.has_started())
      return {.kind = outcome::release,
              .error = fmt::format("cannot connect to the server of --url: {}", curl_easy_strerror(code)),
              .never_started = true};
    // Unlike a webhook's receiver, the application may still be working while it writes the body.
    const bool is_truncated = post.is_body_truncated();
    if (post.has_all_headers() && (code == CURLE_OK || is_truncated)) {
      const auto reply = post.take_response();
      auto ended = result_of_response(reply);
      if (ended.kind == outcome::done && message.keeps_reports && is_json_response(reply))
        attach_result(ended, is_truncated ? reported_value{.omitted = omitted_too_large}
                                          : parse_report(reply.body, queue::job_result_bytes_max));
      return ended;
    }
    if (code == CURLE_ABORTED_BY_CALLBACK) return {.was_interrupted = true};
    return {.kind = outcome::retry,
            .error = "broken response: " + (code == CURLE_OK ? "incomplete headers" : post.describe(code))};
  }

 private:
  const std::string url_, queue_;
};

} // namespace

result<std::unique_ptr<job_handler>> make_url_handler(const std::string& url, const std::string& queue) {
  if (!initialize_curl()) return error{errc::config_invalid, "cannot initialize libcurl"};
  if (!is_web_url(url))
    return error{errc::config_invalid,
                 fmt::format("--url must be an http:// or https:// URL, not \"{}\"", one_line(url, 80))};
  return std::unique_ptr<job_handler>(std::make_unique<url_handler>(url, queue));
}

} // namespace burrow::work
