#include "node/offline/targets/s3_target.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace burrow {
namespace {

struct s3_field {
  std::string_view name;
  std::string s3_config::*value;
  bool is_required;
};

constexpr s3_field s3_fields[] = {
    {"endpoint_url", &s3_config::endpoint_url, true},
    {"region", &s3_config::region, true},
    {"aws_access_key_id", &s3_config::aws_access_key_id, true},
    {"aws_secret_access_key", &s3_config::aws_secret_access_key, true},
    {"aws_session_token", &s3_config::aws_session_token, false},
    {"ca_bundle", &s3_config::ca_bundle, false},
};

} // namespace

result<s3_config> parse_s3_config(const std::string& text) {
  s3_config config;
  std::istringstream lines(text);
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    boost::trim(line);
    if (line.empty() || line.front() == '#') continue;
    const auto equals = line.find('=');
    const auto name = boost::trim_copy(line.substr(0, equals));
    const auto* const field = std::ranges::find(s3_fields, name, &s3_field::name);
    if (equals == std::string::npos || field == std::end(s3_fields))
      return error{errc::config_invalid,
                   fmt::format("line {} must be NAME = VALUE, with one of endpoint_url, region, aws_access_key_id, "
                               "aws_secret_access_key, aws_session_token and ca_bundle",
                               number)};
    const auto& value = config.*field->value = boost::trim_copy(line.substr(equals + 1));
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
      return error{errc::config_invalid, fmt::format("line {} contains a control character", number)};
  }
  for (const auto& field : s3_fields)
    if (field.is_required && (config.*field.value).empty())
      return error{errc::config_invalid, fmt::format("{} is missing", field.name)};
  if (!config.endpoint_url.starts_with("https://") && !config.endpoint_url.starts_with("http://"))
    return error{errc::config_invalid, "endpoint_url must start with https:// or http://"};
  boost::trim_right_if(config.endpoint_url, [](char c) { return c == '/'; });
  return config;
}

} // namespace burrow
