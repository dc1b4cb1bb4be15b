#include "node/admin/doctor/identity_doctor.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t named_accounts_max = 8;

double seconds_between(instant from, instant to) {
  return static_cast<double>(std::max<std::int64_t>(0, to.ms - from.ms)) / 1000;
}

} // namespace

std::string listed(const std::vector<std::string>& names) {
  std::string out;
  for (std::size_t i = 0; i < std::min(named_accounts_max, names.size()); ++i) out += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > named_accounts_max) out += fmt::format(" and {} more", names.size() - named_accounts_max);
  return out;
}

std::vector<finding> diagnose_auth(const std::string& auth, const std::vector<keyless_accounts::account>& keyless,
                                   instant now) {
  std::vector<finding> out{
      {severity::ok, auth_check, auth, auth == "none" ? "authentication is off" : "every request needs a credential"}};
  for (const auto& one : keyless) {
    if (out.size() > named_accounts_max) {
      out.push_back({severity::warn, auth_check, fmt::format("{} more accounts", keyless.size() - named_accounts_max),
                     "their clients would also be rejected",
                     "see burrow_auth_would_refuse_total for the number of requests"});
      break;
    }
    out.push_back(
        {severity::warn, auth_check, one_line(one.name, 80),
         fmt::format("{} requests without a sufficient key in {}, the latest {} ago", one.requests,
                     human_time(seconds_between(one.first, one.last)), human_time(seconds_between(one.last, now))),
         "give its clients keys (burrow key create) before you set auth = keys"});
  }
  return out;
}

std::vector<finding> without_tenant(const identity::table& all, const std::set<std::string>& accounts) {
  if (all.about().number == 0) return {};
  std::vector<std::string> names;
  for (const auto& one : accounts)
    if (!all.named(one)) names.push_back(one_line(one, 80));
  if (names.empty()) return {};
  return {{severity::warn, "tenants", listed(names),
           "accounts without a tenant: with auth = keys, only operators can use them",
           "run burrow tenant create NAME to adopt an account with its messages"}};
}

} // namespace burrow
