#include "node/cli/client/keys.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/settings/settings.hpp"
#include "node/cli/client/contexts.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/local_node.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>

namespace burrow {
namespace {

std::string variable(const char* name) {
  const char* const set = std::getenv(name);
  return set != nullptr ? set : "";
}

std::vector<std::string> data_directories() {
  std::vector<std::string> directories{"./burrow-data", "/var/lib/burrow"};
  if (const auto named = variable("BURROW_DATA"); !named.empty()) directories = {named};
  // The image sets BURROW_DATA, but a node for tests has a temporary directory.
  if (variable("BURROW_IN_IMAGE") == "true")
    if (auto running = running_node_directory()) directories.push_back(std::move(*running));
  return directories;
}

/// Two ways to write one address of this machine.
std::string plain_endpoint(const std::string& endpoint) {
  std::string text = split_endpoints(endpoint).front();
  while (text.ends_with('/')) text.pop_back();
  if (const auto at = text.find("//localhost:"); at != text.npos) text.replace(at, 12, "//127.0.0.1:");
  return text;
}

/// A command may create several clients, but a pipe can be read only once.
result<std::string> read_key_file(const std::string& path) {
  static std::mutex mutex;
  static std::map<std::string, std::string> pipes;
  const std::scoped_lock lock{mutex};
  if (const auto known = pipes.find(path); known != pipes.end()) return known->second;
  auto text = read_text_file(path);
  if (std::error_code ignored; text && !std::filesystem::is_regular_file(path, ignored)) pipes[path] = *text;
  return text;
}

/// Nothing: there is no such file, or this user may not read it.
result<std::string> token_in(const std::string& path, const std::string& endpoint) {
  const auto text = read_key_file(path);
  if (!text) return error{errc::config_invalid, text.error().context};
  const auto key = read_key(*text);
  if (!key)
    return error{errc::config_invalid,
                 fmt::format("{} must contain exactly one key of the form brw_ID_SECRET, or one token", path)};
  const bool here = key->endpoint.empty() || plain_endpoint(key->endpoint) == plain_endpoint(endpoint);
  return here ? key->token : std::string{};
}

/// The selected context if it is for this endpoint, and otherwise an empty one.
saved_context saved_for(const cli_context& context, const std::string& endpoint) {
  const auto all = contexts::load();
  if (!all) return {};
  const auto found = all->by_name.find(all->selected(context.named_context));
  if (found == all->by_name.end()) return {};
  return std::ranges::count(split_endpoints(found->second.endpoint), endpoint) > 0 ? found->second : saved_context{};
}

/// The flag, then the environment, then the context. Only an https:// endpoint can ask for a certificate.
std::string certificate_of(const cli_context& context, const std::string& endpoint) {
  if (!context.certificate.empty() || !endpoint.starts_with("https://")) return context.certificate;
  if (auto named = variable("BURROW_CLIENT_CERTIFICATE"); !named.empty()) return named;
  return variable("BURROW_KEY_FILE").empty() ? saved_for(context, endpoint).client_certificate : "";
}

std::string key_file_of(const cli_context& context, const std::string& endpoint) {
  if (auto named = variable("BURROW_KEY_FILE"); !named.empty()) return named;
  return saved_for(context, endpoint).token_file;
}

} // namespace

std::string key_of(const cli_context& context, const std::string& endpoint) {
  // A node looks at the first credential alone, and a token comes before a certificate.
  if (!certificate_of(context, endpoint).empty()) return std::string{};
  if (const auto file = key_file_of(context, endpoint); !file.empty())
    return or_fail(token_in(file, endpoint), exit_usage);
  if (const auto saved = saved_for(context, endpoint); !saved.key.empty()) return saved.key;
  if (!proxy_of(context, endpoint).empty()) return {}; // the local node's operator key must not leave the machine
  for (const auto& directory : data_directories()) {
    const auto path = directory + '/' + operator_key_file;
    if (::access(path.c_str(), R_OK) != 0) continue;
    // One that is being written, or of a node that has ended, is of no use; the node will say so.
    if (auto found = token_in(path, endpoint); found && !found->empty()) return *found;
  }
  return std::string{};
}

std::string proxy_of(const cli_context& context, const std::string& endpoint) {
  if (context.proxy) return *context.proxy;
  if (auto named = variable("BURROW_PROXY"); !named.empty() && !is_loopback_endpoint(endpoint)) return named;
  return saved_for(context, endpoint).proxy;
}

http_client keyless_client_of(const cli_context& context, const std::string& endpoint, double timeout_s) {
  const auto ca = context.tls_ca.empty() ? saved_for(context, endpoint).tls_ca : context.tls_ca;
  auto client = or_fail(http_client::make(endpoint, timeout_s, ca), exit_usage, "--endpoint: ");
  if (const auto certificate = certificate_of(context, endpoint); !certificate.empty())
    or_fail(client.show_certificate(certificate), exit_usage, "--client-certificate: ");
  const auto proxy = proxy_of(context, endpoint);
  or_fail(client.use_proxy(proxy), exit_usage);
  if (proxy.empty() && endpoint_list_of(context).is_default()) client.follow_to_client_port();
  return client;
}

http_client client_of(const cli_context& context, const std::string& endpoint, double timeout_s) {
  auto client = keyless_client_of(context, endpoint, timeout_s);
  const auto key = key_of(context, endpoint);
  client.authorize(key);
  const auto file = key_file_of(context, endpoint);
  std::error_code ignored;
  if (!key.empty() && std::filesystem::is_regular_file(file, ignored)) // a pipe can be read only once
    client.renew_token_with([file, endpoint] {
      const auto token = token_in(file, endpoint);
      return token ? *token : std::string{};
    });
  return client;
}

std::string saved_account_of(const cli_context& context, const std::string& endpoint) {
  return saved_for(context, endpoint).account;
}

std::string key_hint() {
  for (const auto& directory : data_directories()) {
    const auto path = directory + '/' + operator_key_file;
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES)
      return fmt::format(" Only the node's user can read {}. Run: sudo -u burrow burrow ...", path);
  }
  return " If the node is in a container, run the command there. On the node's machine, set BURROW_DATA to its data "
         "directory. Elsewhere, save a key in a context: burrow context add NAME URL --key-file FILE";
}

} // namespace burrow
