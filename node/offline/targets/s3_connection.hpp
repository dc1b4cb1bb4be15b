// HTTP requests to an S3 or STS server through libcurl, with the retry rules of the AWS SDKs.
#pragma once

#include "actors/transport/outbound/curl_request.hpp"
#include "node/offline/targets/open_target.hpp"
#include "node/offline/targets/s3_config.hpp"

#include <boost/property_tree/ptree_fwd.hpp>

#include <map>

namespace burrow {

struct s3_response {
  long status = 0;
  std::string body;
  bool has_etag = false;

  /// An empty tree if the body is not XML.
  [[nodiscard]] boost::property_tree::ptree xml() const;
  /// Such as `NoSuchKey`; empty unless the body is an error document.
  [[nodiscard]] std::string error_code() const;
  /// The status, the error's code and its message.
  [[nodiscard]] std::string description() const;
};

struct s3_request {
  std::string method, url;
  /// Whether a response with a status of 2xx can be the server's. A proxy may send a page of its own with that status.
  std::function<bool(const s3_response&)> is_plausible;
  std::map<std::string, std::string> headers{}; ///< with names in lower case
  std::string_view body{};
};

class s3_connection {
 public:
  /// Both arguments must outlive it.
  s3_connection(const target_options& options, const s3_config& config)
      : options_(options)
      , config_(config) {}

  /// Sends an idempotent request until the response is final or `retry_for` has passed. Only the server's own
  /// response is final, and never that of a proxy. `prepare` is called for each attempt, because signatures and
  /// credentials expire. Errors: io_failed, and those of `prepare`.
  [[nodiscard]] result<s3_response> exchange(const std::function<result<s3_request>()>& prepare);

 private:
  CURLcode send(const s3_request& request, s3_response& response);
  [[nodiscard]] bool pause(int failures) const;

  const target_options& options_;
  const s3_config& config_;
  bool has_responded_ = false;
  curl_request curl_;
};

} // namespace burrow
