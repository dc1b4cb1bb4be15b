#include "node/admin/identity/identity_audit.hpp"

#include "node/admin/common/cluster_names.hpp"

namespace burrow {

std::string tenant_name_of(const identity_store& known, const identity::credential& key) {
  const auto owner = known.read([&](const identity::table& all) { return all.tenant_of(key.tenant); });
  return owner ? owner->name : std::string{};
}

audit_facts audit_facts_of(const key_change& change, const identity_store& known) {
  audit_facts out{{"id", change.id}, {"made", change.made ? change.made->id : std::string{}}};
  const auto existing = known.read([&](const identity::table& all) { return all.find(change.id); });
  const auto* const key = change.made ? &*change.made : existing.get();
  if (key == nullptr) return out;
  if (auto tenant = tenant_name_of(known, *key); !tenant.empty()) out.emplace_back("tenant", std::move(tenant));
  out.emplace_back("role", to_string(key->role));
  if (!key->label.empty()) out.emplace_back("label", key->label);
  std::string patterns;
  for (const auto& pattern : key->queues) patterns += (patterns.empty() ? "" : ",") + pattern;
  if (!patterns.empty()) out.emplace_back("queues", std::move(patterns));
  if (!key->issuer.empty()) {
    out.emplace_back("issuer", key->issuer.text());
    out.emplace_back("claims", nlohmann::ordered_json(key->claims).dump());
  }
  if (key->expires != no_instant) out.emplace_back("expires", at_text(key->expires));
  return out;
}

audit_facts audit_facts_of(const tenant_order& change) {
  audit_facts out{{"tenant", change.tenant}};
  const auto add = [&](const char* name, std::optional<std::uint64_t> value) {
    if (value) out.emplace_back(name, std::to_string(*value));
  };
  add("stored_bytes", change.stored_bytes);
  add("queues", change.queues);
  add("requests", change.requests);
  add("bytes", change.bytes);
  add("weight", change.weight);
  if (change.label) out.emplace_back("label", *change.label);
  return out;
}

void audit_session(audit_log& log, const identity_store& known, audit_event line, const identity::credential* key) {
  const auto tenant = key != nullptr ? tenant_name_of(known, *key) : std::string{};
  if (!tenant.empty()) line.facts.emplace_back("tenant", tenant);
  if (key != nullptr) line.facts.emplace_back("role", to_string(key->role));
  log.later_limited(tenant, std::move(line));
}

} // namespace burrow
