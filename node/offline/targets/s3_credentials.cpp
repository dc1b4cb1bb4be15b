#include "node/offline/targets/s3_credentials.hpp"

#include "actors/common/text_file.hpp"
#include "actors/text/hmac.hpp"
#include "actors/text/timestamp.hpp"
#include "cluster/base/time_format.hpp"
#include "node/base/text.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <boost/property_tree/ptree.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ctime>

namespace burrow {
namespace {

std::string sha256_hex(std::string_view bytes) {
  hmac_sha256::sum digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

/// Zero if the text is not a time, so that such credentials are renewed soon.
std::chrono::seconds time_until(const std::string& expiration) {
  const auto expires = parse_timestamp(expiration);
  return std::chrono::seconds(expires ? expires->ms / 1000 - std::time(nullptr) : 0);
}

bool has_credentials(const s3_response& response) { return response.body.find("Credentials>") != std::string::npos; }

} // namespace

result<temporary_credentials> assume_role(s3_connection& connection, const web_identity& identity) {
  std::string form;
  const auto response = connection.exchange([&]() -> result<s3_request> {
    const auto token = read_text_file(identity.token_file);
    if (!token) return token.error();
    form = fmt::format("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}"
                       "&WebIdentityToken={}",
                       url_segment(identity.role_arn), url_segment(identity.session_name),
                       url_segment(boost::trim_copy(*token)));
    return s3_request{"POST",
                      identity.sts_endpoint_url,
                      has_credentials,
                      {{"content-type", "application/x-www-form-urlencoded"}},
                      form};
  });
  if (!response) return response.error();
  const auto tree = response->xml();
  const auto field = [&](const std::string& name) {
    return boost::trim_copy(tree.get<std::string>(
        "AssumeRoleWithWebIdentityResponse.AssumeRoleWithWebIdentityResult.Credentials." + name, ""));
  };
  aws_credentials issued{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  const auto fits_header = [](const std::string& text) {
    return !text.empty() && std::ranges::none_of(text, [](unsigned char c) { return c <= ' '; });
  };
  if (response->status != 200 || !fits_header(issued.access_key_id) || !fits_header(issued.session_token))
    return error{errc::io_failed, fmt::format("cannot assume role {} at {}: {}", identity.role_arn,
                                              identity.sts_endpoint_url, response->description())};
  return temporary_credentials{std::move(issued), time_until(field("Expiration"))};
}

void sign_request(s3_request& request, const s3_address& to, const std::string& region,
                  const aws_credentials& credentials) {
  const auto time = format_time(instant{std::time(nullptr) * 1000}, time_format::basic);
  const auto day = time.substr(0, time.find('T')), body_hash = sha256_hex(request.body);
  request.url = to.scheme + to.host + to.path + (to.query.empty() ? "" : "?") + to.query;
  request.headers.insert({{"host", to.host}, {"x-amz-content-sha256", body_hash}, {"x-amz-date", time}});
  if (!credentials.session_token.empty()) request.headers["x-amz-security-token"] = credentials.session_token;
  std::string lines, names;
  for (const auto& [name, value] : request.headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names.append(names.empty() ? "" : ";").append(name);
  }
  const auto canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, to.path, to.query, lines, names, body_hash);
  const auto scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  auto key = "AWS4" + credentials.secret_access_key;
  for (const auto part : std::array<std::string_view, 4>{day, region, "s3", "aws4_request"}) {
    const auto derived = hmac_sha256(key).of(part);
    key.assign(derived.begin(), derived.end());
  }
  const auto signature =
      hmac_sha256(key).of(fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(canonical)));
  request.headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={:02x}", credentials.access_key_id,
                  scope, names, fmt::join(signature, ""));
}

} // namespace burrow
