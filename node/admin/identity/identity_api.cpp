#include "node/admin/identity/identity_api.hpp"

#include "actors/gateway/access/keystone/project_tenants.hpp"
#include "cluster/identity/claims.hpp"
#include "cluster/identity/token.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/admin/identity/identity_audit.hpp"
#include "node/admin/identity/key_secrets.hpp"
#include "node/admin/identity/sns_keys.hpp"
#include "node/admin/identity/webhook_secrets.hpp"
#include "node/base/node_process.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
constexpr std::size_t keys_page_max = codec::identity_uses_max;

/// Waits out a change of leader, as requests to a queue do. Leaders move whenever a node has just joined.
usage_page await_usage_of(const shard_client& shards, const std::string& account) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{5};
  auto usage = ask_usage_of(shards, account);
  while (!usage.exact && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    usage = ask_usage_of(shards, account);
  }
  return usage;
}

json time_json(instant at) { return at == no_instant ? json() : json(at_text(at)); }

json key_json(const identity::table& all, const identity::credential& key) {
  const auto owner = all.tenant_of(key.tenant);
  return {{"id", key.id},
          {"tenant", owner ? json(owner->name) : json()},
          {"role", to_string(key.role)},
          {"queues", key.queues},
          {"label", key.label},
          {"certificate", key.certificate.empty() ? json() : json(key.certificate.text())},
          {"issuer", key.issuer.empty() ? json() : json(key.issuer.text())},
          {"claims", key.claims},
          {"made_by", key.made_by.text()},
          {"created", time_json(key.created)},
          {"expires", time_json(key.expires)},
          {"disabled", key.disabled},
          {"restored", key.restored}};
}

json tenant_json(const identity::tenant& one) {
  auto aliases = json::array();
  for (const auto alias : one.aliases) aliases.push_back(fmt::format("{:012}", alias));
  return {{"tenant", one.name},         {"number", one.number},
          {"suspended", one.suspended}, {"stored_bytes", one.stored_bytes},
          {"queues", one.queues},       {"requests", one.requests},
          {"bytes", one.bytes},         {"weight", one.weight},
          {"label", one.label},         {"created", time_json(one.created)},
          {"deleted", one.deleted},     {"urls_revoked", time_json(one.urls_revoked)},
          {"aliases", aliases}};
}

problem unwritten(const error& why) { return {problem_type::not_written, why.context, {}}; }

} // namespace

identity_api::answer identity_api::keys(const std::string& tenant, const std::string& after) const {
  json list = json::array(), next;
  const bool known = known_->read([&](const identity::table& all) {
    const auto owner = all.named(tenant);
    if (!tenant.empty() && !owner) return false;
    for (const auto& key : all.credentials()) {
      const bool gone = key->tenant != 0 && !all.tenant_of(key->tenant); // with its tenant
      if (gone || key->id <= after || (owner && key->tenant != owner->number)) continue;
      if (list.size() == keys_page_max) {
        next = list.back()["id"];
        break;
      }
      list.push_back(key_json(all, *key));
    }
    return true;
  });
  if (!known) return problem{problem_type::tenant_not_found, "No tenant has this name.", {}};
  std::vector<std::string> ids;
  for (const auto& key : list) ids.push_back(key["id"]);
  const auto used = table().uses_of(std::move(ids));
  for (std::size_t i = 0; i < std::min(used.size(), list.size()); ++i)
    list[i]["last_used"] = time_json({std::int64_t{used[i]} * 1000});
  return json{{"keys", std::move(list)}, {"next", std::move(next)}};
}

identity_api::answer identity_api::tenants() const {
  json list = json::array();
  known_->read([&](const identity::table& all) {
    for (const auto& one : all.tenants()) list.push_back(tenant_json(*one));
  });
  return json{{"tenants", std::move(list)}};
}

