// `burrow context`: named endpoints, and which one is meant when none is named.
#include "actors/common/text_file.hpp"
#include "actors/gateway/access/oidc/access.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/text.hpp"
#include "node/base/url_passwords.hpp"
#include "node/cli/client/contexts.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>

namespace burrow {
namespace {

/// The path that a context saves for `file`. A pipe could not be read again, and JSON holds only UTF-8.
result<std::string> path_to_save(std::string_view flag, const std::string& file) {
  if (file.empty()) return file;
  std::error_code failed;
  auto path = std::filesystem::absolute(file, failed).string();
  if (std::filesystem::is_regular_file(path, failed) && utf8_is_valid(path)) return path;
  return error{errc::config_invalid,
               fmt::format("{}: {} must be a regular file with a UTF-8 path, because the context saves the path", flag,
                           one_line(file, 200))};
}

/// Loads the TLS files as a later command will, so that a wrong file is reported now.
saved_context connection_to_save(const cli_context& context, const std::string& url) {
  // BURROW_TLS_CA is also set for commands that use no TLS.
  const auto endpoints = split_endpoints(url);
  const bool uses_tls =
      std::ranges::any_of(endpoints, [](const std::string& one) { return one.starts_with("https://"); });
  const auto ca = or_fail(path_to_save("--tls-ca", uses_tls ? context.tls_ca : ""), exit_usage);
  const auto certificate = or_fail(path_to_save("--client-certificate", context.certificate), exit_usage);
  for (const auto& endpoint : endpoints) {
    auto client = or_fail(http_client::make(endpoint, 1, ca), exit_usage);
    or_fail(client.use_proxy(context.proxy.value_or("")), exit_usage);
    if (!certificate.empty()) or_fail(client.show_certificate(certificate), exit_usage);
  }
  return {url, "", ca, certificate};
}

int add(const cli_context& context) {
  const auto &name = context.words[0], &url = context.words[1];
  if (!is_context_name(name))
    throw cli_failure(exit_usage, "a context name must be 1 to 63 letters, digits, dots, dashes and underscores");
  if (url.find('@') != std::string::npos)
    throw cli_failure(exit_usage, "the URL must not contain a user name or password; use --key-file");
  if (context.has("key-file") && !context.certificate.empty())
    throw cli_failure(exit_usage, "a context has one credential; pass either --key-file or --client-certificate");
  auto saved = connection_to_save(context, url);
  saved.proxy = context.proxy.value_or("");
  saved.account = context.option("account");
  if (const auto why = name_problem(saved.account); context.has("account") && !why.empty())
    throw cli_failure(exit_usage, "--account: {}", why);
  if (saved.tls_ca.empty() && !context.tls_ca.empty())
    fmt::print(stderr, "warning: the CA is not saved, because the URL does not start with https://\n");
  std::string key;
  if (const auto file = context.option("key-file"); !file.empty()) {
    const auto text = or_fail(read_text_file(file), exit_usage);
    const auto found = read_key(text);
    if (!found) throw cli_failure(exit_usage, file + " must contain exactly one key of the form brw_ID_SECRET");
    const auto path = path_to_save("--key-file", file);
    if (path && identity::may_be_jwt(found->token) && oidc::names_issuer(found->token))
      saved.token_file = *path;
    else
      key = found->token;
  }
  saved.key = std::move(key);
  auto all = or_fail(contexts::load(), exit_usage);
  all.by_name[name] = saved;
  if (context.has("use") || all.by_name.size() == 1) all.current = name;
  or_fail(all.save(), exit_failed);
  if (!context.quiet) fmt::print("{} is {}{}\n", name, url, all.current == name ? " (in use)" : "");
  return exit_done;
}

int use(const cli_context& context) {
  auto all = or_fail(contexts::load(), exit_usage);
  if (!all.by_name.contains(context.words[0])) throw cli_failure(exit_not_found, all.unknown_text(context.words[0]));
  all.current = context.words[0];
  or_fail(all.save(), exit_failed);
  if (!context.quiet)
    fmt::print("{} is in use: {}\n", all.current, mask_endpoint_passwords(all.by_name[all.current].endpoint));
  return exit_done;
}

int remove(const cli_context& context) {
  auto all = or_fail(contexts::load(), exit_usage);
  if (all.by_name.erase(context.words[0]) == 0) throw cli_failure(exit_not_found, all.unknown_text(context.words[0]));
  if (all.current == context.words[0]) all.current.clear();
  or_fail(all.save(), exit_failed);
  return exit_done;
}

int list_contexts(const cli_context& context) {
  const auto all = or_fail(contexts::load(), exit_usage);
  cli_json out = cli_json::array();
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, saved] : all.by_name) {
    const auto endpoint = mask_endpoint_passwords(saved.endpoint); // the file may have been edited
    out.push_back({{"name", name}, {"endpoint", endpoint}, {"current", name == all.current}});
    if (!saved.account.empty()) out.back()["account"] = saved.account;
    if (!saved.tls_ca.empty()) out.back()["tls_ca"] = saved.tls_ca;
    if (!saved.proxy.empty()) out.back()["proxy"] = proxy_address(saved.proxy);
    if (!saved.token_file.empty()) out.back()["token_file"] = saved.token_file;
    if (!saved.client_certificate.empty()) out.back()["client_certificate"] = saved.client_certificate;
    rows.push_back({name, endpoint, name == all.current ? "in use" : ""});
  }
  if (print_json_list(context, out)) return exit_done;
  print_table(context, {"NAME", "ENDPOINT", ""}, rows, "no contexts; create one with burrow context add NAME URL");
  return exit_done;
}

int show_context(const cli_context& context) {
  auto with = context;
  if (!context.words.empty()) with.named_context = context.words[0];
  const auto [endpoint, from] = endpoint_list_of(with);
  const cli_json out{{"endpoint", endpoint}, {"from", from}};
  if (!print_json_list(context, out)) fmt::print("{}  from {}\n", endpoint, from);
  return exit_done;
}

constexpr cli_flag context_add_flags[] = {
    {"key-file", "FILE", "Save the key in FILE with the context. Default: no key."},
    {"account", "ACCOUNT", "Account of queues that are named without one. Default: that of the key."},
    {"use", "", "Make this the default context."},
};

} // namespace

std::vector<cli_command> context_commands() {
  return {
      {"context add", "burrow context add NAME URL [--key-file FILE] [--tls-ca FILE] [--account ACCOUNT] [--use]",
       "Save an endpoint under a name. The context also keeps the paths given with --tls-ca and --client-certificate. "
       "The first context becomes the default.",
       "  burrow context add blue http://127.0.0.1:8081\n"
       "  burrow context add prod https://10.0.1.1:8444 --key-file anna.key --tls-ca http-ca.pem\n",
       context_add_flags, arg::list(arg::text("NAME"), arg::text("URL")), add},
      {"context use", "burrow context use NAME", "Select the default context.",
       "  burrow context use blue\n  burrow status --context green\n", no_flags, arg::list(arg::context), use},
      {"context list", "burrow context list", "List the saved contexts.",
       "  burrow context list\n  burrow context list --output json\n", no_flags, arg::list(), list_contexts},
      {"context show", "burrow context show [NAME]", "Show which endpoint the CLI would use, and why.",
       "  burrow context show\n  burrow context show green --output json\n", no_flags,
       arg::list(arg::context.optional()), show_context},
      {"context remove", "burrow context remove NAME", "Delete a saved context.",
       "  burrow context remove green\n  burrow context list\n", no_flags, arg::list(arg::context), remove},
  };
}

} // namespace burrow
