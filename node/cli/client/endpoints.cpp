#include "node/cli/client/endpoints.hpp"

#include "actors/text/ascii.hpp"
#include "node/base/settings/settings.hpp"
#include "node/base/url_passwords.hpp"
#include "node/cli/client/keys.hpp"
#include "node/cli/client/contexts.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr double endpoint_probe_timeout_s = 2;

/// The first node that is ready, or else the first that responds, or else the first, whose error the command reports.
/// A probe is needed because the command's own request could not be sent again after a node has stayed silent.
std::size_t best_endpoint(std::vector<http_client>& clients) {
  std::optional<std::size_t> responding;
  for (std::size_t index = 0; index < clients.size(); ++index) {
    const auto reply = clients[index].call("GET", "/healthz/ready");
    if (reply && reply->status == 200) return index;
    if (reply && !responding) responding = index;
  }
  return responding.value_or(0);
}

} // namespace

bool is_loopback_endpoint(std::string_view endpoint) {
  if (const auto scheme_end = endpoint.find("://"); scheme_end != std::string_view::npos)
    endpoint.remove_prefix(scheme_end + 3);
  const auto host = endpoint.starts_with('[') ? endpoint.substr(1, endpoint.find(']') - 1)
                                              : endpoint.substr(0, endpoint.find_first_of(":/"));
  // A connection to the address of a wildcard listener stays on this machine too.
  return equal_ignoring_case(host, "localhost") || host == "0.0.0.0" || host == "::" || is_loopback(host);
}

std::vector<std::string> split_endpoints(std::string_view list) {
  std::vector<std::string> endpoints;
  for (std::size_t start = 0; start <= list.size();) {
    const auto end = std::min(list.find(',', start), list.size());
    start = std::min(list.find_first_not_of(' ', start), end);
    auto& endpoint = endpoints.emplace_back(list.substr(start, end - start));
    if (!endpoint.empty() && endpoint.find("://") == std::string::npos)
      endpoint.insert(0, is_loopback_endpoint(endpoint) ? "http://" : "https://");
    start = end + 1;
  }
  return endpoints;
}

endpoint_list endpoint_list_of(const cli_context& context) {
  if (!context.endpoint.empty()) return {mask_endpoint_passwords(context.endpoint), "--endpoint"};
  const char* const urls = std::getenv("BURROW_ENDPOINT");
  if (context.named_context.empty() && urls != nullptr && *urls != '\0')
    return {mask_endpoint_passwords(urls), "BURROW_ENDPOINT"};
  const auto all = or_fail(contexts::load(), exit_usage);
  const auto name = all.selected(context.named_context);
  if (name.empty()) return {"http://127.0.0.1:8081", "default"};
  if (!all.by_name.contains(name)) throw cli_failure(exit_usage, all.unknown_text(name));
  return {mask_endpoint_passwords(all.by_name.at(name).endpoint), "context " + name};
}

cli_context with_fixed_endpoints(cli_context context) {
  const auto list = endpoint_list_of(context);
  if (list.is_default()) return context;
  context.endpoint = list.urls;
  if (const auto all = contexts::load()) context.named_context = all->selected(context.named_context);
  return context;
}

std::string endpoint_of(const cli_context& context) {
  const auto endpoints = split_endpoints(endpoint_list_of(context).urls);
  if (endpoints.size() == 1) return endpoints.front();
  std::vector<http_client> clients;
  for (const auto& endpoint : endpoints)
    clients.push_back(keyless_client_of(context, endpoint, std::min(context.timeout_s, endpoint_probe_timeout_s)));
  return endpoints[best_endpoint(clients)];
}

} // namespace burrow
