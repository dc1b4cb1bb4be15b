#include "actors/gateway/access/keystone/validator.hpp"

#include "cluster/identity/token.hpp"

namespace burrow::keystone {
namespace {

using identity::refusal;

void refuse_with(refusal why, const validator::callbacks& to) {
  to.keystone_finished();
  to.finished({why});
}

identity::table::credential_ptr credential_of(const token_facts& facts, identity::role role, std::uint64_t tenant) {
  auto out = std::make_shared<identity::credential>();
  out->id = std::string{identity::keystone_id_begin} + facts.user_id;
  out->label = facts.user_name;
  out->role = role;
  out->tenant = tenant;
  out->expires = facts.expires;
  return out;
}

} // namespace

validator::validator(const options& with, client& keystone, http_pool& pool, const identity_store& identities,
                     tenant_creator create_tenant)
    : options_(with)
    , client_(keystone)
    , pool_(pool)
    , identities_(identities)
    , create_tenant_(std::move(create_tenant)) {}

void validator::validate_token(const std::string& token, const callbacks& to) {
  client_.validate_token(token, [this, to](const outbound_response& response) {
    auto facts = response.status == 200 ? parse_token_facts(response.body) : std::nullopt;
    if (rejects_subject(response.status, response.body)) return refuse_with(refusal::token, to);
    if (!facts) return refuse_with(refusal::keystone, to);
    conclude(std::move(*facts), {}, to);
  });
}

void validator::validate_signature(std::vector<signed_parts> candidates, const callbacks& to) {
  const auto request = std::move(candidates.front());
  candidates.erase(candidates.begin());
  auto done = [this, to, access_id = request.key_id,
               others = std::move(candidates)](const outbound_response& response) {
    if (response.status == 401 && !others.empty()) return validate_signature(others, to);
    if (response.status == 404) return refuse_with(refusal::unknown, to);
    if (response.status == 401 || rejects_subject(response.status, response.body))
      return refuse_with(refusal::token, to);
    auto facts = response.status == 200 ? parse_token_facts(response.body) : std::nullopt;
    if (!facts) return refuse_with(refusal::keystone, to);
    read_secret(std::move(*facts), access_id, to);
  };
  client_.verify_signature(request, std::move(done));
}

void validator::read_secret(token_facts facts, const std::string& access_id, const callbacks& to) {
  if (std::chrono::steady_clock::now() < next_secret_at_) return conclude(std::move(facts), {}, to);
  client_.read_ec2_secret(facts.user_id, access_id, [this, facts, to](const outbound_response& response) {
    if (response.status == 403) next_secret_at_ = std::chrono::steady_clock::now() + options_.cache;
    conclude(facts, response.status == 200 ? parse_ec2_secret(response.body) : std::string{}, to);
  });
}

void validator::conclude(token_facts facts, std::string ec2_secret, const callbacks& to) {
  to.keystone_finished();
  const bool needs_tenant = !facts.project_id.empty() && options_.roles.role_for(facts.roles) && !tenant_of(facts);
  if (!needs_tenant) return to.finished(outcome_of(facts, std::move(ec2_secret)));
  auto resume = [this, facts, ec2_secret, to] { to.finished(outcome_of(facts, ec2_secret)); };
  create_tenant_(facts, [this, resume] { pool_.post(resume); });
}

identity::table::tenant_ptr validator::tenant_of(const token_facts& facts) const {
  return identities_.read([&](const identity::table& all) { return all.named(facts.project_id); });
}

outcome validator::outcome_of(const token_facts& facts, std::string ec2_secret) const {
  if (facts.project_id.empty()) return {refusal::unscoped};
  grant out{.account = facts.project_id, .expires = facts.expires, .ec2_secret = std::move(ec2_secret)};
  if (facts.project_id == options_.operators_project_id && has_admin_role(facts.roles))
    out.manager = credential_of(facts, identity::role::operator_, 0);
  const auto role = options_.roles.role_for(facts.roles);
  const auto tenant = tenant_of(facts);
  if (role && tenant && !tenant->deleted) out.member = credential_of(facts, *role, tenant->number);
  if (out.member || out.manager) return {refusal::none, std::make_shared<const grant>(std::move(out))};
  return {!role ? refusal::roleless : tenant ? refusal::suspended : refusal::stale};
}

} // namespace burrow::keystone
