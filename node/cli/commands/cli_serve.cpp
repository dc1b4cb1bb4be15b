// `burrow serve`: settings, the node, its banner, and the signals that end it.
#include "node/base/files/data_directory.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/files/failure_marker.hpp"
#include "node/base/logging.hpp"
#include "node/base/node_process.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/output.hpp"
#include "node/base/resources/sizing.hpp"
#include "node/base/signals.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli.hpp"
#include "node/server/assembly.hpp"
#include "node/server/dialects.hpp"
#include "node/version.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <cstdlib>

namespace burrow {
namespace {

std::string serve_help() {
  std::string out = "Start a node and serve until it is stopped. Ctrl-C or SIGTERM drains the node; a second signal\n"
                    "stops it immediately. SIGHUP reloads certificates and reopens log files.\n"
                    "\n"
                    "  burrow serve\n"
                    "  burrow serve --data /var/lib/burrow --http 127.0.0.1:9080 --config burrow.conf\n"
                    "\n"
                    "Flags override BURROW_* variables, which override the file given with --config FILE.\n"
                    "\n";
  std::vector<std::vector<std::string>> rows;
  for (const auto& row : settings_table()) rows.push_back({"  " + flag_of(row), default_of(row), std::string(row.why)});
  out += table_text({"  FLAG", "DEFAULT", "MEANING"}, rows, true);
  return out;
}

void print_banner(const loaded_settings& with, const node::facts& about) {
  const auto& s = with.values;
  fmt::print("burrow {}  node={} zone={}  data={}{}  auth={} ({})\n", version_text, s.node, s.zone, s.data,
             about.new_cluster ? " (new cluster)" : "", s.auth,
             s.insecure_http    ? "INSECURE"
             : s.auth == "none" ? "loopback only"
                                : "loopback, or TLS");
  fmt::print("native http  {}     admin, metrics  {}\n", fmt::join(about.http, " "), fmt::join(about.admin, " "));
  if (!about.admin.empty()) fmt::print("dashboard    {}/ui\n", about.admin.front());
  for (const auto& one : configured_dialects(s))
    if (const auto urls = about.dialects.find(one.description->name); urls != about.dialects.end())
      fmt::print("{:<12} {}     {}\n", urls->first, fmt::join(urls->second, " "), one.summary);
  if (s.auth != "none")
    fmt::print("the CLI on this machine uses the operator key in {}/{}; for other clients run burrow tenant create and "
               "burrow key create\n",
               s.data, operator_key_file);
  if (s.insecure_http)
    fmt::print("INSECURE: {}\n",
               s.auth == "none"
                   ? "authentication is off; any client that reaches these addresses has full access to all accounts"
                   : "a listener has no TLS; keys and messages can be read in transit");
  if (!about.http.empty() && s.auth == "none")
    fmt::print("try:  curl -X PUT --data hi {}/v1.0/me/inbox/1\n", about.http.front());
  fmt::print("ready in {:.2f} s\n", about.seconds);
  std::fflush(stdout);
}

} // namespace

int serve_command(const std::vector<std::string>& arguments) {
  for (const auto& word : arguments) {
    if (word != "--help" && word != "-h") continue;
    fmt::print("{}", serve_help());
    return exit_done;
  }
  const auto with = load_settings(arguments, process_environment());
  if (!with) return cli_error(exit_usage, with.error().context);
  outlive_readers();
  block_node_signals();
  start_logging(with->values.log_level);
  handle_reload_signals();
  for (const auto& one : with->warnings) spdlog::warn("settings: {}", one);

  if (const auto usable = use_failure_marker(with->values.disk_failure_marker); !usable)
    return cli_error(exit_status_of(usable.error()), usable.error().context);
  auto opened = node::open(*with);
  if (!opened) {
    const auto& why = opened.error();
    const std::string text = why.context.empty() ? std::string(to_string(why.code)) : why.context;
    if (exit_status_of(why) == exit_sync_failed) create_failure_marker();
    return cli_error(exit_status_of(why), text);
  }
  const auto& s = with->values;
  if (const auto kept = replace_file(s.data, last_settings_file, settings_text(s)); !kept)
    spdlog::info("cannot save the settings for burrow doctor --data: {}", kept.error().context);
  print_banner(*with, (*opened)->about());
  notify_service_manager("READY=1");
  wait_for_stop_signal();
  notify_service_manager("STOPPING=1");
  fmt::print(stderr, "stopping; send the signal again to stop immediately\n");
  exit_on_next_stop_signal();
  (*opened)->stop();
  fmt::print(stderr, "stopped\n");
  // Whatever still waits for a signal must not outlive the statics.
  std::fflush(nullptr);
  std::_Exit(exit_done);
}

} // namespace burrow
