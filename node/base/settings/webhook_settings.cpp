#include "node/base/settings/webhook_settings.hpp"

#include "actors/webhooks/rules/address_guard.hpp"
#include "actors/webhooks/rules/target.hpp"

namespace burrow {

std::vector<std::pair<std::string_view, std::string>> webhook_mistakes(const settings& s) {
  std::vector<std::pair<std::string_view, std::string>> out;
  if (const auto guard = webhooks::address_guard::parse(s.webhooks_allow); !guard)
    out.emplace_back("webhooks.allow", guard.error().context);
  if (!s.webhooks_mail_url.empty() && !webhooks::parse_http_url(s.webhooks_mail_url))
    out.emplace_back("webhooks.mail_url", "must be an http:// or https:// URL without a user name or password");
  const std::string& proxy = s.webhooks_proxy;
  const auto path = proxy.find_first_of("/?#", std::string_view("http://").size());
  const auto target = webhooks::parse_http_url(proxy);
  // Without a port libcurl would use 1080.
  const bool is_proxy = target && proxy.starts_with("http://") &&
                        (path == std::string::npos || proxy.substr(path) == "/") &&
                        proxy.substr(0, path).ends_with(':' + std::to_string(target->port));
  if (!proxy.empty() && !is_proxy)
    out.emplace_back("webhooks.proxy", "must have the form http://HOST:PORT, without a user name, password or path");
  return out;
}

} // namespace burrow
