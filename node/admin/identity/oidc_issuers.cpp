#include "node/admin/identity/oidc_issuers.hpp"

#include "actors/common/text_file.hpp"
#include "actors/common/whole_file.hpp"
#include "cluster/identity/claims.hpp"
#include "node/base/files/document.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using issuer_field = std::pair<const char*, std::string oidc::issuer_config::*>;
constexpr issuer_field issuer_text_fields[] = {{"name", &oidc::issuer_config::name},
                                               {"url", &oidc::issuer_config::url},
                                               {"kubernetes", &oidc::issuer_config::kubernetes},
                                               {"audience_fallback", &oidc::issuer_config::audience_fallback},
                                               {"discovery_url", &oidc::issuer_config::discovery_url},
                                               {"ca", &oidc::issuer_config::ca},
                                               {"proxy", &oidc::issuer_config::proxy},
                                               {"jwks_url", &oidc::issuer_config::jwks_url},
                                               {"token_file", &oidc::issuer_config::token_file},
                                               {"sign_in.client_id", &oidc::issuer_config::client_id},
                                               {"sign_in.secret_file", &oidc::issuer_config::secret_file}};

/// In JSON, an id or a number of seconds may lack its quotes. Empty for other values.
std::string issuer_text(const oidc::json& value) {
  if (value.is_number_integer()) return value.dump();
  return value.is_string() ? value.get<std::string>() : std::string{};
}

// The functions that return a string return the mistake, or an empty one.

std::string read_issuer_scopes(const oidc::json& value, oidc::issuer_config& config) {
  constexpr auto* mistake = "sign_in.scopes must be a list of names, such as [openid, groups]";
  if (!value.is_array()) return mistake;
  for (const auto& scope : value) {
    if (!scope.is_string()) return mistake;
    if (const auto name = scope.get<std::string>(); name != "openid") config.scopes += ' ' + name;
  }
  return {};
}

std::string read_issuer_audiences(const oidc::json& value, oidc::issuer_config& config) {
  for (const auto& entry : value.is_array() ? value : oidc::json::array({value})) {
    const auto text = issuer_text(entry);
    if (text.empty() || config.audiences.size() == oidc::audiences_max)
      return fmt::format("audience must be a string that is not empty, or a list of up to {}", oidc::audiences_max);
    config.audiences.push_back(text);
  }
  return {};
}

