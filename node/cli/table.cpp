#include "node/cli/table.hpp"

#include "node/version.hpp"

#include <algorithm>

namespace burrow {
namespace {

int version_command(const cli_context&) {
  fmt::print("burrow {} ({})\n", version_text, version_commit);
  return exit_done;
}

constexpr cli_flag shared[] = {
    {"endpoint", "URL",
     "Node to connect to, or several separated by commas. A URL can have a path prefix. Without a scheme, it is "
     "https:// unless the host is loopback. "
     "Default: BURROW_ENDPOINT, else the context's endpoint, else http://127.0.0.1:8081, or with a tenant's key that "
     "node's client port."},
    {"context", "NAME",
     "Saved endpoint to use. Default: BURROW_CONTEXT, else the one selected with burrow context use."},
    {"tls-ca", "FILE",
     "CA of an https:// endpoint. Default: BURROW_TLS_CA, else the context's CA, else the system's CAs."},
    {"client-certificate", "FILE",
     "Authenticate with NAME.pem, and NAME.key beside it, instead of a key. Default: BURROW_CLIENT_CERTIFICATE."},
    {"proxy", "URL",
     "HTTP proxy through which to reach the endpoint; '' uses none. Default: BURROW_PROXY, else the context's proxy.",
     flag_may_be_empty},
    {"output", "FORMAT", "table, json or jsonl. Default: table."},
    {"no-headers", "", "Omit the header line of tables."},
    {"timeout", "SECONDS", "Time to wait for each response. Default: 30."},
    {"yes", "", "Do not ask for confirmation."},
    {"quiet", "", "Omit progress and hints."},
    {"no-color", "", "Disable colours, as NO_COLOR does."},
};

} // namespace

std::span<const cli_flag> shared_flags() { return shared; }

const cli_flag* find_flag(std::span<const cli_flag> flags, std::string_view name) {
  const auto found = std::ranges::find(flags, name, &cli_flag::name);
  return found == flags.end() ? nullptr : &*found;
}

std::vector<cli_command> all_commands() {
  std::vector<cli_command> all;
  all.push_back({"serve", "burrow serve [flag...]", "Start a node.", "", no_flags, arg::list(), {}});
  for (auto* part : {queue_commands,
                     queue_lifecycle_commands,
                     queue_settings_commands,
                     redrive_commands,
                     retry_commands,
                     survey_commands,
                     failure_commands,
                     audit_commands,
                     inspect_commands,
                     taker_commands,
                     tail_commands,
                     job_commands,
                     ending_commands,
                     tenant_commands,
                     key_commands,
                     status_commands,
                     top_commands,
                     doctor_commands,
                     config_commands,
                     context_commands,
                     bench_commands,
                     simulate_commands,
                     backup_commands,
                     shard_commands,
                     recover_commands,
                     cluster_commands,
                     change_commands,
                     upgrade_commands,
                     definition_commands,
                     queue_export_commands,
                     queue_import_commands,
                     cert_commands,
                     topic_commands,
                     subscription_commands,
                     schedule_commands,
                     work_commands,
                     completion_commands,
                     kind_commands})
    for (auto& command : part()) all.push_back(std::move(command));
  all.push_back({"version", "burrow version", "Print the version and the commit that it was built from.",
                 "  burrow version\n  burrow --version\n", no_flags, arg::list(), version_command});
  return all;
}

} // namespace burrow
