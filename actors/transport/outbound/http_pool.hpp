// HTTP requests from the node to other services: libcurl's multi interface on one thread. Each pool has its own thread
// and its own connections, so a request never reuses a connection that another pool's rules allowed.
// Only http:// and https:// work. Certificates are verified, redirects are not followed, and proxy variables are
// ignored.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

using outbound_headers = std::vector<std::pair<std::string, std::string>>;

struct outbound_request {
  std::string url;
  outbound_headers headers{};
  std::string body{};     ///< a request with a body is a POST
  duration timeout{5000}; ///< for the whole request, including name resolution and the connection
  bool is_post = false;   ///< even without a body; otherwise that is a GET
};

struct outbound_response {
  int status = 0;
  outbound_headers headers{}; ///< with names in lower case
  std::string body{};

  /// The value of the first header named `lower`; empty if there is none.
  [[nodiscard]] std::string_view header(std::string_view lower) const;
};

struct http_pool_options {
  std::string ca_file{}; ///< empty: trust the system's CAs. It is read again after a change or SIGHUP
  std::size_t idle_connections_max = 16;
  std::size_t response_bytes_max = std::size_t{1} << 20U; ///< of headers and body together
  bool truncates_body = false;                            ///< a longer or unfinished body is no error
  /// Called on the pool's thread with the numeric address of each connection, before it is opened. An error prevents
  /// the connection, and is the request's error if no address was allowed. Null allows all.
  std::function<result<void>(std::string_view address, std::uint16_t port)> check_address{};
  /// The URL of an HTTP proxy for all requests; empty = none. The proxy resolves names, so `check_address` is not used.
  std::string proxy{};
};

/// Thread-safe. Callbacks run on the pool's thread, one at a time, and must not block. The caller limits the number of
/// requests in flight.
class http_pool {
 public:
  /// Errors: timed_out, too_large, malformed (a header contains a line break), unavailable, and those of
  /// `check_address`. They never quote a header.
  using completion = std::function<void(result<outbound_response>)>;

  /// Errors: unavailable, if libcurl cannot be initialized.
  [[nodiscard]] static result<std::unique_ptr<http_pool>> start(http_pool_options options);
  virtual ~http_pool() = default;

  /// If a reused connection closes before the response begins, the request is sent once more, on a new connection.
  /// The receiver must tolerate that.
  virtual void send(outbound_request request, completion done) = 0;
  /// Runs `task` on the pool's thread after `delay`. Tasks without a delay run in the order of the calls.
  virtual void post(std::function<void()> task, duration delay = duration{0}) = 0;
  /// Stops the thread. Unfinished and later requests and tasks are dropped without a callback. Not from a callback.
  virtual void stop() = 0;
};

} // namespace burrow