std::string read_issuer_field(const std::string& name, const oidc::json& value, oidc::issuer_config& config) {
  const auto text = issuer_text(value);
  if (name == "sign_in") {
    if (!value.contains("client_id")) return "sign_in needs client_id";
    for (const auto& field : value.items())
      if (auto why = read_issuer_field("sign_in." + field.key(), field.value(), config); !why.empty()) return why;
    return {};
  }
  if (name == "sign_in.scopes") return read_issuer_scopes(value, config);
  if (name == "audience") return read_issuer_audiences(value, config);
  if (name == "max_lifetime") {
    const auto seconds = parse_seconds(text).value_or(0);
    if (seconds == 0 || seconds > 3660ULL * 86'400) return "max_lifetime must be a duration from 1s to 3660d";
    config.max_lifetime = std::chrono::seconds(seconds);
    return {};
  }
  std::vector<std::string> known{"audience", "max_lifetime", "sign_in", "sign_in.scopes"};
  for (const auto& [field, member] : issuer_text_fields) {
    known.emplace_back(field);
    if (name != field) continue;
    config.*member = text;
    return text.empty() ? name + " must be a string that is not empty" : "";
  }
  const auto near = nearest(name, known);
  return fmt::format("unknown field \"{}\"{}", one_line(name, 60), near ? "; did you mean " + *near + "?" : "");
}

std::string check_issuer_fields(const oidc::issuer_config& config) {
  if (!identity::is_issuer_name(config.name)) return "name must have 1 to 32 letters, digits, dashes and underscores";
  if (config.url.empty() == config.kubernetes.empty()) return "specify either url or kubernetes";
  if (config.audiences.empty()) return "audience is required, or tokens for any other service would be accepted";
  if (!oidc::is_secure_url(config.address()) || config.address().find('?') != std::string::npos)
    return "the URL must start with https://, or http:// on loopback, and have no user name, query or fragment";
  if (!config.jwks_url.empty() && !oidc::is_secure_url(config.jwks_url))
    return "jwks_url must start with https://, or http:// on loopback";
  if (!config.discovery_url.empty() && !oidc::is_secure_url(config.discovery_url))
    return "discovery_url must start with https://, or http:// on loopback";
  if (!config.audience_fallback.empty() && config.audience_fallback != "client_id")
    return "audience_fallback must be client_id";
  if (!config.proxy.empty() && !config.proxy.starts_with("http://") && !config.proxy.starts_with("https://"))
    return "proxy must be a URL such as http://proxy.example.org:3128";
  if (config.kubernetes.empty()) return config.token_file.empty() ? "" : "token_file needs kubernetes";
  if (!config.discovery_url.empty()) return "discovery_url needs url";
  return config.jwks_url.empty() && config.client_id.empty() ? "" : "jwks_url and sign_in need url";
}

std::string add_issuer_entry(const oidc::json& entry, std::vector<oidc::issuer_config>& issuers) {
  if (!entry.is_object()) return "expected the fields name, url and audience";
  oidc::issuer_config config;
  for (const auto& field : entry.items())
    if (auto why = read_issuer_field(field.key(), field.value(), config); !why.empty()) return why;
  if (auto why = check_issuer_fields(config); !why.empty()) return why;
  for (const auto& other : issuers)
    if (other.name == config.name || other.address() == config.address())
      return "it has the same name or URL as the issuer " + other.name + "; one entry can have a list of audiences";
  issuers.push_back(std::move(config));
  return {};
}

std::string check_issuer_files(const oidc::issuer_config& config, const path_filter& skips) {
  for (const auto* const path : {&config.ca, &config.token_file, &config.secret_file}) {
    if (path->empty() || (skips && skips(*path))) continue;
    const auto text = oidc::read_secret_file(*path);
    if (!text) return text.error().context;
    if (path == &config.ca && text->find("CERTIFICATE-----") == std::string::npos)
      return *path + " contains no PEM certificate";
  }
  return {};
}

} // namespace

result<std::vector<oidc::issuer_config>> parse_oidc_issuers(std::string_view text) {
  const auto documents = parse_documents(text, [](std::string_view, std::string_view) { return false; });
  if (!documents) return error{errc::config_invalid, documents.error().context};
  // An empty file is an error, because an editor may be in the middle of writing it.
  if (documents->size() != 1 || !documents->front().root.is_array())
    return error{errc::config_invalid, "expected one list of issuers; write [] for none"};
  const auto& entries = documents->front().root;
  if (entries.size() > oidc::issuers_max)
    return error{errc::config_invalid, fmt::format("there may be at most {} issuers", oidc::issuers_max)};
  std::vector<oidc::issuer_config> issuers;
  for (const auto& entry : entries)
    if (const auto why = add_issuer_entry(entry, issuers); !why.empty())
      return error{errc::config_invalid, fmt::format("issuer {}: {}", issuers.size() + 1, why)};
  return issuers;
}

result<std::vector<oidc::issuer_config>> read_oidc_issuers(const std::string& path, const path_filter& skips) {
  const auto invalid = [](const std::string& reason) { return error{errc::config_invalid, "oidc.issuers: " + reason}; };
  if (const auto file = check_is_file(path); !file) return invalid(path + " is " + file.error().context);
  const auto text = read_text_file(path);
  if (!text) return invalid(text.error().context);
  auto issuers = parse_oidc_issuers(*text);
  if (!issuers) return invalid(path + ": " + issuers.error().context);
  for (const auto& config : *issuers)
    if (const auto why = check_issuer_files(config, skips); !why.empty()) return invalid(config.name + ": " + why);
  return issuers;
}

} // namespace burrow
