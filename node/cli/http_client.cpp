#include "node/cli/http_client.hpp"

#include "node/base/text.hpp"
#include "node/cli/http_credentials.hpp"

#include <fmt/format.h>

#include <curl/curl.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <optional>

namespace burrow {
namespace {

constexpr std::size_t reply_bytes_max = std::size_t{64} << 20;

using curl_header_list = std::unique_ptr<curl_slist, decltype(&::curl_slist_free_all)>;

/// The state of one request, which libcurl's callbacks fill in.
struct http_transfer {
  http_reply reply;
  bool started = false; ///< a connection was ready, so the server may have received the request
  bool headers_complete = false;
  std::string alert; ///< the fatal TLS alert that the server sent
  std::array<char, CURL_ERROR_SIZE> detail{};
};

/// If a reused connection closes before the first byte of the response, libcurl sends the request again on a new one,
/// whatever its method (Curl_retry_request), and no option disables that. The server may already have applied the
/// request, so this callback, which runs before each attempt, aborts the second one. libcurl replaces a connection
/// that it finds closed before the first attempt.
int allow_one_attempt(void* data, char* /*remote_ip*/, char* /*local_ip*/, int /*remote_port*/, int /*local_port*/) {
  return std::exchange(static_cast<http_transfer*>(data)->started, true) ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

std::size_t store_reply_header(char* bytes, std::size_t /*one*/, std::size_t size, void* data) {
  auto& transfer = *static_cast<http_transfer*>(data);
  if (transfer.headers_complete) return size; // a trailer
  std::string_view line(bytes, size);
  line = line.substr(0, line.find_last_not_of(" \t\r\n") + 1);
  if (line.empty()) {
    transfer.headers_complete = transfer.reply.status >= 200;
  } else if (line.starts_with("HTTP/")) {
    transfer.reply = {}; // drops an interim response
    transfer.reply.status = static_cast<int>(parse_number(line.substr(line.find(' ') + 1, 3)).value_or(0));
  } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
    const auto value = std::min(line.find_first_not_of(" \t", colon + 1), line.size());
    transfer.reply.fields.emplace_back(lower_case(line.substr(0, colon)), line.substr(value));
  }
  return size;
}

std::size_t store_reply_body(char* bytes, std::size_t /*one*/, std::size_t size, void* data) {
  auto& body = static_cast<http_transfer*>(data)->reply.body;
  if (body.size() + size > reply_bytes_max) return 0; // fails with CURLE_WRITE_ERROR
  body.append(bytes, size);
  return size;
}

/// libcurl has no error code for an alert, and reports some as a fault of the server's certificate.
void store_tls_alert(const SSL* connection, int event, int alert) {
  if (event != SSL_CB_READ_ALERT || alert >> 8 != SSL3_AL_FATAL) return;
  auto* const transfer = static_cast<http_transfer*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection)));
  transfer->alert = SSL_alert_desc_string_long(alert);
  // OpenSSL 3.0 has no text for this alert.
  if ((alert & 0xff) == SSL_AD_CERTIFICATE_REQUIRED) transfer->alert = "certificate required";
}

/// Returns null if memory is exhausted.
curl_header_list request_header_list(const http_client::fields& headers, const std::string& token) {
  // "Name:" suppresses a header that libcurl would add, and "Name;" sends an empty value.
  std::vector<std::string> lines{"Accept:", "Content-Type:", "Expect:"};
  if (!token.empty()) lines.push_back("Authorization: Bearer " + token);
  for (const auto& [name, value] : headers)
    lines.push_back(value.empty() ? name + ';' : fmt::format("{}: {}", name, value));
  curl_header_list list{nullptr, ::curl_slist_free_all};
  for (const auto& line : lines) {
    auto* const first = curl_slist_append(list.get(), line.c_str());
    if (first == nullptr) return {nullptr, ::curl_slist_free_all};
    if (!list) list.reset(first);
  }
  return list;
}

} // namespace

class http_client::session {
 public:
  session(std::string host, std::string port, std::optional<http_credentials> tls)
      : credentials(std::move(tls))
      , host_(std::move(host))
      , port_(std::move(port)) {}

  /// Returns the result of the transfer. After a failure the next request opens a new connection.
  CURLcode send(std::string_view method, std::string_view target, std::string_view body, curl_slist* headers,
                std::chrono::milliseconds timeout) {
    transfer_ = {};
    system_error_ = 0;
    if (headers == nullptr) return CURLE_OUT_OF_MEMORY;
    // libcurl would read these as the end of a user name or the start of a query, and connect to another host.
    if (host_.find_first_of("@?#") != std::string::npos) return CURLE_URL_MALFORMAT;
    if (!connections_) connections_.reset(curl_multi_init());
    request_.reset(curl_easy_init());
    if (!connections_ || !request_) return CURLE_FAILED_INIT;
    setup_ = CURLE_OK;
    set_connection_options(timeout);
    if (credentials) set_tls_options();
    set_request_options(method, target, body, headers);
    auto code = setup_ == CURLE_OK ? run(timeout) : setup_;
    // libcurl reports success if the connection closes in the middle of the headers.
    if (code == CURLE_OK && !transfer_.headers_complete) code = CURLE_PARTIAL_FILE;
    curl_easy_getinfo(request_.get(), CURLINFO_OS_ERRNO, &system_error_);
    request_.reset();
    if (code != CURLE_OK) connections_.reset();
    return code;
  }

