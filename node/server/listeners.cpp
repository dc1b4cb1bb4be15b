#include "node/server/listeners.hpp"

#include "node/dashboard/dashboard_files.hpp"
#include "node/server/dialects.hpp"

#include <spdlog/spdlog.h>

namespace burrow {
namespace {

void tell_certificate(const result<bool>& read) {
  if (read)
    spdlog::info("https listeners: certificate reloaded");
  else
    spdlog::error("https listeners: cannot reload the certificate, keeping the previous one: {}", read.error().context);
}

result<void> add_listeners(const std::string& addresses, const dialect_description& dialect, bool admin,
                           gateway_options& out, std::vector<shown_listener>& shown) {
  const auto endpoints = parse_endpoints(addresses);
  if (!endpoints) return endpoints.error();
  for (const auto& e : *endpoints) {
    out.listeners.push_back({e.host, e.port, admin, e.tls, &dialect});
    const bool v6 = e.host.find(':') != std::string::npos;
    shown.push_back({(e.tls ? "https://" : "http://") + (v6 ? "[" + e.host + "]" : e.host),
                     admin ? std::string_view{"admin"} : dialect.name});
  }
  return {};
}

} // namespace

result<std::vector<shown_listener>> set_listeners(const settings& s, gateway_options& out) {
  std::vector<shown_listener> shown;
  for (const auto& one : configured_dialects(s)) {
    const bool is_default = out.dialects.empty();
    out.dialects.push_back(one.description);
    if (!is_default && one.addresses.empty()) continue;
    auto added = add_listeners(one.addresses, *one.description, false, out, shown);
    if (added && is_default) added = add_listeners(s.admin, *one.description, true, out, shown);
    if (!added) return added.error();
  }
  auto called = parse_host_names(s.http_names);
  if (!called) return called.error();
  out.names = std::move(*called);
  if (s.dev) out.names.insert(out.names.end(), {".localhost", ".localhost.localstack.cloud", "host.docker.internal"});
  out.serves_emulator_health = s.dev;
  auto proxies = trusted_proxies::of(s.proxy_trusted);
  if (!proxies) return proxies.error();
  out.proxies = std::move(*proxies);
  auto pages = dashboard_files(s, false);
  if (!pages) return pages.error();
  out.pages = std::move(*pages);
  if (s.http_dashboard) out.account_pages = dashboard_files(s, true).value();
  if (s.tls_certificate.empty()) return shown;
  auto opened = tls_identity::open({s.tls_certificate, s.tls_key, s.tls_client_ca, s.cluster_ca, s.tls_ciphers});
  if (!opened) return error{errc::config_invalid, "tls: " + opened.error().context};
  out.tls = std::move(*opened);
  out.tls_changed = tell_certificate;
  return shown;
}

void set_account_limits(const settings& s, gateway_options& out) {
  out.defaults.ttl = std::chrono::seconds(s.default_ttl);
  out.defaults.hide = std::chrono::seconds(s.default_hide);
  out.defaults.body_bytes_max = static_cast<std::uint32_t>(s.max_body);
  out.defaults.claimed_max = s.max_claimed;
  out.defaults.tenant_bytes_max = s.stored_bytes;
  out.defaults.tenant_queues_max = s.queues;
  out.waiters_max = s.waiters;
  out.dedupe = {std::chrono::seconds(limits::dedupe_window_default_s), s.idempotency_keys, s.producers};
  out.subscriptions_max = s.subscriptions;
  out.schedules_max = s.schedules;
}

result<void> check_listeners(const settings& s) {
  gateway_options unused;
  const auto usable = set_listeners(s, unused);
  return usable ? result<void>{} : usable.error();
}

} // namespace burrow
