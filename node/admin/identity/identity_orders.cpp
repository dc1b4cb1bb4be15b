#include "node/admin/identity/identity_orders.hpp"

#include "actors/gateway/access/gate.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/transport/tls/certificates.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/base/utf8.hpp"
#include "cluster/identity/claims.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::uint64_t key_life_s_max = 10ULL * 366 * 86'400, bytes_max = 1ULL << 60U;
constexpr std::uint64_t rate_max = 1'000'000'000'000; // a second
constexpr const char* no_such_tenant = "No tenant has this name. Create it with burrow tenant create.";

bool is_one_of(const std::string& action, std::initializer_list<std::string_view> all) {
  return std::ranges::find(all, action) != all.end();
}

/// An id and a secret of deployments and tests: nothing that a stranger could guess, or that reads like another's.
void check_import(order_reader& order, const key_change& what) {
  if (!identity::is_secret(what.secret))
    order.wrong(fmt::format("A secret must have {} to {} characters: letters, digits and -._~+/=.",
                            identity::secret_bytes_min, identity::secret_bytes_max));
  if (what.id.starts_with("AKIA") || what.id.starts_with("ASIA"))
    order.wrong("The id must not start with AKIA or ASIA, because it would be mistaken for an AWS key.");
  if (is_of_service(what.made->role)) order.wrong("Operator and monitor keys cannot be imported. Create them instead.");
}

std::optional<duration> requested_lifetime(order_reader& order) {
  const auto life = order.number("expires_s", key_life_s_max);
  if (!life) return std::nullopt;
  if (*life == 0) order.wrong("\"expires_s\" must be at least 1, or the key would expire immediately.");
  return std::chrono::seconds(*life);
}

/// The key that replaces `old`: the same rights, and the requested lifetime or that of `old`, counted from now.
identity::credential successor_of(const identity::credential& old, order_reader& order, instant now) {
  auto out = old;
  out.expires = old.original_expiry.value_or(old.expires);
  out.original_expiry.reset();
  if (const auto life = requested_lifetime(order))
    out.expires = now + *life;
  else if (out.expires != no_instant)
    out.expires = now + std::max<duration>(out.expires - old.created, std::chrono::seconds(1));
  return out;
}

void read_key_conditions(order_reader& order, identity::credential& key) {
  key.issuer = order.text("issuer");
  key.claims = order.texts("claims");
  if (!order.has("issuer") && key.claims.empty()) return;
  if (order.has("certificate")) order.wrong("A key cannot have both an issuer and a certificate.");
  if (!identity::is_issuer_name(key.issuer.text()))
    order.wrong("\"issuer\" must be the name of an entry in oidc.issuers, not its URL.");
  if (key.claims.empty() || key.claims.size() > identity::conditions_max)
    order.wrong(fmt::format("A key with an issuer needs 1 to {} claims, such as sub=alice.", identity::conditions_max));
  for (const auto& condition : key.claims)
    if (!identity::is_condition(condition))
      order.wrong(fmt::format("The claim \"{}\" must be NAME=VALUE or /JSON/POINTER=VALUE, and shorter than {} bytes.",
                              one_line(condition, 64), identity::condition_bytes_max));
}

/// A key as the order describes it. `owner` is the number of the tenant that it names; 0 if there is none.
identity::credential described(order_reader& order, std::uint64_t owner, instant now) {
  identity::credential out;
  const auto role = identity::role_of(order.text("role"));
  if (!role) order.wrong("\"role\" must be reader, producer, consumer, worker, owner, operator or monitor.");
  out.role = role.value_or(identity::role::reader);
  const auto tenant = order.text("tenant");
  const bool of_service = is_of_service(out.role);
  if (of_service && !tenant.empty()) order.wrong("Operator and monitor keys cannot belong to a tenant.");
  if (!of_service && tenant.empty()) order.wrong("\"tenant\" is required: it names the key's account.");
  if (!of_service && owner == 0) order.wrong(no_such_tenant, problem_type::tenant_not_found);
  out.tenant = owner;
  out.queues = order.texts("queues");
  for (const auto& one : out.queues) {
    // What a pattern begins with needs to be no whole name.
    const auto why = name_problem(one.ends_with('*') ? one.substr(0, one.size() - 1) + 'x' : one);
    if (!why.empty())
      order.wrong(fmt::format("\"{}\" is neither a valid queue name nor a pattern such as orders*. {}",
                              one_line(one, 64), why));
  }
  out.label = order.text("label");
  read_key_conditions(order, out);
  if (const auto life = requested_lifetime(order)) out.expires = now + *life;
  return out;
}