  http_reply take_reply() { return std::move(transfer_.reply); }

  [[nodiscard]] error describe(CURLcode code, const std::string& url) const {
    const auto detail = one_line(transfer_.detail[0] != 0 ? transfer_.detail.data() : curl_easy_strerror(code), 200);
    return transfer_.started ? transfer_error(code, url) : connect_error(code, url, detail);
  }

  std::optional<http_credentials> credentials; ///< empty for http://

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl_easy_setopt(request_.get(), option, value);
  }

  void set_connection_options(std::chrono::milliseconds timeout) {
    const auto host = host_.find(':') == std::string::npos ? host_ : '[' + host_ + ']';
    set(CURLOPT_ERRORBUFFER, transfer_.detail.data());
    set(CURLOPT_URL, fmt::format("{}://{}:{}/", credentials ? "https" : "http", host, port_).c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PROXY, ""); // overrides the proxy variables
    set(CURLOPT_FOLLOWLOCATION, 0L);
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(timeout.count()));
    set(CURLOPT_PREREQFUNCTION, allow_one_attempt);
    set(CURLOPT_PREREQDATA, &transfer_);
  }

  void set_tls_options() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2}); // the minimum
    set(CURLOPT_SSL_SESSIONID_CACHE, 0L);                   // every connection checks both certificates
    // The CAs come from `credentials`. libcurl would fail if its own bundle is missing, as in the container image.
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    set(CURLOPT_SSL_CTX_FUNCTION, prepare_tls);
    set(CURLOPT_SSL_CTX_DATA, this);
  }

  static CURLcode prepare_tls(CURL* /*request*/, void* ssl_context, void* data) {
    auto& self = *static_cast<session*>(data);
    auto* const context = static_cast<SSL_CTX*>(ssl_context);
    SSL_CTX_set_app_data(context, &self.transfer_);
    SSL_CTX_set_info_callback(context, store_tls_alert);
    return self.credentials && self.credentials->apply(context, self.host_) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
  }

  void set_request_options(std::string_view method, std::string_view target, std::string_view body,
                           curl_slist* headers) {
    set(CURLOPT_CUSTOMREQUEST, std::string(method).c_str());
    // Unlike the path of a URL, the target is sent as it is: "." and ".." are not removed.
    set(CURLOPT_REQUEST_TARGET, std::string(target).c_str());
    set(CURLOPT_HTTPHEADER, headers);
    if (method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (!body.empty() || method == "PUT" || method == "POST") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
      set(CURLOPT_POSTFIELDS, body.empty() ? "" : body.data()); // with null, libcurl would read stdin
    }
    set(CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(reply_bytes_max));
    set(CURLOPT_HEADERFUNCTION, store_reply_header);
    set(CURLOPT_HEADERDATA, &transfer_);
    set(CURLOPT_WRITEFUNCTION, store_reply_body);
    set(CURLOPT_WRITEDATA, &transfer_);
  }

  /// Runs the transfer until it ends or is idle for `timeout`. curl_easy_perform() has no such limit: CURLOPT_TIMEOUT
  /// would also end a slow transfer that makes progress, and CURLOPT_LOW_SPEED_TIME averages over several seconds.
  CURLcode run(std::chrono::milliseconds timeout) {
    using std::chrono::steady_clock;
    auto* const multi = connections_.get();
    if (curl_multi_add_handle(multi, request_.get()) != CURLM_OK) return CURLE_FAILED_INIT;
    auto code = CURLE_FAILED_INIT;
    auto deadline = steady_clock::now() + timeout;
    for (int count = 0; curl_multi_perform(multi, &count) == CURLM_OK;) {
      if (const auto* const finished = curl_multi_info_read(multi, &count)) {
        code = finished->data.result;
        break;
      }
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
      int ready = 0;
      if (curl_multi_poll(multi, nullptr, 0, static_cast<int>(std::clamp<long>(left, 0, 60'000)), &ready) != CURLM_OK)
        break;
      if (ready > 0) {
        deadline = steady_clock::now() + timeout;
      } else if (left <= 0) {
        code = CURLE_OPERATION_TIMEDOUT;
        break;
      }
    }
    curl_multi_remove_handle(multi, request_.get());
    return code;
  }

  /// The request was not sent. cli_client adds a hint to messages that start with "cannot reach".
  [[nodiscard]] error connect_error(CURLcode code, const std::string& url, const std::string& detail) const {
    if (!transfer_.alert.empty())
      return {errc::unavailable, fmt::format("{} rejected the TLS handshake: {}", url, transfer_.alert)};
    switch (code) {
    case CURLE_URL_MALFORMAT:
    case CURLE_COULDNT_RESOLVE_HOST:
      return {errc::unavailable, fmt::format("cannot resolve the host name {}", one_line(host_, 200))};
    case CURLE_PEER_FAILED_VERIFICATION:
      return {errc::config_invalid, fmt::format("the certificate of {} is not trusted ({}). To trust a private CA, "
                                                "pass --tls-ca FILE or set BURROW_TLS_CA",
                                                url, detail)};
    case CURLE_SSL_CONNECT_ERROR:
      return {errc::unavailable,
              fmt::format("the TLS handshake with {} failed ({}). If the port serves plain HTTP, use http://", url,
                          detail)};
    case CURLE_OPERATION_TIMEDOUT:
      return {errc::unavailable, fmt::format("cannot reach {}: Connection timed out", url)};
    default:
      return {errc::unavailable,
              fmt::format("cannot reach {}: {}", url,
                          system_error_ != 0 ? std::strerror(static_cast<int>(system_error_)) : detail.c_str())};
    }
  }

  /// The server may have received the request.
  [[nodiscard]] error transfer_error(CURLcode code, const std::string& url) const {
    // In TLS 1.3 the server checks the client's certificate after the client has finished its handshake.
    if (!transfer_.alert.empty())
      return {errc::config_invalid, fmt::format("{} rejected the client certificate: {}", url, transfer_.alert)};
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
      return {errc::timed_out, fmt::format("timed out waiting for a response from {}", url)};
    case CURLE_FILESIZE_EXCEEDED:
    case CURLE_WRITE_ERROR:
      return {errc::too_large, fmt::format("the response from {} exceeds {} MiB", url, reply_bytes_max >> 20)};
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY: return {errc::malformed, fmt::format("the response from {} is not valid HTTP", url)};
    default:
      return {errc::unavailable, fmt::format("the connection to {} was lost before the response was complete", url)};
    }
  }

  std::string host_, port_;
  http_transfer transfer_;    ///< declared before the handles, whose callbacks use it until they are destroyed
  CURLcode setup_ = CURLE_OK; ///< the first failure of set()
  long system_error_ = 0;
  /// Keeps the connection open between requests.
  std::unique_ptr<CURLM, decltype(&::curl_multi_cleanup)> connections_{nullptr, ::curl_multi_cleanup};
  std::unique_ptr<CURL, decltype(&::curl_easy_cleanup)> request_{nullptr, ::curl_easy_cleanup};
};

std::string_view http_reply::field(std::string_view name) const {
  for (const auto& [key, value] : fields)
    if (key == name) return value;
  return {};
}

http_client::http_client() = default;
http_client::http_client(http_client&& other) noexcept = default;
http_client::~http_client() = default;

result<http_client> http_client::make(const std::string& url, double timeout_s, const std::string& ca) {
  std::string_view rest = url;
  const bool https = rest.starts_with("https://");
  std::optional<http_credentials> credentials;
  if (https) {
    auto loaded = http_credentials::load(ca);
    if (!loaded) return loaded.error();
    credentials = std::move(*loaded);
  }
  if (https || rest.starts_with("http://")) rest.remove_prefix(https ? 8 : 7);
  while (rest.ends_with('/')) rest.remove_suffix(1);
  const auto colon = rest.rfind(':');
  const bool with_port = colon != std::string_view::npos && rest.find(']', colon) == std::string_view::npos;
  auto host = rest.substr(0, with_port ? colon : rest.size());
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  const auto port = parse_number(with_port ? rest.substr(colon + 1) : "8081");
  if (host.empty() || host.find('/') != std::string_view::npos || !port || *port == 0 || *port > 65'535)
    return error{errc::config_invalid,
                 fmt::format("invalid endpoint \"{}\"; use http://HOST:PORT or https://HOST:PORT", one_line(url, 80))};
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (initialized != CURLE_OK)
    return error{errc::config_invalid, fmt::format("cannot initialize libcurl: {}", curl_easy_strerror(initialized))};
  http_client client;
  client.url_ = fmt::format("{}://{}", https ? "https" : "http", rest);
  client.timeout_s_ = timeout_s;
  client.session_ = std::make_unique<session>(std::string(host), std::to_string(*port), std::move(credentials));
  return client;
}

result<void> http_client::show_certificate(const std::string& file) {
  auto& credentials = session_->credentials;
  if (!credentials) return error{errc::config_invalid, "a client certificate requires an https:// endpoint"};
  return credentials->load_certificate(file);
}

result<http_reply> http_client::call(std::string_view method, std::string_view target, std::string_view body,
                                     const fields& more, double timeout_s) {
  const std::chrono::duration<double> timeout(timeout_s > 0 ? timeout_s : timeout_s_);
  const auto headers = request_header_list(more, token_);
  const auto code =
      session_->send(method, target, body, headers.get(), std::chrono::ceil<std::chrono::milliseconds>(timeout));
  if (code != CURLE_OK) return session_->describe(code, url_);
  return session_->take_reply();
}

} // namespace burrow
