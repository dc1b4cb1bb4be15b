// The client through which commands talk to a node. A request that fails throws a cli_failure.
#pragma once

#include "node/cli/client/invocation.hpp"
#include "node/cli/client/response.hpp"
#include "node/cli/client/retry_policy.hpp"

#include <functional>
#include <optional>

namespace burrow {

struct request_options {
  std::string_view body{};
  cli_json json{}; ///< sent instead of `body` unless it is null, by default as application/json
  http_client::fields headers{};
  std::vector<int> expected{}; ///< the statuses of 400 or more that the caller handles
  double wait_s = 0;           ///< of a long poll; added to the timeout
  /// Reads an accepted response. If it throws a cli_failure, the attempt has failed, and may be retried.
  std::function<void(const http_reply&)> read{};
};

class cli_client {
 public:
  using clock = std::chrono::steady_clock;

  /// Uses the endpoint and the key that the flags, the variables and the saved context select.
  explicit cli_client(const cli_context& context);
  cli_client(http_client client, double timeout_s)
      : client_(std::make_unique<http_client>(std::move(client)))
      , timeout_s_(timeout_s) {}

  /// A client for another thread, with the same endpoint and policy. No value if the caller has supplied the
  /// connection, or if the key or a certificate can no longer be read.
  [[nodiscard]] std::optional<cli_client> with_new_connection() const;

  /// Returns the response if it is a success or has an expected status.
  http_reply send(std::string_view method, const std::string& target, request_options options = {});
  [[nodiscard]] cli_json get(const std::string& target, json_shape shape);
  /// Reads a list of either API until it ends, or until `visit` returns false. An empty page is not the end.
  void each_page(const std::string& target, json_shape shape, const std::function<bool(const cli_json&)>& visit);

  /// Applies to all later requests. None is retried after the deadline, or waits much longer for its response.
  void retry(retry_policy policy, clock::time_point deadline = clock::time_point::max()) {
    policy_ = policy;
    deadline_ = deadline;
  }
  void set_timeout(double seconds) { timeout_s_ = seconds; }
  /// Valid until the next request.
  [[nodiscard]] const http_client& connection() const { return *client_; }
  /// Whether the last request took more than one attempt.
  [[nodiscard]] bool has_retried() const { return attempts_ > 1; }
  /// Whether an earlier attempt of the last request may have taken effect. A response of "already done" or "not found"
  /// can then describe the command's own work.
  [[nodiscard]] bool may_have_repeated() const { return may_have_repeated_; }
  [[nodiscard]] bool has_reached_node() const { return reached_; }
  /// Whether the account's rate has room for optional requests. Near the limit they would displace a later send.
  [[nodiscard]] bool has_spare_requests() const { return has_spare_requests_; }

 private:
  [[nodiscard]] http_reply send_with_retries(std::string_view method, const std::string& target,
                                             const request_options& options);
  /// Throws unless the response is a success, or has an expected status that no policy retries.
  void check_response(const http_reply& reply, const std::string& target, const request_options& options) const;
  [[nodiscard]] double attempt_timeout_s() const;
  /// Chooses the endpoint again, and reads its key again, because a node that restarts writes a new operator.key.
  void reconnect();

  std::optional<cli_context> context_; ///< absent if the caller has supplied the connection
  std::string endpoint_;
  std::unique_ptr<http_client> client_;
  retry_policy policy_ = retry_policy::none;
  clock::time_point deadline_ = clock::time_point::max();
  std::uint64_t attempts_ = 0; ///< of the last request
  bool may_have_repeated_ = false;
  bool has_other_endpoints_ = false;
  bool had_credential_ = false; ///< for the first endpoint
  bool reached_ = false;        ///< whether a node has ever responded
  bool has_succeeded_ = false;
  bool has_spare_requests_ = true;
  double timeout_s_;
};

/// Appends the parameters that have a value. `target` may have a query already.
[[nodiscard]] std::string with_query(std::string target, const http_client::fields& parameters);

} // namespace burrow
