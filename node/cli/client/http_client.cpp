#include "node/cli/client/http_client.hpp"

#include "actors/transport/outbound/curl_request.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/text.hpp"
#include "node/base/url_passwords.hpp"
#include "node/cli/client/http_cancellation.hpp"
#include "node/cli/client/http_credentials.hpp"

#include <fmt/format.h>

#include <openssl/ssl.h>

#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <optional>

namespace burrow {
namespace {

constexpr std::size_t reply_bytes_max = std::size_t{64} << 20;

thread_local int cancel_descriptor = -1;

/// The state of one request, which libcurl's callbacks fill in.
struct http_transfer {
  std::string alert; ///< the fatal TLS alert that the server sent
  bool has_finished_handshake = false;
};

/// libcurl has no error code for an alert, and reports some as a fault of the server's certificate.
void store_tls_event(const SSL* connection, int event, int alert) {
  auto* const transfer = static_cast<http_transfer*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection)));
  if (event == SSL_CB_HANDSHAKE_DONE) transfer->has_finished_handshake = true;
  if (event != SSL_CB_READ_ALERT || alert >> 8 != SSL3_AL_FATAL) return;
  transfer->alert = SSL_alert_desc_string_long(alert);
  // OpenSSL 3.0 has no text for this alert.
  if ((alert & 0xff) == SSL_AD_CERTIFICATE_REQUIRED) transfer->alert = "certificate required";
}

/// The interface that an address such as fe80::2%eth0 names, or 0.
std::uint32_t interface_index_of(const std::string& host) {
  const auto percent = host.find('%');
  if (percent == std::string::npos) return 0;
  const auto zone = host.substr(percent + 1);
  return static_cast<std::uint32_t>(parse_number(zone).value_or(::if_nametoindex(zone.c_str())));
}

/// Binds the socket to its destination's address, which fails for that of another machine. CURLOPT_INTERFACE would
/// lose the zone of a link-local address, and `destination` does not have it yet.
curl_socket_t open_local_socket(void* host, curlsocktype /*purpose*/, curl_sockaddr* destination) {
  const int socket = ::socket(destination->family, destination->socktype | SOCK_CLOEXEC, destination->protocol);
  if (socket < 0) return CURL_SOCKET_BAD;
  sockaddr_storage source{};
  std::memcpy(&source, &destination->addr, destination->addrlen);
  if (destination->family == AF_INET6) {
    auto* const address = reinterpret_cast<sockaddr_in6*>(&source);
    address->sin6_port = 0;
    address->sin6_scope_id = interface_index_of(*static_cast<const std::string*>(host));
  } else {
    reinterpret_cast<sockaddr_in*>(&source)->sin_port = 0;
  }
  if (::bind(socket, reinterpret_cast<const sockaddr*>(&source), destination->addrlen) == 0) return socket;
  ::close(socket);
  return CURL_SOCKET_BAD;
}

/// For a connection error, because the user may expect such a variable to apply.
std::string ignored_proxy_note() {
  for (const char* const name : {"https_proxy", "HTTPS_PROXY", "http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"})
    if (const char* const value = std::getenv(name); value != nullptr && *value != '\0')
      return fmt::format(" ({} is ignored; to use a proxy, pass --proxy URL or set BURROW_PROXY)", name);
  return {};
}

/// A node's responses have a request id. A 503 with Retry-After is left to the caller, which may retry it.
bool is_proxy_failure(const http_reply& reply) {
  if (reply.status == 407) return true;
  return reply.status >= 502 && reply.status <= 504 && reply.field("x-request-id").empty() &&
         reply.field("retry-after").empty();
}

} // namespace

class http_client::session {
 public:
  session(std::string host, std::string port, std::optional<http_credentials> tls)
      : credentials(std::move(tls))
      , host_(std::move(host))
      , port_(std::move(port)) {}

  /// Returns the result of the transfer. After a failure the next request opens a new connection.
  CURLcode send(std::string_view method, std::string_view target, std::string_view body, const fields& headers,
                std::chrono::milliseconds timeout) {
    request_ = std::make_unique<curl_request>();
    transfer_ = {};
    // libcurl would read these as the end of a user name or the start of a query, and connect to another host.
    if (host_.find_first_of("@?#") != std::string::npos) return CURLE_URL_MALFORMAT;
    if (!connections_) connections_.reset(curl_multi_init());
    if (!connections_) return CURLE_FAILED_INIT;
    set_connection_options(timeout);
    if (credentials) set_tls_options();
    set_request_options(method, target, body, headers);
    auto code = request_->setup() == CURLE_OK ? run(timeout) : request_->setup();
    // libcurl reports success if the connection closes in the middle of the headers.
    if (code == CURLE_OK && !request_->has_all_headers()) code = CURLE_PARTIAL_FILE;
    if (code != CURLE_OK) connections_.reset();
    return code;
  }

