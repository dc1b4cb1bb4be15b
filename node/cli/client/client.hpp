// The client through which commands talk to a node. A request that fails throws a cli_failure.
#pragma once

#include "node/cli/client/invocation.hpp"
#include "node/cli/client/response.hpp"

#include <functional>
#include <optional>

namespace burrow {

struct request_options {
  std::string_view body{};
  cli_json json{}; ///< sent instead of `body` unless it is null, by default as application/json
  http_client::fields headers{};
  std::vector<int> expected{}; ///< the statuses of 400 or more that the caller handles
  double wait_s = 0;           ///< of a long poll; added to the timeout
};

class cli_client {
 public:
  /// For commands that send many requests. Each is retried for up to a minute.
  enum class retries : std::uint8_t {
    none,
    refusals, ///< 503, and 429 with Retry-After: the request changed nothing
    startup,  ///< also refused connections, because the node may not listen yet
    all,      ///< refusals, 504 and lost connections; for requests that are safe to repeat
  };

  /// Uses the endpoint and the key that the flags, the variables and the saved context select.
  explicit cli_client(const cli_context& context);
  cli_client(http_client client, double timeout_s)
      : client_(std::move(client))
      , timeout_s_(timeout_s) {}

  /// Returns the response if it is a success or has an expected status.
  http_reply send(std::string_view method, const std::string& target, request_options options = {});
  [[nodiscard]] cli_json get(const std::string& target, json_shape shape);
  /// Reads a list of either API until it ends, or until `visit` returns false. An empty page is not the end.
  void each_page(const std::string& target, json_shape shape, const std::function<bool(const cli_json&)>& visit);

  void retry(retries which) { retries_ = which; }
  void set_timeout(double seconds) { timeout_s_ = seconds; }
  [[nodiscard]] const http_client& connection() const { return client_; }
  [[nodiscard]] bool has_reached_node() const { return reached_; }
  /// Whether the account's rate has room for optional requests. Near the limit they would displace a later send.
  [[nodiscard]] bool has_spare_requests() const { return has_spare_requests_; }

 private:
  [[nodiscard]] http_reply send_with_retries(std::string_view method, const std::string& target,
                                             const request_options& options);
  /// Seconds to wait before the next attempt; no value if there should be none.
  [[nodiscard]] std::optional<std::uint64_t> retry_delay(const result<http_reply>& reply) const;

  http_client client_;
  retries retries_ = retries::none;
  bool reached_ = false; ///< whether the node has ever responded
  bool has_spare_requests_ = true;
  double timeout_s_;
};

/// Appends the parameters that have a value. `target` may have a query already.
[[nodiscard]] std::string with_query(std::string target, const http_client::fields& parameters);

} // namespace burrow