identity_api::answer identity_api::order_keys(const order& what) const {
  order_reader reader(what.body);
  if (reader.text("action") == "reseal" || reader.flag("restored")) return order_all_keys(reader, what);
  const auto now = read_clocks().wall;
  auto wanted = read_key_order(reader, *known_, now, what.who);
  if (reader.mistake()) return *reader.mistake();
  const auto made = wanted.made ? wanted.made->id : std::string{};
  if (auto noted =
          audit_->write({"key-" + wanted.action, what.who, "begins", what.request_id, audit_facts_of(wanted, *known_)});
      !noted)
    return unwritten(noted.error());
  const auto done = carry_out(table(), wanted, now);
  if (!done) return problem_of_order(done.error());
  json out{{"id", wanted.made ? made : wanted.id}, {"missing", *done}};
  if (wanted.made && !wanted.made->certificate.empty()) {
    out["certificate"] = wanted.made->certificate.text();
  } else if (wanted.made && !wanted.made->issuer.empty()) {
    out["issuer"] = wanted.made->issuer.text();
  } else if (wanted.made && wanted.action != "import") {
    out["secret"] = wanted.secret;
    out["token"] = identity::token_text(made, wanted.secret);
  }
  return out;
}

identity_api::answer identity_api::order_all_keys(order_reader& reader, const order& what) const {
  const auto page = reader.number("page", identity::pages_count - 1);
  const bool seals = reader.text("action") == "reseal";
  if (!seals && (reader.text("action") != "enable" || !reader.text("id").empty()))
    reader.wrong("\"restored\" selects all restored keys. Use it with the action enable and without \"id\".");
  if (reader.mistake()) return *reader.mistake();
  if (!page)
    if (auto noted =
            audit_->write({seals ? "key-reseal" : "key-enable-restored", what.who, "begins", what.request_id, {}});
        !noted)
      return unwritten(noted.error());
  const auto from = static_cast<std::uint16_t>(page.value_or(0));
  const auto done = seals ? reseal(table(), *known_, from) : enable_restored(table(), from);
  if (!done) return problem_of_order(done.error());
  json out{{"missing", json::array()}, {"changed", done->changed}, {"next", done->next ? json(*done->next) : json()}};
  if (seals) out["locked"] = count_locked_secrets(*known_);
  if (!seals || done->next) return out;
  const webhooks::policy keys({.keys = known_->keys()});
  const auto resealed = reseal_webhooks(shards_, keys);
  if (!resealed) return problem_from(resealed.error());
  const auto signing_keys = reseal_sns_keys(system_, metadata_, *known_->keys());
  if (!signing_keys) return problem_from(signing_keys.error());
  out["changed"] = done->changed + resealed->changed + *signing_keys;
  out["locked"] = count_locked_secrets(*known_) + resealed->locked;
  if (resealed->has_more) out["next"] = identity::pages_count - 1;
  return out;
}

identity_api::answer identity_api::order_tenants(const order& what) const {
  order_reader reader(what.body);
  auto wanted = read_tenant_order(reader, *known_);
  if (reader.mistake()) return *reader.mistake();
  return change_tenant(std::move(wanted), what);
}

identity_api::answer identity_api::revoke_urls(const std::string& tenant, const order& what) const {
  tenant_order wanted;
  wanted.action = "revoke-urls";
  wanted.tenant = tenant;
  auto outcome = change_tenant(std::move(wanted), what);
  if (auto* const failure = std::get_if<problem>(&outcome); failure && failure->type == problem_type::tenant_not_found)
    failure->detail = "No URL was revoked, because a revocation is stored with the account's tenant. Create it with "
                      "burrow tenant create, then repeat this request.";
  return outcome;
}

identity_api::answer identity_api::create_project_tenant(const std::string& id, const std::string& name,
                                                         const std::string& who) const {
  const json body{{"action", "create"}, {"tenant", id}, {"label", name}};
  order_reader reader(body);
  auto wanted = read_tenant_order(reader, *known_);
  if (reader.mistake()) return *reader.mistake();
  wanted.is_project = true;
  return change_tenant(std::move(wanted), {body, who, {}});
}

