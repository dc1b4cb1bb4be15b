// The settings of a node: one table, from which flags, BURROW_* variables, the INI file, `config show`, the example
// file and the documentation are made. Nothing else of a node reads the environment or
// knows a default. Holds no secrets: those come from files named here, never as values.
#pragma once

#include "actors/common/http_limits.hpp"
#include "actors/common/node_limits.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/base/result.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace burrow {

/// Every value in force. The initial values are the shipped defaults. Sizes are bytes, times seconds.
struct settings {
  std::string node = "n1";
  std::string zone = "default";
  std::string data = "./burrow-data";
  bool dev = false, image_defaults = false;
  std::string definitions;
  std::string http = "127.0.0.1:8080";
  std::string admin = "127.0.0.1:8081";
  std::string sqs; ///< empty: the dialect is off
  std::string sqs_account = "default", sqs_region = "us-east-1", sqs_url;
  std::uint64_t sqs_max_delay = 900;
  std::string zaqar; ///< empty: the dialect is off
  std::uint64_t zaqar_url_lifetime = 0;
  std::string auth = "none";
  std::uint64_t auth_stale = 30;
  std::string keystone_url, keystone_ca, keystone_password_file, keystone_operators;
  std::string keystone_user = "burrow", keystone_project = "service", keystone_domain = "default";
  std::string keystone_roles = "admin:owner, member:owner, heat_stack_user:owner, reader:reader";
  std::uint64_t keystone_cache = 300, keystone_stale = 1800;
  bool keystone_ec2 = false;
  std::string oidc_issuers;
  std::uint64_t oidc_refresh = 300, oidc_stale = 86'400;
  std::string webhooks_allow = "public", webhooks_ca, webhooks_mail_url, webhooks_proxy;
  bool insecure_http = false;
  std::string tls_certificate, tls_key, tls_client_ca, tls_ciphers;
  std::string cluster;
  std::string join;
  std::uint64_t bootstrap_expect = 0;
  std::string bootstrap_check;
  bool insecure_cluster = false;
  std::string cluster_certificate, cluster_key, cluster_ca;
  std::string secret_key_file;
  std::string accept_loss;
  std::uint64_t drain = 10;
  std::uint64_t shards = limits::shards_default;
  std::uint64_t shards_per_account = limits::shards_per_tenant;

  /// load_settings() replaces these, and the settings that follow from them (resources/sizing.hpp).
  std::uint64_t cores = 2, memory = 8 * limits::gib;
  std::uint64_t http_threads = 1;
  std::uint64_t http_connections = limits::http_connections_max;
  std::uint64_t http_idle = 75;
  bool http_metrics = false;
  std::string http_names, proxy_trusted;
  bool http_dashboard = false, dashboard_bodies = true;
  std::string dashboard_name, dashboard_accent, dashboard_logo, dashboard_links;
  bool content_length_on_204 = false;
  bool unknown_parameters = false;
  std::uint64_t actor_threads = 2;
  std::uint64_t passivate = 30;
  bool leaders_follow = true;

  std::uint64_t default_ttl = 0;
  std::uint64_t default_hide = 0;
  std::uint64_t max_body = limits::body_default_max;
  std::uint64_t max_claimed = limits::claimed_default_max;
  std::uint64_t stored_bytes = limits::stored_bytes_per_tenant_max;
  std::uint64_t queues = limits::queues_per_tenant_max;
  std::uint64_t partitions = limits::partitions_max;
  std::uint64_t subscriptions = 1000;
  std::uint64_t schedules = 1000;
  std::uint64_t requests = limits::requests_per_tenant_max;
  std::uint64_t bytes = 64 * limits::mib;
  std::uint64_t idempotency_keys = limits::dedupe_keys_max;
  std::uint64_t producers = limits::dedupe_producers_max;
  std::uint64_t waiters = limits::waiters_per_tenant_max;
  std::uint64_t job_waiters = limits::job_waiters_per_tenant_max;
  std::uint64_t inflight = 1000;
  std::uint64_t scan_messages = 10'000;