void draw(key_change& what, instant now, const std::string& who) {
  auto& key = *what.made;
  key.id = identity::make_id(random_bytes(identity::id_chance_bytes));
  const auto secret = identity::make_secret(random_bytes(identity::secret_chance_bytes));
  BURROW_ASSERT(secret.has_value());
  what.secret = *secret;
  key.created = now;
  key.made_by = std::string(utf8_prefix(who, 2 * identity::label_bytes_max));
  key.disabled = key.restored = false;
}

void check_key_subject(order_reader& order) {
  const auto subject = order.text("certificate");
  if (order.text("action") != "create" || !is_name_text(subject) || subject.size() > identity::certificate_bytes_max)
    order.wrong(
        "\"certificate\" is allowed only with create. It must be the full subject of a client certificate as burrow "
        "cert show prints it, with no spaces between the parts: CN=till-7,O=Shop.");
}

void check_key_fields(order_reader& order, const identity::credential& key) {
  if (!is_valid(key))
    order.wrong("The id must have 16 to 64 letters and digits. A key may have up to 16 queue patterns, such as orders "
                "or orders*, and a label of up to 128 bytes.");
}

std::vector<std::uint64_t> read_aliases(order_reader& order) {
  std::vector<std::uint64_t> aliases;
  for (const auto& text : order.texts("aliases")) {
    const auto number = parse_number(text);
    if (!number || text.size() != 12 || aliases.size() == identity::tenant_aliases_max)
      order.wrong(
          fmt::format("\"aliases\" must be up to {} account numbers of 12 digits.", identity::tenant_aliases_max));
    aliases.push_back(number.value_or(0));
  }
  return aliases;
}

tenant_order read_tenant_fields(order_reader& order) {
  tenant_order out;
  out.action = order.text("action");
  out.tenant = order.text("tenant");
  out.stored_bytes = order.number("stored_bytes", bytes_max);
  out.queues = order.number("queues", bytes_max);
  out.requests = order.number("requests", rate_max);
  out.bytes = order.number("bytes", rate_max);
  out.weight = order.number("weight", identity::tenant_weight_max);
  if (order.has("label")) out.label = order.text("label");
  if (order.has("aliases")) out.aliases = read_aliases(order);
  if (!is_one_of(out.action, {"create", "set", "suspend", "resume", "delete"}))
    order.wrong("\"action\" must be create, set, suspend, resume or delete.");
  identity::tenant like;
  like.name = out.tenant;
  like.number = identity::tenant_number_min;
  like.label = out.label.value_or("");
  if (!is_valid(like) || out.tenant.starts_with('~') || out.tenant.find('/') != std::string::npos)
    order.wrong("\"tenant\" must be a valid account name, and \"label\" may have up to 128 bytes.");
  return out;
}

/// Gives the key a certificate for its secret. Its id follows from the subject, so no other key can have that.
void certify(order_reader& order, key_change& what, const identity_store& known) {
  if (!order.has("certificate")) return;
  const auto subject = order.text("certificate");
  check_key_subject(order);
  if (order.mistake()) return;
  auto& key = *what.made;
  key.id = id_of_certificate(subject);
  key.certificate = subject;
  known.read([&](const identity::table& all) {
    const auto old = all.find(key.id);
    what.replaces = old && old->tenant != 0 && !all.tenant_of(old->tenant);
    if (old && !what.replaces)
      order.wrong(fmt::format("The certificate already belongs to key {}.", key.id), problem_type::refused);
  });
}

/// Edits a key that is there.
template <class Edit>
result<void> edit_key(identity::page& page, const std::string& id, Edit edit) {
  auto* const found = page.find_credential(id);
  if (found == nullptr) return errc::message_not_found;
  edit(*found);
  return {};
}

} // namespace

std::string order_reader::text(const char* key) {
  if (!body_.contains(key)) return {};
  if (body_[key].is_string()) return body_[key].get<std::string>();
  wrong(fmt::format("\"{}\" must be a string.", key));
  return {};
}

