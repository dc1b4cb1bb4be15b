// The base of every outgoing HTTP request: a libcurl handle, its request headers and its response. The owner sets its
// own rules for addresses, certificates and timeouts, and runs the transfer. Redirects are never followed.
#pragma once

#include "actors/transport/outbound/http_pool.hpp"

#include <curl/curl.h>

#include <array>

namespace burrow {

using curl_multi_ptr = std::unique_ptr<CURLM, decltype(&::curl_multi_cleanup)>;

/// An older connection is not reused, so that steady traffic follows a host name to its new address.
inline constexpr long connection_age_max_s = 60;

/// Call this before any other function of libcurl. Thread-safe.
[[nodiscard]] bool initialize_curl();

/// A response that exceeds its limit fails the transfer with CURLE_WRITE_ERROR.
struct response_limit {
  std::size_t bytes = 0;
  bool includes_headers = false;
};

/// Cannot be moved, because libcurl's callbacks keep its address.
class curl_request {
 public:
  /// Forgets the previous request, but keeps its connection.
  void begin(const std::string& url, response_limit limit);
  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl_easy_setopt(handle(), option, value);
  }
  /// Allows only HTTP/1.1, plain or over TLS 1.2 or later, and ignores the proxy variables.
  void connect_directly();
  /// If a reused connection closes before the response begins, libcurl sends the request again, whatever its method,
  /// on up to five other connections (Curl_retry_request). After this call, the transfer fails instead, with
  /// CURLE_ABORTED_BY_CALLBACK. Call it again before another transfer of the same request.
  void send_only_once();
  /// Trusts the CAs in a PEM file that a user supplied.
  void trust(const std::string& ca_file);
  /// In libcurl's syntax, where "Name:" suppresses a header that libcurl would add.
  void add_header_line(const std::string& line);
  void add_headers(const outbound_headers& headers);
  /// `body` must outlive the transfer.
  void set_body(std::string_view body);

  [[nodiscard]] CURL* handle() const { return handle_.get(); }
  /// The first failure of the functions above. Unless it is CURLE_OK, the transfer must not start.
  [[nodiscard]] CURLcode setup() const { return setup_; }

  /// With send_only_once(): a connection was ready, so the server may have received the request.
  [[nodiscard]] bool has_started() const { return has_started_; }
  [[nodiscard]] bool has_all_headers() const { return has_all_headers_; }
  [[nodiscard]] bool is_body_truncated() const { return is_body_truncated_; }
  [[nodiscard]] outbound_response take_response();
  /// libcurl's explanation of a failure.
  [[nodiscard]] std::string describe(CURLcode code) const;

 private:
  static int allow_first_attempt(void* data, char* remote_ip, char* local_ip, int remote_port, int local_port);
  static std::size_t store_header(char* bytes, std::size_t one, std::size_t size, void* data);
  static std::size_t store_body(char* bytes, std::size_t one, std::size_t size, void* data);
  [[nodiscard]] bool reserve(std::size_t bytes);

  CURLcode setup_ = CURLE_FAILED_INIT;
  response_limit remaining_;
  outbound_response response_;
  bool has_started_ = false, is_interim_ = true, has_all_headers_ = false, is_body_truncated_ = false;
  std::array<char, CURL_ERROR_SIZE> detail_{};
  std::unique_ptr<curl_slist, decltype(&::curl_slist_free_all)> headers_{nullptr, ::curl_slist_free_all};
  /// Last, because it points to the members above.
  const std::unique_ptr<CURL, decltype(&::curl_easy_cleanup)> handle_{curl_easy_init(), ::curl_easy_cleanup};
};

} // namespace burrow
