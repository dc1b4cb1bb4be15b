#include "node/offline/targets/s3_target.hpp"

#include "actors/text/base64.hpp"
#include "node/base/text.hpp"
#include "node/offline/targets/s3_credentials.hpp"

#include <boost/property_tree/ptree.hpp>
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cctype>

namespace burrow {
namespace {

constexpr std::size_t s3_list_pages_max = 10'000;

/// A bucket with Object Lock requires a checksum, and this is the one that every server knows.
std::string content_md5(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  std::string text;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) == 1)
    base64_append(text, {reinterpret_cast<const char*>(digest.data()), size});
  return text;
}

/// A few servers add a document to their confirmation, and a few proxies remove its ETag.
bool confirms_s3_change(const s3_response& response) { return response.body.empty() || response.has_etag; }

bool is_s3_listing(const s3_response& response) { return response.body.find("ListBucketResult") != std::string::npos; }

class s3_target final : public backup::target {
 public:
  s3_target(target_options options, s3_config config, std::string bucket, std::string prefix)
      : options_(std::move(options))
      , config_(std::move(config))
      , bucket_(std::move(bucket))
      , prefix_(std::move(prefix))
      , credentials_(config_.credentials) {}

  result<void> put(const std::string& name, std::string_view bytes) override {
    listed_.erase(name);
    s3_request upload{"PUT", {}, confirms_s3_change, {{"content-type", "application/octet-stream"}}, bytes};
    upload.headers["content-md5"] = content_md5(bytes);
    upload.headers["x-amz-server-side-encryption"] = config_.server_side_encryption;
    upload.headers["x-amz-server-side-encryption-aws-kms-key-id"] = config_.sse_kms_key_id;
    std::erase_if(upload.headers, [](const auto& header) { return header.second.empty(); });
    const auto response = request(upload, '/' + prefix_ + name);
    if (!response) return response.error();
    return response->status == 200 ? result<void>{} : refusal("write", name, *response);
  }

  result<std::string> get(const std::string& name) override {
    // An object that is really truncated is listed with that size too.
    const auto has_listed_size = [&](const s3_response& received) {
      const auto listed = listed_.find(name);
      return listed == listed_.end() || listed->second == received.body.size();
    };
    auto response = request({"GET", {}, has_listed_size}, '/' + prefix_ + name);
    if (!response) return response.error();
    if (is_missing(*response)) return error{errc::corrupt, name + " is missing"};
    if (response->status != 200) return refusal("read", name, *response);
    return std::move(response->body);
  }

  result<void> remove(const std::string& name) override {
    const auto response = request({"DELETE", {}, confirms_s3_change}, '/' + prefix_ + name);
    if (!response) return response.error();
    const bool is_gone = response->status / 100 == 2 || is_missing(*response);
    return is_gone ? result<void>{} : refusal("delete", name, *response);
  }

  result<backup::listing> list() override {
    backup::listing objects;
    std::string continuation;
    for (std::size_t pages = 0; pages < s3_list_pages_max; ++pages) {
      const auto response =
          request({"GET", {}, is_s3_listing}, config_.is_virtual_hosted ? "/" : "",
                  fmt::format("{}list-type=2&max-keys=1000&prefix={}", continuation, url_segment(prefix_)));
      if (!response) return response.error();
      const auto tree = response->xml();
      const auto page = tree.get_child_optional("ListBucketResult");
      if (response->status != 200 || !page) return refusal("list", "", *response);
      for (const auto& [tag, item] : *page) {
        if (tag != "Contents") continue;
        const auto key = item.get<std::string>("Key", "");
        const auto size = item.get_optional<std::uint64_t>("Size");
        if (!size || key.empty() || !key.starts_with(prefix_)) return incomplete_listing();
        objects.emplace(key.substr(prefix_.size()), *size);
      }
      const auto truncated = page->get<std::string>("IsTruncated", "");
      const auto token = page->get<std::string>("NextContinuationToken", "");
      if (truncated == "false") {
        listed_ = objects;
        return objects;
      }
      if (truncated != "true" || token.empty()) return incomplete_listing();
      continuation = "continuation-token=" + url_segment(token) + '&';
    }
    return error{errc::io_failed, options_.location + " has too many objects; use a prefix of its own"};
  }

