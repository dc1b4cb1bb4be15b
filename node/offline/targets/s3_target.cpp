#include "node/offline/targets/s3_target.hpp"

#include "actors/common/whole_file.hpp"
#include "node/base/text.hpp"

#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <curl/curl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <sstream>
#include <thread>

namespace burrow {
namespace {

using xml_tree = boost::property_tree::ptree;

constexpr int s3_tries_max = 4;
constexpr long s3_connect_seconds = 10, s3_stall_seconds = 30;
constexpr std::size_t s3_list_pages_max = 10'000;

struct s3_response {
  long status = 0;
  std::string body;
};

/// Returns an empty tree if the text is not XML.
xml_tree parse_xml(const std::string& text) {
  // The parser is recursive. A page of 1000 objects has fewer tags than this, and they cannot be nested any deeper.
  constexpr std::ptrdiff_t tags_max = 30'000;
  if (std::ranges::count(text, '<') > tags_max) return {};
  std::istringstream in(text);
  xml_tree tree;
  try {
    boost::property_tree::read_xml(in, tree);
  } catch (const boost::property_tree::ptree_error&) {
    return {};
  }
  return tree;
}

std::string sha256_hex(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

class s3_target final : public backup::target {
 public:
  s3_target(target_options options, s3_config config, std::string bucket, std::string prefix)
      : options_(std::move(options))
      , config_(std::move(config))
      , bucket_(std::move(bucket))
      , prefix_(std::move(prefix)) {}

  result<void> put(const std::string& name, std::string_view bytes) override {
    const auto response = request("PUT", '/' + prefix_ + name, bytes);
    if (!response) return response.error();
    return response->status == 200 ? result<void>{} : refusal("write", name, *response);
  }

  result<std::string> get(const std::string& name) override {
    auto response = request("GET", '/' + prefix_ + name, {});
    if (!response) return response.error();
    if (response->status == 404) return error{errc::corrupt, name + " is missing"};
    if (response->status != 200) return refusal("read", name, *response);
    return std::move(response->body);
  }

  result<void> remove(const std::string& name) override {
    const auto response = request("DELETE", '/' + prefix_ + name, {});
    if (!response) return response.error();
    const bool is_gone = response->status / 100 == 2 || response->status == 404;
    return is_gone ? result<void>{} : refusal("delete", name, *response);
  }

  result<backup::listing> list() override {
    backup::listing objects;
    std::string continuation;
    for (std::size_t pages = 0; pages < s3_list_pages_max; ++pages) {
      // libcurl 7.88 signs the query as it is, so the parameters must be sorted.
      const auto response =
          request("GET", fmt::format("?{}list-type=2&prefix={}", continuation, url_segment(prefix_)), {});
      if (!response) return response.error();
      const auto tree = parse_xml(response->body);
      const auto page = tree.get_child_optional("ListBucketResult");
      if (response->status != 200 || !page) return refusal("list", "", *response);
      for (const auto& [tag, item] : *page) {
        const auto key = item.get<std::string>("Key", "");
        if (tag != "Contents") continue;
        const auto size = item.get_optional<std::uint64_t>("Size");
        if (!size || key.empty() || !key.starts_with(prefix_)) return incomplete_listing();
        objects.emplace(key.substr(prefix_.size()), *size);
      }
      const auto truncated = page->get<std::string>("IsTruncated", "");
      const auto token = page->get<std::string>("NextContinuationToken", "");
      if (truncated == "false") return objects;
      if (truncated != "true" || token.empty()) return incomplete_listing();
      continuation = "continuation-token=" + url_segment(token) + '&';
    }
    return error{errc::io_failed, options_.location + " has too many objects; use a prefix of its own"};
  }

 private:
  [[nodiscard]] error incomplete_listing() const {
    return {errc::io_failed,
            "cannot list " + options_.location + ": the response is not a complete ListObjectsV2 page"};
  }

  [[nodiscard]] error refusal(std::string_view action, const std::string& name, const s3_response& response) const {
    const auto tree = parse_xml(response.body);
    const auto reason =
        tree.get<std::string>("Error.Code", "not an S3 response") + ' ' + tree.get<std::string>("Error.Message", "");
    return {errc::io_failed, fmt::format("cannot {} s3://{}/{}{}: HTTP {} {}", action, bucket_, prefix_, name,
                                         response.status, one_line(reason, 200))};
  }

  /// Every request is idempotent, so it is repeated after a failure that may be temporary.
  result<s3_response> request(const std::string& method, const std::string& path, std::string_view body) {
    for (int tries = 1;; ++tries) {
      auto response = send(method, config_.endpoint_url + '/' + bucket_ + path, body);
      const bool is_final = response && response->status < 500 && response->status != 429;
      if (is_final || tries == s3_tries_max || !options_.keep_going()) return response;
      std::this_thread::sleep_for(std::chrono::milliseconds(125 << tries));
    }
  }

  result<s3_response> send(const std::string& method, const std::string& url, std::string_view body) {
    std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(nullptr, curl_slist_free_all);
    const auto add_header = [&](const std::string& line) {
      headers.reset(curl_slist_append(headers.release(), line.c_str()));
    };
    add_header("x-amz-content-sha256: " + sha256_hex(body));
    if (!config_.aws_session_token.empty()) add_header("x-amz-security-token: " + config_.aws_session_token);
    s3_response response;
    configure(url, response);
    if (method == "PUT") {
      add_header("Content-Type: application/octet-stream");
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
      set(CURLOPT_POSTFIELDS, body.data());
    }
    set(CURLOPT_CUSTOMREQUEST, method.c_str());
    set(CURLOPT_HTTPHEADER, headers.get());
    if (const auto code = curl_easy_perform(curl_.get()); code != CURLE_OK)
      return error{errc::io_failed, fmt::format("the request to {} failed: {}", config_.endpoint_url,
                                                detail_[0] != '\0' ? detail_.data() : curl_easy_strerror(code))};
    curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &response.status);
    return response;
  }

  void configure(const std::string& url, s3_response& response) {
    curl_easy_reset(curl_.get()); // keeps the connection
    detail_[0] = '\0';
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_AWS_SIGV4, ("aws:amz:" + config_.region + ":s3").c_str());
    set(CURLOPT_USERNAME, config_.aws_access_key_id.c_str());
    set(CURLOPT_PASSWORD, config_.aws_secret_access_key.c_str());
    if (!config_.ca_bundle.empty()) set(CURLOPT_CAINFO, config_.ca_bundle.c_str());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, s3_connect_seconds);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, s3_stall_seconds);
    set(CURLOPT_ERRORBUFFER, detail_.data());
    set(CURLOPT_WRITEFUNCTION, &s3_target::on_data);
    set(CURLOPT_WRITEDATA, &response.body);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &s3_target::on_progress);
    set(CURLOPT_XFERINFODATA, this);
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(curl_.get(), option, value);
  }

  static std::size_t on_data(char* data, std::size_t, std::size_t size, void* to) {
    auto& body = *static_cast<std::string*>(to);
    if (body.size() + size > backup::object_bytes_max) return 0;
    body.append(data, size);
    return size;
  }

  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<s3_target*>(self)->options_.keep_going() ? 0 : 1;
  }

  const target_options options_;
  const s3_config config_;
  const std::string bucket_, prefix_; ///< the prefix is empty or ends with a slash
  std::array<char, CURL_ERROR_SIZE> detail_{};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl_{curl_easy_init(), curl_easy_cleanup};
};

/// Other characters would have to be escaped, which servers and versions of libcurl sign in different ways.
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
  if (options.s3_config.empty())
    return error{errc::config_invalid, "an s3:// target needs a file with the server's address and credentials: the "
                                       "setting backup.s3_config of a node, or --s3-config for an offline command"};
  const auto text = read_whole_file(options.s3_config);
  auto config = text ? parse_s3_config(*text) : text.error();
  if (!config) return error{errc::config_invalid, fmt::format("{}: {}", options.s3_config, config.error().context)};
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (initialized != CURLE_OK) return error{errc::config_invalid, "cannot initialize libcurl"};
  const auto slash = path.find('/');
  return std::unique_ptr<backup::target>(std::make_unique<s3_target>(std::move(options), std::move(*config),
                                                                     path.substr(0, slash), path.substr(slash + 1)));
}

} // namespace burrow
