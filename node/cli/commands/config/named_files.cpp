#include "node/cli/commands/config/named_files.hpp"

#include "actors/common/text_file.hpp"
#include "actors/gateway/server/tls.hpp"
#include "actors/transport/tls/certificates.hpp"
#include "node/admin/identity/oidc_issuers.hpp"
#include "node/base/files/ca_file.hpp"
#include "node/base/files/secret_key_file.hpp"
#include "node/base/settings/brand.hpp"
#include "node/base/settings/keystone_settings.hpp"
#include "node/cli/commands/definitions/definitions.hpp"
#include "node/offline/targets/backup_keys.hpp"
#include "node/offline/targets/open_target.hpp"

#include <algorithm>
#include <ctime>
#include <filesystem>

namespace burrow {
namespace {

/// False also if the path cannot be examined.
bool is_missing_path(const std::filesystem::path& path) {
  std::error_code cause;
  return std::filesystem::symlink_status(path, cause).type() == std::filesystem::file_type::not_found;
}

/// A pipeline checks the settings of a node without having its files. On a node, or beside its other files, a missing
/// one is a mistake.
bool is_on_another_machine(const settings& config, const std::string& path) {
  const auto directory = std::filesystem::path(path).parent_path();
  return !directory.empty() && is_missing_path(directory) && is_missing_path(config.data) &&
         is_missing_path("/var/lib/burrow");
}

/// Whether files that are loaded together are all on this machine. If not, the others must at least be readable.
bool can_check_files(const settings& config, const std::vector<std::string>& paths, file_findings& findings) {
  const auto is_elsewhere = [&](const std::string& path) { return is_on_another_machine(config, path); };
  if (std::ranges::none_of(paths, is_elsewhere)) return true;
  for (const auto& path : paths) {
    if (path.empty()) continue;
    if (is_elsewhere(path)) {
      const auto warning = path + " was not checked, because this machine has neither its directory nor a node's data";
      if (std::ranges::count(findings.warnings, warning) == 0) findings.warnings.push_back(warning);
    } else if (const auto text = read_text_file(path); !text) {
      findings.errors.push_back(text.error().context);
    }
  }
  return false;
}

} // namespace

file_findings check_named_files(const settings& config) {
  file_findings findings;
  const auto require = [&](const auto& outcome, const std::string& prefix = {}) {
    if (!outcome) findings.errors.push_back(prefix + outcome.error().context);
  };
  const auto can_check = [&](const std::string& path, const auto&... others) {
    return !path.empty() && can_check_files(config, {path, others...}, findings);
  };
  if (can_check(config.cluster_certificate, config.cluster_key, config.cluster_ca)) {
    const certificate_files files{config.cluster_certificate, config.cluster_key, config.cluster_ca};
    require(certificate_set::load(files, std::time(nullptr)), "cluster certificates: ");
  }
  if (can_check(config.tls_certificate, config.tls_key, config.tls_client_ca, config.cluster_ca)) {
    const tls_files files{config.tls_certificate, config.tls_key, config.tls_client_ca, config.cluster_ca,
                          config.tls_ciphers};
    require(tls_identity::open(files), "tls: ");
  }
  if (can_check(config.secret_key_file)) require(read_secret_keys(config.secret_key_file), "secret_key_file: ");
  if (uses_oidc(config) && can_check(config.oidc_issuers))
    require(read_oidc_issuers(config.oidc_issuers, [&](const std::string& path) { return !can_check(path); }));
  if (uses_keystone(config)) {
    if (can_check(config.keystone_password_file)) require(read_keystone_password(config.keystone_password_file));
    if (can_check(config.keystone_ca)) require(check_ca_file("keystone.ca", config.keystone_ca));
  }
  if (can_check(config.webhooks_ca)) require(check_ca_file("webhooks.ca", config.webhooks_ca));
  if (can_check(config.dashboard_logo)) require(read_logo(config.dashboard_logo), "dashboard.logo: ");
  if (config.definitions != "-" && can_check(config.definitions)) {
    const auto text = read_text_input(config.definitions);
    require(text, "definitions: ");
    if (text) require(parse_definitions(*text, config.dev), "definitions: " + config.definitions + ": ");
  }

  const auto warn = [&](const auto& outcome, const char* prefix) {
    if (!outcome) findings.warnings.push_back(prefix + outcome.error().context);
  };
  if (!config.backup_key_file.empty()) warn(read_backup_keys(config.backup_key_file), "backup.key_file: ");
  if (config.backup_s3_config.empty()) return findings;
  if (is_s3(config.backup_to))
    warn(open_target({config.backup_to, config.backup_s3_config}), "backup.s3_config: ");
  else
    warn(read_text_file(config.backup_s3_config), "backup.s3_config: ");
  return findings;
}

} // namespace burrow
