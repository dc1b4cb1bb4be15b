// A row of the command table, and what every command uses. Each file below commands/ ends with the rows of its verbs.
#pragma once

#include "node/cli/client/client.hpp"
#include "node/cli/names/arguments.hpp"
#include "node/cli/output/printing.hpp"

#include <functional>
#include <span>

namespace burrow {

/// Exceptions to the rule that a flag has one value, which is not empty. Bits of a set.
enum flag_trait : std::uint8_t { flag_repeats = 1, flag_may_be_empty = 2 };

/// A flag and its help. The help of a flag with a value ends with its default, or says that it is required.
struct cli_flag {
  std::string_view name;  ///< without the dashes
  std::string_view value; ///< placeholder such as `FILE`; empty if the flag takes no value
  std::string_view help;
  unsigned traits = 0;
};

inline constexpr std::span<const cli_flag> no_flags;

/// One verb. The help of its noun shows the first sentence of `summary`.
struct cli_command {
  std::string name; ///< `queue put`
  std::string usage, summary, examples;
  std::span<const cli_flag> flags;
  std::vector<cli_argument> arguments;
  /// Throws a cli_failure, or returns the exit code for the result that it has printed.
  std::function<int(const cli_context&)> run;
};

/// `serve` reads its arguments by the settings table, not by the shared flags.
int serve_command(const std::vector<std::string>& arguments);
std::vector<cli_command> queue_commands();
std::vector<cli_command> job_commands();
std::vector<cli_command> ending_commands();
std::vector<cli_command> queue_settings_commands();
std::vector<cli_command> redrive_commands();
std::vector<cli_command> retry_commands();
std::vector<cli_command> subscription_commands();
std::vector<cli_command> schedule_commands();
std::vector<cli_command> survey_commands();
std::vector<cli_command> failure_commands();
std::vector<cli_command> kind_commands();
std::vector<cli_command> inspect_commands();
std::vector<cli_command> taker_commands();
std::vector<cli_command> status_commands();
std::vector<cli_command> config_commands();
std::vector<cli_command> bench_commands();
std::vector<cli_command> simulate_commands();
std::vector<cli_command> backup_commands();
std::vector<cli_command> shard_commands();
std::vector<cli_command> cluster_commands();
std::vector<cli_command> change_commands();
std::vector<cli_command> upgrade_commands();
std::vector<cli_command> definition_commands();
std::vector<cli_command> queue_export_commands();
std::vector<cli_command> queue_import_commands();
std::vector<cli_command> top_commands();
std::vector<cli_command> tail_commands();
std::vector<cli_command> tenant_commands();
std::vector<cli_command> key_commands();
std::vector<cli_command> context_commands();
std::vector<cli_command> doctor_commands();
std::vector<cli_command> cert_commands();
std::vector<cli_command> queue_lifecycle_commands();
std::vector<cli_command> topic_commands();
std::vector<cli_command> recover_commands();
std::vector<cli_command> audit_commands();
std::vector<cli_command> work_commands();

} // namespace burrow