 private:
  static bool is_missing(const s3_response& response) {
    return response.status == 404 && response.error_code() == "NoSuchKey";
  }

  [[nodiscard]] error incomplete_listing() const {
    return {errc::io_failed,
            "cannot list " + options_.location + ": the response is not a complete ListObjectsV2 page"};
  }

  [[nodiscard]] error refusal(std::string_view action, const std::string& name, const s3_response& response) const {
    return {errc::io_failed,
            fmt::format("cannot {} s3://{}/{}{}: {}", action, bucket_, prefix_, name, response.description())};
  }

  result<s3_response> request(const s3_request& unsigned_request, const std::string& path, std::string query = {}) {
    const bool in_host = config_.is_virtual_hosted;
    const s3_address address{config_.scheme, in_host ? bucket_ + '.' + config_.host : config_.host,
                             config_.base_path + (in_host ? "" : '/' + bucket_) + path, std::move(query)};
    const auto prepare = [&]() -> result<s3_request> {
      if (auto renewed = renew_role(); !renewed) return renewed.error();
      auto prepared = unsigned_request;
      sign_request(prepared, address, config_.region, credentials_);
      return prepared;
    };
    auto response = connection_.exchange(prepare);
    if (!response || response->status / 100 != 4 || !has_stale_credentials(*response)) return response;
    // An agent may have written new ones to the file.
    renew_at_ = {};
    if (const auto current = load_s3_config(options_.s3_config, bucket_)) credentials_ = current->credentials;
    return connection_.exchange(prepare);
  }

  static bool has_stale_credentials(const s3_response& response) {
    const auto code = response.error_code();
    return code == "ExpiredToken" || code == "TokenRefreshRequired" || code == "InvalidToken" ||
           code == "InvalidAccessKeyId";
  }

  result<void> renew_role() {
    const auto now = std::chrono::steady_clock::now();
    if (config_.identity.token_file.empty() || now < renew_at_) return {};
    auto issued = assume_role(connection_, config_.identity);
    if (!issued) return issued.error();
    credentials_ = std::move(issued->value);
    renew_at_ = now + std::max(issued->lifetime / 2, std::chrono::seconds(1));
    return {};
  }

  const target_options options_;
  const s3_config config_;
  const std::string bucket_, prefix_; ///< the prefix is empty or ends with a slash
  backup::listing listed_;            ///< the result of the last list()
  aws_credentials credentials_;
  std::chrono::steady_clock::time_point renew_at_;
  s3_connection connection_{options_, config_};
};

/// Other characters would have to be escaped, which servers sign in different ways.
bool is_plain_s3_path(const std::string& path) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '/';
  };
  const auto has = [&](const char* part) { return ('/' + path).find(part) != std::string::npos; };
  return std::ranges::all_of(path, is_plain) && !has("//") && !has("/./") && !has("/../");
}

} // namespace

result<std::unique_ptr<backup::target>> open_s3_target(target_options options) {
  auto path = options.location.substr(std::string_view("s3://").size());
  if (!path.ends_with('/')) path += '/';
  if (!is_plain_s3_path(path))
    return error{errc::config_invalid, "the target must be s3://BUCKET/PREFIX, with only letters, digits and - _ . /"};
  const auto slash = path.find('/');
  auto config = load_s3_config(options.s3_config, path.substr(0, slash));
  if (!config) return config.error();
  if (!initialize_curl()) return error{errc::config_invalid, "cannot initialize libcurl"};
  return std::unique_ptr<backup::target>(std::make_unique<s3_target>(std::move(options), std::move(*config),
                                                                     path.substr(0, slash), path.substr(slash + 1)));
}

} // namespace burrow
