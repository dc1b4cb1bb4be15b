#include "node/server/listeners.hpp"

#include "node/dashboard/dashboard_files.hpp"

#include <spdlog/spdlog.h>

namespace burrow {
namespace {

void tell_certificate(const result<bool>& read) {
  if (read)
    spdlog::info("https listeners: certificate reloaded");
  else
    spdlog::error("https listeners: cannot reload the certificate, keeping the previous one: {}", read.error().context);
}

} // namespace

result<std::vector<shown_listener>> set_listeners(const settings& s, gateway_options& out) {
  std::vector<shown_listener> shown;
  for (const auto* const text : {&s.http, &s.admin, &s.sqs}) {
    if (text == &s.sqs && text->empty()) continue;
    const bool admin = text == &s.admin, sqs = text == &s.sqs;
    const auto endpoints = parse_endpoints(*text);
    if (!endpoints) return endpoints.error();
    for (const auto& e : *endpoints) {
      out.listeners.push_back({e.host, e.port, admin, e.tls, sqs});
      const bool v6 = e.host.find(':') != std::string::npos;
      shown.push_back({(e.tls ? "https://" : "http://") + (v6 ? "[" + e.host + "]" : e.host), admin, sqs});
    }
  }
  out.sqs = {!s.sqs.empty(), s.sqs_account, s.sqs_region, s.sqs_url};
  auto called = parse_host_names(s.http_names);
  if (!called) return called.error();
  out.names = std::move(*called);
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

result<void> check_listeners(const settings& s) {
  gateway_options unused;
  const auto usable = set_listeners(s, unused);
  return usable ? result<void>{} : usable.error();
}

} // namespace burrow
