#include "node/offline/targets/s3_connection.hpp"

#include "node/base/files/data_directory.hpp"
#include "node/base/text.hpp"

#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <thread>

namespace burrow {
namespace {

constexpr long s3_connect_seconds = 10, s3_stall_seconds = 30;
/// A server that has never responded more likely has a wrong address than an outage.
constexpr duration s3_first_contact_patience{15'000};

bool is_temporary_failure(CURLcode code) {
  constexpr CURLcode permanent[] = {CURLE_UNSUPPORTED_PROTOCOL, CURLE_URL_MALFORMAT, CURLE_PEER_FAILED_VERIFICATION,
                                    CURLE_SSL_CACERT_BADFILE,   CURLE_WRITE_ERROR,   CURLE_ABORTED_BY_CALLBACK};
  return std::ranges::count(permanent, code) == 0;
}

bool is_temporary_response(const s3_response& response, int failures) {
  constexpr std::string_view codes[] = {
      "RequestTimeout", "RequestTimeoutException", "PriorRequestNotComplete",    "SlowDown",
      "Throttling",     "ThrottlingException",     "KMS.ThrottlingException",    "RequestLimitExceeded",
      "BadDigest",      "IncompleteBody",          "XAmzContentSHA256Mismatch",  "OperationAborted",
      "InternalError",  "IDPCommunicationError",   "ConditionalRequestConflict", "RequestThrottled"};
  if (response.status < 400 || response.status == 501) return false;
  // STS may not know the key of a new token yet. More often the token is wrong, so this is not tried for long.
  constexpr int token_retries_max = 4;
  if (response.error_code() == "InvalidIdentityToken") return failures < token_retries_max;
  return response.status >= 500 || response.status == 408 || response.status == 429 ||
         std::ranges::count(codes, std::string_view(response.error_code())) > 0;
}

bool is_from_server(const s3_request& request, const s3_response& response) {
  return response.status / 100 == 2 ? request.is_plausible(response) : !response.error_code().empty();
}

/// S3 and STS nest their errors differently.
std::string error_field(const boost::property_tree::ptree& tree, const std::string& name) {
  return tree.get<std::string>("Error." + name, tree.get<std::string>("ErrorResponse.Error." + name, ""));
}

int abort_if_stopped(void* options, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const target_options*>(options)->keep_going() ? 0 : 1;
}

} // namespace

boost::property_tree::ptree s3_response::xml() const {
  // The parser is recursive. A page of 1000 objects has fewer tags than this, and they cannot be nested any deeper.
  constexpr std::ptrdiff_t tags_max = 30'000;
  if (std::ranges::count(body, '<') > tags_max) return {};
  std::istringstream in(body);
  boost::property_tree::ptree tree;
  try {
    boost::property_tree::read_xml(in, tree);
  } catch (const boost::property_tree::ptree_error&) {
    return {};
  }
  return tree;
}

std::string s3_response::error_code() const { return error_field(xml(), "Code"); }

std::string s3_response::description() const {
  const auto code = error_code();
  const auto reason = code.empty() ? "not an S3 response" : code + ' ' + error_field(xml(), "Message");
  return fmt::format("HTTP {} {}", status, one_line(reason, 200));
}

result<s3_response> s3_connection::exchange(const std::function<result<s3_request>()>& prepare) {
  std::chrono::steady_clock::time_point first_failure;
  for (int failures = 0;; ++failures) {
    const auto request = prepare();
    if (!request) return request.error();
    s3_response response;
    const auto code = send(*request, response);
    if (code == CURLE_OK) {
      const bool is_temporary = is_temporary_response(response, failures), is_own = is_from_server(*request, response);
      // Any other response may come from a web server at a wrong address.
      has_responded_ = has_responded_ || is_temporary || is_own;
      if (is_own && !is_temporary) return response;
    }
    const auto now = std::chrono::steady_clock::now();
    if (failures == 0) first_failure = now;
    const auto patience = has_responded_ ? config_.retry_for : std::min(config_.retry_for, s3_first_contact_patience);
    const auto cause = code == CURLE_OK ? response.description() : curl_.describe(code);
    const auto reason =
        fmt::format("the request to {} failed: {}", request->url.substr(0, request->url.find('?')), cause);
    const bool is_too_large = code == CURLE_OK && response.status == 413; // a proxy's limit, which will not change
    const bool may_retry = is_temporary_failure(code) && !is_too_large && now < first_failure + patience;
    if (may_retry && failures == 0) options_.on_retry(reason);
    if (!may_retry || !pause(failures)) return error{errc::io_failed, reason};
  }
}

/// Exponential back-off with jitter. It pauses in steps, because keep_going() also renews the caller's lease.
bool s3_connection::pause(int failures) const {
  constexpr duration step{100};
  constexpr int doublings_max = 7;
  const std::uint64_t steps_max = std::uint64_t{1} << std::min(failures, doublings_max);
  for (auto steps = steps_max - random_number() % (steps_max / 2 + 1) + 1; steps > 0; --steps) {
    if (!options_.keep_going() || !options_.keep_retrying()) return false;
    std::this_thread::sleep_for(step);
  }
  return true;
}

CURLcode s3_connection::send(const s3_request& request, s3_response& response) {
  // Unlike other requests, these go through the proxy that the environment names.
  curl_.begin(request.url, {.bytes = backup::object_bytes_max});
  for (const auto& [name, value] : request.headers) curl_.add_header_line(fmt::format("{}: {}", name, value));
  curl_.set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "PUT" || request.method == "POST") curl_.set_body(request.body);
  if (!config_.ca_bundle.empty()) curl_.trust(config_.ca_bundle);
  curl_.set(CURLOPT_CONNECTTIMEOUT, s3_connect_seconds);
  curl_.set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_.set(CURLOPT_LOW_SPEED_TIME, s3_stall_seconds);
  curl_.set(CURLOPT_NOPROGRESS, 0L);
  curl_.set(CURLOPT_XFERINFOFUNCTION, &abort_if_stopped);
  curl_.set(CURLOPT_XFERINFODATA, &options_);
  const auto code = curl_.setup() == CURLE_OK ? curl_easy_perform(curl_.handle()) : curl_.setup();
  auto received = curl_.take_response();
  const bool has_etag = !received.header("etag").empty();
  response = {received.status, std::move(received.body), has_etag};
  return code;
}

} // namespace burrow
