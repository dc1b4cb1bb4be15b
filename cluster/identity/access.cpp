#include "cluster/identity/access.hpp"

namespace burrow::identity {

std::string_view to_string(refusal r) {
  constexpr std::array<std::string_view, refusals> names = {
      "none",      "missing",  "malformed", "unknown",   "disabled",    "restored", "expired", "suspended",
      "forbidden", "stale",    "exposed",   "ownerless", "certificate", "bodies",   "token",   "unscoped",
      "roleless",  "keystone", "jwt",       "lapsed",    "unmatched",   "issuer"};
  return names[static_cast<std::size_t>(r)];
}

verdict identify(const table& all, std::string_view id, const secret_hash& secret, instant now) {
  static const secret_hash nobody{};
  auto who = all.find(id);
  const bool right_secret = same(who ? who->secret : nobody, secret);
  if (!who || !right_secret || !who->has_secret()) return {refusal::unknown, nullptr};
  const auto why = judge(all, *who, now);
  return {why, std::move(who)};
}

verdict identify_certificate(const table& all, std::string_view id, std::string_view subject, instant now) {
  auto who = all.find(id);
  if (!who || subject.empty() || who->certificate.text() != subject) return {refusal::certificate, nullptr};
  const auto why = judge(all, *who, now);
  return {why, std::move(who)};
}

refusal judge(const table& all, const credential& who, instant now) {
  if (who.disabled) return refusal::disabled;
  if (who.restored) return refusal::restored;
  if (who.has_expired(now)) return refusal::expired;
  if (is_of_service(who.role)) return refusal::none;
  const auto owner = all.tenant_of(who.tenant);
  // The keys of a tenant that is gone have gone with it.
  if (!owner || owner->deleted) return refusal::unknown;
  return owner->suspended ? refusal::suspended : refusal::none;
}

refusal allows(const table& all, const credential& who, const demand& what) {
  if (!may(who.role, what.need)) return refusal::forbidden;
  if (!what.account.empty() && who.role == role::operator_) {
    // Nobody would own it; and what is put where a tenant is being removed would be the next one's.
    const auto found = what.need == right::insert ? all.named(what.account) : nullptr;
    return what.need != right::insert || (found && !found->deleted) ? refusal::none : refusal::ownerless;
  }
  if (!what.account.empty()) {
    const auto owner = all.tenant_of(who.tenant);
    if (!owner || owner->name != what.account) return refusal::forbidden;
  }
  if (what.of_all && !who.queues.empty()) return refusal::forbidden;
  return what.queue.empty() || matches(who.queues, what.queue) ? refusal::none : refusal::forbidden;
}

} // namespace burrow::identity
