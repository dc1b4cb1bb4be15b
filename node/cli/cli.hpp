// The `burrow` command: which sub-command, the flags all of them share, exit codes, and how data and errors are
// printed. Each noun has its own cli_<noun>.cpp with one function a verb; they talk HTTP to a node, like any client.
#pragma once

#include "node/base/exit_code.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

enum class output_format { table, json, jsonl };

/// What every command knows: the shared flags, and its own arguments after them.
struct cli_context {
  std::string endpoint;      ///< --endpoint; empty = not given: endpoint_of() says which is meant
  std::string named_context; ///< --context
  std::string tls_ca;        ///< --tls-ca or BURROW_TLS_CA; empty = those that this machine trusts
  std::string certificate;   ///< --client-certificate: shown in the place of a key
  output_format output = output_format::table;
  bool heads = true, yes = false, quiet = false, color = true;
  double timeout_s = 30;
  std::vector<std::string> words;                           ///< arguments that are no flags
  std::vector<std::pair<std::string, std::string>> options; ///< own flags, without the dashes; last one wins

  [[nodiscard]] std::string option(std::string_view name, std::string_view otherwise = "") const;
  [[nodiscard]] bool has(std::string_view name) const;
  /// A decimal number; prints the error and exits the process with 2 if it is none or out of range.
  [[nodiscard]] std::uint64_t number(std::string_view name, std::uint64_t otherwise, std::uint64_t low,
                                     std::uint64_t high) const;
  /// The same for a time, which may be written `90`, `15m` or `2h`.
  [[nodiscard]] std::uint64_t seconds(std::string_view name, std::uint64_t otherwise, std::uint64_t low,
                                      std::uint64_t high) const;
};

/// A flag and its help. The help of a flag with a value ends with its default, or says that it is required.
struct cli_flag {
  std::string_view name;  ///< without the dashes
  std::string_view value; ///< placeholder such as `FILE`; empty if the flag takes no value
  std::string_view help;
};

/// Returns nullptr if `flags` has no flag of that name.
[[nodiscard]] const cli_flag* find_flag(std::span<const cli_flag> flags, std::string_view name);

/// One verb. `words_min`/`max` count its words. The help of its noun shows the first sentence of `summary`.
struct cli_command {
  std::string name; ///< `queue put`
  std::string usage, summary, examples;
  std::span<const cli_flag> flags;
  std::size_t words_min = 0, words_max = 0;
  std::function<int(const cli_context&)> run;
};

/// The sub-command named by argv, done; returns the exit code.
int run_cli(int argc, char** argv);
/// `burrow simulate`.
int run_simulator(const cli_context& context);

/// `serve` reads its arguments by the settings table, not by the shared flags.
int serve_command(const std::vector<std::string>& arguments);
std::vector<cli_command> queue_commands();
std::vector<cli_command> queue_settings_commands();
std::vector<cli_command> redrive_commands();
std::vector<cli_command> subscription_commands();
std::vector<cli_command> schedule_commands();
std::vector<cli_command> survey_commands();
std::vector<cli_command> inspect_commands();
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
std::vector<cli_command> completion_commands();
/// Every command there is, `serve` too.
[[nodiscard]] std::vector<cli_command> all_commands();
/// The flags that every command except `serve` accepts.
[[nodiscard]] std::span<const cli_flag> shared_flags();

/// Which node is meant: --endpoint, --context, BURROW_ENDPOINT, BURROW_CONTEXT, the context in use, this machine's.
/// Of a list, it is the first node that is ready.
/// Nothing, after an error on stderr and with `code` set, if a context is named that is not there.
[[nodiscard]] std::optional<std::string> endpoint_of(const cli_context& context, int& code);

/// `error: ...` on standard error; returns `code`.
int cli_error(int code, std::string_view text);
/// A question on a terminal; off one, or with --yes: true only with --yes. Says which flag is missing.
bool cli_confirm(const cli_context& context, std::string_view question);
/// The same where the wrong one would be gone for good: its name has to be typed.
bool cli_confirm_name(const cli_context& context, std::string_view question, std::string_view name);

} // namespace burrow
