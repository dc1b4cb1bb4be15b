#include "node/base/settings/webhook_settings.hpp"

#include "actors/gateway/webhooks/address_guard.hpp"
#include "actors/gateway/webhooks/target.hpp"

namespace burrow {

std::vector<std::pair<std::string_view, std::string>> webhook_mistakes(const settings& s) {
  std::vector<std::pair<std::string_view, std::string>> out;
  if (const auto guard = webhooks::address_guard::parse(s.webhooks_allow); !guard)
    out.emplace_back("webhooks.allow", guard.error().context);
  if (!s.webhooks_mail_url.empty() && !webhooks::parse_http_url(s.webhooks_mail_url))
    out.emplace_back("webhooks.mail_url", "must be an http:// or https:// URL without a user name or password");
  return out;
}

} // namespace burrow
