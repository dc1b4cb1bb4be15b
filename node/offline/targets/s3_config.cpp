#include "node/offline/targets/s3_config.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/text.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>

namespace burrow {
namespace {

struct s3_option {
  std::string_view name;
  const char *variable = nullptr, *fallback_variable = nullptr; ///< a file may use these names too
};

constexpr s3_option s3_options[] = {
    {"endpoint_url", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
    {"region", "AWS_REGION", "AWS_DEFAULT_REGION"},
    {"ca_bundle", "AWS_CA_BUNDLE"},
    {"profile", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"},
    {"aws_access_key_id", "AWS_ACCESS_KEY_ID"},
    {"aws_secret_access_key", "AWS_SECRET_ACCESS_KEY"},
    {"aws_session_token", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"},
    {"web_identity_token_file", "AWS_WEB_IDENTITY_TOKEN_FILE"},
    {"role_arn", "AWS_ROLE_ARN"},
    {"role_session_name", "AWS_ROLE_SESSION_NAME"},
    {"sts_endpoint_url", "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"},
    {"addressing_style"},
    {"server_side_encryption"},
    {"sse_kms_key_id"},
    {"retry_for"},
};

/// The beginnings of options of the AWS CLI that change nothing for a backup.
constexpr std::string_view ignored_aws_options[] = {"output",     "cli_",           "max_",
                                                    "multipart_", "retry_mode",     "signature_version",
                                                    "payload_",   "aws_account_id", "request_checksum_",
                                                    "aws_pager",  "sts_regional_",  "response_checksum_"};

/// The values from one source: a section of a file, or the environment.
struct s3_values {
  std::map<std::string_view, std::string> known;
  std::size_t unknown_line = 0; ///< the first one with another name
  std::string mistake;          ///< the first one; it matters only if these values are used

  [[nodiscard]] std::string operator[](std::string_view name) const {
    const auto found = known.find(name);
    return found == known.end() ? std::string() : found->second;
  }
  [[nodiscard]] bool has_credentials() const {
    return known.contains("aws_access_key_id") || known.contains("aws_secret_access_key") ||
           known.contains("web_identity_token_file");
  }
  /// Existing values win.
  void fill_from(const s3_values& other) {
    known.insert(other.known.begin(), other.known.end());
    if (mistake.empty()) mistake = other.mistake;
  }
};

/// By profile. Lines before the first section have the empty name.
using s3_profiles = std::map<std::string, s3_values>;

error invalid_s3_config(std::string text) { return {errc::config_invalid, std::move(text)}; }

std::string environment_variable(const char* name) {
  const char* const value = name != nullptr ? std::getenv(name) : nullptr;
  return value != nullptr ? boost::trim_copy(std::string(value)) : std::string();
}

/// Removes quotes and a comment. Returns nothing if a quote is not closed.
std::optional<std::string> unquoted(const std::string& text) {
  constexpr std::pair<std::string_view, std::string_view> quotes[] = {
      {"\"", "\""}, {"'", "'"}, {"\u201C", "\u201D"}, {"\u2018", "\u2019"}};
  for (const auto& [open, close] : quotes) {
    if (!text.starts_with(open)) continue;
    const auto end = text.find(close, open.size());
    if (end == std::string::npos) return std::nullopt;
    const auto rest = boost::trim_copy(text.substr(end + close.size()));
    if (!rest.empty() && rest.front() != '#' && rest.front() != ';') return std::nullopt;
    return text.substr(open.size(), end - open.size());
  }
  return boost::trim_copy(text.substr(0, std::min({text.find(" #"), text.find("\t#"), text.find(" ;")})));
}

void add_option(s3_values& to, const std::string& name, const std::string& value, std::size_t line) {
  const auto* const option = std::ranges::find_if(s3_options, [&](const s3_option& one) {
    const auto is_named = [&](const char* variable) { return variable != nullptr && lower_case(variable) == name; };
    return one.name == name || is_named(one.variable) || is_named(one.fallback_variable);
  });
  const auto begins_name = [&](std::string_view start) { return name.starts_with(start); };
  if (option != std::end(s3_options)) {
    if (!value.empty()) to.known[option->name] = value;
  } else if (to.unknown_line == 0 && !value.empty() && std::ranges::none_of(ignored_aws_options, begins_name)) {
    to.unknown_line = line;
  }
}

result<s3_profiles> read_profiles(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) return invalid_s3_config(text.error().context);
  s3_profiles profiles;
  std::string section;
  std::size_t number = 0, foreign_indent = std::string::npos; // deeper lines are options of another service
  std::istringstream lines(plain_spaces(*text));
  for (std::string line; std::getline(lines, line);) {
    ++number;
    const auto indent = line.find_first_not_of(" \t");
    boost::trim(line);
    if (line.empty() || line.front() == '#' || line.front() == ';' || indent > foreign_indent) continue;
    foreign_indent = std::string::npos;
    if (const auto end = line.find(']'); line.front() == '[' && end != std::string::npos) {
      section = boost::trim_copy(line.substr(1, end - 1));
      if (section.starts_with("profile ")) section = unquoted(boost::trim_copy(section.substr(8))).value_or(section);
      profiles.try_emplace(section);
      continue;
    }
    if (line.starts_with("export ")) line.erase(0, 7);
    const auto equals = line.find_first_of("=:");
    const auto value = equals == std::string::npos ? std::nullopt : unquoted(boost::trim_copy(line.substr(equals + 1)));
    const auto name = lower_case(boost::trim_copy(line.substr(0, equals)));
    if (!value) {
      // That option is a command line, whose words can have quotes of their own.
      if (auto& mistake = profiles[section].mistake; mistake.empty() && name != "credential_process")
        mistake = fmt::format("{}: line {} must be NAME = VALUE, with matching quotes", path, number);
      continue;
    }
    if (value->empty() && name != "s3" && name.find('_') == std::string::npos) foreign_indent = indent;
    add_option(profiles[section], name, *value, number);
  }
  return profiles;
}

/// The lines before the first section, and those of one profile.
result<s3_values> read_own_s3_file(const std::string& path, const std::string& default_profile) {
  auto profiles = path.empty() ? s3_profiles{} : read_profiles(path);
  if (!profiles) return profiles.error();
  auto values = (*profiles)[""];
  profiles->erase("");
  const auto named = values["profile"];
  auto chosen = profiles->find(named.empty() ? default_profile : named);
  if (chosen == profiles->end() && named.empty() && !profiles->empty()) {
    chosen = profiles->size() == 1 ? profiles->begin() : profiles->find("default");
    if (chosen == profiles->end())
      return invalid_s3_config(path + ": it has several profiles; choose one with a first line profile = NAME");
  }
  if (chosen != profiles->end()) {
    auto section = chosen->second;
    section.fill_from(values);
    section.unknown_line = std::max(section.unknown_line, values.unknown_line);
    values = std::move(section);
    values.known.erase("profile");
  }
  if (!values.mistake.empty()) return invalid_s3_config(values.mistake);
  if (values.unknown_line == 0) return values;
  std::string names;
  for (const auto& option : s3_options) names.append(names.empty() ? "" : ", ").append(option.name);
  return invalid_s3_config(fmt::format("{}: line {} must name one of {}", path, values.unknown_line, names));
}

/// The profile in the credentials file and the config file of the AWS CLI.
result<s3_values> read_aws_profile(const std::string& profile) {
  constexpr std::pair<const char*, const char*> files[] = {{"AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials"},
                                                           {"AWS_CONFIG_FILE", "/.aws/config"}};
  s3_values values;
  bool exists = false;
  for (const auto& [variable, below_home] : files) {
    auto path = environment_variable(variable);
    if (path.empty()) path = environment_variable("HOME") + below_home;
    if (::access(path.c_str(), F_OK) != 0) continue;
    auto profiles = read_profiles(path);
    if (!profiles) return profiles.error();
    exists = exists || profiles->contains(profile);
    values.fill_from((*profiles)[profile]);
  }
  if (!exists && profile != "default")
    return invalid_s3_config("the AWS credentials and config files have no profile " + one_line(profile, 80));
  if (!values.known.contains("web_identity_token_file") && values.known.erase("role_arn") > 0)
    values.mistake = "profile " + one_line(profile, 80) + " has a role_arn but no web_identity_token_file";
  return values;
}

/// All parts of the credentials come from the first source that has any.
result<s3_values> combine_s3_sources(const std::string& path) {
  s3_values environment;
  for (const auto& option : s3_options)
    for (const char* variable : {option.variable, option.fallback_variable})
      if (auto value = environment_variable(variable); !value.empty())
        environment.known.emplace(option.name, std::move(value));
  const auto default_profile = environment.known.contains("profile") ? environment["profile"] : "default";
  auto values = read_own_s3_file(path, default_profile);
  // A complete file means the same in every environment.
  if (!values || (values->known.contains("aws_access_key_id") && values->known.contains("endpoint_url"))) return values;
  const bool names_profile = values->known.contains("profile");
  auto profile = read_aws_profile(names_profile ? (*values)["profile"] : default_profile);
  if (!profile) return profile;
  if (names_profile) std::swap(environment, *profile);
  for (auto* const source : {&environment, &*profile}) {
    if (!values->has_credentials() && !source->mistake.empty()) return invalid_s3_config(source->mistake);
    if (values->has_credentials() || !source->has_credentials())
      for (const char* name :
           {"aws_access_key_id", "aws_secret_access_key", "aws_session_token", "web_identity_token_file"})
        source->known.erase(name);
    values->fill_from(*source);
  }
  return values;
}

bool is_http_url(const std::string& url) { return url.starts_with("https://") || url.starts_with("http://"); }

/// Such as `.amazonaws.com`; empty for any other server.
std::string amazon_domain_of(const std::string& host) {
  const auto name = host.substr(0, host.find(':'));
  for (const char* domain : {".amazonaws.com", ".amazonaws.com.cn"})
    if (name.ends_with(domain)) return domain;
  return {};
}

result<void> take_address(const s3_values& values, const std::string& bucket, s3_config& config) {
  auto url = values["endpoint_url"];
  if (url.empty())
    return invalid_s3_config("endpoint_url is missing; set it in the file that backup.s3_config or --s3-config names, "
                             "or set AWS_ENDPOINT_URL_S3 (for Amazon, https://s3.REGION.amazonaws.com)");
  if (!is_http_url(url)) return invalid_s3_config("endpoint_url must start with https:// or http://");
  config.scheme = url.substr(0, url.find('/') + 2);
  url.erase(0, config.scheme.size());
  boost::trim_right_if(url, [](char c) { return c == '/'; });
  config.host = url.substr(0, url.find('/'));
  config.base_path = url.substr(config.host.size());
  if (config.host.empty() || url.find_first_of("@?# ") != std::string::npos)
    return invalid_s3_config("endpoint_url must have a host, and no user, query or space");
  const auto style = values["addressing_style"];
  if (!style.empty() && style != "path" && style != "virtual" && style != "auto")
    return invalid_s3_config("addressing_style must be path, virtual or auto");
  // Amazon's certificates do not cover a bucket with a dot.
  const bool suits_amazon = !amazon_domain_of(config.host).empty() && bucket.find('.') == std::string::npos;
  config.is_virtual_hosted = style == "virtual" || (style == "auto" && suits_amazon);
  return {};
}

result<void> take_credentials(const s3_values& values, s3_config& config) {
  if (!values.has_credentials())
    return invalid_s3_config("there are no credentials; set aws_access_key_id and aws_secret_access_key, or "
                             "web_identity_token_file and role_arn, in the S3 file, the environment or an AWS profile");
  const bool has_key = values.known.contains("aws_access_key_id") || values.known.contains("aws_secret_access_key");
  for (const char* name :
       {has_key ? "aws_access_key_id" : "role_arn", has_key ? "aws_secret_access_key" : "web_identity_token_file"})
    if (!values.known.contains(name)) return invalid_s3_config(fmt::format("{} is missing", name));
  if (has_key) {
    config.credentials = {values["aws_access_key_id"], values["aws_secret_access_key"], values["aws_session_token"]};
    return {};
  }
  auto& identity = config.identity;
  identity = {values["web_identity_token_file"], values["role_arn"], values["role_session_name"],
              values["sts_endpoint_url"]};
  if (identity.session_name.empty()) identity.session_name = "burrow";
  // MinIO and Ceph serve STS at their S3 address, and a token for them must not go to Amazon.
  if (const auto amazon = amazon_domain_of(config.host); identity.sts_endpoint_url.empty())
    identity.sts_endpoint_url =
        amazon.empty() ? config.scheme + config.host + config.base_path : "https://sts." + config.region + amazon;
  if (is_http_url(identity.sts_endpoint_url)) return {};
  return invalid_s3_config("sts_endpoint_url must start with https:// or http://");
}

result<s3_config> s3_config_from(const s3_values& values, const std::string& bucket) {
  constexpr std::uint64_t retry_default_s = 300, retry_max_s = 1800;
  for (const auto& [name, value] : values.known)
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
      return invalid_s3_config(fmt::format("{} contains a control character", name));
  s3_config config;
  config.region = values.known.contains("region") ? values["region"] : "us-east-1";
  config.ca_bundle = values["ca_bundle"];
  config.sse_kms_key_id = values["sse_kms_key_id"];
  auto& encryption = config.server_side_encryption = values["server_side_encryption"];
  if (encryption.empty() && !config.sse_kms_key_id.empty()) encryption = "aws:kms";
  const bool uses_kms = encryption == "aws:kms" || encryption == "aws:kms:dsse";
  if (!uses_kms && (!config.sse_kms_key_id.empty() || (!encryption.empty() && encryption != "AES256")))
    return invalid_s3_config("server_side_encryption must be aws:kms, aws:kms:dsse, or without sse_kms_key_id AES256");
  const auto retry_s = values.known.contains("retry_for") ? parse_seconds(values["retry_for"]) : retry_default_s;
  if (!retry_s || *retry_s > retry_max_s) return invalid_s3_config("retry_for must be a time of at most 30m");
  config.retry_for = std::chrono::seconds(*retry_s);
  if (auto taken = take_address(values, bucket, config); !taken) return taken.error();
  if (auto taken = take_credentials(values, config); !taken) return taken.error();
  return config;
}

} // namespace

result<s3_config> load_s3_config(const std::string& path, const std::string& bucket) {
  const auto values = combine_s3_sources(path);
  if (!values) return values.error();
  auto config = s3_config_from(*values, bucket);
  if (config) return config;
  return invalid_s3_config((path.empty() ? "cannot use S3" : path) + ": " + config.error().context);
}

} // namespace burrow