  std::uint64_t block_cache = 32 * limits::mib;
  std::uint64_t write_buffer = 64 * limits::mib;
  std::uint64_t wal = 128 * limits::mib;
  std::uint64_t disk_low = limits::disk_low_bytes;
  std::uint64_t disk_low_per_cent = 0;
  /// Not a setting: neither of the two above is set, so the reserve grows with the store (resources/disk_reserve.hpp).
  bool disk_low_grows = true;
  std::uint64_t disk_stop = limits::disk_stop_bytes;
  std::uint64_t disk_timeout = 10;
  std::string disk_failure_marker;
  std::string backup_to, backup_s3_config, backup_key_file;
  std::uint64_t backup_every = 0, backup_keep = 7, backup_max_age = 0;
  std::uint64_t backup_rate = 64 * limits::mib;
  std::string upgrade_finalize = "auto";
  std::uint64_t upgrade_finalize_after = 86'400;
  std::string log_level = "info";
  std::string log_format = "text";
  bool log_access = false;
  bool log_audit = false;
  std::uint64_t log_audit_size = 64ULL << 20U, log_audit_keep = 0;
  std::uint64_t metrics_queues = 1000, metrics_accounts = 1000;
  std::uint64_t scan_queues = 4000;
};

inline constexpr const char* cluster_default = "127.0.0.1:7700";
/// Whether the ports between nodes are opened: only if one of the flags of a cluster says so.
[[nodiscard]] inline bool in_cluster(const settings& s) {
  return !s.cluster.empty() || !s.join.empty() || s.bootstrap_expect > 0;
}

/// What a value is measured in; decides how it is read and shown.
enum class unit : std::uint8_t { text, flag, count, bytes, seconds, per_cent };

/// One row of the table. The key is the name in the INI file (`section.name` for a section); flag and variable follow
/// from it: `limits.max_body`, `--limits-max-body`, `BURROW_LIMITS_MAX_BODY`.
struct setting_row {
  std::string_view key;
  unit measure;
  std::variant<std::string settings::*, std::uint64_t settings::*, bool settings::*> target;
  std::uint64_t low = 0, high = 0; ///< of numbers, both allowed
  bool restart = true;             ///< a change needs a restart; all do in this version
  std::string_view why;            ///< one sentence
};

[[nodiscard]] std::span<const setting_row> settings_table();
[[nodiscard]] std::string flag_of(const setting_row& row);
[[nodiscard]] std::string variable_of(const setting_row& row);
/// The value as it would be written in the file: sizes as `64 MiB` where that is exact.
[[nodiscard]] std::string value_of(const setting_row& row, const settings& from);
/// Parses `text` into the row's setting. Returns what is wrong with it, or an empty string.
[[nodiscard]] std::string set_value(const setting_row& row, settings& into, const std::string& text);
/// The lines of a file for what is not as shipped, but for what concerns one directory or one start.
[[nodiscard]] std::string settings_text(const settings& from);
/// The allowed range in words; empty for text.
[[nodiscard]] std::string range_of(const setting_row& row);

/// Values and, for each row of the table, where its value came from: `default`, `BURROW_X`, `FILE:LINE`, `--flag`,
/// or a mode (mode_defaults.hpp).
struct loaded_settings {
  settings values;
  std::vector<std::string> sources;
  std::string file; ///< empty = none was named
  /// What is allowed and hardly meant: a setting that the file, or the flags, give twice.
  std::vector<std::string> warnings;

  [[nodiscard]] const std::string& source_of(std::string_view key) const;
  [[nodiscard]] bool is_set(std::string_view key) const { return source_of(key) != "default"; }
};

/// Reads --config (or BURROW_CONFIG), then variables, then flags; the later wins. `environment` holds `NAME=value`.
/// Error: config_invalid, with all that is wrong: file, line, key and the nearest valid key.
[[nodiscard]] result<loaded_settings> load_settings(const std::vector<std::string>& arguments,
                                                    const std::vector<std::string>& environment);
/// The process's own environment, for load_settings.
[[nodiscard]] std::vector<std::string> process_environment();

/// An address of a listener. Errors: config_invalid.
struct endpoint {
  std::string host;
  std::uint16_t port = 0;
  bool tls = false; ///< it was written with https://
};
[[nodiscard]] result<endpoint> parse_endpoint(std::string_view text);
/// An address that only this machine can reach.
[[nodiscard]] bool is_loopback(std::string_view host);
/// `http` and `admin` may name several addresses, separated by commas.
[[nodiscard]] result<std::vector<endpoint>> parse_endpoints(std::string_view text);
/// The names in `http.names`. Errors: config_invalid.
[[nodiscard]] result<std::vector<std::string>> parse_host_names(std::string_view text);

[[nodiscard]] inline bool uses_oidc(const settings& s) {
  return s.auth == "keys,oidc" || s.auth == "keys,keystone,oidc";
}

} // namespace burrow