std::optional<std::uint64_t> order_reader::number(const char* key, std::uint64_t most) {
  if (!body_.contains(key)) return std::nullopt;
  if (body_[key].is_number_unsigned() && body_[key].get<std::uint64_t>() <= most)
    return body_[key].get<std::uint64_t>();
  wrong(fmt::format("\"{}\" must be an integer between 0 and {}.", key, most));
  return std::nullopt;
}

std::vector<std::string> order_reader::texts(const char* key) {
  std::vector<std::string> out;
  if (!body_.contains(key)) return out;
  if (!body_[key].is_array()) wrong(fmt::format("\"{}\" must be an array of strings.", key));
  for (const auto& one : body_[key]) {
    if (one.is_string())
      out.push_back(one.get<std::string>());
    else
      wrong(fmt::format("\"{}\" must be an array of strings.", key));
  }
  return out;
}

bool order_reader::flag(const char* key) {
  if (!body_.contains(key)) return false;
  if (!body_[key].is_boolean()) wrong(fmt::format("\"{}\" must be true or false.", key));
  return body_[key] == true;
}

void order_reader::wrong(std::string why, problem_type type) {
  if (!mistake_) mistake_ = problem{type, std::move(why), {}};
}

key_change read_key_order(order_reader& order, const identity_store& known, instant now, const std::string& who) {
  key_change out;
  out.action = order.text("action");
  out.id = order.text("id");
  out.overlap = std::chrono::seconds(order.number("overlap_s", key_life_s_max).value_or(0));
  const bool creates = out.action == "create", imports = out.action == "import";
  if (!is_one_of(out.action, {"create", "import", "rotate", "disable", "enable", "delete"}))
    order.wrong("\"action\" must be create, import, rotate, disable, enable, delete or reseal.");
  if (creates != out.id.empty()) order.wrong("\"id\" must name the key. Omit it for create, which generates the id.");
  if (!creates && (order.has("issuer") || order.has("claims")))
    order.wrong("\"issuer\" and \"claims\" are allowed only with create.");
  if (out.action == "rotate") {
    const auto old = known.read([&](const identity::table& all) { return all.find(out.id); });
    if (old && !old->certificate.empty())
      order.wrong("The key uses a certificate and has no secret to rotate. Issue a new certificate for the same "
                  "subject with burrow cert client.",
                  problem_type::refused);
    else if (old && !old->issuer.empty())
      order.wrong("The key accepts the tokens of an issuer, and has no secret to rotate.", problem_type::refused);
    else if (old)
      out.made = successor_of(*old, order, now);
    else
      order.wrong("No key has this id.", problem_type::key_not_found);
  }
  if (creates || imports) {
    const auto owner = known.read([&](const identity::table& all) { return all.named(order.text("tenant")); });
    out.made = described(order, owner ? owner->number : 0, now);
  }
  if (order.mistake() || !out.made) return out;
  draw(out, now, who);
  certify(order, out, known);
  if (creates) out.id = out.made->id;
  if (imports) {
    out.made->id = out.id;
    out.secret = order.text("secret");
    check_import(order, out);
  }
  if (out.made->has_secret())
    out.made->secret = hash_of_secret(out.secret);
  else
    out.secret.clear();
  out.made->sealed.clear();
  if (!is_of_service(out.made->role) && !order.mistake() && !out.secret.empty())
    out.made->sealed = known.keys()->seal(*out.made, out.secret, random_bytes(secret_nonce_bytes));
  check_key_fields(order, *out.made);
  return out;
}

tenant_order read_tenant_order(order_reader& order, const identity_store& known) {
  auto out = read_tenant_fields(order);
  constexpr auto count = identity::tenant_number_max - identity::tenant_number_min + 1;
  do out.number = identity::tenant_number_min + random_number() % count;
  while (known.read([&](const identity::table& all) { return all.tenant_of(out.number) != nullptr; }));
  return out;
}

std::optional<problem> check_new_key(const nlohmann::ordered_json& body, bool tenant_exists) {
  order_reader request(body);
  auto key = described(request, tenant_exists ? identity::tenant_number_min : 0, instant{});
  key.id.assign(identity::id_bytes_min, 'A');
  if (request.has("certificate")) check_key_subject(request);
  check_key_fields(request, key);
  return request.mistake();
}