  http_reply take_reply() {
    auto response = request_->take_response();
    return {response.status, std::move(response.headers), std::move(response.body)};
  }

  [[nodiscard]] error describe(CURLcode code, const std::string& url) const {
    if (request_->has_started()) return transfer_error(code, url);
    const auto detail = one_line(request_->describe(code), 200);
    long tunnel_status = 0;
    curl_easy_getinfo(request_->handle(), CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
    if (!proxy.empty() && tunnel_status / 100 != 2) return proxy_error(url, tunnel_status, detail);
    auto failure = connect_error(code, url, detail);
    if (proxy.empty() && failure == errc::unavailable) failure.context += ignored_proxy_note();
    return failure;
  }

  /// `status` is that of the proxy's response, or 0 if there was none.
  [[nodiscard]] error proxy_error(const std::string& url, long status, const std::string& detail) const {
    const auto text = fmt::format("cannot reach {} through the proxy {}: ", url, proxy_address(proxy));
    if (status == 407) return {errc::config_invalid, text + "it requires a valid user name and password (status 407)"};
    if (request_->has_started()) return {errc::unavailable, text + detail + ". The request may have taken effect"};
    if (status == 403) return {errc::config_invalid, text + detail};
    return {errc::unavailable, text + detail, error_cause::not_connected};
  }

  std::optional<http_credentials> credentials; ///< empty for http://
  std::string proxy;                           ///< empty for a direct connection
  bool is_local = false;                       ///< see stay_on_this_machine()

 private:
  [[nodiscard]] std::string origin() const {
    const auto host = host_.find(':') == std::string::npos ? host_ : '[' + host_ + ']';
    return fmt::format("{}://{}:{}", credentials ? "https" : "http", host, port_);
  }

  void set_connection_options(std::chrono::milliseconds timeout) {
    request_->begin(origin() + '/', {reply_bytes_max});
    request_->connect_directly();
    if (is_local) {
      request_->set(CURLOPT_OPENSOCKETFUNCTION, open_local_socket);
      request_->set(CURLOPT_OPENSOCKETDATA, &host_);
    }
    if (!proxy.empty()) {
      request_->set(CURLOPT_PROXY, proxy.c_str());
      request_->set(CURLOPT_PROXYPORT, 80L); // for a URL without a port; libcurl would use 1080
      request_->set(CURLOPT_NOPROXY, "");    // overrides the variable no_proxy
    }
    request_->set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(timeout.count()));
    request_->send_only_once(); // the server may already have applied it
  }

  void set_tls_options() {
    request_->set(CURLOPT_SSL_SESSIONID_CACHE, 0L); // every connection checks both certificates
    // The CAs come from `credentials`. libcurl would fail if its own bundle is missing, as in the container image.
    request_->set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    request_->set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    request_->set(CURLOPT_SSL_CTX_FUNCTION, prepare_tls);
    request_->set(CURLOPT_SSL_CTX_DATA, this);
    if (!is_local) return;
    request_->set(CURLOPT_SSL_VERIFYPEER, 0L);
    request_->set(CURLOPT_SSL_VERIFYHOST, 0L);
  }

  static CURLcode prepare_tls(CURL* /*request*/, void* ssl_context, void* data) {
    auto& self = *static_cast<session*>(data);
    auto* const context = static_cast<SSL_CTX*>(ssl_context);
    SSL_CTX_set_app_data(context, &self.transfer_);
    SSL_CTX_set_info_callback(context, store_tls_event);
    return self.credentials && self.credentials->apply(context, self.host_) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
  }

  void set_request_options(std::string_view method, std::string_view target, std::string_view body,
                           const fields& headers) {
    request_->set(CURLOPT_CUSTOMREQUEST, std::string(method).c_str());
    // Unlike the path of a URL, the target is sent as it is: "." and ".." are not removed.
    // A proxy needs the whole URL, except inside the tunnel of an https:// endpoint.
    request_->set(CURLOPT_REQUEST_TARGET, (proxy.empty() || credentials ? "" : origin()).append(target).c_str());
    for (const char* const suppressed : {"Accept:", "Content-Type:", "Expect:"}) request_->add_header_line(suppressed);
    request_->add_headers(headers);
    if (method == "HEAD") request_->set(CURLOPT_NOBODY, 1L);
    if (!body.empty() || method == "PUT" || method == "POST") request_->set_body(body);
    request_->set(CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(reply_bytes_max));
  }