bool identity_api::needs_rename(const std::string& id, const std::string& name) const {
  const auto tenant = known_->read([&](const identity::table& all) { return all.named(id); });
  if (!tenant || tenant->deleted) return false;
  auto renamed = *tenant;
  return keystone::follow_project_name(renamed, name);
}

result<void> identity_api::rename_project_tenant(const std::string& id, const std::string& name) const {
  const auto edit = [&](identity::page& page) -> result<void> {
    auto* const tenant = page.find_tenant(id);
    if (tenant == nullptr) return errc::account_not_found;
    keystone::follow_project_name(*tenant, name);
    return {};
  };
  const auto done = table().change(id, edit, identity_changes::answers::once_changed);
  return done ? result<void>{} : done.error();
}

identity_api::answer identity_api::change_tenant(tenant_order wanted, const order& what) const {
  if (wanted.action == "create") {
    const auto held = await_usage_of(shards_, wanted.tenant);
    if (!held.exact)
      return problem{problem_type::no_leader, "Some shards did not report the account's usage. Retry later.", {}};
    wanted.begins_anew = held.accounts.empty();
  }
  if (auto noted =
          audit_->write({"tenant-" + wanted.action, what.who, "begins", what.request_id, audit_facts_of(wanted)});
      !noted)
    return unwritten(noted.error());
  const auto done = carry_out(table(), wanted, read_clocks().wall);
  if (!done) return problem_of_order(done.error());
  return json{{"tenant", wanted.tenant}, {"missing", *done}};
}

identity_api::answer identity_api::order_auth(const order& what) const {
  order_reader reader(what.body);
  const auto action = reader.text("action"), reason = reader.text("reason");
  if (action != "off" || reason.empty())
    reader.wrong("\"action\" must be off, and \"reason\" is required for the audit log.");
  if (reader.mistake()) return *reader.mistake();
  if (auto noted = audit_->write({"auth-off", what.who, "begins", what.request_id, {{"reason", reason}}}); !noted)
    return unwritten(noted.error());
  const std::string key(identity_note_key);
  const auto note = read_registry(system_, metadata_, {key});
  if (!note) return problem_of_order(note.error());
  if (note->empty()) return json{{"was", nullptr}};
  const auto& was = note->front().second;
  if (auto gone = replace_in_registry(system_, metadata_, key, was, {}); !gone) return problem_of_order(gone.error());
  return json{{"was", was}};
}

std::vector<finding> keys_ending(const identity_store& known, instant now) {
  constexpr auto soon = std::chrono::hours(14 * 24);
  constexpr std::size_t named_max = 5;
  struct group {
    const char* advice;
    std::string names{};
    std::size_t count = 0;
  };
  group with_secret{"run burrow key rotate ID --overlap 24h, and give the new key to its clients"};
  group with_certificate{
      "run burrow key delete ID, then burrow key create with the same --certificate; the certificate stays valid"};
  group with_issuer{"run burrow key create with the same --issuer, --claim and --label"};
  known.read([&](const identity::table& all) {
    for (const auto& key : all.credentials()) {
      if (key->disabled || key->expires <= now || key->expires > now + soon) continue;
      auto& of = key->has_secret() ? with_secret : key->issuer.empty() ? with_certificate : with_issuer;
      if (++of.count <= named_max)
        of.names += fmt::format("{}{} ({})", of.names.empty() ? "" : ", ", key->id, key->label);
    }
  });
  std::vector<finding> out;
  for (const auto* of : {&with_secret, &with_certificate, &with_issuer})
    if (of->count > 0)
      out.push_back(
          {severity::warn, "keys", of->names, fmt::format("{} will expire within 14 days", of->count), of->advice});
  return out;
}

} // namespace burrow