std::optional<problem> check_tenant_request(const nlohmann::ordered_json& body) {
  order_reader request(body);
  read_tenant_fields(request);
  return request.mistake();
}

result<identity_changes::round> enable_restored(identity_changes table, std::uint16_t from) {
  return table.change_keys(
      from, [](const identity::credential& key) { return key.restored; },
      [](identity::credential& key) {
        key.restored = false;
        return true;
      });
}

result<std::vector<std::string>> carry_out(identity_changes table, const key_change& what, instant now) {
  if (what.made) {
    auto made = table.change(what.made->id, [&](identity::page& page) -> result<void> {
      auto* const old = page.find_credential(what.made->id);
      if (old != nullptr && !what.replaces) return errc::already_exists;
      if (old != nullptr)
        *old = *what.made;
      else
        page.credentials.push_back(*what.made);
      return {};
    });
    if (!made || what.action != "rotate") return made;
  }
  return table.change(what.id, [&](identity::page& page) -> result<void> {
    if (what.action == "delete") {
      const auto gone = std::erase_if(page.credentials, [&](const auto& key) { return key.id == what.id; });
      return gone > 0 ? result<void>{} : errc::message_not_found;
    }
    return edit_key(page, what.id, [&](identity::credential& key) {
      const auto end = now + what.overlap;
      if (what.action == "rotate" && !key.original_expiry) key.original_expiry = key.expires;
      if (what.action != "rotate")
        key.disabled = what.action == "disable", key.restored = key.restored && key.disabled;
      else if (key.expires == no_instant || key.expires > end)
        key.expires = end;
    });
  });
}

result<std::vector<std::string>> carry_out(identity_changes table, const tenant_order& what, instant now) {
  const auto edit = [&](identity::page& page) -> result<void> {
    auto* found = page.find_tenant(what.tenant);
    if (what.action == "create") {
      if (found != nullptr && what.is_project) return {};
      if (found != nullptr) return found->deleted ? errc::task_running : errc::already_exists;
      found = &page.tenants.emplace_back();
      found->name = what.tenant;
      found->number = what.number;
      found->created = now;
      found->begins_anew = what.begins_anew;
      found->is_local = !what.is_project;
      if (what.is_project) found->project_name = what.label.value_or("");
    }
    if (found == nullptr) return errc::account_not_found;
    if (what.action == "delete") {
      found->deleted = true; // tenant_removal does the rest
      return {};
    }
    if (found->deleted) return errc::task_running;
    if (what.action == "suspend" || what.action == "resume") found->suspended = what.action == "suspend";
    // It must differ from every earlier value, whatever the clocks say.
    if (what.action == "revoke-urls") found->urls_revoked = std::max(now, found->urls_revoked + duration{1});
    found->stored_bytes = what.stored_bytes.value_or(found->stored_bytes);
    found->queues = what.queues.value_or(found->queues);
    found->requests = what.requests.value_or(found->requests);
    found->bytes = what.bytes.value_or(found->bytes);
    found->weight = std::max(1U, static_cast<std::uint32_t>(what.weight.value_or(found->weight)));
    found->aliases = what.aliases.value_or(found->aliases);
    std::erase(found->aliases, found->number);
    found->label = what.label.value_or(found->label);
    return {};
  };
  using enum identity_changes::answers;
  return table.change(what.tenant, edit, what.is_project ? once_changed : once_spread);
}

problem problem_of_order(const error& why) {
  switch (why.code) {
  case errc::message_not_found: return {problem_type::key_not_found, "No key has this id.", {}};
  case errc::account_not_found: return {problem_type::tenant_not_found, no_such_tenant, {}};
  case errc::already_exists: return {problem_type::refused, "A key or tenant with this id or name already exists.", {}};
  case errc::task_running:
    return {problem_type::refused,
            "The tenant is being deleted. Its name can be reused once all its data is gone: queues keep idempotency "
            "keys for their dedupe_window (10 minutes by default), and tasks for a week.",
            {}};
  case errc::too_large: return {problem_type::refused, "There are too many keys and tenants.", {}};
  case errc::corrupt: return {problem_type::refused, why.context, {}};
  case errc::unknown_outcome: return {problem_type::commit_unknown, {}, {}};
  default: return {problem_type::no_leader, "The metadata shard (shard 0) has no leader. Retry later.", {}};
  }
}

} // namespace burrow