  /// Runs the transfer until it ends or is idle for `timeout`. curl_easy_perform() has no such limit: CURLOPT_TIMEOUT
  /// would also end a slow transfer that makes progress, and CURLOPT_LOW_SPEED_TIME averages over several seconds.
  CURLcode run(std::chrono::milliseconds timeout) {
    using std::chrono::steady_clock;
    auto* const multi = connections_.get();
    if (curl_multi_add_handle(multi, request_->handle()) != CURLM_OK) return CURLE_FAILED_INIT;
    auto code = CURLE_FAILED_INIT;
    auto deadline = steady_clock::now() + timeout;
    for (int count = 0; curl_multi_perform(multi, &count) == CURLM_OK;) {
      if (const auto* const finished = curl_multi_info_read(multi, &count)) {
        code = finished->data.result;
        break;
      }
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
      int ready = 0;
      const auto wait_ms = static_cast<int>(std::clamp<long>(left, 0, 60'000));
      curl_waitfd cancel{cancel_descriptor, CURL_WAIT_POLLIN, 0};
      if (curl_multi_poll(multi, &cancel, cancel.fd < 0 ? 0 : 1, wait_ms, &ready) != CURLM_OK) break;
      if (cancel.revents != 0 && ready == 1) break; // a response that is arriving is still read
      if (ready > 0) {
        deadline = steady_clock::now() + timeout;
      } else if (left <= 0) {
        code = CURLE_OPERATION_TIMEDOUT;
        break;
      }
    }
    curl_multi_remove_handle(multi, request_->handle());
    return code;
  }

  /// For a certificate that was rejected. OpenSSL checks its chain and an IP address during the handshake, and libcurl
  /// checks a host name afterwards.
  [[nodiscard]] bool is_name_mismatch() const {
    long verdict = X509_V_OK;
    curl_easy_getinfo(request_->handle(), CURLINFO_SSL_VERIFYRESULT, &verdict);
    return transfer_.has_finished_handshake || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
  }

  /// The request was not sent.
  [[nodiscard]] error connect_error(CURLcode code, const std::string& url, const std::string& detail) const {
    if (host_.find('@') != std::string::npos)
      return {errc::unavailable, fmt::format("cannot use {}: the URL must not contain a user name or password", url)};
    if (!transfer_.alert.empty())
      return {errc::unavailable, fmt::format("{} rejected the TLS handshake: {}", url, transfer_.alert)};
    switch (code) {
    case CURLE_URL_MALFORMAT:
    case CURLE_COULDNT_RESOLVE_HOST:
      return {errc::unavailable, fmt::format("cannot resolve the host name {}", one_line(host_, 200))};
    case CURLE_PEER_FAILED_VERIFICATION:
      if (is_name_mismatch())
        return {errc::config_invalid,
                fmt::format("the certificate of {} does not have the name {}. Use one of its names, which burrow cert "
                            "show lists, or create a certificate with this one: burrow cert server",
                            url, one_line(host_, 200))};
      return {errc::config_invalid, fmt::format("the certificate of {} is not trusted ({}). To trust a private CA, "
                                                "pass --tls-ca FILE or set BURROW_TLS_CA",
                                                url, detail)};
    case CURLE_SSL_CONNECT_ERROR:
      return {errc::unavailable,
              fmt::format("the TLS handshake with {} failed ({}). If the port serves plain HTTP, use http://", url,
                          detail)};
    default: break;
    }
    long system_error = code == CURLE_OPERATION_TIMEDOUT ? ETIMEDOUT : 0;
    if (system_error == 0) curl_easy_getinfo(request_->handle(), CURLINFO_OS_ERRNO, &system_error);
    const auto reason = system_error != 0 ? std::strerror(static_cast<int>(system_error)) : detail;
    return {errc::unavailable, fmt::format("cannot reach {}: {}", url, reason), error_cause::not_connected};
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
  http_transfer transfer_; ///< declared before the handles, whose callbacks use it until they are destroyed
  curl_multi_ptr connections_{nullptr, ::curl_multi_cleanup}; ///< keeps the connection open between requests
  std::unique_ptr<curl_request> request_;
};

void cancel_requests_on(int descriptor) { cancel_descriptor = descriptor; }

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
  const auto prefix = rest.substr(std::min(rest.find('/'), rest.size()));
  rest.remove_suffix(prefix.size());
  const bool is_path = std::ranges::all_of(prefix, [](char c) { return c > ' ' && c < 0x7F && c != '?' && c != '#'; });
  // Only a proxy serves a prefix, and it does not use the node's port.
  const char* const default_port = prefix.empty() ? "8081" : https ? "443" : "80";
  const auto colon = rest.rfind(':');
  const bool with_port = colon != std::string_view::npos && rest.find(']', colon) == std::string_view::npos;
  auto host = rest.substr(0, with_port ? colon : rest.size());
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  const auto port = parse_number(with_port ? rest.substr(colon + 1) : default_port);
  if (host.empty() || !is_path || !port || *port == 0 || *port > 65'535)
    return error{errc::config_invalid, fmt::format("invalid endpoint \"{}\"; use http://HOST:PORT or https://HOST:PORT",
                                                   one_line(mask_endpoint_passwords(url), 80))};
  if (!initialize_curl()) return error{errc::config_invalid, "cannot initialize libcurl"};
  http_client client;
  client.url_ = mask_endpoint_passwords(fmt::format("{}://{}{}", https ? "https" : "http", rest, prefix));
  client.prefix_ = prefix;
  client.ca_ = ca;
  client.timeout_s_ = timeout_s;
  client.session_ = std::make_unique<session>(std::string(host), std::to_string(*port), std::move(credentials));
  return client;
}

void http_client::stay_on_this_machine() { session_->is_local = true; }

result<void> http_client::show_certificate(const std::string& file) {
  auto& credentials = session_->credentials;
  if (!credentials) return error{errc::config_invalid, "a client certificate requires an https:// endpoint"};
  has_certificate_ = true;
  return credentials->load_certificate(file);
}

std::string proxy_address(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&::curl_url_cleanup)> parsed(curl_url(), ::curl_url_cleanup);
  if (!url.starts_with("http://") || curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) return {};
  const auto part = [&](CURLUPart which) {
    char* text = nullptr;
    curl_url_get(parsed.get(), which, &text, CURLU_DEFAULT_PORT);
    const std::unique_ptr<char, decltype(&::curl_free)> owned(text, ::curl_free);
    return std::string(owned ? text : "");
  };
  return part(CURLUPART_PATH) == "/" ? part(CURLUPART_HOST) + ':' + part(CURLUPART_PORT) : "";
}

result<void> http_client::use_proxy(const std::string& url) {
  if (!url.empty() && proxy_address(url).empty()) // the error omits the URL, which may hold a password
    return error{errc::config_invalid,
                 "invalid proxy; --proxy and BURROW_PROXY take http://[USER:PASSWORD@]HOST[:PORT]"};
  session_->proxy = url;
  return {};
}

result<http_reply> http_client::send_once(std::string_view method, std::string_view target, std::string_view body,
                                          const fields& headers, double timeout_s) {
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(std::chrono::duration<double>(timeout_s));
  const auto code = session_->send(method, prefix_ + std::string(target), body, headers, timeout);
  if (code != CURLE_OK) return session_->describe(code, url_);
  auto reply = session_->take_reply();
  // The proxy cannot respond inside the tunnel of an https:// endpoint.
  if (!session_->proxy.empty() && !session_->credentials && is_proxy_failure(reply))
    return session_->proxy_error(url_, reply.status, fmt::format("it responded with status {}", reply.status));
  return reply;
}

result<http_reply> http_client::send_to_port(std::string_view method, std::string_view target, std::string_view body,
                                             fields headers, double timeout_s) {
  if (!client_port_ || !target.starts_with("/v1.0/")) {
    if (seeks_client_port_) headers.emplace_back("Burrow-Find-Client-Port", "true");
    auto reply = send_once(method, target, body, headers, timeout_s);
    if (!seeks_client_port_ || !reply || reply->status != 403) return reply;
    auto referred = make(std::string(reply->field("burrow-client-endpoint")), timeout_s_, ca_);
    if (!referred) return reply;
    client_port_ = std::make_unique<http_client>(std::move(*referred));
  }
  auto reply = client_port_->send_once(method, target, body, headers, timeout_s);
  if (reply || reply.code() != errc::config_invalid) return reply;
  return error{errc::config_invalid,
               reply.error().context +
                   ". That is the local node's client port; to use the name in its certificate, pass --endpoint"};
}

result<http_reply> http_client::call(std::string_view method, std::string_view target, std::string_view body,
                                     const fields& more, double timeout_s) {
  const auto attempt = [&]() -> result<http_reply> {
    auto headers = more;
    if (!token_.empty()) headers.emplace(headers.begin(), "Authorization", "Bearer " + token_);
    return send_to_port(method, target, body, std::move(headers), timeout_s > 0 ? timeout_s : timeout_s_);
  };
  const auto now = std::chrono::steady_clock::now();
  if (token_source_ && identity::may_be_jwt(token_) && now - token_read_at_ >= std::chrono::seconds{1}) {
    token_read_at_ = now;
    if (auto current = token_source_(); !current.empty()) token_ = std::move(current);
  }
  auto reply = attempt();
  if (!reply || reply->status != 401 || !token_source_) return reply;
  auto renewed = token_source_();
  if (renewed.empty() || renewed == token_) return reply;
  token_ = std::move(renewed);
  return attempt();
}

} // namespace burrow
